//! The lengths and patterns of texts in a service model.

use std::ops::RangeInclusive;
use std::sync::OnceLock;

use regex_lite::Regex;

use super::{Checks, Rule};

/// The constraints on a text.
pub struct TextRule {
    chars: RangeInclusive<usize>,
    /// The pattern in AWS's error messages. When empty, every text matches.
    pattern: &'static str,
    test: Test,
    is_secret: bool,
}

enum Test {
    None,
    Pattern(OnceLock<Regex>),
    /// For patterns with features that `regex-lite` does not have, such as look-ahead.
    Function(fn(&str) -> bool),
}

impl TextRule {
    /// Accepts every text of this length.
    #[must_use]
    pub const fn any(least: usize, most: usize) -> TextRule {
        TextRule { chars: least..=most, pattern: "", test: Test::None, is_secret: false }
    }

    /// Accepts texts that match a pattern.
    #[must_use]
    pub const fn like(least: usize, most: usize, pattern: &'static str) -> TextRule {
        let test = Test::Pattern(OnceLock::new());
        TextRule { chars: least..=most, pattern, test, is_secret: false }
    }

    /// Accepts texts that pass a test, for patterns with features that `regex-lite` does not have. `pattern` is for messages.
    #[must_use]
    pub const fn tested(
        least: usize,
        most: usize,
        pattern: &'static str,
        test: fn(&str) -> bool,
    ) -> TextRule {
        let test = Test::Function(test);
        TextRule { chars: least..=most, pattern, test, is_secret: false }
    }

    /// Like [`like`](Self::like), for texts that error messages do not show. An empty pattern accepts every text.
    #[must_use]
    pub const fn secret(least: usize, most: usize, pattern: &'static str) -> TextRule {
        let test = if pattern.is_empty() { Test::None } else { Test::Pattern(OnceLock::new()) };
        TextRule { chars: least..=most, pattern, test, is_secret: true }
    }

    /// True if the text matches the pattern.
    ///
    /// # Panics
    /// The pattern is invalid.
    pub fn matches(&self, text: &str) -> bool {
        match &self.test {
            Test::None => true,
            Test::Function(test) => test(text),
            Test::Pattern(compiled) => {
                let whole = || format!("^(?:{})$", self.pattern);
                let compile = || Regex::new(&whole()).expect("a test compiles all patterns");
                compiled.get_or_init(compile).is_match(text)
            }
        }
    }
}

impl Rule<String> for TextRule {
    fn check(&self, checks: &mut Checks, path: &str, text: &String) {
        let violations = &mut checks.violations;
        match self.is_secret {
            true => violations.secret_length(path, text, self.chars.clone()),
            false => violations.length(path, Some(text), self.chars.clone()),
        }
        // A text of the wrong length is reported once, and its pattern is not checked.
        let fits = text.len().div_ceil(4) <= *self.chars.end()
            && self.chars.contains(&text.chars().count());
        if !fits || self.matches(text) {
            return;
        }
        match self.is_secret {
            true => violations.secret_pattern(path, self.pattern, false),
            false => violations.pattern(path, Some(text), self.pattern, false),
        }
    }
}
