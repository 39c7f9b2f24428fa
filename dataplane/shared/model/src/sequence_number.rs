//! Sequence numbers, in the layout AWS uses.
//!
//! ```text
//!  hex digits  1     9                1                16               2     9             8        1
//!              "2"   shard created,   shard, lowest    sequence index   "00"  arrived,      shard    "2"
//!                    seconds          hex digit                               seconds
//! ```
//!
//! The 47 hex digits always give 56 decimal digits. Within a shard, sequence numbers are ordered by their index. A
//! child shard is created at least a second after its parents, so its sequence numbers are larger than theirs. The
//! index of a record is its offset plus one. Index 0 is the start of the shard, before its first record, and the
//! largest signed 64-bit number is the end of a closed shard. The highest bit of the arrival time marks the position
//! after a record. Earlier versions of Leat ignore this bit.

use std::fmt;
use std::str::FromStr;

use crate::digits::{add_digits, put_digits};
use crate::{Offset, ShardId, UnixMillis};

const INDEX_START: u64 = 0;
const INDEX_END: u64 = 0x7fff_ffff_ffff_ffff;
/// 9 hex digits.
const SECONDS_MAX: u64 = 0xf_ffff_ffff;
/// The highest bit of an arrival time, which marks a [`SequenceNumber::continuation`].
const CONTINUATION: u64 = 0x8_0000_0000;
/// The maximum that AWS's pattern allows.
const DIGITS_MAX: usize = 129;

/// A sequence number of the AWS API: it identifies a record, or the start or end of a shard. `Ord` is the numeric
/// order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SequenceNumber {
    // The fields have the order of the layout, so that the derived order is the numeric order. Shards created in the
    // same second can differ in their lowest hex digit, which the layout has before the index.
    created_seconds: u64,
    shard_digit: u8,
    index: u64,
    arrived_seconds: u64,
    shard: ShardId,
}

/// The position in a shard that a sequence number identifies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShardPosition {
    Start,
    Record(Offset),
    /// Between this record and the next one.
    After(Offset),
    End,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SequenceNumberError {
    /// The text does not match AWS's pattern `0|([1-9]\d{0,128})`.
    #[error("not a decimal number of at most 129 digits without leading zeros")]
    NotANumber,
    /// The number does not have this service's layout.
    #[error("not a sequence number of this service")]
    Foreign,
}

impl SequenceNumber {
    #[must_use]
    #[inline]
    pub fn of_record(
        shard: ShardId,
        shard_created: UnixMillis,
        offset: Offset,
        arrived: UnixMillis,
    ) -> SequenceNumber {
        SequenceNumber::new(shard, shard_created, (offset.0 + 1).min(INDEX_END - 1), arrived)
    }

    #[must_use]
    pub fn starting(shard: ShardId, shard_created: UnixMillis) -> SequenceNumber {
        SequenceNumber::new(shard, shard_created, INDEX_START, shard_created)
    }

    #[must_use]
    pub fn ending(shard: ShardId, shard_created: UnixMillis, closed: UnixMillis) -> SequenceNumber {
        SequenceNumber::new(shard, shard_created, INDEX_END, closed)
    }

    #[inline]
    fn new(shard: ShardId, created: UnixMillis, index: u64, at: UnixMillis) -> SequenceNumber {
        SequenceNumber {
            created_seconds: created.as_seconds().min(SECONDS_MAX),
            shard_digit: (shard.0 & 0xf) as u8,
            index,
            arrived_seconds: at.as_seconds().min(CONTINUATION - 1),
            shard,
        }
    }

    /// The position after a record: larger than the number of the record, and smaller than the next one. A reader that
    /// starts at it and one that starts after it receive the same records.
    #[must_use]
    pub fn continuation(self) -> SequenceNumber {
        SequenceNumber { arrived_seconds: self.arrived_seconds | CONTINUATION, ..self }
    }

    /// The time when the number was assigned, in whole seconds. The shard may have been created up to a second later.
    #[must_use]
    pub fn assigned(self) -> UnixMillis {
        let arrived = self.arrived_seconds & !CONTINUATION;
        UnixMillis(arrived.max(self.created_seconds) * 1_000)
    }

    #[must_use]
    pub fn shard(self) -> ShardId {
        self.shard
    }

    /// The [starting](Self::starting) number of the same shard.
    #[must_use]
    pub fn start_of_shard(self) -> SequenceNumber {
        SequenceNumber::starting(self.shard, UnixMillis(self.created_seconds * 1_000))
    }

    /// False if the number belongs to another shard, or to a shard of the same id that was created at another time.
    #[must_use]
    pub fn belongs_to(self, shard: ShardId, shard_created: UnixMillis) -> bool {
        self.shard == shard && self.created_seconds == shard_created.as_seconds()
    }

