//! Splits programs into tokens. Strings are read by the parser, because they can contain expressions.

/// A token, or the opening quote of a string.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Token<'a> {
    /// A function or a keyword.
    Name(&'a str),
    /// `.name`, without the dot.
    Field(&'a str),
    /// `$name`, with the dollar sign.
    Variable(&'a str),
    /// `@name`, with the at sign.
    Format(&'a str),
    Number(&'a str),
    Sign(&'a str),
    End,
}

/// The operators of several characters. Longer ones are first.
const LONG_SIGNS: [&str; 15] =
    ["?//", "//=", "|=", "+=", "-=", "*=", "/=", "%=", "==", "!=", "<=", ">=", "//", "..", "::"];
const SHORT_SIGNS: &str = ".?=;,:|+-*/%<>()[]{}\"";

#[derive(Clone, Copy, Debug)]
pub(super) struct Lexer<'a> {
    pub(super) text: &'a str,
    /// The position of the next byte.
    pub(super) at: usize,
}

impl<'a> Lexer<'a> {
    pub(super) fn rest(&self) -> &'a str {
        &self.text[self.at..]
    }

    /// Returns the next token without its text, which starts at `at` afterwards.
    ///
    /// # Errors
    /// There is a character that no token starts with.
    pub(super) fn peek(&mut self) -> Result<Token<'a>, String> {
        self.skip_space();
        self.read().map(|(token, _)| token)
    }

    /// # Errors
    /// There is a character that no token starts with.
    pub(super) fn next(&mut self) -> Result<Token<'a>, String> {
        self.skip_space();
        let (token, bytes) = self.read()?;
        self.at += bytes;
        Ok(token)
    }

    fn skip_space(&mut self) {
        loop {
            let rest = self.rest().trim_start();
            let rest = match rest.strip_prefix('#') {
                Some(comment) => comment.find('\n').map_or("", |end| &comment[end..]),
                None => rest,
            };
            let at = self.text.len() - rest.len();
            if std::mem::replace(&mut self.at, at) == at {
                return;
            }
        }
    }

    /// Returns the token at this position, and its length.
    fn read(&self) -> Result<(Token<'a>, usize), String> {
        let rest = self.rest();
        let bytes = rest.as_bytes();
        let is_name = |at: usize| bytes.get(at).is_some_and(|it| starts_name(*it));
        let is_digit = |at: usize| bytes.get(at).is_some_and(u8::is_ascii_digit);
        let Some(first) = bytes.first() else {
            return Ok((Token::End, 0));
        };
        Ok(match first {
            b'.' if is_name(1) => {
                let end = 1 + name_length(&rest[1..]);
                (Token::Field(&rest[1..end]), end)
            }
            b'$' if is_name(1) => {
                let end = 1 + qualified_name_length(&rest[1..]);
                (Token::Variable(&rest[..end]), end)
            }
            b'@' if is_name(1) => {
                let end = 1 + name_length(&rest[1..]);
                (Token::Format(&rest[..end]), end)
            }
            _ if is_name(0) => {
                let end = qualified_name_length(rest);
                (Token::Name(&rest[..end]), end)
            }
            _ if is_digit(0) || *first == b'.' && is_digit(1) => {
                let end = number_length(rest);
                (Token::Number(&rest[..end]), end)
            }
            _ => match LONG_SIGNS.into_iter().find(|sign| rest.starts_with(sign)) {
                Some(sign) => (Token::Sign(sign), sign.len()),
                None if SHORT_SIGNS.as_bytes().contains(first) => (Token::Sign(&rest[..1]), 1),
                None => return Err(format!("unexpected character at byte {}", self.at)),
            },
        })
    }
}

fn starts_name(byte: u8) -> bool {
    byte.is_ascii_alphabetic() || byte == b'_'
}

fn name_length(text: &str) -> usize {
    let is_inside = |it: char| it.is_ascii_alphanumeric() || it == '_';
    text.find(|it| !is_inside(it)).unwrap_or(text.len())
}

/// Returns the length of a name, which can have the name of a module before it.
fn qualified_name_length(text: &str) -> usize {
    let end = name_length(text);
    match text[end..].strip_prefix("::") {
        Some(rest) if rest.bytes().next().is_some_and(starts_name) => {
            end + 2 + qualified_name_length(rest)
        }
        _ => end,
    }
}

fn number_length(text: &str) -> usize {
    let digits = |at: usize| text[at..].bytes().take_while(u8::is_ascii_digit).count();
    let mut end = digits(0);
    if text[end..].starts_with('.') {
        end += 1;
        end += digits(end);
    }
    if text[end..].starts_with(['e', 'E']) {
        let sign = usize::from(text[end + 1..].starts_with(['+', '-']));
        let exponent = digits(end + 1 + sign);
        if 0 < exponent {
            end += 1 + sign + exponent;
        }
    }
    end
}
