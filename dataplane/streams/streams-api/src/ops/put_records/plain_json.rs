//! The fast path for decoding PutRecords: JSON as the SDKs write it.
//!
//! It accepts only known members, each once, and strings without escapes. All other bodies go to the general decoder,
//! which also words the errors.
//!
//! It reads the body in its chunks, and copies only the strings that cross their borders.

use std::borrow::Cow;

use aws_protocol::{Blob, Text};
use bytes::Bytes;
use model::limits;

use super::{Entry, Request};

pub(super) fn decode(chunks: &[Bytes]) -> Option<Request<'_>> {
    let mut json = PlainJson { chunk: &[], later_chunks: chunks };
    let mut request = Request::default();
    json.items(b"{", b"}", |json| {
        if json.take(b"\"Records\":") {
            set_once(&mut request.records, json.entries()?)
        } else if json.take(b"\"StreamName\":") {
            set_once(&mut request.stream_name, json.text()?.to_string())
        } else if json.take(b"\"StreamARN\":") {
            set_once(&mut request.stream_arn, json.text()?.to_string())
        } else {
            None
        }
    })?;
    json.next_byte().is_none().then_some(request)
}

fn set_once<T>(member: &mut Option<T>, value: T) -> Option<()> {
    member.is_none().then(|| *member = Some(value))
}

/// The rest of a body.
#[derive(Clone, Copy)]
struct PlainJson<'a> {
    chunk: &'a [u8],
    later_chunks: &'a [Bytes],
}

impl<'a> PlainJson<'a> {
    fn entries(&mut self) -> Option<Vec<Entry<'a>>> {
        let mut entries = Vec::with_capacity(limits::PUT_RECORDS_MAX.min(self.chunk.len() / 32));
        self.items(b"[", b"]", |json| {
            (entries.len() < limits::PUT_RECORDS_MAX).then(|| entries.push(Entry::default()))?;
            let entry = entries.last_mut()?;
            json.items(b"{", b"}", |json| {
                if json.take(b"\"Data\":") {
                    // An escape is not valid base64.
                    set_once(&mut entry.data, Blob::of_base64(json.string()?)?)
                } else if json.take(b"\"PartitionKey\":") {
                    set_once(&mut entry.partition_key, json.text()?)
                } else if json.take(b"\"ExplicitHashKey\":") {
                    set_once(&mut entry.explicit_hash_key, json.text()?)
                } else {
                    None
                }
            })
        })?;
        Some(entries)
    }

    /// Reads a list or an object with at least one item.
    #[inline(always)]
    fn items(
        &mut self,
        open: &[u8; 1],
        close: &[u8; 1],
        mut item: impl FnMut(&mut Self) -> Option<()>,
    ) -> Option<()> {
        self.take(open).then_some(())?;
        loop {
            item(self)?;
            if !self.take(b",") {
                return self.take(close).then_some(());
            }
        }
    }

    /// Consumes `token` if it is next, and the blank that Python writes after colons and commas.
    #[inline(always)]
    fn take<const N: usize>(&mut self, token: &[u8; N]) -> bool {
        if self.chunk.len() <= N {
            return self.take_across_chunks(token);
        }
        let Some(rest) = self.chunk.strip_prefix(token) else { return false };
        self.chunk = rest.strip_prefix(b" ").unwrap_or(rest);
        true
    }

    #[cold]
    fn take_across_chunks(&mut self, token: &[u8]) -> bool {
        let mut ahead = *self;
        let is_next = token.iter().all(|byte| ahead.next_byte() == Some(*byte));
        if is_next {
            *self = ahead;
            if ahead.next_byte() == Some(b' ') {
                *self = ahead;
            }
        }
        is_next
    }

    /// Consumes the bytes between two quotes. The second quote may be an escaped one.
    #[inline(always)]
    fn string(&mut self) -> Option<Cow<'a, [u8]>> {
        (self.next_byte()? == b'"').then_some(())?;
        match self.until_quote() {
            Some(bytes) => Some(Cow::Borrowed(bytes)),
            None => self.string_across_chunks().map(Cow::Owned),
        }
    }

    #[cold]
    fn string_across_chunks(&mut self) -> Option<Vec<u8>> {
        let mut parts = Vec::new();
        loop {
            parts.push(self.chunk);
            self.next_chunk()?;
            if let Some(last) = self.until_quote() {
                parts.push(last);
                return Some(parts.concat());
            }
        }
    }

    /// Consumes the bytes up to a quote and the quote, if it is in this chunk.
    #[inline(always)]
    fn until_quote(&mut self) -> Option<&'a [u8]> {
        let (bytes, rest) = self.chunk.split_at(memchr::memchr(b'"', self.chunk)?);
        self.chunk = &rest[1..];
        Some(bytes)
    }

    #[inline(always)]
    fn text(&mut self) -> Option<Text<'a>> {
        let bytes = self.string()?;
        bytes.iter().all(|byte| b' ' <= *byte && *byte != b'\\').then_some(())?;
        match bytes {
            Cow::Borrowed(bytes) => str::from_utf8(bytes).ok().map(Text::from),
            Cow::Owned(bytes) => String::from_utf8(bytes).ok().map(Text::from),
        }
    }

    #[inline(always)]
    fn next_byte(&mut self) -> Option<u8> {
        while self.chunk.is_empty() {
            self.next_chunk()?;
        }
        self.chunk.split_off_first().copied()
    }

    fn next_chunk(&mut self) -> Option<()> {
        self.chunk = self.later_chunks.split_off_first()?;
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use aws_protocol::{Encoding, codec};

    use super::*;

    const BODIES: [&str; 2] = [
        r#"{"StreamName":"s","Records":[{"Data":"aGk=","PartitionKey":"ä"},{"PartitionKey":" b","Data":""}]}"#,
        r#"{"Records": [{"Data": "a/b+", "ExplicitHashKey": "7", "PartitionKey": "n"}], "StreamARN": "a"}"#,
    ];

    /// Returns true if the fast path accepts the body.
    fn compare(body: &[u8]) -> bool {
        let chunks = [Bytes::copy_from_slice(body)];
        let Some(fast) = decode(&chunks) else { return false };
        let general = codec::decode::<Request<'_>>(Encoding::Json, body).ok();
        assert_eq!(format!("{:?}", Some(fast)), format!("{general:?}"), "{}", body.escape_ascii());
        true
    }

    #[test]
    fn the_borders_of_chunks_change_nothing() {
        let damaged =
            [r#"{"Records":[{"Data":"aGk=}]}"#, r#"{"StreamName":"s"} x"#, r#"{"Recordz":[]}"#];
        for body in BODIES.into_iter().chain(damaged).map(Bytes::from) {
            let want = format!("{:?}", decode(std::slice::from_ref(&body)));
            for end in 0..=body.len() {
                for start in 0..=end {
                    let chunks = [body.slice(..start), body.slice(start..end), body.slice(end..)];
                    assert_eq!(format!("{:?}", decode(&chunks)), want, "{chunks:?}");
                }
            }
        }
    }

    #[test]
    fn accepted_bodies_mean_the_same_as_for_the_general_decoder() {
        for body in BODIES.map(str::as_bytes) {
            assert!(compare(body));
            for at in 0..body.len() {
                let (before, after) = body.split_at(at);
                for byte in 0..=u8::MAX {
                    compare(&[before, &[byte], after].concat());
                    compare(&[before, &[byte], &after[1..]].concat());
                }
                // Each part is left out once, and repeated once.
                (0..=body.len()).for_each(|from| _ = compare(&[before, &body[from..]].concat()));
            }
        }
    }
}
