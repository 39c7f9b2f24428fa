//! The statements of Flink SQL: `CREATE TABLE`, `CREATE VIEW` and `INSERT INTO`.

mod pattern;
mod source;

use sqlparser::ast::{DataType, Expr};
use sqlparser::tokenizer::{Span, Token};

pub(crate) use pattern::{AfterMatch, MatchRecognize, Quantifier};
pub(crate) use source::WindowedSource;

use super::parser::Code;
use super::{Dialect, Name, Query, View};
use crate::error::SqlError;

/// The statements of an application.
#[derive(Debug, Default)]
pub(crate) struct Script {
    pub(crate) tables: Vec<Table>,
    pub(crate) inserts: Vec<Insert>,
    /// `SET 'key' = 'value'`
    pub(crate) settings: Vec<TableOption>,
}

#[derive(Debug)]
pub(crate) struct Table {
    pub(crate) name: Name,
    pub(crate) columns: Vec<TableColumn>,
    pub(crate) watermark: Option<Watermark>,
    /// The columns after `PARTITIONED BY`.
    pub(crate) partition: Vec<Name>,
    /// The options after `WITH`.
    pub(crate) options: Vec<TableOption>,
}

#[derive(Debug)]
pub(crate) struct TableColumn {
    /// The members of a `ROW` are columns of their own, which are called `row.member`.
    pub(crate) name: Name,
    pub(crate) content: ColumnContent,
}

#[derive(Debug)]
pub(crate) enum ColumnContent {
    /// A value of the records, which these names lead to.
    Record { path: Vec<String>, kind: DataType, is_required: bool },
    /// `METADATA FROM 'key'`
    Metadata { key: String, kind: DataType },
    /// `AS expression`
    Computed(Box<Expr>),
}

/// `WATERMARK FOR column AS value`
#[derive(Debug)]
pub(crate) struct Watermark {
    pub(crate) column: Name,
    pub(crate) value: Box<Expr>,
}

#[derive(Debug)]
pub(crate) struct TableOption {
    pub(crate) key: String,
    pub(crate) value: String,
    pub(crate) span: Span,
}

#[derive(Debug)]
pub(crate) struct Insert {
    pub(crate) target: Name,
    pub(crate) columns: Option<Vec<Name>>,
    pub(crate) query: Query,
}

/// Parses the statements of an application in Flink SQL.
pub(crate) fn parse_script(text: &str) -> Result<Script, SqlError> {
    let mut code = Code::new(text, Dialect::Flink)?;
    let mut script = Script::default();
    loop {
        while code.take(&Token::SemiColon) {}
        if code.parser.peek_token_ref().token == Token::EOF {
            return Ok(script);
        }
        // The statements of a set run together anyway.
        if code.take_words(&["EXECUTE", "STATEMENT", "SET"]) {
            code.take_word("BEGIN");
            continue;
        }
        if code.take_words(&["BEGIN", "STATEMENT", "SET"]) || code.take_word("END") {
            continue;
        }
        code.take_word("EXECUTE");
        statement(&mut code, &mut script)?;
        if code.parser.peek_token_ref().token != Token::EOF {
            let is_limit = code.peek_word("LIMIT") || code.peek_word("FETCH");
            code.expect(&Token::SemiColon).map_err(|error| match is_limit {
                true => error.hint("A stream has no end, so the number of rows cannot be limited"),
                false => error,
            })?;
        }
    }
}

fn statement(code: &mut Code, script: &mut Script) -> Result<(), SqlError> {
    let span = code.span();
    if code.take_word("SET") {
        let (key, value) = option(code)?;
        script.settings.push(TableOption { key, value, span });
        return Ok(());
    }
    if code.take_words(&["INSERT", "INTO"]) {
        let target = code.name("the name of a table")?;
        let is_list = code.parser.peek_token_ref().token == Token::LParen
            && !["SELECT", "WITH"].iter().any(|word| code.peek_word_after_parenthesis(word));
        let columns = is_list.then(|| code.names("a column")).transpose()?;
        let query = code.query()?;
        script.inserts.push(Insert { target, columns, query });
        return Ok(());
    }
    if code.take_word("CREATE") {
        code.take_words(&["OR", "REPLACE"]);
        code.take_word("TEMPORARY");
        if code.take_word("TABLE") {
            code.take_words(&["IF", "NOT", "EXISTS"]);
            script.tables.push(table(code)?);
            return Ok(());
        }
        if code.take_word("VIEW") {
            code.take_words(&["IF", "NOT", "EXISTS"]);
            return view(code);
        }
        return Err(code
            .expected("TABLE or VIEW")
            .hint("Functions and catalogs need Apache Flink: set spec.runtime to Flink"));
    }
    let error = code.expected("CREATE TABLE, CREATE VIEW, INSERT INTO or SET").at(span);
    Err(match code.peek_word("SELECT") || code.peek_word("WITH") {
        true => error.hint("The rows of a query go to a table: INSERT INTO table SELECT …"),
        false => error,
    })
}

