//! Records that are change events of Debezium, as Flink SQL and Debezium's own connectors write them.

use bytes::Bytes;
use serde::Deserialize;
use serde_json::value::RawValue;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Change {
    /// A JSON object: the new row, or the one that is deleted.
    pub(super) row: Bytes,
    pub(super) is_delete: bool,
}

#[derive(Deserialize)]
struct Event<'a> {
    op: Option<String>,
    #[serde(borrow)]
    before: Option<&'a RawValue>,
    #[serde(borrow)]
    after: Option<&'a RawValue>,
    /// Has the event, if Kafka Connect has added a schema.
    #[serde(borrow)]
    payload: Option<&'a RawValue>,
}

impl Change {
    /// The error is a message for people.
    pub(super) fn parse(record: &Bytes) -> Result<Change, &'static str> {
        const NO_EVENT: &str =
            "The record is not a change event: a JSON object with op, and with before or after.";
        let parse = |json| serde_json::from_slice::<Event<'_>>(json).map_err(|_| NO_EVENT);
        let event = match parse(record)? {
            Event { op: None, payload: Some(payload), .. } => parse(payload.get().as_bytes())?,
            event => event,
        };
        let (row, is_delete) = match event.op.as_deref() {
            Some("c" | "r" | "u") => (event.after, false),
            Some("d") => (event.before, true),
            Some(_) => return Err("The op of the change event is none of c, r, u and d."),
            None => return Err(NO_EVENT),
        };
        let row = row.map(RawValue::get).filter(|row| row.starts_with('{')).ok_or(NO_EVENT)?;
        Ok(Change { row: record.slice_ref(row.as_bytes()), is_delete })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_has_the_new_row_or_the_deleted_one() {
        let parse =
            |text: &'static str| Change::parse(&text.into()).map(|it| (it.row, it.is_delete));
        for (event, is_delete) in [
            (r#"{"before":null,"after":{"a": 1.50},"op":"c"}"#, false),
            (r#"{"op":"r","after": {"a": 1.50} ,"source":{"table":"t"}}"#, false),
            (r#"{"schema":{},"payload":{"before":{"a":1},"after":{"a": 1.50},"op":"u"}}"#, false),
            (r#"{"before":{"a": 1.50},"after":null,"op":"d"}"#, true),
        ] {
            assert_eq!(parse(event), Ok((r#"{"a": 1.50}"#.into(), is_delete)), "{event}");
        }
        for other in [
            "",
            "[]",
            r#"{"a":1}"#,
            r#"{"op":"t"}"#,
            r#"{"op":"d","after":{}}"#,
            r#"{"op":"c","after":1}"#,
        ] {
            assert!(parse(other).is_err(), "{other}");
        }
    }
}
