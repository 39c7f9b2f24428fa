//! Arithmetic, and functions of numbers.

use std::sync::Arc;

use arrow_array::{Array, ArrayRef, Decimal128Array, Float64Array, Int64Array};
use arrow_buffer::i256;
use arrow_schema::DataType;

use super::arguments::Arguments;
use super::digits::{check_range, fits, number, real, rescale, too_large};
use super::{Fault, Function};
use crate::rows::Scalar;
use crate::time::time_of_day;
use crate::types::Type;

pub(super) const DIVISION_BY_ZERO: &str = "division by zero";
const OVERFLOW: &str = "the result is too large for its type";

pub(crate) static ADD: Function =
    Function { name: "+", run: |arguments| arithmetic(arguments, Operation::Add) };
pub(crate) static SUBTRACT: Function =
    Function { name: "-", run: |arguments| arithmetic(arguments, Operation::Subtract) };
pub(crate) static MULTIPLY: Function =
    Function { name: "*", run: |arguments| arithmetic(arguments, Operation::Multiply) };
pub(crate) static DIVIDE: Function =
    Function { name: "/", run: |arguments| arithmetic(arguments, Operation::Divide) };
/// The remainder of integers. It has the sign of the first one.
pub(crate) static MOD: Function = Function {
    name: "MOD",
    run: |arguments| {
        let (numbers, divisors) = (arguments.longs(0), arguments.longs(1));
        arguments.collect_longs(|row| match numbers.get(row).zip(divisors.get(row)) {
            Some((_, 0)) => Err(Fault::new(DIVISION_BY_ZERO)),
            pair => Ok(pair.map(|(number, divisor)| number.wrapping_rem(divisor))),
        })
    },
};
pub(crate) static NEGATE: Function = Function {
    name: "NEGATE",
    run: |arguments| match arguments.kind {
        Type::Decimal { .. } => decimals(arguments, 0, |digits, _| digits.checked_neg()),
        Type::Real | Type::Double => doubles(arguments, |number| Ok(-number)),
        _ => longs(arguments, |number| number.checked_neg().ok_or_else(|| Fault::new(OVERFLOW))),
    },
};
pub(crate) static ABS: Function = Function {
    name: "ABS",
    run: |arguments| match arguments.kind {
        Type::Decimal { .. } => decimals(arguments, 0, |digits, _| Some(digits.abs())),
        Type::Real | Type::Double => doubles(arguments, |number| Ok(number.abs())),
        kind => longs(arguments, |number| number.checked_abs().ok_or_else(|| too_large(kind))),
    },
};
pub(crate) static FLOOR: Function = Function {
    name: "FLOOR",
    run: |arguments| match arguments.kind {
        Type::Decimal { .. } => decimals(arguments, 0, |digits, one| Some(digits.div_euclid(one))),
        _ => doubles(arguments, |number| Ok(number.floor())),
    },
};
pub(crate) static CEIL: Function = Function {
    name: "CEIL",
    run: |arguments| match arguments.kind {
        Type::Decimal { .. } => {
            decimals(arguments, 0, |digits, one| Some(-(-digits).div_euclid(one)))
        }
        _ => doubles(arguments, |number| Ok(number.ceil())),
    },
};
/// The largest multiple of the second number that is not above the first.
pub(crate) static STEP: Function = Function {
    name: "STEP",
    run: |arguments| {
        let (numbers, steps) = (arguments.longs(0), arguments.longs(1));
        arguments.collect::<Int64Array, _>(|row| match (numbers.get(row), steps.get(row)) {
            (Some(_), Some(..1)) => Err(Fault::new("STEP needs a positive step")),
            (Some(number), Some(step)) => {
                let result = number.div_euclid(step).checked_mul(step);
                result.map(Some).ok_or_else(|| too_large(arguments.kind))
            }
            _ => Ok(None),
        })
    },
};
pub(crate) static POWER: Function = Function {
    name: "POWER",
    run: |arguments| {
        let (bases, exponents) = (arguments.doubles(0), arguments.doubles(1));
        arguments.collect::<Float64Array, _>(|row| match (bases.get(row), exponents.get(row)) {
            (Some(base), Some(exponent)) => finite(base.powf(exponent), "POWER").map(Some),
            _ => Ok(None),
        })
    },
};
pub(crate) static SQRT: Function = Function {
    name: "SQRT",
    run: |arguments| doubles(arguments, |n| finite(n.sqrt() + 0.0, "SQRT")),
};
pub(crate) static EXP: Function =
    Function { name: "EXP", run: |arguments| doubles(arguments, |n| finite(n.exp(), "EXP")) };