fn view(code: &mut Code) -> Result<(), SqlError> {
    let name = code.name("the name of the view")?.text;
    let has_columns = code.parser.peek_token_ref().token == Token::LParen;
    let columns = has_columns.then(|| code.names("a column")).transpose()?;
    comment(code)?;
    code.expect_word("AS")?;
    let query = code.query()?;
    code.views.push(View { name, columns, query });
    Ok(())
}

fn table(code: &mut Code) -> Result<Table, SqlError> {
    let name = code.name("the name of the table")?;
    code.expect(&Token::LParen)?;
    let (columns, partition, options) = (Vec::new(), Vec::new(), Vec::new());
    let mut table = Table { name, columns, watermark: None, partition, options };
    loop {
        element(code, &mut table)?;
        if !code.take(&Token::Comma) {
            break;
        }
    }
    code.expect(&Token::RParen)?;
    comment(code)?;
    if code.take_words(&["PARTITIONED", "BY"]) {
        table.partition = code.names("a column")?;
    }
    if code.take_word("WITH") {
        code.expect(&Token::LParen)?;
        table.options = code.list(|code| {
            let span = code.span();
            let (key, value) = option(code)?;
            Ok(TableOption { key, value, span })
        })?;
        code.expect(&Token::RParen)?;
    }
    Ok(table)
}

/// Reads a column, the watermark or a key of a table.
fn element(code: &mut Code, table: &mut Table) -> Result<(), SqlError> {
    if code.take_words(&["WATERMARK", "FOR"]) {
        let column = code.name("a column")?;
        code.expect_word("AS")?;
        let value = Box::new(code.expression()?);
        if table.watermark.is_some() {
            return Err(SqlError::new("a table can have only one watermark").at(column.span));
        }
        table.watermark = Some(Watermark { column, value });
        return Ok(());
    }
    // Keys only help Flink to plan.
    if code.take_word("CONSTRAINT") {
        code.name("a name")?;
    }
    if code.take_words(&["PRIMARY", "KEY"]) {
        code.names("a column")?;
        code.take_words(&["NOT", "ENFORCED"]);
        return Ok(());
    }
    let name = code.name("the name of a column")?;
    if code.take_word("AS") {
        let content = ColumnContent::Computed(Box::new(code.expression()?));
        table.columns.push(TableColumn { name, content });
        return comment(code);
    }
    let path = vec![name.text.clone()];
    column(code, name, path, table)
}

/// Reads the type of a column, and what follows it.
fn column(
    code: &mut Code,
    name: Name,
    path: Vec<String>,
    table: &mut Table,
) -> Result<(), SqlError> {
    if code.take_word("ROW") {
        let end = match code.take(&Token::Lt) {
            true => Token::Gt,
            false => {
                code.expect(&Token::LParen)?;
                Token::RParen
            }
        };
        loop {
            let member = code.name("the name of a member")?;
            let path = [path.as_slice(), std::slice::from_ref(&member.text)].concat();
            let name = Name { text: path.join("."), span: member.span };
            code.nested(|code| column(code, name, path, table))?;
            if !code.take(&Token::Comma) {
                break;
            }
        }
        code.expect(&end)?;
        code.take_words(&["NOT", "NULL"]);
        return comment(code);
    }
    if let Some(kind) = ["ARRAY", "MAP", "MULTISET"].iter().find(|kind| code.peek_word(kind)) {
        return Err(SqlError::new(format!("columns of the type {kind} are not supported"))
            .at(code.span())
            .hint("Declare the column as STRING, which gets the JSON text, and read it with JSON_VALUE"));
    }
    let kind = code.parser.parse_data_type()?;
    let is_required = code.take_words(&["NOT", "NULL"]);
    code.take_word("NULL");
    let content = if code.take_word("METADATA") {
        let key = match code.take_word("FROM") {
            true => code.parser.parse_literal_string()?,
            false => name.text.clone(),
        };
        code.take_word("VIRTUAL");
        ColumnContent::Metadata { key, kind }
    } else {
        ColumnContent::Record { path, kind, is_required }
    };
    table.columns.push(TableColumn { name, content });
    if code.take_words(&["PRIMARY", "KEY"]) {
        code.take_words(&["NOT", "ENFORCED"]);
    }
    comment(code)
}

fn comment(code: &mut Code) -> Result<(), SqlError> {
    if code.take_word("COMMENT") {
        code.parser.parse_literal_string()?;
    }
    Ok(())
}

/// Reads `'key' = 'value'`.
fn option(code: &mut Code) -> Result<(String, String), SqlError> {
    let key = code.parser.parse_literal_string()?;
    code.expect(&Token::Eq)?;
    Ok((key, code.parser.parse_literal_string()?))
}
