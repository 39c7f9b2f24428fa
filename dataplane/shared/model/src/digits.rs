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

/// Adds two numbers of the same number of digits, eight digits at a time. The sum must have no more digits.
#[inline]
pub(crate) fn add_digits<const N: usize>(sum: &mut [u8; N], summand: &[u8; N]) {
    const { assert!(N.is_multiple_of(8)) };
    const ONES: u64 = u64::from_be_bytes([1; 8]);
    /// With this added to each byte, a sum above 9 carries into the next byte.
    const BIAS: u64 = 256 - 10;
    let value = |digits: &[u8; 8]| u64::from_be_bytes(*digits) & (ONES * 0xf);
    let mut carry = false;
    for (sum, summand) in sum.as_chunks_mut().0.iter_mut().zip(summand.as_chunks().0).rev() {
        let biased;
        (biased, carry) =
            (value(sum) + value(summand) + u64::from(carry)).overflowing_add(ONES * BIAS);
        let still_biased = (biased >> 7) & ONES;
        *sum = ((biased - still_biased * BIAS) | (ONES * u64::from(b'0'))).to_be_bytes();
    }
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
    fn sums_carry_across_all_digits() {
        let digits =
            |number: u64| <[u8; 16]>::try_from(format!("{number:016}").as_bytes()).unwrap();
        let numbers =
            [0, 1, 9, 99_999_999, 100_000_001, 4_999_999_999_999_999, 1_234_567_890_123_456];
        for (first, second) in numbers.into_iter().flat_map(|first| numbers.map(|it| (first, it))) {
            let mut sum = digits(first);
            add_digits(&mut sum, &digits(second));
            assert_eq!(sum, digits(first + second), "{first} + {second}");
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