pub(crate) static LN: Function =
    Function { name: "LN", run: |arguments| doubles(arguments, |n| finite(n.ln(), "LN")) };
pub(crate) static LOG10: Function =
    Function { name: "LOG10", run: |arguments| doubles(arguments, |n| finite(n.log10(), "LOG10")) };

#[derive(Clone, Copy, PartialEq, Eq)]
enum Operation {
    Add,
    Subtract,
    Multiply,
    Divide,
}

impl Operation {
    fn of_doubles(self, left: f64, right: f64) -> Result<f64, Fault> {
        Ok(match self {
            Operation::Add => left + right,
            Operation::Subtract => left - right,
            Operation::Multiply => left * right,
            Operation::Divide if right == 0.0 => return Err(Fault::new(DIVISION_BY_ZERO)),
            Operation::Divide => left / right,
        })
    }

    fn of_longs(self, left: i64, right: i64, kind: &Type) -> Result<i64, Fault> {
        let result = match self {
            Operation::Add => left.checked_add(right),
            Operation::Subtract => left.checked_sub(right),
            Operation::Multiply => left.checked_mul(right),
            Operation::Divide if right == 0 => return Err(Fault::new(DIVISION_BY_ZERO)),
            Operation::Divide => left.checked_div(right),
        };
        let result = result.ok_or_else(|| Fault::new(OVERFLOW))?;
        match kind {
            // A day has 24 hours, and a date has no hours.
            Type::Time => Ok(time_of_day(result)),
            Type::Date => result.checked_sub(time_of_day(result)).ok_or_else(|| too_large(kind)),
            _ => Ok(result),
        }
    }
}

fn arithmetic(arguments: &Arguments<'_>, operation: Operation) -> Result<ArrayRef, Fault> {
    match arguments.kind {
        Type::Decimal { precision, scale } => {
            decimal_arithmetic(arguments, operation, *precision, *scale)
        }
        kind @ (Type::Real | Type::Double) => {
            let (left, right) = (arguments.doubles(0), arguments.doubles(1));
            let result = |(left, right)| real(operation.of_doubles(left, right)?, kind);
            arguments.collect::<Float64Array, _>(|row| {
                left.get(row).zip(right.get(row)).map(result).transpose()
            })
        }
        kind => {
            let (left, right) = (arguments.longs(0), arguments.longs(1));
            let result = |(left, right)| operation.of_longs(left, right, kind);
            let results = arguments
                .collect_longs(|row| left.get(row).zip(right.get(row)).map(result).transpose())?;
            check_range(&results, kind).map(|()| results)
        }
    }
}

/// An interval times a number.
pub(crate) static SCALE_INTERVAL: Function = Function {
    name: "*",
    run: |arguments| {
        let (intervals, factors) = (arguments.longs(0), arguments.doubles(1));
        arguments.collect::<Int64Array, _>(|row| {
            let Some((interval, factor)) = intervals.get(row).zip(factors.get(row)) else {
                return Ok(None);
            };
            #[expect(clippy::cast_precision_loss, reason = "the factor is not exact either")]
            let result = number(Scalar::Double(interval as f64 * factor), 0, &Type::BigInt)?;
            Ok(if let Scalar::Long(millis) = result { Some(millis) } else { None })
        })
    },
};

