//! Errors in SQL code, with their place in the code.

use std::fmt;

use sqlparser::parser::ParserError;
use sqlparser::tokenizer::{Location, Span};

use crate::expression::Fault;

/// The advice for Flink SQL that has no counterpart in this engine.
pub(crate) const NEEDS_FLINK: &str = "Apache Flink can run this: set spec.runtime to Flink";

/// Why an application was refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SqlError {
    message: String,
    /// Line and column, from 1. Both are 0 if the place is unknown.
    place: (u64, u64),
    hint: Option<String>,
    cause: Option<ErrorCause>,
}

/// The causes to which callers react.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ErrorCause {
    MissingTable,
    TimeMode,
}

impl SqlError {
    pub(crate) fn new(message: impl Into<String>) -> SqlError {
        SqlError { message: message.into(), place: (0, 0), hint: None, cause: None }
    }

    pub(crate) fn of_missing_table(self) -> SqlError {
        SqlError { cause: Some(ErrorCause::MissingTable), ..self }
    }

    /// True if a join names something that does not exist, which can be a reference table.
    #[must_use]
    pub fn is_missing_table(&self) -> bool {
        self.cause == Some(ErrorCause::MissingTable)
    }

    pub(crate) fn of_time_mode(self) -> SqlError {
        SqlError { cause: Some(ErrorCause::TimeMode), ..self }
    }

    /// True if the query may be valid when its rows are processed by another kind of time.
    pub(crate) fn depends_on_time_mode(&self) -> bool {
        self.cause == Some(ErrorCause::TimeMode)
    }

    pub(crate) fn at(self, span: Span) -> SqlError {
        let Location { line, column } = span.start;
        // The innermost expression is the most precise place.
        if self.place == (0, 0) { SqlError { place: (line, column), ..self } } else { self }
    }

    /// Replaces the advice that follows the message.
    #[must_use]
    pub fn hint(self, hint: impl Into<String>) -> SqlError {
        SqlError { hint: Some(hint.into()), ..self }
    }

    /// Adds a hint if a name before the error ends with a keyword, as when a program joins the parts of its code without blanks.
    pub(crate) fn hint_of_missing_blank(self, code: &str) -> SqlError {
        let (line, column) = (self.place.0 as usize, self.place.1 as usize);
        let before: String = code
            .lines()
            .nth(line.saturating_sub(1))
            .unwrap_or_default()
            .chars()
            .take(column)
            .collect();
        let is_joined = |keyword: &&str| {
            let mut words = before.split_whitespace().rev().take(4);
            words.any(|word| {
                word.strip_suffix(keyword).is_some_and(|name| name.ends_with(char::is_alphanumeric))
            })
        };
        match ["FROM", "WHERE", "GROUP", "HAVING", "WINDOW"].into_iter().find(is_joined) {
            Some(keyword) if !self.has_hint() => {
                self.hint(format!("A space is missing before {keyword}"))
            }
            _ => self,
        }
    }

    /// The line and the column, from 1.
    #[must_use]
    pub fn place(&self) -> Option<(u64, u64)> {
        Some(self.place).filter(|place| *place != (0, 0))
    }

    pub(crate) fn has_hint(&self) -> bool {
        self.hint.is_some()
    }

    /// The message with the line of the code, and a mark below the place.
    #[must_use]
    pub fn explain(&self, code: &str) -> String {
        let (line, column) = self.place;
        let text = usize::try_from(line).ok().and_then(|line| code.lines().nth(line.max(1) - 1));
        let Some(text) = text.filter(|_| line != 0) else { return self.to_string() };
        let before: String = text
            .chars()
            .take(usize::try_from(column).unwrap_or(1).saturating_sub(1))
            .map(|character| if character == '\t' { '\t' } else { ' ' })
            .collect();
        format!("{self}\n  {text}\n  {before}^")
    }
}

/// A number with its noun, such as `1 column`.
pub(crate) fn count(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

impl fmt::Display for SqlError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let SqlError { message, place: (line, column), hint, .. } = self;
        if *line != 0 {
            write!(f, "line {line}, column {column}: ")?;
        }
        f.write_str(message)?;
        hint.iter().try_for_each(|hint| write!(f, ". {hint}"))
    }
}

impl std::error::Error for SqlError {}

impl From<Fault> for SqlError {
    fn from(fault: Fault) -> SqlError {
        SqlError::new(fault.0)
    }
}

impl From<ParserError> for SqlError {
    fn from(error: ParserError) -> SqlError {
        let message = match error {
            ParserError::TokenizerError(message) | ParserError::ParserError(message) => message,
            ParserError::RecursionLimitExceeded => "the code is nested too deeply".to_owned(),
        };
        // The parser has the place only in its message.
        let parts = message.rsplit_once(" at Line: ").and_then(|(message, place)| {
            let (line, column) = place.split_once(", Column: ")?;
            Some((message, (line.parse().ok()?, column.trim().parse().ok()?)))
        });
        let error = match parts {
            Some((message, place)) => SqlError { place, ..SqlError::new(plain(message)) },
            None => SqlError::new(plain(&message)),
        };
        match message.contains(['‘', '’', '“', '”']) {
            true => error.hint("Quotes must be straight: 'text', \"name\""),
            false => error,
        }
    }
}

/// `Expected: ), found: FROM` becomes `expected ), found FROM`.
fn plain(message: &str) -> String {
    if message.starts_with("No infix parser for token") {
        return "unexpected text. Write AS before a name, or an operator between two values"
            .to_owned();
    }
    message.replacen("Expected: ", "expected ", 1).replacen("found: ", "found ", 1)
}
