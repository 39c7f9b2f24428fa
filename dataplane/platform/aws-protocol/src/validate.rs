//! Checks the constraints of the service model, with AWS's error texts.
//!
//! All violations of a request are reported in one ValidationException. Like AWS, it has at most ten, which also limits
//! time and memory for invalid requests.
//!
//! ```text
//! 2 validation errors detected: Value 'a b' at 'streamName' failed to satisfy constraint: Member
//! must satisfy regular expression pattern: [a-zA-Z0-9_.-]+; Value null at 'shardCount' ...
//! ```

use std::collections::BTreeMap;
use std::fmt::{self, Display, Write};
use std::ops::RangeInclusive;

use crate::error::{ApiError, ErrorCode};

/// The violations found so far. Without any, it allocates no memory.
#[derive(Debug, Default)]
pub struct Violations {
    messages: Vec<String>,
}

/// A part of a map.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MapPart {
    Keys,
    Values,
}

impl MapPart {
    fn name(self) -> &'static str {
        match self {
            MapPart::Keys => "keys",
            MapPart::Values => "values",
        }
    }
}

/// AWS reports at most this many violations.
const REPORTED_MAX: usize = 10;

impl Violations {
    /// Creates an empty list.
    #[must_use]
    pub fn new() -> Violations {
        Violations::default()
    }

    /// Checks that a member is present, and returns its value. If it is missing, the caller continues with the next
    /// member.
    pub fn required<T>(&mut self, path: &str, value: Option<T>) -> Option<T> {
        if value.is_none() {
            self.add("null", path, "Member must not be null");
        }
        value
    }

    /// Checks the length of a text in characters.
    pub fn length(&mut self, path: &str, value: Option<&str>, range: RangeInclusive<usize>) {
        let Some(text) = value else { return };
        // A character has one to four bytes, so most lengths need no counting.
        if *range.start() <= text.len().div_ceil(4) && text.len() <= *range.end() {
            return;
        }
        self.size(path, text, text.chars().count(), range);
    }

    /// Checks the length of a secret text in characters. The error message does not show the text.
    pub fn secret_length(&mut self, path: &str, value: &str, range: RangeInclusive<usize>) {
        self.size(path, SECRET, value.chars().count(), range);
    }

    /// Reports a secret text that does not match `pattern`. The caller decides that with `matches`. The error message
    /// does not show the text.
    pub fn secret_pattern(&mut self, path: &str, pattern: &str, matches: bool) {
        self.pattern(path, Some(SECRET), pattern, matches);
    }

    /// Checks the length of a blob in bytes.
    pub fn blob_length(&mut self, path: &str, length: usize, range: RangeInclusive<usize>) {
        let shown = format_args!("java.nio.HeapByteBuffer[pos=0 lim={length} cap={length}]");
        self.size(path, shown, length, range);
    }

    /// Checks the length of a list.
    pub fn list_length(&mut self, path: &str, length: usize, range: RangeInclusive<usize>) {
        let shown = if length == 0 { "[]".to_owned() } else { format!("[{length} members]") };
        self.size(path, shown, length, range);
    }

    /// Checks the length of a list and the lengths of its texts.
    pub fn texts(
        &mut self,
        path: &str,
        texts: &[String],
        count: RangeInclusive<usize>,
        lengths: RangeInclusive<usize>,
    ) {
        self.size(path, enclosed('[', texts.iter(), ']'), texts.len(), count);
        self.inner_lengths(path, enclosed('[', texts.iter(), ']'), "Member", texts.iter(), lengths);
    }

    /// Checks the number of entries of a map and the lengths of its keys and values.
    pub fn text_map(
        &mut self,
        path: &str,
        map: &BTreeMap<String, String>,
        count: RangeInclusive<usize>,
        keys: RangeInclusive<usize>,
        values: RangeInclusive<usize>,
    ) {
        let shown = || {
            let entries = map.iter();
            let entries =
                entries.map(|(key, value)| fmt::from_fn(move |f| write!(f, "{key}={value}")));
            enclosed('{', entries, '}')
        };
        self.size(path, shown(), map.len(), count);
        self.inner_lengths(path, shown(), "Map keys", map.keys(), keys);
        self.inner_lengths(path, shown(), "Map value", map.values(), values);
    }