fn decimal_arithmetic(
    arguments: &Arguments<'_>,
    operation: Operation,
    precision: u8,
    scale: u8,
) -> Result<ArrayRef, Fault> {
    let (left, right) = (arguments.decimals(0), arguments.decimals(1));
    let (left_scale, right_scale) = (scale_of(arguments.array(0)), scale_of(arguments.array(1)));
    let calculate = |left: i128, right: i128| match operation {
        Operation::Add | Operation::Subtract if left_scale.max(right_scale) <= scale => {
            let right = if operation == Operation::Add { right } else { -right };
            rescale(left, left_scale, scale)?.checked_add(rescale(right, right_scale, scale)?)
        }
        Operation::Multiply if left_scale + right_scale == scale => left.checked_mul(right),
        // Only the result has to fit into 128 bits.
        _ => {
            let shifted =
                |digits, places| i256::from_i128(digits).checked_mul(power_of_ten(places)?);
            let both = left_scale + right_scale;
            match operation {
                Operation::Add | Operation::Subtract => {
                    let right = if operation == Operation::Add { right } else { -right };
                    let sum =
                        shifted(left, right_scale)?.checked_add(shifted(right, left_scale)?)?;
                    divide_wide(sum, power_of_ten(both.checked_sub(scale)?)?)
                }
                Operation::Multiply => {
                    let product = i256::from_i128(left).checked_mul(i256::from_i128(right))?;
                    divide_wide(product, power_of_ten(both.checked_sub(scale)?)?)
                }
                Operation::Divide => divide_wide(
                    shifted(left, (scale + right_scale).saturating_sub(left_scale))?,
                    shifted(right, left_scale.saturating_sub(scale + right_scale))?,
                ),
            }
        }
    };
    let kind = arguments.kind;
    let results = (0..arguments.rows).map(|row| match (left.get(row), right.get(row)) {
        (Some(_), Some(0)) if operation == Operation::Divide => Err(Fault::new(DIVISION_BY_ZERO)),
        (Some(left), Some(right)) => {
            let result = calculate(left, right).filter(|digits| fits(*digits, precision));
            result.map(Some).ok_or_else(|| too_large(kind))
        }
        _ => Ok(None),
    });
    let results = results.collect::<Result<Decimal128Array, Fault>>()?;
    Ok(Arc::new(results.with_data_type(kind.arrow())))
}

fn power_of_ten(exponent: u8) -> Option<i256> {
    i256::from_i128(10).checked_pow(u32::from(exponent))
}

/// Divides, and rounds half away from zero.
fn divide_wide(number: i256, divisor: i256) -> Option<i128> {
    let quotient = number.checked_div(divisor)?.to_i128()?;
    let rest = number.checked_rem(divisor)?.wrapping_abs();
    let rounds_up = divisor.wrapping_abs().wrapping_sub(rest) <= rest;
    let sign = if number.is_negative() == divisor.is_negative() { 1 } else { -1 };
    quotient.checked_add(if rounds_up { sign } else { 0 })
}

/// Calls a function for the digits of each decimal, and for the digits of the number 1.
fn decimals(
    arguments: &Arguments<'_>,
    at: usize,
    function: impl Fn(i128, i128) -> Option<i128>,
) -> Result<ArrayRef, Fault> {
    let numbers = arguments.decimals(at);
    let one = 10_i128.pow(u32::from(scale_of(arguments.array(at))));
    let results = (0..arguments.rows).map(|row| match numbers.get(row) {
        Some(digits) => function(digits, one).map(Some).ok_or_else(|| too_large(arguments.kind)),
        None => Ok(None),
    });
    let results = results.collect::<Result<Decimal128Array, Fault>>()?;
    Ok(Arc::new(results.with_data_type(arguments.kind.arrow())))
}

fn longs(
    arguments: &Arguments<'_>,
    function: impl Fn(i64) -> Result<i64, Fault>,
) -> Result<ArrayRef, Fault> {
    let numbers = arguments.longs(0);
    let results = arguments.collect_longs(|row| numbers.get(row).map(&function).transpose())?;
    check_range(&results, arguments.kind).map(|()| results)
}

fn doubles(
    arguments: &Arguments<'_>,
    function: impl Fn(f64) -> Result<f64, Fault>,
) -> Result<ArrayRef, Fault> {
    let numbers = arguments.doubles(0);
    arguments.collect::<Float64Array, _>(|row| numbers.get(row).map(&function).transpose())
}

fn finite(result: f64, function: &str) -> Result<f64, Fault> {
    match result.is_finite() {
        true => Ok(result),
        false => Err(Fault::new(format!("{function} has no result for this number"))),
    }
}

pub(super) fn scale_of(decimals: &dyn Array) -> u8 {
    match decimals.data_type() {
        DataType::Decimal128(_, scale) => scale.cast_unsigned(),
        _ => 0,
    }
}
