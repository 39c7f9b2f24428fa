//! Reads words, names and lists.

use sqlparser::ast::Expr;
use sqlparser::parser::Parser;
use sqlparser::tokenizer::{Location, Span, Token, Tokenizer};

use super::dialect::{FlinkDialect, KinesisDialect};
use super::reserved::{is_hidden_column, is_reserved};
use super::syntax::{is_word, take_words};
use super::table_names::TableNames;
use super::tokens::{rewrite, rewrite_flink, with_free_names};
use super::{Alias, Dialect, Name, View};
use crate::error::SqlError;

/// The deepest nesting of queries. The library limits expressions.
const DEPTH_MAX: usize = 32;
/// The largest size of the code, as on AWS.
const CODE_BYTES_MAX: usize = 100 << 10;

const NAME_CHARACTERS_MAX: usize = 128;

/// The words that can follow an expression or a source.
const CLAUSES: [&str; 29] = [
    "AND",
    "CROSS",
    "EXCEPT",
    "FOR",
    "FROM",
    "FULL",
    "GROUP",
    "HAVING",
    "INNER",
    "INTERSECT",
    "JOIN",
    "LEFT",
    "LIMIT",
    "MATCH_RECOGNIZE",
    "NATURAL",
    "ON",
    "OR",
    "ORDER",
    "OVER",
    "PARTITION",
    "RANGE",
    "RIGHT",
    "ROWS",
    "UNION",
    "USING",
    "WHERE",
    "WINDOW",
    "WINDOWED",
    "WITHIN",
];

/// The byte order mark of some editors, and the blank that browsers copy.
const UNUSUAL_BLANKS: [char; 2] = ['\u{feff}', '\u{a0}'];

/// Code that is being parsed.
pub(super) struct Code {
    pub(super) parser: Parser<'static>,
    pub(super) dialect: Dialect,
    /// The views of Flink SQL so far. Queries have a copy of those that they name.
    pub(super) views: Vec<View>,
    pub(super) table_names: TableNames,
    depth: usize,
}

