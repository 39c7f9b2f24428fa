//! Parses SQL code.
//!
//! Tokens, expressions and types are those of the library `sqlparser`, with a dialect for the syntax that only this
//! service has. Statements and queries over streams have a grammar of their own.

pub(crate) mod dialect;
pub(crate) mod flink;
mod json;
mod nested;
mod parser;
mod query;
mod reserved;
mod statement;
mod syntax;
mod table_names;
mod tokens;

use sqlparser::ast::{DataType, Expr, Ident, OrderByExpr, WindowSpec};
use sqlparser::tokenizer::Span;

pub(crate) use json::JsonClause;
pub(crate) use reserved::{is_hidden_column, is_reserved};
pub(crate) use statement::{parse, parse_query, parse_type};

/// The rules for names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Dialect {
    /// The code of an application of Kinesis Data Analytics.
    Kinesis,
    /// A query that somebody types to look at records, in the dialect of Kinesis Data Analytics. Reserved words can be names,
    /// and names without quotes match those of the records in any case.
    Interactive,
    /// Flink SQL, where names keep their case.
    Flink,
}

impl Dialect {
    /// The name of an identifier in an expression.
    pub(crate) fn name(self, identifier: &Ident) -> Name {
        let text = self.stored(&identifier.value, identifier.quote_style);
        Name { text, span: identifier.span }
    }

    fn stored(self, text: &str, quote: Option<char>) -> String {
        match quote.is_some() || self == Dialect::Flink {
            true => text.to_owned(),
            false => text.to_uppercase(),
        }
    }
}

/// An identifier as it is stored: in upper case unless it is quoted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Name {
    pub(crate) text: String,
    pub(crate) span: Span,
}

#[derive(Debug)]
pub(crate) enum Statement {
    Stream {
        name: Name,
        can_replace: bool,
        columns: Vec<ColumnDefinition>,
    },
    Pump {
        name: Name,
        can_replace: bool,
        target: Name,
        columns: Option<Vec<Name>>,
        query: Query,
    },
    Function {
        name: Name,
        parameters: Vec<(Name, DataType)>,
        returns: DataType,
        /// The result is NULL if an argument is NULL.
        is_strict: bool,
        body: Box<Expr>,
    },
}

#[derive(Debug)]
pub(crate) struct ColumnDefinition {
    pub(crate) name: Name,
    pub(crate) kind: DataType,
    pub(crate) is_required: bool,
}

#[derive(Clone, Debug)]
pub(crate) enum Query {
    Select(Box<Select>),
    /// The rows of all queries.
    Union(Vec<Query>),
}

impl Query {
    /// The names of the streams after FROM and JOIN, outside the clauses of Flink SQL.
    pub(crate) fn streams(&self) -> Vec<String> {
        match self {
            Query::Select(select) => select.from.streams(),
            Query::Union(queries) => queries.iter().flat_map(Query::streams).collect(),
        }
    }
}

