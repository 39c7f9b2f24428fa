//! Decimal numbers of a fixed length.

/// Writes the digits of a number, with leading zeros. It is several times as fast as `write!`.
#[inline(always)]
pub(crate) fn put_digits(target: &mut [u8], mut number: u64) {
    let (first, eights) = target.as_rchunks_mut();
    for eight in eights.iter_mut().rev() {
        *eight = eight_digits(number % 100_000_000);
        number /= 100_000_000;
    }
    for pair in first.rchunks_mut(2) {
        let digits = PAIRS[(number % 100) as usize];
        number /= 100;
        pair.copy_from_slice(&digits[2 - pair.len()..]);
    }
}

/// The digits of a number below 10^8. It is halved until each byte has a digit, and all parts are divided at once, by
/// multiplying with the inverse.
fn eight_digits(number: u64) -> [u8; 8] {
    let fours = (number / 10_000) | (number % 10_000) << 32;
    let hundreds = ((fours * 10_486) >> 20) & 0x7f_0000_007f;
    let pairs = hundreds | (fours - hundreds * 100) << 16;
    let tens = ((pairs * 103) >> 10) & 0xf_000f_000f_000f;
    let digits = tens | (pairs - tens * 10) << 8;
    (digits | u64::from_le_bytes([b'0'; 8])).to_le_bytes()
}

/// The digits of 00 to 99.
const PAIRS: [[u8; 2]; 100] = {
    let mut pairs = [[b'0'; 2]; 100];
    let mut number = 0;
    while number < pairs.len() {
        pairs[number] = [b'0' + (number / 10) as u8, b'0' + (number % 10) as u8];
        number += 1;
    }
    pairs
};

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn eight_digits_are_those_of_the_number() {
        for part in 0..10_000 {
            for number in [part, part * 10_000, part * 10_001, part * 9_973] {
                let digits = eight_digits(number);
                assert_eq!(String::from_utf8_lossy(&digits), format!("{number:08}"));
            }
        }
    }

    #[test]
    fn numbers_are_padded_with_zeros() {
        for (number, length) in [(0, 1), (7, 3), (1_234, 4), (u64::MAX, 20), (98_765, 12)] {
            let mut digits = vec![0; length];
            put_digits(&mut digits, number);
            assert_eq!(String::from_utf8(digits).unwrap(), format!("{number:0length$}"));
        }
    }
}
