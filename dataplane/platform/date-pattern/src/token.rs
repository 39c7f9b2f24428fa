//! Splits a pattern into letters and texts. The meaning of a letter differs between the libraries.

/// A part of a pattern.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Token {
    /// A letter, and how often it is repeated.
    Letters(char, usize),
    /// A text in single quotes. Two quotes mean one, inside and outside of such a text.
    Quoted(String),
    /// The rest of the pattern after a quote without an end.
    Unclosed(String),
    Other(char),
}

/// The tokens of a pattern, each with its position in characters.
pub(crate) fn tokens(pattern: &str) -> Vec<(usize, Token)> {
    let mut tokens = Vec::new();
    let mut rest = pattern.chars().enumerate().peekable();
    while let Some((at, first)) = rest.next() {
        let token = match first {
            'a'..='z' | 'A'..='Z' => {
                let more = std::iter::from_fn(|| rest.next_if(|(_, next)| *next == first));
                Token::Letters(first, 1 + more.count())
            }
            '\'' => {
                let mut text = String::new();
                loop {
                    match rest.next() {
                        None => break Token::Unclosed(text),
                        Some((_, '\'')) if rest.next_if(|(_, next)| *next == '\'').is_none() => {
                            // Without other characters, the outer two quotes mean one, too.
                            if text.chars().all(|it| it == first) {
                                text.push(first);
                            }
                            break Token::Quoted(text);
                        }
                        Some((_, character)) => text.push(character),
                    }
                }
            }
            other => Token::Other(other),
        };
        tokens.push((at, token));
    }
    tokens
}

#[cfg(test)]
mod tests {
    use super::Token::*;
    use super::*;

    #[test]
    fn letters_are_counted_and_quotes_are_removed() {
        let (quote, clock) = (Quoted("'".into()), Quoted("o'clock".into()));
        assert_eq!(
            tokens("HHä'o''clock' m''s'd"),
            [
                (0, Letters('H', 2)),
                (2, Other('ä')),
                (3, clock),
                (13, Other(' ')),
                (14, Letters('m', 1)),
                (15, quote),
                (17, Letters('s', 1)),
                (18, Unclosed("d".into()))
            ]
        );
    }
}