    #[must_use]
    pub fn position(self) -> ShardPosition {
        match self.index {
            INDEX_START => ShardPosition::Start,
            INDEX_END => ShardPosition::End,
            index if self.arrived_seconds & CONTINUATION != 0 => {
                ShardPosition::After(Offset(index - 1))
            }
            index => ShardPosition::Record(Offset(index - 1)),
        }
    }

    /// The 188 bits as two numbers: the upper 28 and the lower 19 hex digits.
    fn halves(self) -> (u128, u128) {
        let index = u128::from(self.index);
        // "2", created (9), digit (1), index (16), and the first digit of "00".
        let high = (2_u128 << 108)
            | (u128::from(self.created_seconds) << 72)
            | (u128::from(self.shard_digit) << 68)
            | (index << 4);
        // The second digit of "00", arrived (9), shard (8), "2".
        let low = (u128::from(self.arrived_seconds) << 36) | (u128::from(self.shard.0) << 4) | 2;
        (high, low)
    }
}

/// The width of the low half in bits: 19 hex digits.
const LOW_BITS: u32 = 76;

impl SequenceNumber {
    /// The decimal digits. PutRecords returns hundreds of numbers, and the general formatting of integers would take a
    /// tenth of its time.
    #[must_use]
    pub fn digits(self) -> [u8; 56] {
        // Long division by 10^19, in limbs of 64 bits. The highest limb is smaller than 10^19.
        let (high, low) = self.halves();
        let lower = (high << LOW_BITS) | low;
        let upper = high >> (u128::BITS - LOW_BITS);
        let middle = (upper << 64) | (lower >> 64);
        let (high, middle) = split_digits(middle);
        let (low, last) = split_digits((middle << 64) | (lower & mask(64)));
        let (first, middle) = split_digits((high << 64) | low);
        let mut digits = [0; 56];
        put_digits(&mut digits[..18], first as u64);
        put_digits(&mut digits[18..37], middle as u64);
        put_digits(&mut digits[37..], last as u64);
        digits
    }
}

/// Formats many sequence numbers. The next number of a shard needs only an addition.
#[derive(Default)]
pub struct SequenceNumberFormatter {
    /// The last number and its digits, by the lowest hex digit of the shard.
    last: [Option<(SequenceNumber, [u8; 56])>; 16],
}

impl SequenceNumberFormatter {
    /// The same as [`SequenceNumber::digits`].
    #[inline]
    pub fn digits(&mut self, number: SequenceNumber) -> &[u8; 56] {
        /// The lowest bit of the index: 2^80.
        const STEP: &[u8; 56] = b"00000000000000000000000000000001208925819614629174706176";
        let last = &mut self.last[usize::from(number.shard_digit)];
        let previous = number.index.checked_sub(1).map(|index| SequenceNumber { index, ..number });
        if let Some((last, digits)) = last
            && Some(*last) == previous
        {
            *last = number;
            add_digits(digits, STEP);
        } else {
            *last = None;
        }
        &last.get_or_insert_with(|| (number, number.digits())).1
    }
}

/// Divides by 10^19, and returns the quotient and the remainder. With `/` and `%`, the compiler would divide twice.
fn split_digits(number: u128) -> (u128, u128) {
    const CHUNK: u128 = 10_000_000_000_000_000_000;
    let quotient = number / CHUNK;
    (quotient, number - quotient * CHUNK)
}

impl fmt::Display for SequenceNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(str::from_utf8(&self.digits()).expect("digits are ASCII"))
    }
}

const fn mask(bits: u32) -> u128 {
    (1 << bits) - 1
}

impl FromStr for SequenceNumber {
    type Err = SequenceNumberError;

    fn from_str(text: &str) -> Result<SequenceNumber, SequenceNumberError> {
        let digits = text.as_bytes();
        let canonical = text == "0" || matches!(digits.first(), Some(b'1'..=b'9'));
        let fits = digits.len() <= DIGITS_MAX && digits.iter().all(u8::is_ascii_digit);
        if !canonical || !fits {
            return Err(SequenceNumberError::NotANumber);
        }
        let (high, low) = decimal_halves(digits).ok_or(SequenceNumberError::Foreign)?;
        let number = SequenceNumber {
            created_seconds: ((high >> 72) & mask(36)) as u64,
            shard_digit: ((high >> 68) & mask(4)) as u8,
            index: ((high >> 4) & mask(64)) as u64,
            arrived_seconds: ((low >> 36) & mask(36)) as u64,
            shard: ShardId(((low >> 4) & mask(32)) as u32),
        };
        let is_ours = number.halves() == (high, low)
            && u32::from(number.shard_digit) == number.shard.0 & 0xf
            && number.index <= INDEX_END;
        if is_ours { Ok(number) } else { Err(SequenceNumberError::Foreign) }
    }
}

