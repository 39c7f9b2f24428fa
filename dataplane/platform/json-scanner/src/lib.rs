//! A JSON scanner that reads a text once, from front to back, strictly by RFC 8259.
//!
//! The caller takes the values one by one, and no tree is built. Numbers remain text, so that a decimal keeps
//! all digits, and strings without escapes are not copied.

#![expect(clippy::missing_errors_doc, reason = "the only error is invalid JSON")]

mod escape;
mod nesting;
mod short_number;

pub use escape::read_escape;
pub use nesting::Nesting;
use short_number::{short_double, short_integer};

/// The deepest nesting of a record.
const DEPTH_MAX: usize = 128;

/// The position at which a text is not valid JSON, and the reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SyntaxError {
    /// The position in bytes, from 0.
    pub position: usize,
    pub what: &'static str,
}

/// A position in a text.
#[derive(Clone)]
pub struct Scanner<'a> {
    text: &'a str,
    bytes: &'a [u8],
    at: usize,
    depth: usize,
}

/// A value that is returned as a whole.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scalar<'a> {
    Null,
    Bool(bool),
    /// The original text of the number.
    Number(&'a str),
    String(&'a str),
    /// The original text of an object or an array.
    Nested(&'a str),
}

impl<'a> Scanner<'a> {
    #[inline]
    pub fn new(text: &'a str) -> Scanner<'a> {
        Scanner { text, bytes: text.as_bytes(), at: 0, depth: 0 }
    }

    #[inline]
    pub fn position(&self) -> usize {
        self.at
    }

    /// Continues where a clone has stopped.
    #[inline]
    pub fn move_to(&mut self, clone: &Scanner<'a>) {
        (self.at, self.depth) = (clone.at, clone.depth);
    }

    /// Skips the mark with which files from Windows begin.
    pub fn skip_byte_order_mark(&mut self) {
        if self.bytes[self.at..].starts_with("\u{feff}".as_bytes()) {
            self.at += '\u{feff}'.len_utf8();
        }
    }

    /// Skips spaces, and returns the next byte.
    #[inline]
    pub fn peek(&mut self) -> Option<u8> {
        loop {
            match self.bytes.get(self.at) {
                Some(next) if b' ' < *next => return Some(*next),
                Some(b' ' | b'\n' | b'\t' | b'\r') => self.at += 1,
                other => return other.copied(),
            }
        }
    }

    /// Skips spaces, and consumes the next byte if it is `byte`.
    #[inline]
    pub fn take(&mut self, byte: u8) -> bool {
        let taken = self.peek() == Some(byte);
        self.at += usize::from(taken);
        taken
    }

    #[inline]
    pub fn expect(&mut self, byte: u8, what: &'static str) -> Result<(), SyntaxError> {
        if self.take(byte) { Ok(()) } else { Err(self.error(what)) }
    }

    /// Enters an object or an array. The scanner is at its bracket.
    #[inline]
    pub fn enter(&mut self) -> Result<(), SyntaxError> {
        if self.depth == DEPTH_MAX {
            return Err(self.error("nested deeper than 128 levels"));
        }
        self.depth += 1;
        self.at += 1;
        Ok(())
    }

    /// Moves to the next part of an object or array. Returns false, and leaves the object or array, if `end` is
    /// next. A missing or additional comma is an error.
    #[inline]
    pub fn next_part(&mut self, end: u8, is_first: bool) -> Result<bool, SyntaxError> {
        match self.peek() {
            Some(next) if next == end => {
                self.at += 1;
                self.depth -= 1;
                Ok(false)
            }
            Some(b',') if !is_first => {
                self.at += 1;
                Ok(true)
            }
            _ if is_first => Ok(true),
            _ if end == b'}' => Err(self.error("expected , or }")),
            _ => Err(self.error("expected , or ]")),
        }
    }

    /// Consumes `text` if it is next.
    #[inline(always)]
    pub fn take_text(&mut self, text: &[u8]) -> bool {
        let end = self.at + text.len();
        let Some(next) = self.bytes.get(self.at..end) else { return false };
        // Comparing both ends, which may overlap, is faster than calling memcmp.
        let is_next = if (8..=16).contains(&text.len()) {
            have_same_ends::<8>(next, text)
        } else if (17..=32).contains(&text.len()) {
            have_same_ends::<16>(next, text)
        } else if (4..8).contains(&text.len()) {
            have_same_ends::<4>(next, text)
        } else {
            next == text
        };
        if is_next {
            self.at = end;
        }
        is_next
    }

    /// The text from `start` to the current position.
    #[inline]
    pub fn text_from(&self, start: usize) -> &'a [u8] {
        &self.bytes[start..self.at]
    }

    /// Appends the next string to `out`. Returns false, and changes nothing, if the string has escapes or is invalid.
    #[inline(always)]
    pub fn take_plain_string(&mut self, out: &mut Vec<u8>) -> bool {
        let quote = self.at;
        if self.bytes.get(quote) != Some(&b'"') {
            return false;
        }
        let rest = &self.bytes[quote + 1..];
        let (text, [b'"', ..]) = rest.split_at(plain_length(rest)) else { return false };
        match rest.first_chunk::<32>() {
            // Copying 32 bytes is faster than calling memcpy for fewer.
            Some(chunk) if text.len() <= chunk.len() => {
                let end = out.len() + text.len();
                out.extend(*chunk);
                out.truncate(end);
            }
            _ => out.extend_from_slice(text),
        }
        self.at = quote + text.len() + 2;
        true
    }

    #[inline]
    pub fn take_boolean(&mut self) -> Option<bool> {
        if self.take_text(b"true") { Some(true) } else { self.take_text(b"false").then_some(false) }
    }

    /// Reads the next integer. Returns `None`, and consumes nothing, if it is not a number of this type with at most
    /// 18 digits.
    #[inline(always)]
    pub fn take_integer<T: TryFrom<i64>>(&mut self) -> Option<T> {
        let (value, length) = short_integer(self.bytes.get(self.at..)?)?;
        let value = T::try_from(value).ok()?;
        self.at += length;
        Some(value)
    }

    /// Reads the next number. Returns `None`, and consumes nothing, if it has an exponent or many digits.
    #[inline(always)]
    pub fn take_double(&mut self) -> Option<f64> {
        let (value, length) = short_double(self.bytes.get(self.at..)?)?;
        self.at += length;
        Some(value)
    }

    /// Reads the next string. `scratch` contains the result if the string has escapes.
    #[inline]
    pub fn string<'s>(&mut self, scratch: &'s mut String) -> Result<&'s str, SyntaxError>
    where
        'a: 's,
    {
        self.expect(b'"', "expected a string")?;
        let start = self.at;
        self.find_special();
        if self.bytes.get(self.at) == Some(&b'"') {
            let text = self.text;
            let found = &text[start..self.at];
            self.at += 1;
            return Ok(found);
        }
        scratch.clear();
        scratch.push_str(&self.text[start..self.at]);
        loop {
            match self.bytes.get(self.at) {
                Some(b'"') => {
                    self.at += 1;
                    return Ok(scratch);
                }
                Some(b'\\') => scratch.push(self.escape()?),
                Some(_) => return Err(self.error("control character in a string")),
                None => return Err(self.error("unfinished string")),
            }
            let start = self.at;
            self.find_special();
            scratch.push_str(&self.text[start..self.at]);
        }
    }

    /// Reads any value, with only the work that is needed to validate it.
    #[inline]
    pub fn scalar<'s>(&mut self, scratch: &'s mut String) -> Result<Scalar<'s>, SyntaxError>
    where
        'a: 's,
    {
        match self.peek() {
            Some(b'"') => self.string(scratch).map(Scalar::String),
            Some(b'-' | b'0'..=b'9') => self.number().map(Scalar::Number),
            Some(b'{' | b'[') => {
                let start = self.at;
                self.skip(scratch)?;
                let text = self.text;
                Ok(Scalar::Nested(&text[start..self.at]))
            }
            Some(b't') => self.literal("true").map(|()| Scalar::Bool(true)),
            Some(b'f') => self.literal("false").map(|()| Scalar::Bool(false)),
            Some(b'n') => self.literal("null").map(|()| Scalar::Null),
            _ => Err(self.error("expected a value")),
        }
    }

    /// Skips a value, which still has to be well-formed.
    pub fn skip(&mut self, scratch: &mut String) -> Result<(), SyntaxError> {
        let open = match self.peek() {
            Some(open @ (b'{' | b'[')) => open,
            _ => return self.scalar(scratch).map(|_| ()),
        };
        self.enter()?;
        let end = if open == b'{' { b'}' } else { b']' };
        let mut is_first = true;
        while self.next_part(end, is_first)? {
            is_first = false;
            if open == b'{' {
                self.string(scratch)?;
                self.expect(b':', "expected :")?;
            }
            self.skip(scratch)?;
        }
        Ok(())
    }

    #[inline]
    pub fn literal(&mut self, word: &'static str) -> Result<(), SyntaxError> {
        if !self.bytes[self.at..].starts_with(word.as_bytes()) {
            return Err(self.error("expected a value"));
        }
        self.at += word.len();
        Ok(())
    }

    #[inline]
    fn number(&mut self) -> Result<&'a str, SyntaxError> {
        let start = self.at;
        self.at += usize::from(self.bytes.get(self.at) == Some(&b'-'));
        match self.bytes.get(self.at) {
            Some(b'0') => self.at += 1,
            Some(b'1'..=b'9') => self.digits(),
            _ => return Err(self.error("expected a digit")),
        }
        if self.bytes.get(self.at) == Some(&b'.') {
            self.at += 1;
            self.some_digits()?;
        }
        if let Some(b'e' | b'E') = self.bytes.get(self.at) {
            self.at += 1;
            if let Some(b'+' | b'-') = self.bytes.get(self.at) {
                self.at += 1;
            }
            self.some_digits()?;
        }
        Ok(&self.text[start..self.at])
    }

    #[inline]
    fn some_digits(&mut self) -> Result<(), SyntaxError> {
        let start = self.at;
        self.digits();
        if start == self.at { Err(self.error("expected a digit")) } else { Ok(()) }
    }

    #[inline]
    fn digits(&mut self) {
        while let Some(b'0'..=b'9') = self.bytes.get(self.at) {
            self.at += 1;
        }
    }

    /// Moves to the next quote, backslash or control character, or to the end.
    #[inline]
    fn find_special(&mut self) {
        self.at += plain_length(&self.bytes[self.at..]);
    }

    fn escape(&mut self) -> Result<char, SyntaxError> {
        let rest = &self.bytes[self.at..];
        let (character, length) = read_escape(rest).ok_or_else(|| match rest {
            [_, b'u', ..] => self.error("wrong \\u escape in a string"),
            _ => self.error("unknown escape in a string"),
        })?;
        self.at += length;
        Ok(character)
    }

    #[inline]
    pub fn error(&self, what: &'static str) -> SyntaxError {
        SyntaxError { position: self.at, what }
    }
}

