//! The tokens of a JSON body. The body can be in the chunks in which it arrived.

use std::borrow::Cow;

use bytes::Bytes;

use crate::shape::Blob;

/// The rest of a body. Each method skips the white space before its token, and returns `None` for invalid JSON.
#[derive(Clone, Copy, Debug)]
pub struct JsonTokens<'a> {
    chunk: &'a [u8],
    later_chunks: &'a [Bytes],
}

/// The bytes between the quotes of a string.
enum RawString<'a> {
    Plain(Cow<'a, [u8]>),
    WithEscapes(Vec<u8>),
}

impl<'a> JsonTokens<'a> {
    #[must_use]
    pub fn of_slice(body: &'a [u8]) -> JsonTokens<'a> {
        JsonTokens { chunk: body, later_chunks: &[] }
    }

    #[must_use]
    pub fn of_chunks(chunks: &'a [Bytes]) -> JsonTokens<'a> {
        JsonTokens { chunk: &[], later_chunks: chunks }
    }

    /// Returns the first byte of the next token without consuming it, or `None` at the end of the body.
    #[inline(always)]
    pub fn peek(&mut self) -> Option<u8> {
        loop {
            match self.chunk {
                [next, ..] if b' ' < *next => return Some(*next),
                [b' ' | b'\n' | b'\r' | b'\t', rest @ ..] => self.chunk = rest,
                [control, ..] => return Some(*control),
                [] => self.next_chunk()?,
            }
        }
    }

    /// Consumes `token` if it is next.
    #[inline(always)]
    pub fn take<const N: usize>(&mut self, token: &[u8; N]) -> bool {
        self.peek();
        match self.chunk.split_first_chunk() {
            Some((next, rest)) if next == token => {
                self.chunk = rest;
                true
            }
            Some(_) => false,
            None => self.take_across_chunks(token),
        }
    }

    #[cold]
    fn take_across_chunks(&mut self, token: &[u8]) -> bool {
        let mut ahead = *self;
        let is_next =
            token.iter().all(|wanted| ahead.next_byte_if(|byte| byte == *wanted).is_some());
        if is_next {
            *self = ahead;
        }
        is_next
    }

    /// Consumes a string. If it has no escapes, its bytes are not checked.
    #[inline(always)]
    pub(super) fn bytes(&mut self) -> Option<Cow<'a, [u8]>> {
        match self.raw_string()? {
            RawString::Plain(bytes) => Some(bytes),
            RawString::WithEscapes(bytes) => Some(Cow::Owned(unescape(&bytes)?.into_bytes())),
        }
    }

    /// Consumes a string of base64.
    #[inline(always)]
    pub fn blob(&mut self) -> Option<Blob<'a>> {
        // Base64 has no backslash, so its check replaces the search for escapes.
        if let [b'"', rest @ ..] = self.chunk
            && let Some(end) = memchr::memchr(b'"', rest)
            && let Some(blob) = Blob::of_base64(Cow::Borrowed(&rest[..end]))
        {
            self.chunk = &rest[end + 1..];
            return Some(blob);
        }
        Blob::of_base64(self.bytes()?)
    }

    /// Consumes a string.
    #[inline(always)]
    pub fn text(&mut self) -> Option<Cow<'a, str>> {
        // Without an early end, the compiler checks many bytes at a time.
        let has_controls =
            |bytes: &[u8]| bytes.iter().fold(false, |found, byte| found | (*byte < b' '));
        match self.raw_string()? {
            RawString::Plain(bytes) if has_controls(&bytes) => None,
            RawString::Plain(Cow::Borrowed(bytes)) => str::from_utf8(bytes).ok().map(Cow::Borrowed),
            RawString::Plain(Cow::Owned(bytes)) => String::from_utf8(bytes).ok().map(Cow::Owned),
            RawString::WithEscapes(bytes) => unescape(&bytes).map(Cow::Owned),
        }
    }

    /// Consumes a number.
    pub(super) fn number(&mut self) -> Option<serde_json::Number> {
        self.peek();
        let is_part = |byte: u8| byte.is_ascii_digit() || b"+-.eE".contains(&byte);
        let text: Vec<u8> = std::iter::from_fn(|| self.next_byte_if(is_part)).collect();
        serde_json::from_slice(&text).ok()
    }

    #[inline(always)]
    fn raw_string(&mut self) -> Option<RawString<'a>> {
        self.take(b"\"").then_some(())?;
        let end = memchr::memchr2(b'"', b'\\', self.chunk);
        match end.map(|end| self.chunk.split_at(end)) {
            Some((bytes, [b'"', rest @ ..])) => {
                self.chunk = rest;
                Some(RawString::Plain(Cow::Borrowed(bytes)))
            }
            _ => self.copy_string(),
        }
    }

    /// Consumes the rest of a string that has escapes, or that continues in the next chunk.
    #[cold]
    fn copy_string(&mut self) -> Option<RawString<'a>> {
        let (mut parts, mut has_escapes, mut position) = (Vec::new(), false, 0);
        loop {
            let rest = self.chunk.get(position..).unwrap_or_default();
            match memchr::memchr2(b'"', b'\\', rest) {
                Some(at) if rest[at] == b'"' => {
                    parts.push(&self.chunk[..position + at]);
                    self.chunk = &rest[at + 1..];
                    break;
                }
                Some(at) => (has_escapes, position) = (true, position + at + 2),
                None => {
                    // The byte after a backslash can be in a later chunk.
                    position = position.saturating_sub(self.chunk.len());
                    parts.push(self.chunk);
                    self.next_chunk()?;
                }
            }
        }
        Some(match has_escapes {
            true => RawString::WithEscapes(parts.concat()),
            false => RawString::Plain(Cow::Owned(parts.concat())),
        })
    }

    fn next_byte_if(&mut self, is_wanted: impl Fn(u8) -> bool) -> Option<u8> {
        while self.chunk.is_empty() {
            self.next_chunk()?;
        }
        is_wanted(self.chunk[0]).then(|| self.chunk.split_off_first().copied())?
    }

    fn next_chunk(&mut self) -> Option<()> {
        self.chunk = self.later_chunks.split_off_first()?;
        Some(())
    }
}

fn unescape(bytes: &[u8]) -> Option<String> {
    serde_json::from_slice(&[b"\"", bytes, b"\""].concat()).ok()
}
