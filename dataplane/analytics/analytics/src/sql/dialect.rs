//! The syntax of expressions that only this dialect has.

use sqlparser::ast::helpers::attached_token::AttachedToken;
use sqlparser::ast::{
    BinaryOperator, CaseWhen, Expr, Ident, NullTreatment, ObjectName, UnaryOperator, Value,
    WindowType,
};
use sqlparser::dialect::{Dialect, Precedence};
use sqlparser::keywords::Keyword;
use sqlparser::parser::{Parser, ParserError};
use sqlparser::tokenizer::Token;

use super::json::parse_json_call;
use super::nested::parse_nested;
use super::syntax::{function, is_word, take_words};

/// The operator of `STEP(left BY right)`.
pub(crate) const STEP: &str = "STEP";
/// The third argument of `NTH_VALUE` that counts from the last row.
pub(crate) const FROM_LAST: &str = "FROM LAST";
/// The operator of `text SIMILAR pattern ESCAPE character` in `SUBSTRING`. Its right side has the pattern and the character.
pub(crate) const SUBSTRING_SIMILAR: &str = "SUBSTRING SIMILAR";
/// The operator of `(a - b) SECOND` and `(a - b) MINUTE TO SECOND`. Its right side has the units.
pub(crate) const IN_UNIT: &str = "IN UNIT";

/// The operator of `value BETWEEN SYMMETRIC one AND other`. Its right side has both limits.
pub(crate) const BETWEEN_SYMMETRIC: &str = "BETWEEN SYMMETRIC";

/// The precedence of a unit after parentheses: higher than that of all operators.
const UNIT_PRECEDENCE: u8 = 100;
const UNITS: [Keyword; 4] = [Keyword::DAY, Keyword::HOUR, Keyword::MINUTE, Keyword::SECOND];

#[derive(Debug)]
pub(super) struct KinesisDialect;

impl Dialect for KinesisDialect {
    fn is_identifier_start(&self, character: char) -> bool {
        character.is_alphabetic() || character == '_'
    }

    fn is_identifier_part(&self, character: char) -> bool {
        character.is_alphanumeric() || character == '_'
    }

    fn is_delimited_identifier_start(&self, character: char) -> bool {
        character == '"'
    }

    fn supports_unicode_string_literal(&self) -> bool {
        true
    }

    fn supports_interval_options(&self) -> bool {
        true
    }

    fn parse_prefix(&self, parser: &mut Parser<'_>) -> Option<Result<Expr, ParserError>> {
        let [word, parenthesis] = parser.peek_tokens_ref();
        if parenthesis.token != Token::LParen {
            return None;
        }
        if is_word(&word.token, STEP) {
            return Some(parse_step(parser));
        }
        if is_word(&word.token, "NTH_VALUE") {
            return Some(parse_nth_value(parser));
        }
        None
    }

    fn get_next_precedence(&self, parser: &Parser<'_>) -> Option<Result<u8, ParserError>> {
        if is_similar_part(parser) {
            return Some(Ok(self.prec_value(Precedence::Like)));
        }
        let follows = parser.get_current_token().token == Token::RParen;
        (follows && parser.peek_one_of_keywords(&UNITS).is_some()).then_some(Ok(UNIT_PRECEDENCE))
    }

    fn parse_infix(
        &self,
        parser: &mut Parser<'_>,
        left: &Expr,
        precedence: u8,
    ) -> Option<Result<Expr, ParserError>> {
        if is_similar_part(parser) {
            return Some(parse_similar_part(parser, left, precedence));
        }
        if precedence != UNIT_PRECEDENCE {
            return None;
        }
        let first = parser.parse_one_of_keywords(&UNITS)?;
        // In `FLOOR((a - b) SECOND TO MINUTE)`, the second unit belongs to FLOOR.
        let is_range = |last: &Keyword| {
            let place = |unit| UNITS.iter().position(|known| *known == unit);
            place(first) < place(*last)
        };
        let last = match &parser.peek_nth_token_ref(1).token {
            Token::Word(word) if parser.peek_keyword(Keyword::TO) => Some(word.keyword),
            _ => None,
        };
        let mut units = vec![Expr::Identifier(Ident::new(format!("{first:?}")))];
        if let Some(last) = last.filter(is_range) {
            parser.next_token();
            parser.next_token();
            units.push(Expr::Identifier(Ident::new(format!("{last:?}"))));
        }
        Some(Ok(operation(left.clone(), IN_UNIT, Expr::Tuple(units))))
    }
}

#[derive(Debug)]
pub(super) struct FlinkDialect;

impl Dialect for FlinkDialect {
    fn is_identifier_start(&self, character: char) -> bool {
        character.is_alphabetic() || character == '_'
    }

    fn is_identifier_part(&self, character: char) -> bool {
        character.is_alphanumeric() || character == '_' || character == '$'
    }

    fn is_delimited_identifier_start(&self, character: char) -> bool {
        character == '`'
    }

    fn supports_unicode_string_literal(&self) -> bool {
        true
    }

    fn supports_interval_options(&self) -> bool {
        true
    }

    fn supports_filter_during_aggregation(&self) -> bool {
        true
    }

