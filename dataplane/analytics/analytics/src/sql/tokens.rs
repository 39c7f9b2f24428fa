//! Rewrites the tokens of syntax that the library does not know to syntax that it knows. All places stay the same.

use sqlparser::keywords::Keyword;
use sqlparser::tokenizer::{Location, Token, TokenWithSpan};

use super::syntax::is_word;
use crate::error::SqlError;

pub(super) fn rewrite(
    tokens: Vec<TokenWithSpan>,
    code: &str,
) -> Result<Vec<TokenWithSpan>, SqlError> {
    let tokens: Vec<TokenWithSpan> =
        tokens.into_iter().filter(|token| !matches!(token.token, Token::Whitespace(_))).collect();
    let mut out: Vec<TokenWithSpan> = Vec::with_capacity(tokens.len());
    let mut rest = tokens.as_slice();
    while let [token, after @ ..] = rest {
        let (used, replacement) = match (&token.token, after) {
            (Token::UnicodeStringLiteral(_), [word, escape, ..])
                if is_word(&word.token, "UESCAPE") =>
            {
                let Token::SingleQuotedString(escape) = &escape.token else {
                    let message = "UESCAPE needs a character in single quotes";
                    return Err(SqlError::new(message).at(escape.span));
                };
                let written = source(code, token.span.start, token.span.end);
                let text = unescape(written, escape).map_err(|error| error.at(token.span))?;
                (3, vec![Token::UnicodeStringLiteral(text)])
            }
            (binary, [varying, ..])
                if is_word(binary, "BINARY") && is_word(&varying.token, "VARYING") =>
            {
                (2, vec![Token::make_word("VARBINARY", None)])
            }
            (ceiling, [parenthesis, ..])
                if is_word(ceiling, "CEILING") && parenthesis.token == Token::LParen =>
            {
                (1, vec![Token::make_word("CEIL", None)])
            }
            // TRIM(LEADING FROM text) removes blanks.
            (side, [from, ..])
                if ["LEADING", "TRAILING", "BOTH"].iter().any(|word| is_word(side, word))
                    && is_word(&from.token, "FROM") =>
            {
                (1, vec![side.clone(), Token::SingleQuotedString(" ".to_owned())])
            }
            (other, _) => (1, vec![other.clone()]),
        };
        out.extend(replacement.into_iter().map(|new| TokenWithSpan::new(new, token.span)));
        rest = &rest[used..];
    }
    Ok(out)
}

/// Makes names of words that could begin an expression of their own, but do not: `SELECT interval FROM …`
pub(super) fn with_free_names(mut tokens: Vec<TokenWithSpan>) -> Vec<TokenWithSpan> {
    for at in 0..tokens.len() {
        let next = tokens.get(at + 1).map(|next| &next.token);
        let begins_text = matches!(next, Some(Token::SingleQuotedString(_)));
        let begins_call = next == Some(&Token::LParen);
        if let Token::Word(word) = &mut tokens[at].token
            && match word.keyword {
                Keyword::INTERVAL => !begins_text,
                Keyword::EXISTS | Keyword::TRIM => !begins_call,
                _ => false,
            }
        {
            word.keyword = Keyword::NoKeyword;
        }
    }
    tokens
}

