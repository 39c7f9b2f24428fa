//! The parts of a pattern of Java.

use crate::token::{Token, tokens};

/// The largest number of times that a letter is repeated.
const REPEATED_MAX: usize = 20;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PatternPart {
    /// A letter, and how often it is repeated.
    Field(char, usize),
    Text(String),
    OptionalStart,
    OptionalEnd,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Syntax {
    SimpleDateFormat,
    /// `[…]` is optional, and `''''` is one quote in quotes instead of two quotes.
    DateTimeFormatter,
}

/// The error is a letter that is not among `letters`.
pub(crate) fn parts(
    pattern: &str,
    letters: &str,
    syntax: Syntax,
) -> Result<Vec<PatternPart>, char> {
    let is_formatter = syntax == Syntax::DateTimeFormatter;
    let mut parts: Vec<PatternPart> = Vec::new();
    for (_, token) in tokens(pattern) {
        let part = match token {
            Token::Letters(letter, _) if !letters.contains(letter) => return Err(letter),
            Token::Letters(letter, count) => PatternPart::Field(letter, count.min(REPEATED_MAX)),
            Token::Other('[') if is_formatter => PatternPart::OptionalStart,
            Token::Other(']') if is_formatter => PatternPart::OptionalEnd,
            Token::Other(character) => PatternPart::Text(character.into()),
            Token::Quoted(text)
                if is_formatter && 1 < text.len() && text.chars().all(|it| it == '\'') =>
            {
                PatternPart::Text(text[1..].to_owned())
            }
            Token::Unclosed(text) if text.is_empty() => continue,
            Token::Quoted(text) | Token::Unclosed(text) => PatternPart::Text(text),
        };
        match (parts.last_mut(), part) {
            (Some(PatternPart::Text(before)), PatternPart::Text(text)) => before.push_str(&text),
            (_, part) => parts.push(part),
        }
    }
    Ok(parts)
}

pub(crate) fn has_letter(parts: &[PatternPart], letters: &str) -> bool {
    parts.iter().any(|it| matches!(it, PatternPart::Field(letter, _) if letters.contains(*letter)))
}
