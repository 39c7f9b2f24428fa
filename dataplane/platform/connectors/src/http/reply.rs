use std::time::Duration;

use jiff::fmt::rfc2822::DateTimeParser;
use model::UnixMillis;
use reqwest::header::{HeaderMap, RETRY_AFTER};

use crate::text::{TEXT_CHARS_MAX, shorten};

/// The longest pause that a server can ask for.
const PAUSE_MAX: Duration = Duration::from_secs(3_600);

#[derive(Clone, Debug, Default)]
pub struct Reply {
    pub status: u16,
    pub headers: HeaderMap,
    /// The body, or its beginning if it is too long.
    pub body: Vec<u8>,
    /// True when the body is longer than the part that was read.
    pub is_cut: bool,
}

impl Reply {
    /// The first value of a header, if it is text.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name).and_then(|value| value.to_str().ok())
    }

    /// The pause that the server asked for, in seconds or until a date.
    pub fn pause(&self, now: UnixMillis) -> Option<Duration> {
        let text = self.header(RETRY_AFTER.as_str())?.trim();
        let pause = match text.parse() {
            Ok(seconds) => Duration::from_secs(seconds),
            Err(_) => {
                let until = DateTimeParser::new().parse_timestamp(text).ok()?;
                UnixMillis(u64::try_from(until.as_millisecond()).ok()?).since(now)
            }
        };
        Some(pause.min(PAUSE_MAX))
    }

    /// The status and the body, shortened.
    pub fn text(&self) -> String {
        // A character has at most four bytes, so the rest is not needed.
        let beginning = &self.body[..self.body.len().min(4 * TEXT_CHARS_MAX)];
        shorten(&format!("{}: {}", self.status, String::from_utf8_lossy(beginning)))
    }
}

#[cfg(test)]
mod tests {
    use reqwest::header::HeaderValue;

    use super::*;

    #[test]
    fn a_server_asks_for_a_pause_in_seconds_or_until_a_date() {
        let now = UnixMillis(1_445_412_420_000); // Wed, 21 Oct 2015 07:27:00 GMT.
        for (text, want) in [
            ("7", Some(7)),
            (" 0 ", Some(0)),
            ("999999999", Some(3_600)),
            ("Wed, 21 Oct 2015 07:28:00 GMT", Some(60)),
            ("Wed, 21 Oct 2015 07:26:00 GMT", Some(0)),
            ("Fri, 01 Jan 1960 00:00:00 GMT", None),
            ("soon", None),
            ("-1", None),
            ("", None),
        ] {
            let mut reply = Reply::default();
            reply.headers.insert(RETRY_AFTER, HeaderValue::from_str(text).unwrap());
            assert_eq!(reply.pause(now), want.map(Duration::from_secs), "{text}");
        }
        assert_eq!(Reply::default().pause(now), None);
    }

    #[test]
    fn long_texts_are_cut_between_characters() {
        assert_eq!(shorten("short"), "short");
        let long = "é".repeat(TEXT_CHARS_MAX + 1);
        assert_eq!(shorten(&long), format!("{}...", "é".repeat(TEXT_CHARS_MAX)));
        let body = b"\xff".repeat(1 << 20);
        let reply = Reply { status: 500, body, ..Reply::default() };
        assert_eq!(reply.text().chars().count(), TEXT_CHARS_MAX + 3);
    }
}
