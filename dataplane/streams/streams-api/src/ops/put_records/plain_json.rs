//! The fast path for decoding PutRecords: JSON as the SDKs write it, in the chunks in which it arrived.
//!
//! It accepts only known members, each once. All other bodies go to the general decoder, which also words the errors.

use aws_protocol::codec::JsonTokens;
use bytes::Bytes;
use model::limits;

use super::{Entry, Request};

pub(super) fn decode(chunks: &[Bytes]) -> Option<Request<'_>> {
    let body_bytes: usize = chunks.iter().map(Bytes::len).sum();
    let mut json = JsonTokens::of_chunks(chunks);
    let mut request = Request::default();
    items(&mut json, *b"{}", |json| {
        if json.take(b"\"Records\":") {
            set_once(&mut request.records, entries(json, body_bytes)?)
        } else if json.take(b"\"StreamName\":") {
            set_once(&mut request.stream_name, json.text()?.into_owned())
        } else if json.take(b"\"StreamARN\":") {
            set_once(&mut request.stream_arn, json.text()?.into_owned())
        } else {
            None
        }
    })?;
    json.peek().is_none().then_some(request)
}

fn entries<'a>(json: &mut JsonTokens<'a>, body_bytes: usize) -> Option<Vec<Entry<'a>>> {
    let mut entries = Vec::with_capacity(limits::PUT_RECORDS_MAX.min(body_bytes / 32));
    items(json, *b"[]", |json| {
        (entries.len() < limits::PUT_RECORDS_MAX).then(|| entries.push(Entry::default()))?;
        let entry = entries.last_mut()?;
        items(json, *b"{}", |json| {
            if json.take(b"\"Data\":") {
                set_once(&mut entry.data, json.blob()?)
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
fn items<'a>(
    json: &mut JsonTokens<'a>,
    [start, end]: [u8; 2],
    mut item: impl FnMut(&mut JsonTokens<'a>) -> Option<()>,
) -> Option<()> {
    json.take(&[start]).then_some(())?;
    loop {
        item(json)?;
        if !json.take(b",") {
            return json.take(&[end]).then_some(());
        }
    }
}

fn set_once<T>(member: &mut Option<T>, value: T) -> Option<()> {
    member.is_none().then(|| *member = Some(value))
}

#[cfg(test)]
mod tests {
    use aws_protocol::{Encoding, codec};

    use super::*;

    const BODIES: [&str; 3] = [
        r#"{"StreamName":"s","Records":[{"Data":"aGk=","PartitionKey":"ä"},{"PartitionKey":" b","Data":""}]}"#,
        r#"{"Records": [{"Data": "a/b+", "ExplicitHashKey": "7", "PartitionKey": "n"}], "StreamARN": "a"}"#,
        r#" { "Records":	[ {"Data":"a\/b+","PartitionKey":"\"\u00e4\\"} ] } "#,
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
