//! Reads single bits of the headers of video codecs.

/// Reads from the highest bit of each byte on. After the end, all bits are 0.
pub(crate) struct Bits<'a> {
    bytes: &'a [u8],
    at: usize,
}

impl<'a> Bits<'a> {
    pub(crate) fn new(bytes: &'a [u8]) -> Bits<'a> {
        Bits { bytes, at: 0 }
    }

    pub(crate) fn skip(&mut self, count: usize) {
        self.at += count;
    }

    pub(crate) fn bit(&mut self) -> bool {
        let byte = self.bytes.get(self.at / 8).copied().unwrap_or(0);
        let bit = byte >> (7 - self.at % 8) & 1;
        self.at += 1;
        bit == 1
    }

    /// At most 32 bits.
    pub(crate) fn number(&mut self, count: usize) -> u32 {
        (0..count).fold(0, |number, _| number << 1 | u32::from(self.bit()))
    }

    /// A number in Exp-Golomb coding. `None` if it has more than 32 bits.
    pub(crate) fn golomb(&mut self) -> Option<u32> {
        let zeros = (0..32).take_while(|_| !self.bit()).count();
        let rest = self.number(zeros);
        (zeros < 32).then(|| (1 << zeros) - 1 + rest)
    }

    /// A number with a sign, as 1, -1, 2, -2.
    pub(crate) fn signed_golomb(&mut self) -> Option<i64> {
        let number = i64::from(self.golomb()?);
        Some(if number % 2 == 0 { -(number / 2) } else { number / 2 + 1 })
    }
}

/// Removes the bytes that keep start codes out of a NAL unit.
#[must_use]
pub fn unescape(unit: &[u8]) -> Vec<u8> {
    let mut plain = Vec::with_capacity(unit.len());
    let mut zeros = 0;
    for byte in unit {
        if zeros == 2 && *byte == 3 {
            zeros = 0;
            continue;
        }
        zeros = if *byte == 0 { zeros + 1 } else { 0 };
        plain.push(*byte);
    }
    plain
}
