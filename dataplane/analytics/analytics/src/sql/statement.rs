//! `CREATE STREAM`, `CREATE PUMP` and `CREATE FUNCTION`.

use sqlparser::ast::DataType;
use sqlparser::tokenizer::Token;

use super::parser::Code;
use super::query::ends_with_word;
use super::syntax::is_word;
use super::{ColumnDefinition, Dialect, SingleQuery, Statement};
use crate::error::SqlError;

/// The words between the type of a function's result and its body. They change nothing.
const FUNCTION_OPTIONS: [&[&str]; 6] = [
    &["LANGUAGE", "SQL"],
    &["NOT", "DETERMINISTIC"],
    &["DETERMINISTIC"],
    &["CONTAINS", "SQL"],
    &["READS", "SQL", "DATA"],
    &["MODIFIES", "SQL", "DATA"],
];

/// Parses the statements of an application.
pub(crate) fn parse(text: &str) -> Result<Vec<Statement>, SqlError> {
    let mut code = Code::new(text, Dialect::Kinesis)?;
    let mut statements = Vec::new();
    loop {
        while code.take(&Token::SemiColon) {}
        if code.parser.peek_token_ref().token == Token::EOF {
            return Ok(statements);
        }
        statements.push(statement(&mut code)?);
        code.end_statement()?;
    }
}

/// Parses a single query, which somebody types to look at records.
pub(crate) fn parse_query(text: &str) -> Result<SingleQuery, SqlError> {
    let mut code = Code::new(text, Dialect::Interactive)?;
    let query = code.query()?;
    let limit = code.take_word("LIMIT").then(|| {
        let error = code.expected("the number of rows");
        code.parser.parse_literal_uint().map_err(|_| error)
    });
    let limit = limit.transpose()?;
    code.take(&Token::SemiColon);
    match code.parser.peek_token_ref().token {
        Token::EOF => Ok(SingleQuery { query, limit, has_quotes: text.contains('"') }),
        _ => Err(code.expected("the end of the query")),
    }
}

/// Parses a type, such as `VARCHAR(16)`.
pub(crate) fn parse_type(text: &str) -> Option<DataType> {
    let mut code = Code::new(text, Dialect::Kinesis).ok()?;
    let parsed = code.parser.parse_data_type().ok()?;
    let is_whole = code.parser.peek_token_ref().token == Token::EOF;
    is_whole.then_some(parsed)
}

fn statement(code: &mut Code) -> Result<Statement, SqlError> {
    let span = code.span();
    if !code.take_word("CREATE") {
        let error = code.expected("CREATE");
        let is_next = |words: &[&str]| words.iter().any(|word| code.peek_word(word));
        return Err(if is_next(&["SELECT", "INSERT", "VALUES"]) {
            error.hint("A query runs in a pump: CREATE PUMP name AS INSERT INTO stream SELECT …")
        } else if is_next(&["FROM", "WHERE", "GROUP", "HAVING", "WINDOW", "ORDER"]) {
            error.hint("Remove the semicolon before this clause")
        } else {
            error.hint("An application has only CREATE STREAM, CREATE PUMP and CREATE FUNCTION")
        });
    }
    let can_replace = code.take_words(&["OR", "REPLACE"]);
    if code.take_word("STREAM") {
        return create_stream(code, can_replace);
    }
    if code.take_word("PUMP") {
        return create_pump(code, can_replace);
    }
    if code.take_word("FUNCTION") {
        return create_function(code);
    }
    Err(code.expected("STREAM, PUMP or FUNCTION").at(span))
}

fn create_stream(code: &mut Code, can_replace: bool) -> Result<Statement, SqlError> {
    let name = code.name("the name of the stream")?;
    code.expect(&Token::LParen).map_err(|error| match code.peek_word("AS") {
        true => error.hint("A stream has a list of columns, and a pump fills it"),
        false => error,
    })?;
    let columns = code.list(|code| {
        Ok(ColumnDefinition {
            name: code.name("the name of a column")?,
            kind: code.parser.parse_data_type()?,
            is_required: code.take_words(&["NOT", "NULL"]),
        })
    })?;
    code.expect(&Token::RParen)?;
    skip_description(code)?;
    Ok(Statement::Stream { name, can_replace, columns })
}

fn create_pump(code: &mut Code, can_replace: bool) -> Result<Statement, SqlError> {
    let name = code.name("the name of the pump")?;
    // Starting and stopping a pump is done by starting and stopping the application.
    code.take_word("STOPPED");
    skip_description(code)?;
    code.expect_word("AS")?;
    code.expect_word("INSERT")?;
    code.take_word("EXPEDITED");
    code.expect_word("INTO")?;
    let target = code.name("the name of a stream")?;
    let [parenthesis, first] = code.parser.peek_tokens_ref();
    let has_columns = parenthesis.token == Token::LParen
        && matches!(first.token, Token::Word(_))
        && !is_word(&first.token, "SELECT");
    let columns = has_columns.then(|| code.names("a column")).transpose()?;
    let query = code.query().map_err(|error| match ends_with_word(&target.text, "SELECT") {
        true if !error.has_hint() => error.hint("A space is missing before SELECT"),
        _ => error,
    })?;
    Ok(Statement::Pump { name, can_replace, target, columns, query })
}

fn create_function(code: &mut Code) -> Result<Statement, SqlError> {
    let name = code.name("the name of the function")?;
    code.expect(&Token::LParen)?;
    let parameters = match code.take(&Token::RParen) {
        true => Vec::new(),
        false => {
            let parameters = code.list(|code| {
                Ok((code.name("the name of a parameter")?, code.parser.parse_data_type()?))
            })?;
            code.expect(&Token::RParen)?;
            parameters
        }
    };
    code.expect_word("RETURNS")?;
    let returns = code.parser.parse_data_type()?;
    let mut is_strict = false;
    while !code.take_word("RETURN") {
        if code.take_words(&["RETURNS", "NULL", "ON", "NULL", "INPUT"]) {
            is_strict = true;
        } else if code.take_word("SPECIFIC") {
            code.name("a name")?;
        } else if !code.take_words(&["CALLED", "ON", "NULL", "INPUT"])
            && !FUNCTION_OPTIONS.iter().any(|words| code.take_words(words))
        {
            return Err(code.expected("RETURN"));
        }
    }
    let body = Box::new(code.parser.parse_expr()?);
    Ok(Statement::Function { name, parameters, returns, is_strict, body })
}

fn skip_description(code: &mut Code) -> Result<(), SqlError> {
    if code.take_word("DESCRIPTION") {
        code.parser.parse_literal_string()?;
    }
    Ok(())
}
