//! Parses numbers without an exponent and with at most 18 digits, in one pass.

const DIGITS_MAX: usize = 18;
/// The largest integer up to which a double represents all integers exactly.
const DOUBLE_EXACT_MAX: i64 = 1 << 53;
const POWERS_OF_TEN: [f64; DIGITS_MAX] = [
    1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16,
    1e17,
];

/// The digits of a number so far.
struct Digits {
    /// Meaningless with more than [`DIGITS_MAX`] digits.
    value: i64,
    count: usize,
    /// The byte after the digits; zero at the end of the text.
    next: u8,
}

/// Returns the integer at the beginning of `text`, and its length.
#[inline(always)]
pub(crate) fn short_integer(text: &[u8]) -> Option<(i64, usize)> {
    let sign = usize::from(*text.first()? == b'-');
    let digits = whole_part(&text[sign..]).filter(Digits::is_complete)?;
    Some((if sign == 1 { -digits.value } else { digits.value }, sign + digits.count))
}

/// Returns the number at the beginning of `text`, and its length.
#[inline(always)]
pub(crate) fn short_double(text: &[u8]) -> Option<(f64, usize)> {
    let sign = usize::from(*text.first()? == b'-');
    let mut digits = whole_part(&text[sign..])?;
    let (whole, point) = (digits.count, usize::from(digits.next == b'.'));
    if point == 1 {
        digits = digits.append(&text[sign + whole + 1..])?;
    }
    if !digits.is_complete() || DOUBLE_EXACT_MAX < digits.value {
        return None;
    }
    // Both operands are exact, so the quotient is the nearest double.
    let number = digits.value as f64 / POWERS_OF_TEN[digits.count - whole];
    Some((if sign == 1 { -number } else { number }, sign + digits.count + point))
}

#[inline(always)]
fn whole_part(text: &[u8]) -> Option<Digits> {
    let digits = Digits { value: 0, count: 0, next: 0 }.append(text)?;
    // With `&&`, the compiler may add a branch that is hard to predict.
    let has_leading_zero = (*text.first()? == b'0') & (1 < digits.count);
    (!has_leading_zero).then_some(digits)
}

impl Digits {
    /// Appends the digits at the beginning of `text`. Returns `None` if there is none.
    #[inline(always)]
    fn append(self, text: &[u8]) -> Option<Digits> {
        let (mut value, mut added, mut next) = (self.value, 0, 0);
        for byte in text {
            let digit = byte.wrapping_sub(b'0');
            if 9 < digit {
                next = *byte;
                break;
            }
            value = value.wrapping_mul(10).wrapping_add(i64::from(digit));
            added += 1;
        }
        (0 < added).then_some(Digits { value, count: self.count + added, next })
    }

    /// True if the number ends here, and is short.
    #[inline(always)]
    fn is_complete(&self) -> bool {
        self.count <= DIGITS_MAX && !matches!(self.next, b'.' | b'e' | b'E')
    }
}
