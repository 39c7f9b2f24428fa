//! Reads the simple values of Avro. The library's decoder would take as much memory as the lengths in a record ask for.

/// The error tells people what is wrong with the record.
pub type Decoded<T = ()> = Result<T, &'static str>;

/// The rest of a record.
pub struct AvroCursor<'a>(pub &'a [u8]);

#[expect(clippy::missing_errors_doc, reason = "all fail if the record does not have such a value")]
impl<'a> AvroCursor<'a> {
    pub fn take(&mut self, count: usize) -> Decoded<&'a [u8]> {
        self.0.split_off(..count).ok_or("it ends too early")
    }

    pub fn array<const N: usize>(&mut self) -> Decoded<[u8; N]> {
        self.take(N).map(|bytes| bytes.try_into().expect("it has this length"))
    }

    pub fn long(&mut self) -> Decoded<i64> {
        let mut zigzag = 0;
        for shift in (0..64).step_by(7) {
            let [byte] = self.array()?;
            zigzag |= u64::from(byte & 0x7F) << shift;
            if byte < 0x80 {
                return Ok((zigzag >> 1).cast_signed() ^ -(zigzag & 1).cast_signed());
            }
        }
        Err("a number is too long")
    }

    pub fn index(&mut self) -> Decoded<usize> {
        usize::try_from(self.long()?).map_err(|_| "a length or an index is negative")
    }

    pub fn bytes(&mut self) -> Decoded<&'a [u8]> {
        self.index().and_then(|length| self.take(length))
    }

    pub fn text(&mut self) -> Decoded<&'a str> {
        str::from_utf8(self.bytes()?).map_err(|_| "a string is not UTF-8")
    }

    /// The number of items in the next block of an array or a map, which is 0 at its end.
    pub fn block(&mut self) -> Decoded<u64> {
        let count = self.long()?;
        // The size of the block follows a negative count.
        if count < 0 {
            self.long()?;
        }
        Ok(count.unsigned_abs())
    }

    /// The digits of a decimal with these bytes.
    pub fn decimal(bytes: &[u8]) -> Decoded<i128> {
        let sign = -i128::from(bytes.first().is_some_and(|byte| 0x80 <= *byte));
        let append = |digits: i128, byte: &u8| Some(digits.checked_mul(256)? + i128::from(*byte));
        bytes.iter().try_fold(sign, append).ok_or("a decimal has more than 38 digits")
    }
}
