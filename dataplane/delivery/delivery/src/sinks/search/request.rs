use json_scanner::Nesting;
use serde::Serialize;
use serde::de::IgnoredAny;

use super::address::DocumentAddress;
use crate::destination::Failure;

/// Limits the size of a response that contains an error for each document.
const DOCUMENTS_MAX: usize = 5_000;

/// The deepest nesting that current search engines accept. Elasticsearch 6 has no limit and overflows its stack:
/// a document with a depth of 3,000 crashes the node.
const DEPTH_MAX: usize = 1_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Operation {
    /// Replaces a document that has the same id.
    Index,
    /// Keeps an existing document that has the same id. Data streams accept only this operation.
    Create,
}

#[derive(Serialize)]
struct Action<'a> {
    #[serde(rename = "_index")]
    index: &'a str,
    #[serde(rename = "_type", skip_serializing_if = "Option::is_none")]
    type_name: Option<&'a str>,
    #[serde(rename = "_id", skip_serializing_if = "Option::is_none")]
    id: Option<&'a str>,
}

/// Checks that a record is a JSON object. Any other record would invalidate the whole request, or be read as an
/// action for the next record.
pub(super) fn check(data: &[u8]) -> Result<(), Failure> {
    let text = str::from_utf8(data).ok();
    let is_object = text.is_some_and(|text| {
        let starts = text.trim_start_matches([' ', '\t', '\r', '\n']).starts_with('{');
        starts && serde_json::from_str::<IgnoredAny>(text).is_ok()
    });
    let message = match is_object {
        true if depth(data) <= DEPTH_MAX => return Ok(()),
        true => "The record is nested more than 1,000 deep.",
        false => "The record is not a single valid JSON object in UTF-8.",
    };
    Err(Failure::new("OS.MalformedData", message))
}

/// The nesting depth of valid JSON.
fn depth(json: &[u8]) -> usize {
    let mut nesting = Nesting::default();
    let depth_after = |byte: &u8| {
        nesting.push(*byte);
        nesting.depth
    };
    json.iter().map(depth_after).max().unwrap_or(0)
}

/// Builds a request with as many documents as fit, but at least one. Returns the request and the number of
/// documents. [`check`] must have accepted the documents. One without data is deleted.
pub(super) fn body<'a>(
    operation: Operation,
    bytes_max: usize,
    documents: impl Iterator<Item = (DocumentAddress, Option<&'a [u8]>)>,
) -> (Vec<u8>, usize) {
    let (mut body, mut count) = (Vec::new(), 0);
    for (address, data) in documents.take(DOCUMENTS_MAX) {
        let before = body.len();
        append(&mut body, operation, &address, data);
        if bytes_max < body.len() && 0 < count {
            body.truncate(before);
            break;
        }
        count += 1;
    }
    (body, count)
}

fn append(
    body: &mut Vec<u8>,
    operation: Operation,
    address: &DocumentAddress,
    data: Option<&[u8]>,
) {
    let DocumentAddress { index, id, type_name } = address;
    let action = Action { index, type_name: type_name.as_deref(), id: id.as_deref() };
    body.extend_from_slice(match operation {
        _ if data.is_none() => br#"{"delete":"#.as_slice(),
        Operation::Index => br#"{"index":"#,
        Operation::Create => br#"{"create":"#,
    });
    serde_json::to_writer(&mut *body, &action)
        .expect("strings can be serialized, and writing to memory cannot fail");
    body.extend_from_slice(b"}\n");
    let Some(data) = data else { return };
    // A line break ends a document. In JSON it is only allowed between tokens, so a space can replace it.
    let line = data.iter().map(|byte| if matches!(byte, b'\n' | b'\r') { b' ' } else { *byte });
    body.extend(line);
    body.push(b'\n');
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;

    #[test]
    fn only_single_json_objects_are_documents() {
        for good in
            ["{}", r#" {"a": [1, {"b": "\n"}]}"#, "{\"a\":\r\n1}\n", "\t{}", "{\"a\":\"é\"}"]
        {
            assert_eq!(check(good.as_bytes()), Ok(()), "{good}");
        }
        for bad in [
            "",
            " ",
            "text",
            "[{}]",
            "\"{}\"",
            "{",
            "{}{}",
            "{\"index\":{}}\n{\"a\":1}",
            "{\"a\":\"line\nend\"}",
            "{a:1}",
        ] {
            assert_eq!(check(bad.as_bytes()).unwrap_err().code, "OS.MalformedData", "{bad}");
        }
        assert!(check(b"{\"a\":\"\xff\"}").is_err());
    }

    #[test]
    fn documents_have_at_most_a_thousand_levels() {
        let nested = |depth: usize| {
            let (open, close) = ("[".repeat(depth - 1), "]".repeat(depth - 1));
            format!(r#"{{"]\\":"[\"[[","a":{open}1{close}}}"#)
        };
        assert_eq!(depth(nested(3).as_bytes()), 3);
        assert_eq!(check(nested(1_000).as_bytes()), Ok(()));
        for deep in [1_001, 1_000_000] {
            let failure = check(nested(deep).as_bytes()).unwrap_err();
            assert_eq!(failure, Failure::new("OS.MalformedData", &failure.message));
            assert!(failure.message.contains("deep"), "{failure:?}");
        }
    }

    fn check_body(operation: Operation, address: &DocumentAddress, data: &str, want: Expect) {
        let (body, count) =
            body(operation, 1 << 20, [(address.clone(), Some(data.as_bytes()))].into_iter());
        assert_eq!(count, 1);
        want.assert_eq(str::from_utf8(&body).unwrap());
    }

    #[test]
    fn a_document_is_two_lines() {
        let mut address =
            DocumentAddress { index: "a\"b".into(), id: Some("x".into()), type_name: None };
        check_body(
            Operation::Index,
            &address,
            "{\n  \"a\": 1\r\n}\n",
            expect![[r#"
                {"index":{"_index":"a\"b","_id":"x"}}
                {   "a": 1  } 
            "#]],
        );
        address = DocumentAddress { id: None, type_name: Some("event".into()), ..address };
        check_body(
            Operation::Create,
            &address,
            "{}",
            expect![[r#"
                {"create":{"_index":"a\"b","_type":"event"}}
                {}
            "#]],
        );
    }

    #[test]
    fn a_body_stays_below_its_limit_but_contains_at_least_one_document() {
        let address = DocumentAddress { index: "i".into(), id: None, type_name: None };
        let documents =
            |count| std::iter::repeat_n((address.clone(), Some(b"{\"a\":1}".as_slice())), count);
        let (one, _) = body(Operation::Index, 0, documents(1));
        let check = |bytes_max, count, want| {
            let (body, taken) = body(Operation::Index, bytes_max, documents(count));
            assert_eq!((body.len(), taken), (want * one.len(), want), "{bytes_max}");
        };
        check(0, 3, 1);
        check(one.len(), 3, 1);
        check(2 * one.len() - 1, 3, 1);
        check(2 * one.len(), 3, 2);
        check(1 << 30, 3, 3);
        check(1 << 30, DOCUMENTS_MAX + 1, DOCUMENTS_MAX);
        check(1 << 30, 0, 0);
    }
}