#[inline(always)]
fn have_same_ends<const N: usize>(one: &[u8], other: &[u8]) -> bool {
    one.first_chunk::<N>() == other.first_chunk() && one.last_chunk::<N>() == other.last_chunk()
}

/// The number of bytes before the first quote, backslash or control character.
#[inline(always)]
#[must_use]
pub fn plain_length(bytes: &[u8]) -> usize {
    let Some((start, rest)) = bytes.split_first_chunk::<32>() else {
        return plain_length_by_words(bytes);
    };
    match plain_length_by_words(start) {
        32 => 32 + long_plain_length(rest),
        length => length,
    }
}

/// Skips blocks without a branch for each byte, which the compiler turns into vector instructions.
fn long_plain_length(bytes: &[u8]) -> usize {
    let is_plain = |block: &&[u8; 32]| {
        block
            .iter()
            .fold(true, |all, byte| all & (*byte != b'"') & (*byte != b'\\') & (0x20 <= *byte))
    };
    let plain = 32 * bytes.as_chunks().0.iter().take_while(is_plain).count();
    plain + plain_length_by_words(&bytes[plain..])
}

#[inline(always)]
fn plain_length_by_words(bytes: &[u8]) -> usize {
    let (words, rest) = bytes.as_chunks();
    for (at, word) in words.iter().enumerate() {
        let special = special_bytes(u64::from_le_bytes(*word));
        if special != 0 {
            return 8 * at + special.trailing_zeros() as usize / 8;
        }
    }
    8 * words.len() + rest.iter().take_while(|byte| !matches!(byte, b'"' | b'\\' | 0..0x20)).count()
}

/// Sets the high bit of each byte that is a quote, a backslash or a control character. Only the lowest set bit
/// is reliable, because the borrows of the subtractions affect higher bytes.
#[inline]
fn special_bytes(word: u64) -> u64 {
    const ONES: u64 = u64::from_le_bytes([1; 8]);
    const HIGHS: u64 = ONES << 7;
    let quote = word ^ (ONES * b'"' as u64);
    let backslash = word ^ (ONES * b'\\' as u64);
    let is_quote = quote.wrapping_sub(ONES) & !quote;
    let is_backslash = backslash.wrapping_sub(ONES) & !backslash;
    let is_control = word.wrapping_sub(ONES * 0x20) & !word;
    (is_quote | is_backslash | is_control) & HIGHS
}

#[cfg(test)]
mod tests;
