//! Checks a pattern of `DateTimeFormatter` as Java does. Letters are also refused if their meaning depends on the release of
//! Java, or on lists of names that only Java has.

use crate::token::{Token, tokens};

/// An error in a pattern, with its position in characters from 0.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PatternError {
    pub position: usize,
    pub problem: PatternProblem,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PatternProblem {
    #[error("'{0}' is not a letter for times; put literal text into single quotes")]
    UnknownLetter(char),
    /// A letter of DateTimeFormatter that is not supported.
    #[error("'{letter}' is not supported; {instead}")]
    Unsupported { letter: char, instead: &'static str },
    #[error("{count} times '{letter}'; it may occur {allowed} in a row")]
    Count { letter: char, count: usize, allowed: &'static str },
    #[error("'{0}' is reserved; put it into single quotes")]
    Reserved(char),
    #[error("the single quote is not closed; add one, or write '' for a quote")]
    UnclosedQuote,
    #[error("']' has no '[' before it; remove it or put it into single quotes")]
    StrayBracket,
}

pub(crate) fn check(pattern: &str) -> Result<(), PatternError> {
    let mut optional_depth = 0_usize;
    for (position, token) in tokens(pattern) {
        let fail = |problem| PatternError { position, problem };
        match token {
            Token::Letters(letter, count) => check_field(letter, count).map_err(fail)?,
            Token::Unclosed(_) => return Err(fail(PatternProblem::UnclosedQuote)),
            Token::Other('[') => optional_depth += 1,
            Token::Other(']') if 0 < optional_depth => optional_depth -= 1,
            Token::Other(']') => return Err(fail(PatternProblem::StrayBracket)),
            Token::Other(char @ ('{' | '}' | '#')) => {
                return Err(fail(PatternProblem::Reserved(char)));
            }
            Token::Quoted(_) | Token::Other(_) => {}
        }
    }
    Ok(())
}

fn check_field(letter: char, count: usize) -> Result<(), PatternProblem> {
    let unsupported = |instead| Err(PatternProblem::Unsupported { letter, instead });
    let (is_allowed, allowed) = match (letter, count) {
        ('z', 4) | ('v', _) => {
            return unsupported("write VV for the zone's name, or z for its abbreviation");
        }
        ('F', _) => {
            return unsupported(
                "its meaning depends on the release of Java; write W for the week of the month",
            );
        }
        ('B', _) => return unsupported("write a for AM and PM"),
        ('p', _) => return unsupported("write a letter twice for a leading zero"),
        ('g', _) => return unsupported("write D for the day of the year"),
        ('c', 2) => (false, "1, 3, 4 or 5 times"),
        ('V', _) => (count == 2, "2 times"),
        ('O', _) => (matches!(count, 1 | 4), "1 or 4 times"),
        _ if "aW".contains(letter) => (count == 1, "once"),
        _ if "dwHkKhms".contains(letter) => (count <= 2, "at most twice"),
        _ if "Dz".contains(letter) => (count <= 3, "at most 3 times"),
        _ if "MLQqEecGXxZ".contains(letter) => (count <= 5, "at most 5 times"),
        ('S', _) => (count <= 9, "at most 9 times"),
        _ if "uyYnNA".contains(letter) => (count <= 19, "at most 19 times"),
        _ => return Err(PatternProblem::UnknownLetter(letter)),
    };
    is_allowed.ok_or(PatternProblem::Count { letter, count, allowed })
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    #[test]
    fn errors_contain_the_position_and_a_solution() {
        let patterns = [
            "yyyyTHH",
            "yyyy/ddd",
            "cc",
            "HHH",
            "VVV",
            "OO",
            "yyyy zzzz",
            "F",
            "B",
            "v",
            "p",
            "g",
            "é#",
            "MM'T",
            "a]",
        ];
        let mut lines = String::new();
        for text in patterns {
            let PatternError { position, problem } = check(text).unwrap_err();
            lines.push_str(&format!("{text} => {position}: {problem}\n"));
        }
        expect![[r#"
            yyyyTHH => 4: 'T' is not a letter for times; put literal text into single quotes
            yyyy/ddd => 5: 3 times 'd'; it may occur at most twice in a row
            cc => 0: 2 times 'c'; it may occur 1, 3, 4 or 5 times in a row
            HHH => 0: 3 times 'H'; it may occur at most twice in a row
            VVV => 0: 3 times 'V'; it may occur 2 times in a row
            OO => 0: 2 times 'O'; it may occur 1 or 4 times in a row
            yyyy zzzz => 5: 'z' is not supported; write VV for the zone's name, or z for its abbreviation
            F => 0: 'F' is not supported; its meaning depends on the release of Java; write W for the week of the month
            B => 0: 'B' is not supported; write a for AM and PM
            v => 0: 'v' is not supported; write VV for the zone's name, or z for its abbreviation
            p => 0: 'p' is not supported; write a letter twice for a leading zero
            g => 0: 'g' is not supported; write D for the day of the year
            é# => 1: '#' is reserved; put it into single quotes
            MM'T => 2: the single quote is not closed; add one, or write '' for a quote
            a] => 1: ']' has no '[' before it; remove it or put it into single quotes
        "#]].assert_eq(&lines);
    }
}
