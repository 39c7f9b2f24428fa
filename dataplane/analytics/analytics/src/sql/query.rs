//! Queries over streams.

use sqlparser::ast::WindowSpec;
use sqlparser::tokenizer::{Span, Token};

use super::parser::Code;
use super::{
    Dialect, Grouping, Item, JoinCondition, JoinKind, Query, Select, Source, SourceWindow,
};
use crate::error::{NEEDS_FLINK, SqlError};

/// The largest number of sources of a query.
const SOURCES_MAX: usize = 32;

impl Code {
    pub(super) fn query(&mut self) -> Result<Query, SqlError> {
        if self.dialect == Dialect::Flink && self.take_word("WITH") {
            return self.query_with_views();
        }
        let span = self.span();
        let mut query = self.nested(Code::query_part)?;
        let is_union = self.peek_word("UNION");
        while self.peek_word("UNION") {
            let span = self.span();
            if !self.take_words(&["UNION", "ALL"]) {
                let error = match self.dialect {
                    Dialect::Flink => SqlError::new("UNION without ALL is not supported")
                        .hint("Write UNION ALL, or SELECT DISTINCT * FROM (… UNION ALL …)"),
                    _ => SqlError::new(
                        "UNION removes repeated rows, which needs the end of a stream",
                    )
                    .hint("Write UNION ALL"),
                };
                return Err(error.at(span));
            }
            let next = self.nested(Code::query_part)?;
            query = match query {
                Query::Union(mut queries) => {
                    queries.push(next);
                    Query::Union(queries)
                }
                first => Query::Union(vec![first, next]),
            };
        }
        if self.dialect == Dialect::Flink
            && let Some(word) = ["INTERSECT", "EXCEPT"].into_iter().find(|it| self.peek_word(it))
        {
            return Err(SqlError::new(format!("{word} is not supported"))
                .at(self.span())
                .hint(format!("Use IN or EXISTS in WHERE. {NEEDS_FLINK}")));
        }
        Ok(if is_union { sorted_union(query, span) } else { query })
    }

    fn query_part(&mut self) -> Result<Query, SqlError> {
        if self.take(&Token::LParen) {
            let query = self.query()?;
            self.expect(&Token::RParen)?;
            return Ok(query);
        }
        self.select().map(|select| Query::Select(Box::new(select)))
    }

    fn select(&mut self) -> Result<Select, SqlError> {
        let span = self.span();
        self.expect_word("SELECT")?;
        if self.dialect != Dialect::Flink {
            self.take_modifier("STREAM");
        }
        let is_distinct = self.take_modifier("DISTINCT");
        self.take_modifier("ALL");
        let items = self.list(Code::item)?;
        self.expect_word("FROM").map_err(|error| match items.last() {
            Some(Item::Expression(value, _)) if ends_with_word(&value.to_string(), "FROM") => {
                error.hint("A space is missing before FROM")
            }
            _ => match &self.parser.peek_token_ref().token {
                Token::Word(word) if self.dialect == Dialect::Interactive => error.hint(format!(
                    "If this is the name of the result, write AS {word} before FROM"
                )),
                _ => error,
            },
        })?;
        let mut from = self.joined_source()?;
        while self.take(&Token::Comma) {
            let right = Box::new(self.joined_source()?);
            let kind = JoinKind::Inner;
            let condition = JoinCondition::None;
            from = Source::Join { left: Box::new(from), right, kind, condition };
        }
        let (tests, mut condition) = match (self.take_word("WHERE"), self.dialect) {
            (false, _) => (Vec::new(), None),
            (true, Dialect::Flink) => self.condition_with_subqueries()?,
            (true, _) => (Vec::new(), Some(self.expression()?)),
        };
        let count = from.count() + tests.len();
        if SOURCES_MAX < count {
            let message =
                format!("FROM has {count} sources, and at most {SOURCES_MAX} are allowed");
            return Err(SqlError::new(message).at(span));
        }
        if let Source::Join { kind: JoinKind::Inner, condition: on @ JoinCondition::None, .. } =
            &mut from
            && let Some(filter) = condition.take()
        {
            *on = JoinCondition::Where(Box::new(filter));
        }
        for test in tests {
            from = Source::Tested { source: Box::new(from), test: Box::new(test) };
        }
        let grouping = self.grouping()?;
        let having = self.take_word("HAVING").then(|| self.expression()).transpose()?;
        let windows = match self.take_word("WINDOW") {
            true => self.list(|code| {
                let name = code.name("the name of a window")?;
                code.expect_word("AS")?;
                Ok((name, code.window()?))
            })?,
            false => Vec::new(),
        };
        let order_by = match self.take_words(&["ORDER", "BY"]) {
            true => self.list(|code| Ok(code.parser.parse_order_by_expr()?))?,
            false => Vec::new(),
        };
        let within = self.take_word("WITHIN").then(|| self.expression()).transpose()?;
        Ok(Select {
            span,
            is_distinct,
            items,
            from,
            condition,
            grouping,
            having,
            windows,
            order_by,
            within,
        })
    }

    fn item(&mut self) -> Result<Item, SqlError> {
        if self.take(&Token::Mul) {
            return Ok(Item::All);
        }
        let [_, period, star] = self.parser.peek_tokens_ref();
        if period.token == Token::Period && star.token == Token::Mul {
            let name = self.name("the name of a source")?;
            self.expect(&Token::Period)?;
            self.expect(&Token::Mul)?;
            return Ok(Item::AllOf(name));
        }
        let expression = self.expression()?;
        Ok(Item::Expression(Box::new(expression), self.optional_name()?))
    }

