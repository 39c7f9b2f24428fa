//! The clauses of the JSON functions of Flink SQL. Each becomes an argument with a name, after the other arguments.

use sqlparser::ast::{CastKind, Expr, Ident, ObjectName, Value};
use sqlparser::parser::{Parser, ParserError};
use sqlparser::tokenizer::Token;

use super::syntax::{function, is_word, take_words};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum JsonClause {
    /// The argument is a `CAST` to the type.
    Returning,
    /// The argument is the result if the path finds nothing.
    OnEmpty,
    /// The argument is the result if the text or the value is invalid.
    OnError,
    ErrorOnEmpty,
    ErrorOnError,
    Wrapper,
    ConditionalWrapper,
    AbsentOnNull,
    NullOnNull,
}

impl JsonClause {
    fn with(self, value: Expr) -> Expr {
        Expr::Named { expr: Box::new(value), name: Ident::new(format!("{self:?}")) }
    }

    fn alone(self) -> Expr {
        self.with(Expr::value(Value::Null))
    }

    /// The argument of this clause, if a call has it.
    pub(crate) fn find<'a>(self, arguments: &[&'a Expr]) -> Option<&'a Expr> {
        arguments.iter().find_map(|argument| match argument {
            Expr::Named { expr, name } if name.value == format!("{self:?}") => Some(&**expr),
            _ => None,
        })
    }
}

/// Reads the call of a JSON function, if one is next.
pub(super) fn parse_json_call(parser: &mut Parser<'_>) -> Option<Result<Expr, ParserError>> {
    type Parse = fn(&mut Parser<'_>) -> Result<Vec<Expr>, ParserError>;
    let functions: [(&str, Parse); 7] = [
        ("JSON_VALUE", lookup),
        ("JSON_QUERY", lookup),
        ("JSON_EXISTS", lookup),
        ("JSON_ARRAYAGG", |parser| elements(parser, |parser| Ok(vec![parser.parse_expr()?]))),
        ("JSON_OBJECTAGG", |parser| elements(parser, member)),
        ("JSON_OBJECT", |parser| elements(parser, member)),
        ("JSON_ARRAY", |parser| elements(parser, |parser| Ok(vec![parser.parse_expr()?]))),
    ];
    let [word, parenthesis] = parser.peek_tokens_ref();
    let (_, parse) = functions.into_iter().find(|(name, _)| is_word(&word.token, name))?;
    (parenthesis.token == Token::LParen).then(|| {
        let name = ObjectName::from(vec![parser.parse_identifier()?]);
        parser.expect_token(&Token::LParen)?;
        let arguments = parse(parser)?;
        parser.expect_token(&Token::RParen)?;
        Ok(Expr::Function(function(name, arguments, None, None)))
    })
}

/// `text, path [RETURNING type] [WITH ARRAY WRAPPER] [result ON EMPTY] [result ON ERROR]`
fn lookup(parser: &mut Parser<'_>) -> Result<Vec<Expr>, ParserError> {
    let mut arguments = parser.parse_comma_separated(Parser::parse_expr)?;
    if take_words(parser, &["RETURNING"]) {
        let (expr, data_type) = (Box::new(Expr::value(Value::Null)), parser.parse_data_type()?);
        let cast = Expr::Cast { kind: CastKind::Cast, expr, data_type, format: None };
        arguments.push(JsonClause::Returning.with(cast));
    }
    let has_wrapper = take_words(parser, &["WITH"]);
    if has_wrapper || take_words(parser, &["WITHOUT"]) {
        let is_conditional = take_words(parser, &["CONDITIONAL"]);
        take_words(parser, &["UNCONDITIONAL"]);
        take_words(parser, &["ARRAY"]);
        if !take_words(parser, &["WRAPPER"]) {
            return parser.expected("WRAPPER", parser.peek_token());
        }
        let clause =
            if is_conditional { JsonClause::ConditionalWrapper } else { JsonClause::Wrapper };
        arguments.extend(has_wrapper.then(|| clause.alone()));
    }
    while parser.peek_token_ref().token != Token::RParen {
        let is_error = take_words(parser, &["ERROR"]);
        let result = if is_error { Expr::value(Value::Null) } else { result(parser)? };
        let clause = if take_words(parser, &["ON", "EMPTY"]) {
            if is_error { JsonClause::ErrorOnEmpty } else { JsonClause::OnEmpty }
        } else if take_words(parser, &["ON", "ERROR"]) {
            if is_error { JsonClause::ErrorOnError } else { JsonClause::OnError }
        } else {
            return parser.expected("ON EMPTY or ON ERROR", parser.peek_token());
        };
        arguments.push(clause.with(result));
    }
    Ok(arguments)
}

/// The result before `ON EMPTY` or `ON ERROR`.
fn result(parser: &mut Parser<'_>) -> Result<Expr, ParserError> {
    if take_words(parser, &["DEFAULT"]) {
        return parser.parse_expr();
    }
    let text = |text: &str| Value::SingleQuotedString(text.to_owned());
    let results: [(&[&str], Value); 6] = [
        (&["NULL"], Value::Null),
        (&["UNKNOWN"], Value::Null),
        (&["TRUE"], Value::Boolean(true)),
        (&["FALSE"], Value::Boolean(false)),
        (&["EMPTY", "ARRAY"], text("[]")),
        (&["EMPTY", "OBJECT"], text("{}")),
    ];
    match results.into_iter().find(|(words, _)| take_words(parser, words)) {
        Some((_, value)) => Ok(Expr::value(value)),
        None => parser.expected(")", parser.peek_token()),
    }
}

/// `[element, …] [NULL ON NULL | ABSENT ON NULL]`
fn elements(
    parser: &mut Parser<'_>,
    element: fn(&mut Parser<'_>) -> Result<Vec<Expr>, ParserError>,
) -> Result<Vec<Expr>, ParserError> {
    let [first, second] = parser.peek_tokens_ref();
    let is_clause = is_word(&second.token, "ON")
        && ["NULL", "ABSENT"].iter().any(|it| is_word(&first.token, it));
    let is_empty = first.token == Token::RParen || is_clause;
    let mut arguments =
        if is_empty { Vec::new() } else { parser.parse_comma_separated(element)?.concat() };
    if take_words(parser, &["NULL", "ON", "NULL"]) {
        arguments.push(JsonClause::NullOnNull.alone());
    } else if take_words(parser, &["ABSENT", "ON", "NULL"]) {
        arguments.push(JsonClause::AbsentOnNull.alone());
    }
    Ok(arguments)
}

/// `[KEY] 'name' VALUE value` or `'name': value`
fn member(parser: &mut Parser<'_>) -> Result<Vec<Expr>, ParserError> {
    take_words(parser, &["KEY"]);
    // The parser would take the colon after a text for an operator.
    let name = match parser.peek_tokens_ref().map(|it| &it.token) {
        [Token::SingleQuotedString(_), Token::Colon] => Expr::Value(parser.parse_value()?),
        _ => parser.parse_expr()?,
    };
    if !take_words(parser, &["VALUE"]) && !parser.consume_token(&Token::Colon) {
        return parser.expected("VALUE", parser.peek_token());
    }
    Ok(vec![name, parser.parse_expr()?])
}