impl Code {
    pub(super) fn new(text: &str, dialect: Dialect) -> Result<Code, SqlError> {
        if CODE_BYTES_MAX < text.len() {
            return Err(SqlError::new(format!(
                "the code has {} bytes, and at most {CODE_BYTES_MAX} are allowed",
                text.len()
            )));
        }
        let text = with_known_blanks(text)?;
        let library: &'static dyn sqlparser::dialect::Dialect = match dialect {
            Dialect::Flink => &FlinkDialect,
            Dialect::Kinesis | Dialect::Interactive => &KinesisDialect,
        };
        let tokens = Tokenizer::new(library, &text).tokenize_with_location();
        let tokens =
            tokens.map_err(|error| SqlError::from(sqlparser::parser::ParserError::from(error)))?;
        let table_names = TableNames::new(&tokens);
        let tokens = match dialect {
            Dialect::Flink => rewrite(rewrite_flink(tokens)?, &text)?,
            Dialect::Kinesis => rewrite(tokens, &text)?,
            Dialect::Interactive => with_free_names(rewrite(tokens, &text)?),
        };
        let parser = Parser::new(library).with_tokens_with_locations(tokens);
        Ok(Code { parser, dialect, views: Vec::new(), table_names, depth: 0 })
    }

    pub(super) fn expression(&mut self) -> Result<Expr, SqlError> {
        Ok(self.parser.parse_expr()?)
    }

    /// The place of the next token.
    pub(super) fn span(&self) -> Span {
        self.parser.peek_token_ref().span
    }

    pub(super) fn peek_word(&self, word: &str) -> bool {
        is_word(&self.parser.peek_token_ref().token, word)
    }

    /// Consumes the word if it is next.
    pub(super) fn take_word(&mut self, word: &str) -> bool {
        let is_next = self.peek_word(word);
        if is_next {
            self.parser.next_token();
        }
        is_next
    }

    /// Consumes the words if they are next.
    pub(super) fn take_words(&mut self, words: &[&str]) -> bool {
        take_words(&mut self.parser, words)
    }

    /// Consumes a word that can stand before the first column, unless it is that column.
    pub(super) fn take_modifier(&mut self, word: &str) -> bool {
        let next = &self.parser.peek_nth_token_ref(1).token;
        let begins_column = match next {
            Token::Word(_) => !["AS", "FROM"].iter().any(|word| is_word(next, word)),
            Token::Number(..) | Token::SingleQuotedString(_) | Token::LParen | Token::Mul => true,
            token => matches!(token, Token::Minus | Token::Plus | Token::UnicodeStringLiteral(_)),
        };
        begins_column && self.take_word(word)
    }

    pub(super) fn expect_word(&mut self, word: &str) -> Result<(), SqlError> {
        if self.take_word(word) { Ok(()) } else { Err(self.expected(word)) }
    }

    pub(super) fn take(&mut self, token: &Token) -> bool {
        self.parser.consume_token(token)
    }

    pub(super) fn expect(&mut self, token: &Token) -> Result<(), SqlError> {
        if self.take(token) { Ok(()) } else { Err(self.expected(&token.to_string())) }
    }

    pub(super) fn is_at_end_of_statement(&self) -> bool {
        matches!(self.parser.peek_token_ref().token, Token::SemiColon | Token::EOF)
    }

    /// Checks that a statement has no further tokens.
    pub(super) fn end_statement(&self) -> Result<(), SqlError> {
        if self.is_at_end_of_statement() {
            return Ok(());
        }
        let error = self.expected(";");
        Err(match self.peek_word("LIMIT") || self.peek_word("FETCH") {
            true => error.hint("A stream has no end, so the number of rows cannot be limited"),
            false => error,
        })
    }

    /// The error for a token that is not the expected one.
    pub(super) fn expected(&self, what: &str) -> SqlError {
        let found = self.parser.peek_token_ref();
        let shown = match &found.token {
            Token::EOF => "the end of the code".to_owned(),
            token => token.to_string(),
        };
        SqlError::new(format!("expected {what}, found {shown}")).at(found.span)
    }

    /// Reads a name for an object, a column or an alias.
    pub(super) fn name(&mut self, what: &str) -> Result<Name, SqlError> {
        let token = self.parser.peek_token_ref();
        let Token::Word(word) = &token.token else { return Err(self.expected(what)) };
        // Streams can have columns with the names of the hidden columns of the input.
        let is_free = self.dialect != Dialect::Kinesis
            || is_hidden_column(&word.value)
            || !is_reserved(&word.value);
        if word.quote_style.is_none() && !is_free {
            let quoted = format!("\"{}\"", word.value.to_uppercase());
            return Err(SqlError::new(format!("{} is a reserved word", word.value))
                .at(token.span)
                .hint(format!("To use it as a name, write it in quotes: {quoted}")));
        }
        let name =
            Name { text: self.dialect.stored(&word.value, word.quote_style), span: token.span };
        if NAME_CHARACTERS_MAX < name.text.chars().count() {
            let message = format!("a name has at most {NAME_CHARACTERS_MAX} characters");
            return Err(SqlError::new(message).at(name.span));
        }
        if name.text.contains(char::is_control) {
            return Err(SqlError::new("a name cannot contain control characters").at(name.span));
        }
        self.parser.next_token();
        Ok(name)
    }

    pub(super) fn names(&mut self, what: &str) -> Result<Vec<Name>, SqlError> {
        self.expect(&Token::LParen)?;
        let names = self.list(|code| code.name(what))?;
        self.expect(&Token::RParen)?;
        Ok(names)
    }

    /// Reads one or more items with commas between them.
    pub(super) fn list<T>(
        &mut self,
        mut item: impl FnMut(&mut Code) -> Result<T, SqlError>,
    ) -> Result<Vec<T>, SqlError> {
        let mut items = vec![item(self)?];
        while self.take(&Token::Comma) {
            items.push(item(self)?);
        }
        Ok(items)
    }

    /// Reads `[AS] name`, if it is next.
    pub(super) fn optional_name(&mut self) -> Result<Option<Name>, SqlError> {
        if self.take_word("AS") {
            // ROWTIME is reserved, but `expression AS ROWTIME` sets the time of a row.
            if self.dialect != Dialect::Flink && self.peek_word("ROWTIME") {
                let token = self.parser.next_token();
                return Ok(Some(Name { text: "ROWTIME".to_owned(), span: token.span }));
            }
            return self.name("a name").map(Some);
        }
        match &self.parser.peek_token_ref().token {
            Token::Word(word) if word.quote_style.is_some() || !is_clause(&word.value) => {
                self.name("a name").map(Some)
            }
            _ => Ok(None),
        }
    }

    /// Reads `[AS] name [(column, …)]`, if it is next.
    pub(super) fn alias(&mut self) -> Result<Option<Alias>, SqlError> {
        let Some(name) = self.optional_name()? else { return Ok(None) };
        let has_columns = self.parser.peek_token_ref().token == Token::LParen;
        let columns = has_columns.then(|| self.names("a column")).transpose()?;
        Ok(Some(Alias { name, columns }))
    }

    /// Runs `parse` one level deeper.
    pub(super) fn nested<T>(
        &mut self,
        parse: impl FnOnce(&mut Code) -> Result<T, SqlError>,
    ) -> Result<T, SqlError> {
        if self.depth == DEPTH_MAX {
            let message = format!("queries are nested deeper than {DEPTH_MAX} levels");
            return Err(SqlError::new(message).at(self.span()));
        }
        self.depth += 1;
        let parsed = parse(self);
        self.depth -= 1;
        parsed
    }
}

