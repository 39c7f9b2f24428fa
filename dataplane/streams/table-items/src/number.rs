//! Decimal numbers of up to 38 digits.

use std::cmp::Ordering;
use std::ops::RangeInclusive;
use std::str::FromStr;

use bigdecimal::BigDecimal;
use serde::{Deserialize, Serialize};

use crate::error::ItemError;

const DIGITS_MAX: u64 = 38;
/// The powers of ten that the first digit can have.
const EXPONENTS: RangeInclusive<i64> = -130..=125;
/// The time for parsing grows with the square of the length.
const TEXT_BYTES_MAX: usize = 512;

/// A number without an exponent and without needless zeros, so that equal numbers have equal texts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Number(String);

impl Number {
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    pub(crate) fn plus(&self, other: &Number) -> Result<Number, ItemError> {
        Number::of_decimal(&(self.decimal() + other.decimal()))
    }

    pub(crate) fn minus(&self, other: &Number) -> Result<Number, ItemError> {
        Number::of_decimal(&(self.decimal() - other.decimal()))
    }

    /// Bytes that have the order of the numbers. They are part of stored keys.
    pub(crate) fn sortable(&self) -> impl Iterator<Item = u8> {
        let digits = self.0.trim_start_matches('-');
        let is_negative = digits.len() < self.0.len();
        let whole_digits = digits.find('.').unwrap_or(digits.len()) as u8;
        let magnitude = [whole_digits].into_iter().chain(digits.bytes()).chain([0]);
        [u8::from(!is_negative)]
            .into_iter()
            .chain(magnitude.map(move |byte| if is_negative { !byte } else { byte }))
    }

    /// The size by DynamoDB's rules.
    pub(crate) fn size(&self) -> usize {
        1 + self
            .0
            .trim_matches(['-', '0', '.'])
            .bytes()
            .filter(u8::is_ascii_digit)
            .count()
            .div_ceil(2)
    }

    fn decimal(&self) -> BigDecimal {
        self.0.parse().expect("the text was made from a number")
    }

    fn of_decimal(decimal: &BigDecimal) -> Result<Number, ItemError> {
        let decimal = decimal.normalized();
        let digits = decimal.digits();
        ItemError::unless(digits <= DIGITS_MAX, "A number has more than 38 significant digits")?;
        let exponent = digits.cast_signed() - 1 - decimal.fractional_digit_count();
        ItemError::unless(
            EXPONENTS.contains(&exponent),
            "The magnitude of a number must be from 1E-130 to below 1E+126",
        )?;
        Ok(Number(decimal.to_plain_string()))
    }
}

impl From<u64> for Number {
    fn from(number: u64) -> Number {
        Number(number.to_string())
    }
}

impl FromStr for Number {
    type Err = ItemError;

    fn from_str(text: &str) -> Result<Number, ItemError> {
        if let Ok(whole) = text.parse::<u64>() {
            return Ok(whole.into());
        }
        // The library accepts more, such as underscores, and exponents that overflow its arithmetic.
        let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let is_valid = text.len() <= TEXT_BYTES_MAX
            && mantissa.parse::<f64>().is_ok()
            && exponent.parse::<i32>().is_ok();
        match is_valid.then(|| text.parse().ok()).flatten() {
            Some(decimal) => Number::of_decimal(&decimal),
            None => {
                Err(ItemError(format!("The value '{text:.50}' cannot be converted to a number")))
            }
        }
    }
}

impl Ord for Number {
    fn cmp(&self, other: &Number) -> Ordering {
        self.sortable().cmp(other.sortable())
    }
}

impl PartialOrd for Number {
    fn partial_cmp(&self, other: &Number) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}
