//! Numbers: their ranges, their digits, and conversions between their types.

use arrow_array::Array;
use arrow_array::cast::AsArray;
use arrow_array::types::Int64Type;

use super::Fault;
use crate::rows::Scalar;
use crate::types::Type;

/// Converts a number, of which `scale` digits are after the point. Rounds half away from zero.
pub(crate) fn number(value: Scalar, scale: u8, to: &Type) -> Result<Scalar, Fault> {
    let (to_scale, is_real) = match to {
        Type::Decimal { scale, .. } => (*scale, false),
        Type::Real | Type::Double => (0, true),
        _ => (0, false),
    };
    let digits = match value {
        Scalar::Double(number) if is_real => return real(number, to).map(Scalar::Double),
        Scalar::Double(number) => {
            let scaled = (number * 10_f64.powi(i32::from(to_scale))).round();
            // The cast saturates, and the result then does not fit.
            #[expect(clippy::cast_possible_truncation, reason = "checked below")]
            scaled.is_finite().then_some(scaled as i128)
        }
        Scalar::Long(number) if is_real => {
            #[expect(clippy::cast_precision_loss, reason = "this is what DOUBLE means")]
            return real(number as f64, to).map(Scalar::Double);
        }
        Scalar::Decimal(digits) if is_real => {
            // The text of a decimal is exact, and parsing rounds only once.
            let number = decimal_text(digits, scale).parse().unwrap_or(f64::NAN);
            return real(number, to).map(Scalar::Double);
        }
        Scalar::Long(number) => rescale(i128::from(number), 0, to_scale),
        Scalar::Decimal(digits) => rescale(digits, scale, to_scale),
        _ => None,
    };
    let digits = digits.ok_or_else(|| too_large(to))?;
    match to {
        Type::Decimal { precision, .. } if fits(digits, *precision) => Ok(Scalar::Decimal(digits)),
        Type::Decimal { .. } => Err(too_large(to)),
        to => {
            let limit = 1_i128 << (to.integer_bits().unwrap_or(64) - 1);
            let number = i64::try_from(digits).ok();
            let number = number.filter(|_| (-limit..limit).contains(&digits));
            number.map(Scalar::Long).ok_or_else(|| too_large(to))
        }
    }
}

/// The nearest number of a floating-point type. Fails if it is too large.
pub(crate) fn real(number: f64, kind: &Type) -> Result<f64, Fault> {
    #[expect(clippy::cast_possible_truncation, reason = "this is what REAL means")]
    let rounded = if *kind == Type::Real { f64::from(number as f32) } else { number };
    if rounded.is_finite() { Ok(rounded) } else { Err(too_large(kind)) }
}

/// Fails if an integer does not fit its type.
pub(crate) fn check_range(array: &dyn Array, kind: &Type) -> Result<(), Fault> {
    let Some(bits @ ..64) = kind.integer_bits() else { return Ok(()) };
    let limit = 1_i64 << (bits - 1);
    let numbers = array.as_primitive::<Int64Type>();
    let fits = |number: i64| (-limit..limit).contains(&number);
    match numbers.iter().flatten().all(fits) {
        true => Ok(()),
        false => Err(too_large(kind)),
    }
}

pub(crate) fn too_large(kind: &Type) -> Fault {
    Fault::new(format!("the number is too large for {kind}"))
}

/// True if a decimal has at most this many digits.
pub(crate) fn fits(digits: i128, precision: u8) -> bool {
    digits.unsigned_abs() < 10_u128.pow(u32::from(precision))
}

/// Changes the number of digits after the point. Rounds half away from zero.
pub(crate) fn rescale(digits: i128, from: u8, to: u8) -> Option<i128> {
    match from <= to {
        true => digits.checked_mul(10_i128.checked_pow(u32::from(to - from))?),
        // A divisor with more digits than the number leaves nothing.
        false => {
            let divisor = 10_i128.checked_pow(u32::from(from - to));
            Some(divisor.map_or(0, |divisor| divide(digits, divisor)))
        }
    }
}

/// Divides, and rounds half away from zero.
pub(crate) fn divide(number: i128, divisor: i128) -> i128 {
    let (quotient, rest) = (number / divisor, number % divisor);
    let rounds_up = divisor.unsigned_abs() - rest.unsigned_abs() <= rest.unsigned_abs();
    quotient + i128::from(rounds_up) * number.signum() * divisor.signum()
}

pub(super) fn decimal_text(digits: i128, scale: u8) -> String {
    if scale == 0 {
        return digits.to_string();
    }
    let (mut buffer, scale) = (itoa::Buffer::new(), usize::from(scale));
    let all = buffer.format(digits.unsigned_abs());
    let (whole, fraction) = all.split_at(all.len().saturating_sub(scale));
    let mut text = String::with_capacity(all.len() + 3);
    text.extend((digits < 0).then_some('-'));
    text.push_str(if whole.is_empty() { "0" } else { whole });
    text.push('.');
    text.extend(std::iter::repeat_n('0', scale - fraction.len()));
    text + fraction
}