    /// Checks the lengths of the keys or values of a map. All of them cause one violation.
    pub fn map_lengths<'a>(
        &mut self,
        path: &str,
        part: MapPart,
        texts: impl Iterator<Item = &'a String>,
        range: RangeInclusive<usize>,
    ) {
        let part = part.name();
        let shown = format_args!("{{{part}}}");
        self.inner_lengths(path, shown, &format!("Map {part}"), texts, range);
    }

    /// Checks the lengths of the texts in a list or map. All of them cause one violation.
    fn inner_lengths<'a>(
        &mut self,
        path: &str,
        shown: impl Display,
        subject: &str,
        mut texts: impl Iterator<Item = &'a String>,
        range: RangeInclusive<usize>,
    ) {
        if texts.all(|text| range.contains(&text.chars().count())) {
            return;
        }
        let (least, most) = (range.start(), range.end());
        let constraint = format!(
            "{subject} must satisfy constraint: [Member must have length less than or equal to {most}, Member must have length greater than or equal to {least}]"
        );
        self.add_value(shown, path, &constraint);
    }

    /// Checks the range of a number.
    pub fn range<T: Display + PartialOrd>(
        &mut self,
        path: &str,
        value: Option<T>,
        range: RangeInclusive<T>,
    ) {
        let Some(number) = value else { return };
        if number < *range.start() {
            let constraint =
                format!("Member must have value greater than or equal to {}", range.start());
            self.add_value(number, path, &constraint);
        } else if *range.end() < number {
            let constraint =
                format!("Member must have value less than or equal to {}", range.end());
            self.add_value(number, path, &constraint);
        }
    }

    /// Reports a text that does not match `pattern`. The caller decides that with `matches`.
    pub fn pattern(&mut self, path: &str, value: Option<&str>, pattern: &str, matches: bool) {
        if let (Some(text), false) = (value, matches) {
            let constraint = format!("Member must satisfy regular expression pattern: {pattern}");
            self.add_value(text, path, &constraint);
        }
    }

    /// Checks that a text is the name of an enum value, and returns the value.
    pub fn one_of<T: Copy>(
        &mut self,
        path: &str,
        value: Option<&str>,
        set: &[(&str, T)],
    ) -> Option<T> {
        let text = value?;
        let found = set.iter().find(|(name, _)| *name == text).map(|(_, meaning)| *meaning);
        if found.is_none() {
            let names: Vec<&str> = set.iter().map(|(name, _)| *name).collect();
            let constraint = format!("Member must satisfy enum value set: [{}]", names.join(", "));
            self.add_value(text, path, &constraint);
        }
        found
    }

    /// Returns one error with all violations, if there are any.
    ///
    /// # Errors
    /// `ValidationException`.
    pub fn finish(self) -> Result<(), ApiError> {
        let count = self.messages.len();
        if count == 0 {
            return Ok(());
        }
        let errors = if count == 1 { "error" } else { "errors" };
        let reported = self.messages.join("; ");
        let message = format!("{count} validation {errors} detected: {reported}");
        Err(ApiError::new(ErrorCode::ValidationException, message))
    }

    fn size(
        &mut self,
        path: &str,
        shown: impl Display,
        length: usize,
        range: RangeInclusive<usize>,
    ) {
        if length < *range.start() {
            let least = range.start();
            let constraint = format!("Member must have length greater than or equal to {least}");
            self.add_value(shown, path, &constraint);
        } else if *range.end() < length {
            let most = range.end();
            let constraint = format!("Member must have length less than or equal to {most}");
            self.add_value(shown, path, &constraint);
        }
    }

    fn add_value(&mut self, value: impl Display, path: &str, constraint: &str) {
        let mut shown = TruncatedText(String::new());
        // An error only means that the text was truncated.
        let _ = write!(shown, "{value}");
        self.add(format_args!("'{}'", shown.0), path, constraint);
    }

    fn add(&mut self, value: impl Display, path: &str, constraint: &str) {
        if self.messages.len() == REPORTED_MAX {
            return;
        }
        let message =
            format!("Value {value} at '{path}' failed to satisfy constraint: {constraint}");
        self.messages.push(message);
    }
}

/// Longer values are truncated in error messages, because a value can be as large as a request.
const SHOWN_BYTES_MAX: usize = 2048;
/// Replaces secrets in error messages.
const SECRET: &str = "***";

/// A list or a map as AWS shows it, such as `[a, b]`.
fn enclosed(
    opening: char,
    items: impl Iterator<Item: Display> + Clone,
    closing: char,
) -> impl Display {
    fmt::from_fn(move |f| {
        f.write_char(opening)?;
        for (at, item) in items.clone().enumerate() {
            let separator = if at == 0 { "" } else { ", " };
            write!(f, "{separator}{item}")?;
        }
        f.write_char(closing)
    })
}

/// A text that is truncated at [`SHOWN_BYTES_MAX`].
struct TruncatedText(String);

impl fmt::Write for TruncatedText {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        let room = SHOWN_BYTES_MAX.saturating_sub(self.0.len());
        let shown = &text[..text.floor_char_boundary(room)];
        self.0.push_str(shown);
        if shown.len() == text.len() {
            return Ok(());
        }
        self.0.push_str("...");
        Err(fmt::Error)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(collect: impl FnOnce(&mut Violations), want: &str) {
        let mut violations = Violations::new();
        collect(&mut violations);
        let got = violations.finish().map_or_else(|error| error.message, |()| String::new());
        assert_eq!(got, want);
    }

