//! Splits an expression into words, placeholders and symbols.

use crate::error::ItemError;

/// The rest of an expression.
#[derive(Clone, Copy)]
pub(crate) struct Tokens<'a>(pub(crate) &'a str);

impl<'a> Tokens<'a> {
    /// Returns the next token, which is empty at the end.
    pub(crate) fn take(&mut self) -> &'a str {
        let text = self.0.trim_ascii_start();
        let is_in_word = |byte: &u8| byte.is_ascii_alphanumeric() || *byte == b'_';
        let length = match text.as_bytes() {
            [b'<', b'=' | b'>', ..] | [b'>', b'=', ..] => 2,
            [first, rest @ ..] if is_in_word(first) || b"#:".contains(first) => {
                1 + rest.iter().take_while(|byte| is_in_word(byte)).count()
            }
            _ => text.ceil_char_boundary(1),
        };
        self.0 = &text[length..];
        &text[..length]
    }

    pub(crate) fn peek(mut self) -> &'a str {
        self.take()
    }

    /// The name of the function whose call comes next.
    pub(crate) fn peek_call(mut self) -> Option<&'a str> {
        let name = self.take();
        (name != "(" && self.take() == "(").then_some(name)
    }

    /// Takes a symbol or a keyword if it comes next.
    pub(crate) fn accept(&mut self, token: &str) -> bool {
        let mut after = *self;
        let is_next = after.take().eq_ignore_ascii_case(token);
        if is_next {
            *self = after;
        }
        is_next
    }

    pub(crate) fn expect(&mut self, token: &str) -> Result<(), ItemError> {
        if self.accept(token) { Ok(()) } else { Err(self.unexpected(token)) }
    }

    pub(crate) fn unexpected(self, wanted: &str) -> ItemError {
        match self.0.trim_ascii() {
            "" => ItemError(format!("Syntax error at the end; expected {wanted}")),
            rest => ItemError(format!("Syntax error at \"{rest:.30}\"; expected {wanted}")),
        }
    }
}
