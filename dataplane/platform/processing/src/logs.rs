//! Messages of CloudWatch Logs subscriptions: log events in an envelope.

use std::borrow::Cow;
use std::collections::BTreeMap;

use bytes::Bytes;
use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;

use crate::DECOMPRESSED_BYTES_MAX;

type Object<'a> = BTreeMap<String, &'a RawValue>;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Envelope<'a> {
    #[serde(borrow)]
    message_type: Cow<'a, str>,
    #[serde(borrow, default)]
    log_events: Vec<LogEvent<'a>>,
}

#[derive(Deserialize)]
struct LogEvent<'a> {
    /// Not a string, which would refuse half a surrogate pair, as in a message that was cut off.
    #[serde(borrow)]
    message: Cow<'a, [u8]>,
}

/// Returns the messages in `data`. A line feed follows each message, as in AWS. Returns `None` for a control
/// message.
///
/// # Errors
/// Returns a sentence if `data` has another format.
pub(super) fn extract(data: &[u8]) -> Result<Option<Bytes>, String> {
    let mut out = None;
    let mut envelopes = 0;
    for envelope in serde_json::Deserializer::from_slice(data).into_iter::<Envelope<'_>>() {
        let envelope = envelope
            .map_err(|error| format!("The record is not a CloudWatch Logs message: {error}"))?;
        envelopes += 1;
        match &*envelope.message_type {
            "CONTROL_MESSAGE" => {}
            "DATA_MESSAGE" => join(&envelope.log_events, out.get_or_insert_default()),
            other => return Err(format!("CloudWatch Logs messages of type {other} are unknown")),
        }
    }
    if envelopes == 0 {
        return Err("The record is not a CloudWatch Logs message: it is empty".into());
    }
    Ok(out.map(Bytes::from))
}

fn join(events: &[LogEvent<'_>], out: &mut Vec<u8>) {
    out.reserve(events.iter().map(|event| event.message.len() + 1).sum());
    for event in events {
        out.extend_from_slice(String::from_utf8_lossy(&event.message).as_bytes());
        out.push(b'\n');
    }
}

/// Returns each event as a JSON object that also has the members of the envelope. Returns `None` for other data.
pub(super) fn events(data: &[u8]) -> Option<Result<Vec<Bytes>, String>> {
    memchr::memmem::find(data, b"\"logEvents\"")?;
    let (mut all, mut repeated_bytes) = (Vec::new(), 0);
    for envelope in serde_json::Deserializer::from_slice(data).into_iter::<Object<'_>>() {
        let mut envelope = envelope.ok()?;
        let events: Vec<&RawValue> =
            serde_json::from_str(envelope.remove("logEvents")?.get()).ok()?;
        match envelope.get("messageType")?.get() {
            "\"CONTROL_MESSAGE\"" => continue,
            "\"DATA_MESSAGE\"" => {}
            _ => return None,
        }
        let common = Vec::from_iter(envelope.into_iter().map(member)).join(",");
        repeated_bytes += common.len() * events.len();
        if DECOMPRESSED_BYTES_MAX < repeated_bytes {
            return Some(Err(format!("The record has too many log events: {}", events.len())));
        }
        for event in events {
            let own = serde_json::from_str::<Object<'_>>(event.get()).ok()?.into_iter().map(member);
            let members = Vec::from_iter([common.clone()].into_iter().chain(own));
            all.push(Bytes::from(format!("{{{}}}", members.join(","))));
        }
    }
    Some(Ok(all))
}

/// A message that is a JSON object becomes one, so that queries can name its members.
fn member((name, value): (String, &RawValue)) -> String {
    let message = (name == "message").then(|| serde_json::from_str::<String>(value.get()).ok());
    let object = message.flatten().filter(|it| serde_json::from_str::<Object<'_>>(it).is_ok());
    let json = object.as_deref().unwrap_or(value.get()).trim().replace(['\r', '\n'], " ");
    format!("{}:{json}", Value::from(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn half_a_surrogate_pair_affects_no_other_message() {
        let record = br#"{"messageType": "DATA_MESSAGE", "logEvents": [{"message": "a\ud83d"}, {"message": "\u00e9"}]}"#;
        let text = String::from_utf8(extract(record).unwrap().unwrap().into()).unwrap();
        assert_eq!(text.replace(char::REPLACEMENT_CHARACTER, ""), "a\né\n");
    }
}