/// True for words that are no alias without AS, because they begin the next part of a query.
fn is_clause(word: &str) -> bool {
    CLAUSES.contains(&word.to_ascii_uppercase().as_str())
}

/// Replaces `// comments` and unusual blanks with blanks that the tokenizer knows. All places stay the same.
///
/// # Errors
/// A comment has no end.
fn with_known_blanks(text: &str) -> Result<String, SqlError> {
    let mut out = String::with_capacity(text.len());
    let mut characters = text.chars().peekable();
    // The quote or comment in which the character is.
    let mut within = None;
    let mut comment = 0;
    while let Some(character) = characters.next() {
        let next = characters.peek().copied();
        if (within, character, next) == (None, '/', Some('*')) {
            // The star cannot also end the comment.
            within = Some('*');
            comment = out.len();
            out.push('/');
            out.extend(characters.next());
            continue;
        }
        within = match (within, character, next) {
            (None, '\'' | '"' | '`', _) => Some(character),
            (None, '-', Some('-')) | (None, '/', Some('/')) => Some(character),
            (Some('-' | '/'), '\n', _) => None,
            (Some(quote @ ('\'' | '"' | '`')), found, _) if quote == found => None,
            (Some('*'), '*', Some('/')) => {
                out.push('*');
                out.extend(characters.next());
                within = None;
                continue;
            }
            (within, ..) => within,
        };
        let is_blank =
            within == Some('/') || within.is_none() && UNUSUAL_BLANKS.contains(&character);
        out.push(if is_blank { ' ' } else { character });
    }
    if within == Some('*') {
        let before: Vec<&str> = out[..comment].split('\n').collect();
        let column = before.last().map_or(0, |line| line.chars().count()) + 1;
        let place = Location::new(before.len() as u64, column as u64);
        return Err(SqlError::new("the comment is not closed").at(Span::new(place, place)));
    }
    Ok(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_slash_comments_are_removed() {
        let text = "a // b 'c\n'd//e' \"f//g\" /* // */ h // i\n-- // j\nk";
        let want = "a        \n'd//e' \"f//g\" /* // */ h     \n-- // j\nk";
        assert_eq!(with_known_blanks(text).as_deref(), Ok(want));
        let error = with_known_blanks("a\n b /* c\nd").unwrap_err();
        assert_eq!(error.to_string(), "line 2, column 4: the comment is not closed");
    }
}
