//! Leat's own writers number their records, so that a shard can skip those that they send again after a crash.
//!
//! A shard keeps the highest number of each producer as its *high-water mark*. The mark covers the records with lower numbers
//! whose hash keys are in the shard's range. So a producer must follow three rules:
//!
//! - It sends its records in the order of their numbers, and failed ones again before any later ones.
//! - Under one id, a number always has the same record, with the same hash key.
//! - It takes a new id whenever it cannot be sure of that.

use std::collections::BTreeMap;

use bytes::{Buf, BufMut};

use crate::RequestKey;

/// The most producers that a shard remembers, and that one append names.
pub const PRODUCERS_MAX: usize = 1_024;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ProducerId(pub [u8; 16]);

impl ProducerId {
    /// Hashes all that decides which records a producer has.
    #[must_use]
    pub fn of(fields: &[&[u8]]) -> ProducerId {
        ProducerId(RequestKey::of(fields).0.to_le_bytes())
    }

    /// Another id for each value of a setting, without the cost of a hash.
    #[must_use]
    pub fn varied(self, setting: u32) -> ProducerId {
        ProducerId((u128::from_le_bytes(self.0) ^ u128::from(setting)).to_le_bytes())
    }
}

/// A big-endian number. It has room for a sequence number of AWS, which a mirror uses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Serial(pub [u8; 32]);

impl Serial {
    /// Serials have the order of their parts.
    #[must_use]
    pub fn of(parts: [u64; 4]) -> Serial {
        let mut serial = Serial::default();
        serial.0.copy_from_slice(parts.map(u64::to_be_bytes).as_flattened());
        serial
    }

    /// For the record at `index` within the one with this sequence number. `None` unless that is a decimal number below 2^224.
    #[must_use]
    pub fn of_sequence_number(digits: &str, index: u32) -> Option<Serial> {
        let mut parts = [0; 4];
        let mut multiply_add = |factor: u64, addend: u32| {
            let mut carry = u128::from(addend);
            for part in parts.iter_mut().rev() {
                carry += u128::from(*part) * u128::from(factor);
                (*part, carry) = (carry as u64, carry >> 64);
            }
            (carry == 0).then_some(())
        };
        digits.chars().try_for_each(|digit| multiply_add(10, digit.to_digit(10)?))?;
        multiply_add(1 << 32, index)?;
        Some(Serial::of(parts))
    }
}

/// The number of a record, or a high-water mark.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RecordNumber {
    pub producer: ProducerId,
    pub serial: Serial,
}

impl RecordNumber {
    pub const ENCODED_BYTES: usize = size_of::<ProducerId>() + size_of::<Serial>();

    /// True if this is a high-water mark at or after the record.
    #[must_use]
    pub fn covers(&self, record: &RecordNumber) -> bool {
        self.producer == record.producer && record.serial <= self.serial
    }

    /// The encoding of logs, of the protocol between pods, and of `PutRecords`.
    pub fn encode(&self, output: &mut impl BufMut) {
        output.put_slice(&self.producer.0);
        output.put_slice(&self.serial.0);
    }

    pub fn decode(input: &mut impl Buf) -> Option<RecordNumber> {
        let (mut producer, mut serial) = (ProducerId([0; 16]), Serial::default());
        input.try_copy_to_slice(&mut producer.0).ok()?;
        input.try_copy_to_slice(&mut serial.0).ok()?;
        Some(RecordNumber { producer, serial })
    }
}

/// The lowest and the highest number that one producer has in an append.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NumberRange {
    pub first: RecordNumber,
    pub last: Serial,
}

impl NumberRange {
    /// A range for each producer, but at most [`PRODUCERS_MAX`].
    pub fn of_all<'a>(numbers: impl Iterator<Item = &'a RecordNumber>) -> Vec<NumberRange> {
        let mut ranges = BTreeMap::new();
        for &RecordNumber { producer, serial } in numbers {
            let (first, last) = ranges.entry(producer).or_insert((serial, serial));
            (*first, *last) = (serial.min(*first), serial.max(*last));
        }
        let range = |(producer, (serial, last))| NumberRange {
            first: RecordNumber { producer, serial },
            last,
        };
        ranges.into_iter().take(PRODUCERS_MAX).map(range).collect()
    }

    /// The high-water mark after the append.
    #[must_use]
    pub fn mark(&self) -> RecordNumber {
        RecordNumber { serial: self.last, ..self.first }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn sequence_numbers_of_aws_fit_and_longer_ones_do_not() {
        let of = |digits: &str| Serial::of_sequence_number(digits, 0);
        assert!(of(&"9".repeat(56)) < of(&format!("1{}", "0".repeat(56))));
        assert!(of(&"9".repeat(67)).is_some());
        assert_eq!((of(&"9".repeat(68)), of("4a")), (None, None));
    }

    #[test]
    fn each_producer_has_one_range() {
        let number = |producer, serial| RecordNumber {
            producer: ProducerId([producer; 16]),
            serial: Serial([serial; 32]),
        };
        let ranges =
            NumberRange::of_all([number(2, 5), number(1, 9), number(2, 7), number(2, 6)].iter());
        let ends = Vec::from_iter(ranges.iter().map(|it| (it.first, it.mark())));
        assert_eq!(ends, [(number(1, 9), number(1, 9)), (number(2, 5), number(2, 7))]);
    }

    proptest! {
        #[test]
        fn a_sequence_number_is_followed_by_the_index(number: u128, index: u32) {
            let want = [0, (number >> 96) as u64, (number >> 32) as u64, (number as u64) << 32 | u64::from(index)];
            prop_assert_eq!(Serial::of_sequence_number(&number.to_string(), index), Some(Serial::of(want)));
        }
    }
}