/// The same for Flink SQL: `INTERVAL '10' MINUTES`, and `TIMESTAMP(3) WITH LOCAL TIME ZONE`, which is `TIMESTAMP_LTZ(3)`.
pub(super) fn rewrite_flink(tokens: Vec<TokenWithSpan>) -> Result<Vec<TokenWithSpan>, SqlError> {
    const UNITS: [&str; 6] = ["YEARS", "MONTHS", "DAYS", "HOURS", "MINUTES", "SECONDS"];
    let tokens: Vec<TokenWithSpan> =
        tokens.into_iter().filter(|token| !matches!(token.token, Token::Whitespace(_))).collect();
    let mut out: Vec<TokenWithSpan> = Vec::with_capacity(tokens.len());
    let mut rest = tokens.as_slice();
    while let [token, after @ ..] = rest {
        rest = after;
        let is_next =
            |at: usize, word| after.get(at).is_some_and(|next| is_word(&next.token, word));
        if is_word(&token.token, "WITH") && is_next(0, "LOCAL") && is_next(1, "TIME") {
            rest = &after[after.len().min(3)..];
            // The name of the type stands before its precision.
            if let Some(name) =
                out.iter_mut().rev().take(4).find(|it| is_word(&it.token, "TIMESTAMP"))
            {
                name.token = Token::make_word("TIMESTAMP_LTZ", None);
            }
            continue;
        }
        // A paragraph of a Zeppelin notebook begins with a line such as `%flink.ssql(type=update)`.
        if token.token == Token::Mod && is_next(0, "flink") && is_next(2, "ssql") {
            let line = token.span.start.line;
            rest = &after[after.iter().take_while(|it| it.span.start.line == line).count()..];
            out.push(TokenWithSpan::new(Token::SemiColon, token.span));
            continue;
        }
        let before = out.last().map(|last| &last.token);
        let unit = UNITS.iter().find(|unit| is_word(&token.token, unit));
        match (&token.token, unit, before) {
            (Token::Char('"') | Token::DoubleQuotedString(_), ..) => {
                return Err(SqlError::new("double quotes have no meaning in Flink SQL")
                    .at(token.span)
                    .hint("Write strings as 'text', and names as `name`"));
            }
            (ceiling, ..)
                if is_word(ceiling, "CEILING")
                    && after.first().is_some_and(|it| it.token == Token::LParen) =>
            {
                out.push(TokenWithSpan::new(Token::make_word("CEIL", None), token.span));
            }
            (word, _, Some(before))
                if is_word(word, "ASYMMETRIC") && is_word(before, "BETWEEN") => {}
            // The end of ROW<a ROW<b INT>>
            (Token::ShiftRight, ..) => {
                out.extend([0; 2].map(|_| TokenWithSpan::new(Token::Gt, token.span)));
            }
            (_, Some(unit), Some(Token::SingleQuotedString(_))) => {
                let unit = Token::make_word(&unit[..unit.len() - 1], None);
                out.push(TokenWithSpan::new(unit, token.span));
            }
            _ => out.push(token.clone()),
        }
    }
    Ok(out)
}

/// The code between two places.
fn source(code: &str, start: Location, end: Location) -> &str {
    let position = |Location { line, column }: Location| {
        let lines = usize::try_from(line).unwrap_or(1).saturating_sub(1);
        let start: usize = code.split_inclusive('\n').take(lines).map(str::len).sum();
        let characters = usize::try_from(column).unwrap_or(1).saturating_sub(1);
        let within = code[start..].char_indices().nth(characters);
        within.map_or(code.len(), |(position, _)| start + position)
    };
    &code[position(start)..position(end)]
}

/// Replaces `!00e9` and `!+00e9ff` in `U&'…'` by characters, where `!` is the escape character.
fn unescape(written: &str, escape: &str) -> Result<String, SqlError> {
    let wrong = || SqlError::new(format!("{written} has an invalid escape sequence"));
    let quoted = written.split_once('\'').and_then(|(_, text)| text.rsplit_once('\''));
    let text = quoted.ok_or_else(wrong)?.0.replace("''", "'");
    let mut characters = escape.chars();
    let (Some(escape), None) = (characters.next(), characters.next()) else { return Err(wrong()) };
    let mut out = String::new();
    let mut rest = text.as_str();
    while let Some((before, after)) = rest.split_once(escape) {
        out.push_str(before);
        if let Some(after) = after.strip_prefix(escape) {
            out.push(escape);
            rest = after;
            continue;
        }
        let (after, count) = after.strip_prefix('+').map_or((after, 4), |after| (after, 6));
        let digits = after.get(..count).ok_or_else(wrong)?;
        let code = u32::from_str_radix(digits, 16).ok().and_then(char::from_u32);
        out.push(code.ok_or_else(wrong)?);
        rest = &after[count..];
    }
    Ok(out + rest)
}
