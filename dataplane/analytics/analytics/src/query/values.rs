//! Finds the types that hold the values of a member.

use super::member::{Guess, Member};
use crate::expression::cast::parse_decimal;
use crate::input::{exact_double, is_code, parse_time};
use crate::time;
use crate::types::{DECIMAL_PRECISION, TEXT_LENGTH_MAX, Type};

const TEXT: Type = Type::Varchar(TEXT_LENGTH_MAX);
/// Longer whole numbers are times or ids, and their sums would lose digits as DOUBLE.
const AMOUNT_DIGITS_MAX: u32 = 12;
const ID_DIGITS_MIN: u32 = 16;

/// A summary of the values of a member, without NULL.
#[derive(Clone, Debug, Default)]
pub(super) struct SeenValues {
    count: u64,
    booleans: u64,
    timestamps: u64,
    /// Includes the texts that can be read as numbers.
    numbers: u64,
    /// Numbers that are written as numbers: not `"7"` or `007`.
    plain_numbers: u64,
    dates: u64,
    exceeds_timestamp: bool,
    exceeds_bigint: bool,
    exceeds_double: bool,
    /// The most digits before the point, and after it.
    whole_digits: u32,
    scale: u8,
}

impl SeenValues {
    pub(super) fn add_json(&mut self, json: &str) {
        self.count += u64::from(json != "null");
        match json.as_bytes().first() {
            Some(b't' | b'f') => self.booleans += 1,
            Some(b'"') => self.add_text(json.trim_matches('"'), false),
            Some(b'-' | b'0'..=b'9') => self.add_text(json, true),
            _ => {}
        }
    }

    pub(super) fn add_csv(&mut self, field: &str) {
        let text = field.trim();
        self.count += u64::from(!text.is_empty());
        self.add_text(text, !is_code(text));
    }

    fn add_text(&mut self, text: &str, can_be_number: bool) {
        if text.parse::<f64>().is_ok_and(f64::is_finite) {
            self.plain_numbers += u64::from(can_be_number);
            self.add_number(text);
        } else if parse_time(text).is_some() {
            *(if text.contains(':') { &mut self.timestamps } else { &mut self.dates }) += 1;
            let fraction = text.split_once('.').map_or("", |(_, fraction)| fraction);
            self.exceeds_timestamp |=
                3 < fraction.trim_end_matches(['Z', '0']).len() || time::parse(text).is_none();
        }
    }

    fn add_number(&mut self, text: &str) {
        self.numbers += 1;
        self.exceeds_bigint |= text.parse::<i64>().is_err();
        self.exceeds_double |= exact_double(text).is_none();
        let (digits, scale) = parse_decimal(text).unwrap_or((i128::MAX, 0));
        let length = digits.unsigned_abs().checked_ilog10().map_or(0, |log| log + 1);
        self.whole_digits = self.whole_digits.max(length.saturating_sub(scale.into()));
        self.scale = self.scale.max(scale);
    }

    /// The type that holds all numbers with all their digits.
    fn number_type(&self) -> Option<Type> {
        let fits_decimal = self.whole_digits + u32::from(self.scale) <= DECIMAL_PRECISION.into();
        match (self.exceeds_bigint, self.exceeds_double) {
            (false, _) => Some(Type::BigInt),
            (_, false) => Some(Type::Double),
            _ => fits_decimal
                .then_some(Type::Decimal { precision: DECIMAL_PRECISION, scale: self.scale }),
        }
    }

    /// The type of all values, and the fallback.
    fn types(&self) -> (Type, Option<Type>) {
        let are_all = |count: u64| count == self.count;
        match self.number_type() {
            _ if self.count == 0 => (TEXT, Some(Type::Double)),
            Some(number) if are_all(self.plain_numbers) => (number, None),
            _ if are_all(self.booleans) => (Type::Boolean, None),
            _ if are_all(self.timestamps) => (Type::Timestamp, Some(TEXT)),
            number => {
                let kinds = [
                    (self.booleans, Type::Boolean),
                    (self.dates, Type::Date),
                    (self.timestamps, Type::Timestamp),
                    (self.numbers, number.unwrap_or(Type::Double)),
                ];
                let seen = kinds.into_iter().filter(|(count, _)| 0 < *count);
                (TEXT, seen.max_by_key(|(count, _)| *count).map(|(_, kind)| kind))
            }
        }
    }

    pub(super) fn to_member(&self, name: String, mapping: String) -> Member {
        let (kind, fallback) = self.types();
        let (is_long, exceeds_timestamp) =
            (ID_DIGITS_MIN <= self.whole_digits, self.exceeds_timestamp);
        let is_amount = self.whole_digits <= AMOUNT_DIGITS_MAX && !self.exceeds_double;
        // Numbers that are all in quotes are meant as texts.
        let is_quoted = self.numbers == self.count && 2 * self.plain_numbers < self.count;
        let is_mixed = 0 < self.numbers && self.count <= 2 * self.numbers && !is_quoted;
        let mut member = Member::new(name, mapping, kind);
        member.guess = Guess { fallback, is_long, exceeds_timestamp, is_amount, is_mixed };
        member
    }
}
