//! The sources of queries in Flink SQL: tables, views and windows.

use sqlparser::ast::Expr;
use sqlparser::tokenizer::Token;

use crate::error::{NEEDS_FLINK, SqlError};
use crate::sql::parser::Code;
use crate::sql::{Alias, Name, Query, Source, View};

/// The functions that assign windows to rows.
const WINDOW_FUNCTIONS: [&str; 4] = ["CUMULATE", "HOP", "SESSION", "TUMBLE"];
/// The largest number of sources of a query after its views are replaced by their queries.
const SOURCES_MAX: usize = 200;

/// `TABLE(SESSION(TABLE source PARTITION BY key, DESCRIPTOR(time), INTERVAL '5' MINUTE))`
#[derive(Clone, Debug)]
pub(crate) struct WindowedSource {
    /// In upper case.
    pub(crate) function: Name,
    pub(crate) source: Source,
    pub(crate) partition: Vec<Expr>,
    pub(crate) time: Name,
    /// The lengths, with their names if these are written.
    pub(crate) lengths: Vec<(Option<Name>, Expr)>,
    pub(crate) alias: Option<Alias>,
}

impl Code {
    /// Reads the views of a query after `WITH`, and the query.
    pub(in crate::sql) fn query_with_views(&mut self) -> Result<Query, SqlError> {
        let count = self.views.len();
        loop {
            let name = self.name("a name for the query")?.text;
            let has_columns = self.parser.peek_token_ref().token == Token::LParen;
            let columns = has_columns.then(|| self.names("a column")).transpose()?;
            self.expect_word("AS")?;
            self.expect(&Token::LParen)?;
            let query = self.nested(Code::query)?;
            self.expect(&Token::RParen)?;
            self.views.push(View { name, columns, query });
            if !self.take(&Token::Comma) {
                break;
            }
        }
        let query = self.nested(Code::query);
        self.views.truncate(count);
        query
    }

    pub(in crate::sql) fn flink_source(&mut self) -> Result<Source, SqlError> {
        let source = self.table_or_query()?;
        if !self.peek_word("MATCH_RECOGNIZE") {
            return Ok(source);
        }
        Ok(Source::Matches(Box::new(self.match_recognize(source)?)))
    }

    pub(super) fn refuse_values(&self) -> Result<(), SqlError> {
        match self.peek_word("VALUES") {
            true => Err(SqlError::new("VALUES is not supported").at(self.span()).hint(
                "Write the rows to the stream as records, or list them in referenceDataSources",
            )),
            false => Ok(()),
        }
    }

    fn table_or_query(&mut self) -> Result<Source, SqlError> {
        if self.take(&Token::LParen) {
            self.refuse_values()?;
            let query = self.query()?;
            self.expect(&Token::RParen)?;
            return Ok(Source::Query { query, alias: self.alias()? });
        }
        if self.take_word("UNNEST") {
            self.expect(&Token::LParen)?;
            let value = Box::new(self.expression()?);
            self.expect(&Token::RParen)?;
            return Ok(Source::Unnest { value, alias: self.alias()? });
        }
        if self.peek_word("LATERAL") {
            return Err(SqlError::new("LATERAL is not supported").at(self.span()).hint(format!(
                "Use UNNEST for the elements of an array, or ROW_NUMBER for top rows. {NEEDS_FLINK}"
            )));
        }
        let is_wrapped = self.take_words(&["TABLE"]);
        if is_wrapped {
            self.expect(&Token::LParen)?;
        }
        let name = self.table_name("the name of a table")?;
        if is_wrapped || self.parser.peek_token_ref().token == Token::LParen {
            let mut source = self.windowed_source(name)?;
            if is_wrapped {
                self.expect(&Token::RParen)?;
            }
            source.alias = self.alias()?;
            return Ok(Source::Windows(Box::new(source)));
        }
        self.record_use(&name)?;
        let has_time = self.take_words(&["FOR", "SYSTEM_TIME", "AS", "OF"]);
        let time = has_time.then(|| self.expression()).transpose()?;
        let source = self.table_or_view(name)?;
        Ok(match time {
            Some(time) => Source::AsOf { source: Box::new(source), time: Box::new(time) },
            None => source,
        })
    }

