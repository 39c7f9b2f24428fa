//! The fast path for decoding PutRecords: JSON as the SDKs write it.
//!
//! It accepts only known members, each once, and strings without escapes. All other bodies go to the general decoder,
//! which also words the errors.

use std::borrow::Cow;

use aws_protocol::Blob;
use model::limits;

use super::{Entry, Request};

pub(super) fn decode(body: &[u8]) -> Option<Request<'_>> {
    let mut json = PlainJson(body);
    let mut request = Request::default();
    json.items(b"{", b"}", |json| {
        if json.take(b"\"Records\":") {
            set_once(&mut request.records, json.entries()?)
        } else if json.take(b"\"StreamName\":") {
            set_once(&mut request.stream_name, json.text()?.to_owned())
        } else if json.take(b"\"StreamARN\":") {
            set_once(&mut request.stream_arn, json.text()?.to_owned())
        } else {
            None
        }
    })?;
    json.0.is_empty().then_some(request)
}

fn set_once<T>(member: &mut Option<T>, value: T) -> Option<()> {
    member.is_none().then(|| *member = Some(value))
}

/// The rest of a body.
struct PlainJson<'a>(&'a [u8]);

impl<'a> PlainJson<'a> {
    fn entries(&mut self) -> Option<Vec<Entry<'a>>> {
        let mut entries = Vec::with_capacity(limits::PUT_RECORDS_MAX.min(self.0.len() / 32));
        self.items(b"[", b"]", |json| {
            (entries.len() < limits::PUT_RECORDS_MAX).then(|| entries.push(Entry::default()))?;
            let entry = entries.last_mut()?;
            json.items(b"{", b"}", |json| {
                if json.take(b"\"Data\":") {
                    // An escape is not valid base64.
                    set_once(&mut entry.data, Blob::of_base64(Cow::Borrowed(json.string()?))?)
                } else if json.take(b"\"PartitionKey\":") {
                    set_once(&mut entry.partition_key, json.text()?.into())
                } else if json.take(b"\"ExplicitHashKey\":") {
                    set_once(&mut entry.explicit_hash_key, json.text()?.into())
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
        let Some(rest) = self.0.strip_prefix(token) else { return false };
        self.0 = rest.strip_prefix(b" ").unwrap_or(rest);
        true
    }

    /// Consumes the bytes between two quotes. The second quote may be an escaped one.
    #[inline(always)]
    fn string(&mut self) -> Option<&'a [u8]> {
        let rest = self.0.strip_prefix(b"\"")?;
        let length = memchr::memchr(b'"', rest)?;
        self.0 = &rest[length + 1..];
        Some(&rest[..length])
    }

    fn text(&mut self) -> Option<&'a str> {
        let bytes = self.string()?;
        let is_plain = bytes.iter().all(|byte| b' ' <= *byte && *byte != b'\\');
        str::from_utf8(bytes).ok().filter(|_| is_plain)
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
        let Some(fast) = decode(body) else { return false };
        let general = codec::decode::<Request<'_>>(Encoding::Json, body).ok();
        assert_eq!(format!("{:?}", Some(fast)), format!("{general:?}"), "{}", body.escape_ascii());
        true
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