    fn grouping(&mut self) -> Result<Grouping, SqlError> {
        if self.take_words(&["GROUP", "BY"]) {
            return match self.dialect {
                Dialect::Flink => self.grouping_sets(),
                _ => self.list(Code::expression).map(Grouping::Keys),
            };
        }
        if !self.take_words(&["WINDOWED", "BY"]) {
            return Ok(Grouping::None);
        }
        self.expect_word("STAGGER")?;
        self.expect(&Token::LParen)?;
        self.expect_word("PARTITION")?;
        self.expect_word("BY")?;
        let keys = self.list(Code::expression)?;
        self.expect_word("RANGE")?;
        let length = Box::new(self.expression()?);
        self.expect(&Token::RParen)?;
        Ok(Grouping::Stagger { keys, length })
    }

    /// Reads a window in parentheses.
    fn window(&mut self) -> Result<WindowSpec, SqlError> {
        self.expect(&Token::LParen)?;
        Ok(self.parser.parse_window_spec()?)
    }

    fn joined_source(&mut self) -> Result<Source, SqlError> {
        let mut source = self.nested(Code::source)?;
        loop {
            let is_natural = self.take_word("NATURAL");
            let kind = if !is_natural && self.take_words(&["CROSS", "JOIN"]) {
                let right = Box::new(self.nested(Code::source)?);
                let kind = JoinKind::Inner;
                let condition = JoinCondition::None;
                source = Source::Join { left: Box::new(source), right, kind, condition };
                continue;
            } else if self.take_word("JOIN") || self.take_words(&["INNER", "JOIN"]) {
                JoinKind::Inner
            } else if let Some(kind) = self.outer_join() {
                kind
            } else if is_natural {
                return Err(self.expected("JOIN"));
            } else {
                return Ok(source);
            };
            let right = Box::new(self.nested(Code::source)?);
            let condition = if is_natural {
                JoinCondition::Natural
            } else if self.take_word("USING") {
                JoinCondition::Using(self.names("a column")?)
            } else {
                self.expect_word("ON")?;
                JoinCondition::On(Box::new(self.expression()?))
            };
            source = Source::Join { left: Box::new(source), right, kind, condition };
        }
    }

    fn outer_join(&mut self) -> Option<JoinKind> {
        let kinds =
            [("LEFT", JoinKind::Left), ("RIGHT", JoinKind::Right), ("FULL", JoinKind::Full)];
        let is_next = |(word, _): &(&str, JoinKind)| {
            self.take_words(&[word, "OUTER", "JOIN"]) || self.take_words(&[word, "JOIN"])
        };
        kinds.into_iter().find(is_next).map(|(_, kind)| kind)
    }

    fn source(&mut self) -> Result<Source, SqlError> {
        if self.dialect == Dialect::Flink {
            return self.flink_source();
        }
        if self.take(&Token::LParen) {
            let query = self.query()?;
            self.expect(&Token::RParen)?;
            return Ok(Source::Query { query, alias: self.alias()? });
        }
        if self.take_word("TABLE") {
            self.expect(&Token::LParen)?;
            let name = self.name("the name of a function")?;
            self.expect(&Token::LParen)?;
            self.expect_word("CURSOR")?;
            self.expect(&Token::LParen)?;
            let cursor = self.query()?;
            self.expect(&Token::RParen)?;
            let mut arguments = Vec::new();
            while self.take(&Token::Comma) {
                arguments.push(self.expression()?);
            }
            self.expect(&Token::RParen)?;
            self.expect(&Token::RParen)?;
            return Ok(Source::Function { name, cursor, arguments, alias: self.alias()? });
        }
        let name = self.name("the name of a stream")?;
        if self.parser.peek_token_ref().token == Token::LParen {
            let error = SqlError::new(format!("{} is a function, not a stream", name.text));
            return Err(error.at(name.span).hint(match name.text.as_str() {
                "STEP" | "FLOOR" => "It belongs in GROUP BY",
                _ => "Functions that return rows are called as TABLE(function(CURSOR(SELECT …)))",
            }));
        }
        let window = match self.take_word("OVER") {
            false => None,
            true if self.parser.peek_token_ref().token == Token::LParen => {
                Some(SourceWindow::Inline(self.window()?))
            }
            true => Some(SourceWindow::Named(self.name("the name of a window")?)),
        };
        Ok(Source::Relation { name, window, alias: self.alias()? })
    }
}

/// True if a blank is missing before a word.
pub(super) fn ends_with_word(code: &str, word: &str) -> bool {
    code.to_uppercase().ends_with(word)
}

/// ORDER BY after the last query of a union sorts the rows of all.
fn sorted_union(mut union: Query, span: Span) -> Query {
    let Query::Union(queries) = &mut union else { return union };
    let Some(Query::Select(last)) = queries.last_mut() else { return union };
    if last.order_by.is_empty() {
        return union;
    }
    let (order_by, within) = (std::mem::take(&mut last.order_by), last.within.take());
    Query::Select(Box::new(Select {
        span,
        is_distinct: false,
        items: vec![Item::All],
        from: Source::Query { query: union, alias: None },
        condition: None,
        grouping: Grouping::None,
        having: None,
        windows: Vec::new(),
        order_by,
        within,
    }))
}