    fn parse_prefix(&self, parser: &mut Parser<'_>) -> Option<Result<Expr, ParserError>> {
        if take_words(parser, &["CASE"]) {
            Some(parse_case(parser))
        } else {
            parse_json_call(parser).or_else(|| parse_nested(parser))
        }
    }

    fn parse_infix(
        &self,
        parser: &mut Parser<'_>,
        left: &Expr,
        precedence: u8,
    ) -> Option<Result<Expr, ParserError>> {
        let is_negated = take_words(parser, &["NOT", "BETWEEN", "SYMMETRIC"]);
        (is_negated || take_words(parser, &["BETWEEN", "SYMMETRIC"])).then(|| {
            let one = parser.parse_subexpr(precedence)?;
            parser.expect_keyword(Keyword::AND)?;
            let limits = Expr::Tuple(vec![one, parser.parse_subexpr(precedence)?]);
            let expr = Box::new(operation(left.clone(), BETWEEN_SYMMETRIC, limits));
            Ok(if is_negated {
                Expr::UnaryOp { op: UnaryOperator::Not, expr }
            } else {
                Expr::Nested(expr)
            })
        })
    }
}

/// Reads the rest of `CASE`. Several values after `WHEN` become a tuple.
fn parse_case(parser: &mut Parser<'_>) -> Result<Expr, ParserError> {
    let case_token = AttachedToken(parser.get_current_token().clone());
    let has_operand = !parser.peek_keyword(Keyword::WHEN);
    let operand = has_operand.then(|| parser.parse_expr()).transpose()?.map(Box::new);
    parser.expect_keyword(Keyword::WHEN)?;
    let mut conditions = Vec::new();
    while conditions.is_empty() || parser.parse_keyword(Keyword::WHEN) {
        let mut values = parser.parse_comma_separated(Parser::parse_expr)?;
        let condition = if values.len() == 1 { values.remove(0) } else { Expr::Tuple(values) };
        parser.expect_keyword(Keyword::THEN)?;
        conditions.push(CaseWhen { condition, result: parser.parse_expr()? });
    }
    let has_else = parser.parse_keyword(Keyword::ELSE);
    let else_result = has_else.then(|| parser.parse_expr()).transpose()?.map(Box::new);
    let end_token = AttachedToken(parser.expect_keyword(Keyword::END)?);
    Ok(Expr::Case { case_token, end_token, operand, conditions, else_result })
}

fn parse_step(parser: &mut Parser<'_>) -> Result<Expr, ParserError> {
    parser.next_token();
    parser.expect_token(&Token::LParen)?;
    let value = parser.parse_expr()?;
    parser.expect_keyword(Keyword::BY)?;
    let step = parser.parse_expr()?;
    parser.expect_token(&Token::RParen)?;
    Ok(operation(value, STEP, step))
}

/// True before `SIMILAR` without `TO`.
fn is_similar_part(parser: &Parser<'_>) -> bool {
    let [similar, to] = parser.peek_tokens_ref();
    is_word(&similar.token, "SIMILAR") && !is_word(&to.token, "TO")
}

fn parse_similar_part(
    parser: &mut Parser<'_>,
    text: &Expr,
    precedence: u8,
) -> Result<Expr, ParserError> {
    parser.next_token();
    let pattern = parser.parse_subexpr(precedence)?;
    parser.expect_keyword(Keyword::ESCAPE)?;
    let escape = parser.parse_subexpr(precedence)?;
    Ok(operation(text.clone(), SUBSTRING_SIMILAR, Expr::Tuple(vec![pattern, escape])))
}

/// `NTH_VALUE(value, number) [FROM FIRST | FROM LAST] [IGNORE NULLS | RESPECT NULLS] OVER window`. A third argument stands
/// for `FROM LAST`, because the library does not know it.
fn parse_nth_value(parser: &mut Parser<'_>) -> Result<Expr, ParserError> {
    let name = ObjectName::from(vec![parser.parse_identifier()?]);
    parser.expect_token(&Token::LParen)?;
    let mut arguments = parser.parse_comma_separated(Parser::parse_expr)?;
    parser.expect_token(&Token::RParen)?;
    if parser.parse_keywords(&[Keyword::FROM, Keyword::LAST]) {
        arguments.push(Expr::value(Value::SingleQuotedString(FROM_LAST.to_owned())));
    } else {
        let _ = parser.parse_keywords(&[Keyword::FROM, Keyword::FIRST]);
    }
    let null_treatment = if parser.parse_keywords(&[Keyword::IGNORE, Keyword::NULLS]) {
        Some(NullTreatment::IgnoreNulls)
    } else {
        let respects = parser.parse_keywords(&[Keyword::RESPECT, Keyword::NULLS]);
        respects.then_some(NullTreatment::RespectNulls)
    };
    let over = match parser.parse_keyword(Keyword::OVER) {
        false => None,
        true if parser.consume_token(&Token::LParen) => {
            Some(WindowType::WindowSpec(parser.parse_window_spec()?))
        }
        true => Some(WindowType::NamedWindow(parser.parse_identifier()?)),
    };
    Ok(Expr::Function(function(name, arguments, null_treatment, over)))
}

fn operation(left: Expr, name: &str, right: Expr) -> Expr {
    let op = BinaryOperator::Custom(name.to_owned());
    Expr::BinaryOp { left: Box::new(left), op, right: Box::new(right) }
}