    #[test]
    fn violations_have_the_texts_of_aws() {
        check(|_| {}, "");
        check(
            |v| {
                v.required::<i64>("streamName", None);
            },
            "1 validation error detected: Value null at 'streamName' failed to satisfy constraint: Member must not be null",
        );
        check(
            |v| {
                v.length("streamName", Some(""), 1..=128);
                v.pattern("streamName", Some("a b"), "[a-zA-Z0-9_.-]+", false);
            },
            "2 validation errors detected: Value '' at 'streamName' failed to satisfy constraint: Member must have length greater than or equal to 1; Value 'a b' at 'streamName' failed to satisfy constraint: Member must satisfy regular expression pattern: [a-zA-Z0-9_.-]+",
        );
        check(
            |v| v.range("limit", Some(10_001), 1..=10_000),
            "1 validation error detected: Value '10001' at 'limit' failed to satisfy constraint: Member must have value less than or equal to 10000",
        );
        check(
            |v| {
                v.one_of("scalingType", Some("X"), &[("UNIFORM_SCALING", ())]);
            },
            "1 validation error detected: Value 'X' at 'scalingType' failed to satisfy constraint: Member must satisfy enum value set: [UNIFORM_SCALING]",
        );
    }

    #[test]
    fn lists_and_maps_are_shown_with_their_texts() {
        check(|v| v.texts("tagKeys", &["a".to_owned()], 1..=2, 1..=3), "");
        check(
            |v| v.texts("tagKeys", &["a".to_owned(), "long".to_owned()], 1..=1, 1..=3),
            "2 validation errors detected: Value '[a, long]' at 'tagKeys' failed to satisfy constraint: Member must have length less than or equal to 1; Value '[a, long]' at 'tagKeys' failed to satisfy constraint: Member must satisfy constraint: [Member must have length less than or equal to 3, Member must have length greater than or equal to 1]",
        );
        let tags = |tags: &[(&str, &str)]| -> BTreeMap<String, String> {
            tags.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
        };
        check(
            |v| v.text_map("tags", &tags(&[]), 1..=9, 1..=3, 0..=3),
            "1 validation error detected: Value '{}' at 'tags' failed to satisfy constraint: Member must have length greater than or equal to 1",
        );
        check(
            |v| v.text_map("tags", &tags(&[("a", "1"), ("long", "")]), 1..=9, 1..=3, 0..=3),
            "1 validation error detected: Value '{a=1, long=}' at 'tags' failed to satisfy constraint: Map keys must satisfy constraint: [Member must have length less than or equal to 3, Member must have length greater than or equal to 1]",
        );
        check(
            |v| v.text_map("tags", &tags(&[("a", "long")]), 1..=9, 1..=3, 0..=3),
            "1 validation error detected: Value '{a=long}' at 'tags' failed to satisfy constraint: Map value must satisfy constraint: [Member must have length less than or equal to 3, Member must have length greater than or equal to 0]",
        );
    }

    #[test]
    fn secrets_are_not_shown() {
        check(
            |v| {
                v.secret_length("password", "hunter2", 8..=512);
                v.secret_length("password", "hunter2", 1..=512);
                v.secret_pattern("privateKey", "[a-z]*", false);
            },
            "2 validation errors detected: Value '***' at 'password' failed to satisfy constraint: Member must have length greater than or equal to 8; Value '***' at 'privateKey' failed to satisfy constraint: Member must satisfy regular expression pattern: [a-z]*",
        );
    }

    #[test]
    fn text_lengths_are_counted_in_characters() {
        check(|v| v.length("partitionKey", Some(&"é".repeat(256)), 1..=256), "");
        check(|v| v.length("partitionKey", Some("x"), 1..=256), "");
        check(|v| v.length("x", Some("\u{1f600}"), 1..=1), "");
        check(
            |v| v.length("x", Some("\u{1f600}"), 2..=9),
            "1 validation error detected: Value '\u{1f600}' at 'x' failed to satisfy constraint: Member must have length greater than or equal to 2",
        );
        check(
            |v| v.length("x", Some("abc"), 1..=2),
            "1 validation error detected: Value 'abc' at 'x' failed to satisfy constraint: Member must have length less than or equal to 2",
        );
    }

    #[test]
    fn at_most_ten_are_reported() {
        check(
            |v| {
                for at in 0..12 {
                    v.required::<i64>(&format!("x.{at}.member"), None);
                }
            },
            &format!(
                "10 validation errors detected: {}",
                (0..10)
                    .map(|at| format!("Value null at 'x.{at}.member' failed to satisfy constraint: Member must not be null"))
                    .collect::<Vec<_>>()
                    .join("; ")
            ),
        );
    }
}