    /// Reads the alias of a table or a view.
    fn table_or_view(&mut self, name: Name) -> Result<Source, SqlError> {
        let alias = self.alias()?;
        let view = self.views.iter().rev().find(|view| view.name == name.text).cloned();
        let Some(View { name: _, columns, query }) = view else {
            return Ok(Source::Relation { name, window: None, alias });
        };
        let mut tables = Vec::new();
        query.tables(&mut tables);
        if SOURCES_MAX < tables.len() {
            let message = format!("the view {} reads more than {SOURCES_MAX} tables", name.text);
            return Err(SqlError::new(message).at(name.span));
        }
        let alias = alias.unwrap_or(Alias { name, columns: None });
        Ok(Source::Query {
            query,
            alias: Some(Alias { columns: alias.columns.or(columns), ..alias }),
        })
    }

    /// Reads the arguments of a function that assigns windows.
    fn windowed_source(&mut self, function: Name) -> Result<WindowedSource, SqlError> {
        let function = Name { text: function.text.to_uppercase(), ..function };
        if !WINDOW_FUNCTIONS.contains(&function.text.as_str()) {
            let message = format!("there is no table function {}", function.text);
            return Err(SqlError::new(message)
                .at(function.span)
                .hint("The window functions are TUMBLE, HOP, CUMULATE and SESSION"));
        }
        self.expect(&Token::LParen)?;
        self.take_argument_name("DATA");
        let source = if self.take_word("TABLE") && self.take(&Token::LParen) {
            let query = self.query()?;
            self.expect(&Token::RParen)?;
            Source::Query { query, alias: None }
        } else {
            self.nested(Code::flink_source)?
        };
        let partition = match self.take_words(&["PARTITION", "BY"]) {
            true => match self.take(&Token::LParen) {
                true => {
                    let keys = self.list(Code::expression)?;
                    self.expect(&Token::RParen)?;
                    keys
                }
                false => vec![self.expression()?],
            },
            false => Vec::new(),
        };
        self.expect(&Token::Comma)?;
        self.take_argument_name("TIMECOL");
        self.expect_word("DESCRIPTOR")?;
        self.expect(&Token::LParen)?;
        let time = self.name("the column with the time")?;
        self.expect(&Token::RParen)?;
        let mut lengths = Vec::new();
        while self.take(&Token::Comma) {
            let is_named = self.parser.peek_nth_token_ref(1).token == Token::RArrow;
            let name = is_named.then(|| self.name("SIZE")).transpose()?;
            if is_named {
                self.expect(&Token::RArrow)?;
            }
            lengths.push((name, self.expression()?));
        }
        self.expect(&Token::RParen)?;
        Ok(WindowedSource { function, source, partition, time, lengths, alias: None })
    }

    /// Consumes `name =>`, if it is next.
    fn take_argument_name(&mut self, name: &str) {
        if self.peek_word(name) && self.parser.peek_nth_token_ref(1).token == Token::RArrow {
            self.parser.next_token();
            self.parser.next_token();
        }
    }

    /// True for `(word`.
    pub(in crate::sql) fn peek_word_after_parenthesis(&self, word: &str) -> bool {
        crate::sql::syntax::is_word(&self.parser.peek_nth_token_ref(1).token, word)
    }
}

impl Query {
    /// Adds the names of the tables that the query reads.
    pub(crate) fn tables<'a>(&'a self, found: &mut Vec<&'a str>) {
        match self {
            Query::Select(select) => select.from.tables(found),
            Query::Union(queries) => queries.iter().for_each(|query| query.tables(found)),
        }
    }
}

impl Source {
    fn tables<'a>(&'a self, found: &mut Vec<&'a str>) {
        match self {
            Source::Relation { name, .. } => found.push(&name.text),
            Source::Query { query, .. } | Source::Function { cursor: query, .. } => {
                query.tables(found);
            }
            Source::Unnest { .. } => {}
            Source::AsOf { source, .. } => source.tables(found),
            Source::Tested { source, test } => {
                source.tables(found);
                test.query.tables(found);
            }
            Source::Matches(clause) => clause.source.tables(found),
            Source::Windows(windowed) => windowed.source.tables(found),
            Source::Join { left, right, .. } => {
                left.tables(found);
                right.tables(found);
            }
        }
    }
}
