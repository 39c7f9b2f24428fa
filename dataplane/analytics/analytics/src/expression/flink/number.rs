//! Functions of numbers.

use std::sync::Arc;

use arrow_array::{ArrayRef, Decimal128Array, Float64Array};

use super::strict_functions;
use crate::expression::arguments::Arguments;
use crate::expression::decimal_digits::{DecimalDigits, Rounding};
use crate::expression::digits::{divide, number, real};
use crate::expression::number::{DIVISION_BY_ZERO, scale_of};
use crate::expression::{Fault, Function};
use crate::rows::Scalar;
use crate::types::Type;

/// `ROUND(number, digits)`
pub(crate) static ROUND: Function =
    Function { name: "ROUND", run: |arguments| round(arguments, Rounding::HalfAwayFromZero) };
/// `TRUNCATE(number, digits)`
pub(crate) static TRUNCATE: Function =
    Function { name: "TRUNCATE", run: |arguments| round(arguments, Rounding::TowardZero) };

strict_functions! {
    ACOS(x: doubles) -> collect_finite Some(x.acos());
    ASIN(x: doubles) -> collect_finite Some(x.asin());
    ATAN(x: doubles) -> collect_finite Some(x.atan());
    ATAN2(y: doubles, x: doubles) -> collect_finite Some(y.atan2(x));
    COS(x: doubles) -> collect_finite Some(x.cos());
    COSH(x: doubles) -> collect_finite Some(x.cosh());
    COT(x: doubles) -> collect_finite Some(x.tan().recip());
    DEGREES(x: doubles) -> collect_finite Some(x.to_degrees());
    LOG(base: doubles, x: doubles) -> collect_finite Some(x.ln() / base.ln());
    RADIANS(x: doubles) -> collect_finite Some(x.to_radians());
    SIN(x: doubles) -> collect_finite Some(x.sin());
    SINH(x: doubles) -> collect_finite Some(x.sinh());
    TAN(x: doubles) -> collect_finite Some(x.tan());
    TANH(x: doubles) -> collect_finite Some(x.tanh());
}

/// The remainder of decimals. Both have the scale of the result.
pub(crate) static DECIMAL_MOD: Function = Function {
    name: "MOD",
    run: |arguments| {
        let (numbers, divisors) = (arguments.decimals(0), arguments.decimals(1));
        let results =
            (0..arguments.rows).map(|row| match numbers.get(row).zip(divisors.get(row)) {
                Some((_, 0)) => Err(Fault::new(DIVISION_BY_ZERO)),
                pair => Ok(pair.map(|(number, divisor)| number % divisor)),
            });
        let results = results.collect::<Result<Decimal128Array, Fault>>()?;
        Ok(Arc::new(results.with_data_type(arguments.kind.arrow())))
    },
};

fn round(arguments: &Arguments<'_>, rounding: Rounding) -> Result<ArrayRef, Fault> {
    let (places, kind) = (arguments.longs(1), arguments.kind);
    let exact = |digits: i128, scale: u8, places: i64| {
        let removed = u32::try_from(i64::from(scale).saturating_sub(places).clamp(0, 99));
        let rounded = 10_i128.checked_pow(removed.unwrap_or(0)).map_or(0, |one| match rounding {
            Rounding::HalfAwayFromZero => divide(digits, one).saturating_mul(one),
            Rounding::TowardZero => digits / one * one,
        });
        number(Scalar::Decimal(rounded), scale, kind)
    };
    match kind {
        Type::Real | Type::Double => {
            let numbers = arguments.doubles(0);
            arguments.collect::<Float64Array, _>(|row| {
                let pair = numbers.get(row).zip(places.get(row));
                pair.map(|(number, places)| real(round_double(number, places, rounding), kind))
                    .transpose()
            })
        }
        Type::Decimal { .. } => {
            let (numbers, scale) = (arguments.decimals(0), scale_of(arguments.array(0)));
            let results = (0..arguments.rows).map(|row| {
                let pair = numbers.get(row).zip(places.get(row));
                match pair.map(|(digits, places)| exact(digits, scale, places)).transpose()? {
                    Some(Scalar::Decimal(digits)) => Ok(Some(digits)),
                    _ => Ok(None),
                }
            });
            let results = results.collect::<Result<Decimal128Array, Fault>>()?;
            Ok(Arc::new(results.with_data_type(kind.arrow())))
        }
        _ => {
            let numbers = arguments.longs(0);
            arguments.collect_longs(|row| {
                let pair = numbers.get(row).zip(places.get(row));
                match pair.map(|(value, places)| exact(value.into(), 0, places)).transpose()? {
                    Some(Scalar::Long(rounded)) => Ok(Some(rounded)),
                    _ => Ok(None),
                }
            })
        }
    }
}

/// Rounds the digits that people see. The binary value of 1.005 is a little less.
fn round_double(number: f64, places: i64, rounding: Rounding) -> f64 {
    let (digits, places) = (DecimalDigits::of_float(number), places.clamp(-400, 400));
    let rounded = digits.scaled(places, rounding).filter(|_| places < digits.scale());
    let rounded = rounded.and_then(|whole| format!("{whole}e{}", -places).parse().ok());
    // Adding 0.0 makes -0.0 positive.
    rounded.unwrap_or(number) + 0.0
}
