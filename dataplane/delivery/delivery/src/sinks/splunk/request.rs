use std::borrow::Cow;
use std::fmt;
use std::ops::Range;

use model::DeliveryRecord;
use reqwest::header::{HeaderMap, HeaderValue, SET_COOKIE};
use serde::Deserialize;
use serde::de::{Deserializer, Error, IgnoredAny, MapAccess, SeqAccess, Visitor};

/// AWS's limit for the buffer of a Splunk destination.
const BODY_BYTES_MAX: usize = 5 << 20;
const COOKIES_MAX: usize = 16;
const COOKIE_BYTES_MAX: usize = 4_096;

/// Splits a range of records into requests.
pub(super) fn parts(
    records: &[DeliveryRecord],
    range: Range<usize>,
    parts: &mut Vec<Range<usize>>,
) {
    let (mut start, mut bytes) = (range.start, 0);
    for at in range.clone() {
        let record_bytes = records[at].data.len();
        if BODY_BYTES_MAX < bytes + record_bytes && 0 < bytes {
            parts.push(start..at);
            (start, bytes) = (at, 0);
        }
        bytes += record_bytes;
    }
    if start < range.end {
        parts.push(start..range.end);
    }
}

/// As in AWS, records follow each other without a separator.
pub(super) fn body(records: &[DeliveryRecord]) -> Vec<u8> {
    let mut body = Vec::with_capacity(records.iter().map(|record| record.data.len()).sum());
    records.iter().for_each(|record| body.extend_from_slice(&record.data));
    body
}

pub(super) fn acks(ack_ids: &[u64]) -> String {
    serde_json::json!({ "acks": ack_ids }).to_string()
}

/// True when a record consists only of JSON objects that have a value in `event`, as the event endpoint
/// requires.
pub(super) fn is_events(data: &[u8]) -> bool {
    let Ok(text) = str::from_utf8(data) else {
        return false;
    };
    let mut events = serde_json::Deserializer::from_str(text).into_iter::<Event>();
    events.all(|event| event.is_ok_and(|Event(has_value)| has_value))
}

/// Contains true when the object has a value in `event`.
struct Event(bool);

impl<'de> Deserialize<'de> for Event {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Event, D::Error> {
        deserializer.deserialize_map(EventVisitor)
    }
}

struct EventVisitor;

impl<'de> Visitor<'de> for EventVisitor {
    type Value = Event;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Event, A::Error> {
        let mut event = Event(false);
        while let Some(key) = map.next_key::<Cow<'_, str>>()? {
            if key == "event" {
                event.0 = map.next_value::<NonEmpty>()?.0;
            } else {
                map.next_value::<IgnoredAny>()?;
            }
        }
        Ok(event)
    }
}

/// Contains true for all values except null and the empty text.
struct NonEmpty(bool);

impl<'de> Deserialize<'de> for NonEmpty {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<NonEmpty, D::Error> {
        deserializer.deserialize_any(NonEmptyVisitor)
    }
}

struct NonEmptyVisitor;

impl<'de> Visitor<'de> for NonEmptyVisitor {
    type Value = NonEmpty;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("any value")
    }

    fn visit_unit<E: Error>(self) -> Result<NonEmpty, E> {
        Ok(NonEmpty(false))
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<NonEmpty, E> {
        Ok(NonEmpty(!text.is_empty()))
    }

    fn visit_bool<E: Error>(self, _: bool) -> Result<NonEmpty, E> {
        Ok(NonEmpty(true))
    }

    fn visit_u64<E: Error>(self, _: u64) -> Result<NonEmpty, E> {
        Ok(NonEmpty(true))
    }

    fn visit_i64<E: Error>(self, _: i64) -> Result<NonEmpty, E> {
        Ok(NonEmpty(true))
    }

    fn visit_f64<E: Error>(self, _: f64) -> Result<NonEmpty, E> {
        Ok(NonEmpty(true))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<NonEmpty, A::Error> {
        while map.next_entry::<IgnoredAny, IgnoredAny>()?.is_some() {}
        Ok(NonEmpty(true))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<NonEmpty, A::Error> {
        while items.next_element::<IgnoredAny>()?.is_some() {}
        Ok(NonEmpty(true))
    }
}

/// The cookies of a load balancer. Only the collector that received a request can acknowledge it, so both
/// requests have to reach the same collector.
#[derive(Debug, Default)]
pub(super) struct Cookies(Vec<(String, String)>);

impl Cookies {
    /// Stores the cookies of a response. Their lifetimes are ignored, because cookies are used for one attempt
    /// only.
    pub(super) fn store(&mut self, headers: &HeaderMap) {
        for value in headers.get_all(SET_COOKIE) {
            let pair = value.to_str().ok().and_then(|text| text.split(';').next());
            let Some((name, value)) = pair.and_then(|pair| pair.trim().split_once('=')) else {
                continue;
            };
            self.0.retain(|(known, _)| known != name);
            let fits = name.len() + value.len() <= COOKIE_BYTES_MAX && self.0.len() < COOKIES_MAX;
            if fits && !name.is_empty() {
                self.0.push((name.to_owned(), value.to_owned()));
            }
        }
    }

    pub(super) fn header(&self) -> Option<HeaderValue> {
        let pairs: Vec<String> =
            self.0.iter().map(|(name, value)| format!("{name}={value}")).collect();
        let header = (!pairs.is_empty()).then(|| pairs.join("; "))?;
        HeaderValue::from_str(&header).ok()
    }
}

#[cfg(test)]
mod tests;