/// A query that belongs to no pump.
#[derive(Debug)]
pub(crate) struct SingleQuery {
    pub(crate) query: Query,
    pub(crate) limit: Option<u64>,
    pub(crate) has_quotes: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct Select {
    pub(crate) span: Span,
    pub(crate) is_distinct: bool,
    pub(crate) items: Vec<Item>,
    pub(crate) from: Source,
    pub(crate) condition: Option<Expr>,
    pub(crate) grouping: Grouping,
    pub(crate) having: Option<Expr>,
    pub(crate) windows: Vec<(Name, WindowSpec)>,
    pub(crate) order_by: Vec<OrderByExpr>,
    /// `ORDER BY time WITHIN interval`: the longest delay of a row.
    pub(crate) within: Option<Expr>,
}

#[derive(Clone, Debug)]
pub(crate) enum Item {
    /// `*`
    All,
    /// `alias.*`
    AllOf(Name),
    Expression(Box<Expr>, Option<Name>),
}

impl Item {
    /// The name after AS.
    pub(crate) fn alias(&self) -> Option<&str> {
        match self {
            Item::Expression(_, alias) => alias.as_ref().map(|alias| alias.text.as_str()),
            Item::All | Item::AllOf(_) => None,
        }
    }
}

#[derive(Clone, Debug)]
pub(crate) enum Grouping {
    None,
    /// GROUP BY
    Keys(Vec<Expr>),
    /// GROUP BY with several grouping sets, each of which has positions in `keys`
    Sets {
        keys: Vec<Expr>,
        sets: Vec<Vec<usize>>,
    },
    /// WINDOWED BY STAGGER
    Stagger {
        keys: Vec<Expr>,
        length: Box<Expr>,
    },
}

#[derive(Clone, Debug)]
pub(crate) enum Source {
    Relation {
        name: Name,
        window: Option<SourceWindow>,
        alias: Option<Alias>,
    },
    Query {
        query: Query,
        alias: Option<Alias>,
    },
    /// `TABLE(function(CURSOR(query), arguments))`
    Function {
        name: Name,
        cursor: Query,
        arguments: Vec<Expr>,
        alias: Option<Alias>,
    },
    /// `TABLE(TUMBLE(TABLE name, DESCRIPTOR(time), INTERVAL '1' MINUTE))` of Flink SQL
    Windows(Box<flink::WindowedSource>),
    Matches(Box<flink::MatchRecognize>),
    /// `UNNEST(value)` of Flink SQL
    Unnest {
        value: Box<Expr>,
        alias: Option<Alias>,
    },
    /// `source FOR SYSTEM_TIME AS OF time` of Flink SQL
    AsOf {
        source: Box<Source>,
        time: Box<Expr>,
    },
    /// The rows for which a part of WHERE with a subquery holds, in Flink SQL
    Tested {
        source: Box<Source>,
        test: Box<SubqueryTest>,
    },
    Join {
        left: Box<Source>,
        right: Box<Source>,
        kind: JoinKind,
        condition: JoinCondition,
    },
}

impl Source {
    fn streams(&self) -> Vec<String> {
        match self {
            Source::Relation { name, .. } => vec![name.text.clone()],
            Source::Query { query, .. } | Source::Function { cursor: query, .. } => query.streams(),
            Source::Join { left, right, .. } => [left.streams(), right.streams()].concat(),
            Source::Windows(_)
            | Source::Matches(_)
            | Source::Unnest { .. }
            | Source::AsOf { .. }
            | Source::Tested { .. } => Vec::new(),
        }
    }

    /// The number of sources of a join.
    pub(crate) fn count(&self) -> usize {
        match self {
            Source::Join { left, right, .. } => left.count() + right.count(),
            _ => 1,
        }
    }
}

/// `value [NOT] IN (query)`, or without a value `[NOT] EXISTS (query)`
#[derive(Clone, Debug)]
pub(crate) struct SubqueryTest {
    pub(crate) value: Option<Expr>,
    pub(crate) is_negated: bool,
    pub(crate) query: Query,
    pub(crate) span: Span,
}

#[derive(Clone, Debug)]
pub(crate) enum JoinCondition {
    None,
    On(Box<Expr>),
    /// The condition of a query whose sources have commas between them.
    Where(Box<Expr>),
    /// Columns with these names are equal, and become one.
    Using(Vec<Name>),
    /// As `Using` with all names that both sides have.
    Natural,
}

#[derive(Clone, Debug)]
pub(crate) enum SourceWindow {
    Named(Name),
    Inline(WindowSpec),
}

#[derive(Clone, Debug)]
pub(crate) struct Alias {
    pub(crate) name: Name,
    pub(crate) columns: Option<Vec<Name>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum JoinKind {
    Inner,
    Left,
    Right,
    Full,
}

/// A query with a name.
#[derive(Clone, Debug)]
pub(crate) struct View {
    pub(crate) name: String,
    pub(crate) columns: Option<Vec<Name>>,
    pub(crate) query: Query,
}

/// `'key' = 'value'` in Flink SQL
#[derive(Clone, Debug)]
pub(crate) struct TableOption {
    pub(crate) key: String,
    pub(crate) value: String,
    pub(crate) span: Span,
}