/// Multiplies and adds digit by digit; `None` past 188 bits.
fn decimal_halves(digits: &[u8]) -> Option<(u128, u128)> {
    let (mut high, mut low) = (0_u128, 0_u128);
    for digit in digits {
        low = low * 10 + u128::from(digit - b'0');
        high = high * 10 + (low >> LOW_BITS);
        low &= mask(LOW_BITS);
        if high >> 112 != 0 {
            return None;
        }
    }
    Some((high, low))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn the_formatter_returns_the_digits_of_each_number() {
        let mut formatter = SequenceNumberFormatter::default();
        for offset in (0..20_000).chain(INDEX_END - 100..INDEX_END) {
            // Shards 3 and 19 have the same lowest digit.
            for shard in [0, 1, if offset % 50 == 0 { 19 } else { 3 }].map(ShardId) {
                let (created, arrived) =
                    (UnixMillis(1_700_000_000_000), UnixMillis(offset % 9_000));
                let number = SequenceNumber::of_record(shard, created, Offset(offset), arrived);
                assert_eq!(*formatter.digits(number), number.digits(), "{number:?}");
            }
        }
    }

    const CREATED: UnixMillis = UnixMillis(1_700_000_000_000);

    #[test]
    fn the_layout_is_that_of_aws() {
        let number = SequenceNumber::of_record(ShardId(0x1b), CREATED, Offset(9), CREATED);
        let (high, low) = number.halves();
        let hex = format!("{high:x}{low:019x}");
        let want = ["2", "06553f100", "b", "000000000000000a", "00", "06553f100", "0000001b", "2"];
        assert_eq!(hex, want.concat());
        assert_eq!(number.to_string().len(), 56);
    }

    #[test]
    fn start_records_and_end_of_a_shard_have_distinct_numbers() {
        let shard = ShardId(3);
        let check = |number: SequenceNumber, want| {
            assert_eq!(number.to_string().parse::<SequenceNumber>().unwrap().position(), want);
            assert!(number.belongs_to(shard, CREATED));
            assert!(!number.belongs_to(ShardId(19), CREATED));
        };
        check(SequenceNumber::starting(shard, CREATED), ShardPosition::Start);
        check(
            SequenceNumber::of_record(shard, CREATED, Offset(0), CREATED),
            ShardPosition::Record(Offset(0)),
        );
        check(SequenceNumber::ending(shard, CREATED, CREATED), ShardPosition::End);
    }

    #[test]
    fn a_continuation_is_between_two_records() {
        let record = |offset: u64, arrived: UnixMillis| {
            SequenceNumber::of_record(ShardId(3), CREATED, Offset(offset), arrived)
        };
        let continuation = record(7, CREATED).continuation();
        assert!(record(7, UnixMillis(u64::MAX)) < continuation);
        assert!(continuation < record(8, UnixMillis(0)));
        let parsed: SequenceNumber = continuation.to_string().parse().unwrap();
        assert_eq!(parsed.position(), ShardPosition::After(Offset(7)));
        assert!(parsed.belongs_to(ShardId(3), CREATED));
        assert_eq!(parsed.assigned(), CREATED);
        let start = SequenceNumber::starting(ShardId(3), CREATED).continuation();
        assert_eq!(start.position(), ShardPosition::Start);
    }

    #[test]
    fn other_numbers_are_refused() {
        let parse = |text: &str| text.parse::<SequenceNumber>();
        for text in ["", "a", "01", "-1", "+1", &"1".repeat(130)] {
            assert_eq!(parse(text), Err(SequenceNumberError::NotANumber), "{text}");
        }
        for text in
            ["0", "1", "49590338271490256608559692538361571095921575989136588898", &"9".repeat(129)]
        {
            let foreign = parse(text).map(|number| number.to_string());
            assert!(foreign == Err(SequenceNumberError::Foreign) || foreign.as_deref() == Ok(text));
        }
    }

    prop_compose! {
        fn parts()(
            shard: u32,
            created in 0..SECONDS_MAX,
            index in 0..=INDEX_END,
            arrived in 0..SECONDS_MAX,
        ) -> SequenceNumber {
            SequenceNumber::new(
                ShardId(shard),
                UnixMillis(created * 1_000),
                index,
                UnixMillis(arrived * 1_000),
            )
        }
    }

    proptest! {
        #[test]
        fn numbers_survive_formatting_and_parsing(number in parts()) {
            prop_assert_eq!(number.to_string().parse::<SequenceNumber>(), Ok(number));
        }

        #[test]
        fn numbers_are_ordered_like_their_decimal_texts(left in parts(), right in parts()) {
            let key = |number: &SequenceNumber| {
                let text = number.to_string();
                (text.len(), text)
            };
            prop_assert_eq!(left.cmp(&right), key(&left).cmp(&key(&right)));
        }

        #[test]
        fn numbers_have_56_digits(number in parts()) {
            prop_assert_eq!(number.to_string().len(), 56);
        }

        #[test]
        fn junk_never_panics(text in ".{0,140}", digits in "[0-9]{0,140}") {
            let _ = text.parse::<SequenceNumber>();
            let _ = digits.parse::<SequenceNumber>();
        }
    }
}
