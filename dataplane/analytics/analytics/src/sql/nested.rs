//! The nested types of Flink SQL, and the expressions with a syntax of their own.

use sqlparser::ast::{
    ArrayElemTypeDef, CastKind, DataType, Expr, MapBracketKind, ObjectName, StructBracketKind,
    StructField,
};
use sqlparser::keywords::Keyword;
use sqlparser::parser::{Parser, ParserError};
use sqlparser::tokenizer::Token;

use super::syntax::{function, is_word, take_words};

/// The deepest nesting of types.
const DEPTH_MAX: usize = 32;

/// Reads any type. A `ROW` becomes the library's `STRUCT`, in which a field with `NOT NULL` has options. Other parts without
/// `NOT NULL` are `Nullable`.
pub(super) fn parse_type(parser: &mut Parser<'_>) -> Result<DataType, ParserError> {
    nested_type(parser, 0)
}

fn nested_type(parser: &mut Parser<'_>, mut depth: usize) -> Result<DataType, ParserError> {
    let array = |element| DataType::Array(ArrayElemTypeDef::AngleBracket(Box::new(element)));
    let nullable = |kind| DataType::Nullable(Box::new(kind));
    let part = |parser: &mut Parser<'_>| {
        let kind = nested_type(parser, depth + 1)?;
        Ok::<_, ParserError>(if take_is_required(parser) { kind } else { nullable(kind) })
    };
    if DEPTH_MAX < depth {
        return Err(ParserError::RecursionLimitExceeded);
    }
    let mut kind = if take_words(parser, &["ARRAY"]) {
        array(enclosed(parser, part)?)
    } else if take_words(parser, &["MAP"]) {
        enclosed(parser, |parser| {
            let key = Box::new(part(parser)?);
            parser.expect_token(&Token::Comma)?;
            Ok(DataType::Map(key, Box::new(part(parser)?), MapBracketKind::AngleBrackets))
        })?
    } else if take_words(parser, &["MULTISET"]) {
        // As in Flink's formats, a multiset is a map from its elements to their counts.
        DataType::Map(
            Box::new(enclosed(parser, part)?),
            Box::new(nullable(DataType::Int(None))),
            MapBracketKind::AngleBrackets,
        )
    } else if take_words(parser, &["ROW"]) {
        let field = |parser: &mut Parser<'_>| {
            let (field_name, field_type) =
                (Some(parser.parse_identifier()?), nested_type(parser, depth + 1)?);
            let options = take_is_required(parser).then(Vec::new);
            take_words(parser, &["COMMENT"]);
            if let Token::SingleQuotedString(_) = parser.peek_token_ref().token {
                parser.next_token();
            }
            Ok(StructField { field_name, field_type, options })
        };
        DataType::Struct(
            enclosed(parser, |parser| parser.parse_comma_separated(field))?,
            StructBracketKind::AngleBrackets,
        )
    } else {
        parser.parse_data_type()?
    };
    while depth < DEPTH_MAX && take_words(parser, &["ARRAY"]) {
        (kind, depth) = (array(nullable(kind)), depth + 1);
    }
    Ok(kind)
}

/// Consumes `NOT NULL` or `NULL`, and returns true for the first.
fn take_is_required(parser: &mut Parser<'_>) -> bool {
    !take_words(parser, &["NULL"]) && take_words(parser, &["NOT", "NULL"])
}

/// Reads `<…>` or `(…)`.
fn enclosed<T>(
    parser: &mut Parser<'_>,
    content: impl FnOnce(&mut Parser<'_>) -> Result<T, ParserError>,
) -> Result<T, ParserError> {
    let is_round = parser.consume_token(&Token::LParen);
    if !is_round {
        parser.expect_token(&Token::Lt)?;
    }
    let content = content(parser)?;
    parser.expect_token(if is_round { &Token::RParen } else { &Token::Gt })?;
    Ok(content)
}

/// Reads `MAP[key, value, …]` or a `CAST`, if one is next.
pub(super) fn parse_nested(parser: &mut Parser<'_>) -> Option<Result<Expr, ParserError>> {
    let [word, bracket] = parser.peek_tokens_ref();
    match bracket.token {
        Token::LBracket if is_word(&word.token, "MAP") => Some(parse_map(parser)),
        Token::LParen if is_word(&word.token, "CAST") => Some(parse_cast(parser, CastKind::Cast)),
        Token::LParen if is_word(&word.token, "TRY_CAST") => {
            Some(parse_cast(parser, CastKind::TryCast))
        }
        _ => None,
    }
}

fn parse_map(parser: &mut Parser<'_>) -> Result<Expr, ParserError> {
    let name = ObjectName::from(vec![parser.parse_identifier()?]);
    parser.expect_token(&Token::LBracket)?;
    let parts = parser.parse_comma_separated(Parser::parse_expr)?;
    parser.expect_token(&Token::RBracket)?;
    Ok(Expr::Function(function(name, parts, None, None)))
}

fn parse_cast(parser: &mut Parser<'_>, kind: CastKind) -> Result<Expr, ParserError> {
    parser.next_token();
    enclosed(parser, |parser| {
        let expr = Box::new(parser.parse_expr()?);
        parser.expect_keyword(Keyword::AS)?;
        Ok(Expr::Cast { kind, expr, data_type: parse_type(parser)?, format: None })
    })
}
