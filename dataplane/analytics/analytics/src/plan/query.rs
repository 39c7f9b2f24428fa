//! Plans a single query for one choice of types.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::rc::Rc;

use arrow_schema::SortOptions;
use sqlparser::ast::Expr;
use sqlparser::tokenizer::Span;

use super::bind::Binder;
use super::exact::ExactOperations;
use super::literal::boolean_literal;
use super::scope::ScopeMember;
use super::select::Planned;
use super::{Application, Catalog, Plan, PlannedPump};
use crate::error::SqlError;
use crate::expression::{Expression, Node};
use crate::input::parse_time;
use crate::query::member::{Member, UniqueNames};
use crate::query::stream::{QueryMode, QueryStream};
use crate::relation::{Column, Relation};
use crate::rows::Scalar;
use crate::sql::{Dialect, Item, Query, SingleQuery};
use crate::types::Type;

/// The stream with the results of a single query.
pub const RESULT: &str = "RESULT";
/// The column with the time of an application's results.
const ROW_TIME: &str = "ROW_TIME";

/// Collects the mappings of the members that a query names, as far as the planner gets before an error.
pub(crate) type NamedMembers = Rc<RefCell<BTreeSet<String>>>;

pub(crate) struct QueryPlan {
    pub(crate) application: Application,
    /// True for each member of each stream that the query uses.
    pub(crate) used_members: Vec<Vec<bool>>,
    pub(crate) exact_operations: ExactOperations,
    pub(crate) has_row_times: bool,
    /// The number of columns that are shown.
    pub(crate) width: usize,
    /// The order of the rows, if they update a table. Its keys follow the other columns, and the last one is for retractions.
    pub(crate) table_order: Option<Vec<(Expression, SortOptions)>>,
}

/// The part of the catalog that only single queries have.
#[derive(Default)]
pub(super) struct QueryContext {
    pub(super) is_bounded: bool,
    /// True if an operator returns its rows only at the end of the input.
    pub(super) waits_for_end: Cell<bool>,
    /// The place of the outermost `SELECT`, if its groups can update a table.
    pub(super) updating_select: Option<Span>,
    /// The values by which the rows of that table are sorted, if there is one.
    pub(super) table_order: RefCell<Option<Vec<(Expression, SortOptions)>>>,
    /// The members of each relation, which are its first columns.
    members: Vec<Vec<Member>>,
    /// The relation and its members for each time that FROM names it.
    reads: RefCell<Vec<(usize, Vec<Rc<ScopeMember>>)>>,
    pub(super) has_star: Cell<bool>,
    pub(super) named: NamedMembers,
    /// The names of each relation.
    names: Vec<Vec<String>>,
    pub(super) exact: RefCell<ExactOperations>,
}

pub(crate) fn plan_query(
    written: &SingleQuery,
    streams: &[QueryStream],
    mode: QueryMode,
    now: i64,
    named: &NamedMembers,
) -> Result<QueryPlan, SqlError> {
    if mode == QueryMode::Application && written.limit.is_some() {
        return Err(SqlError::new("an application runs without end").hint("Remove LIMIT"));
    }
    let count = streams.len();
    let relations = streams.iter().map(relation).collect();
    let updating_select = match &written.query {
        Query::Select(select) if mode == QueryMode::Continuous => Some(select.span),
        _ => None,
    };
    let catalog = Catalog {
        single: QueryContext {
            named: Rc::clone(named),
            updating_select,
            ..QueryContext::new(streams, mode)
        },
        ..Catalog::new(Dialect::Interactive, relations, count..count, now)
    };
    let Planned { mut plan, columns, .. } = catalog.query(&written.query)?;
    let mut columns: Vec<Column> = columns.into_iter().map(|it| it.column).collect();
    let values = columns.iter().enumerate().map(|(at, it)| Expression::column(at, it.kind.clone()));
    let mut values: Vec<Expression> = values.collect();
    // UNION ALL converts its columns without an expression of the query.
    values.iter().for_each(|value| catalog.single.exact.borrow_mut().add(value));
    if 0 < catalog.single.exact.borrow().integer_divisions {
        catalog.warn(
            "A division of whole numbers drops the remainder. To keep it, write 1.0 * a / b."
                .to_owned(),
        );
    }
    if catalog.single.has_star.get()
        && catalog.single.is_bounded
        && streams.iter().any(|it| !it.is_complete)
    {
        catalog
            .warn("* has only the members of the first records and of the newest ones.".to_owned());
    }
    if mode == QueryMode::Application {
        values.push(Expression::rowtime());
        columns.push(Column::new(ROW_TIME, Type::Timestamp));
        plan = Plan::Project { input: Box::new(plan), columns: values, time: None };
    }
    let Catalog { dialect, mut relations, tables, warnings, single, .. } = catalog;
    let (width, table_order) = (columns.len(), single.table_order.take());
    let mut result = result(columns, written.has_quotes);
    if let Some(order) = &table_order {
        let kinds = order.iter().map(|(key, _)| key.kind.clone()).chain([Type::Boolean]);
        result
            .columns
            .extend(kinds.map(|kind| Column { is_hidden: true, ..Column::new("", kind) }));
    }
    relations.push(result);
    let pumps = vec![PlannedPump { name: RESULT.to_owned(), target: count, plan, changes: None }];
    Ok(QueryPlan {
        application: Application { dialect, relations, tables, pumps, warnings: warnings.take() },
        used_members: (0..count).map(|at| single.used_members(at)).collect::<Result<_, _>>()?,
        exact_operations: single.exact.take(),
        has_row_times: !single.waits_for_end.get() && table_order.is_none(),
        width,
        table_order,
    })
}

fn relation(stream: &QueryStream) -> Relation {
    let column = |member: &Member| Column {
        is_hidden: member.is_hidden,
        ..Column::new(&member.name, member.kind.clone())
    };
    // The engine returns the rows of all relations by name, so no input may have the name of the results.
    let name = if stream.name == RESULT { format!("\"{RESULT}\"") } else { stream.name.clone() };
    Relation { name, columns: stream.members.iter().map(column).collect() }.with_hidden_columns()
}

fn result(mut columns: Vec<Column>, has_quotes: bool) -> Relation {
    let upper: BTreeSet<String> = columns.iter().map(|it| it.name.to_uppercase()).collect();
    // The columns of `*` keep the case of the records if the query has names in quotes.
    let keeps_case = has_quotes || upper.len() < columns.len();
    let mut names = UniqueNames::default();
    for column in &mut columns {
        if !keeps_case && column.name.is_ascii() {
            column.name.make_ascii_uppercase();
        }
        column.name = names.add(std::mem::take(&mut column.name));
        column.omits_trailing_zeros = column.kind == Type::Double;
    }
    Relation { name: RESULT.to_owned(), columns }
}

impl QueryContext {
    fn new(streams: &[QueryStream], mode: QueryMode) -> QueryContext {
        let names = |it: &QueryStream| it.alias.iter().chain([&it.name]).cloned().collect();
        QueryContext {
            is_bounded: mode == QueryMode::Bounded,
            members: streams.iter().map(|it| it.members.clone()).collect(),
            names: streams.iter().map(names).collect(),
            ..QueryContext::default()
        }
    }

    /// The members for one place where FROM names a relation.
    pub(super) fn add_read(&self, relation: usize) -> Vec<Rc<ScopeMember>> {
        let members = self.members.get(relation).into_iter().flatten();
        let members = Vec::from_iter(members.map(ScopeMember::shared));
        self.reads.borrow_mut().push((relation, members.clone()));
        members
    }

    fn used_members(&self, relation: usize) -> Result<Vec<bool>, SqlError> {
        let reads = self.reads.borrow();
        let own = || reads.iter().filter(|(at, _)| *at == relation).map(|(_, members)| members);
        let arrays = Vec::from_iter(own().map(|members| {
            members.iter().filter(|it| it.is_used.get()).find_map(|it| it.member.array())
        }));
        if let Some(array) = arrays.iter().flatten().next().filter(|_| arrays.contains(&None)) {
            let message =
                format!("the query reads a stream both by record and by the elements of {array}");
            return Err(SqlError::new(message).hint("Run two queries"));
        }
        let is_used = |at: usize| own().any(|members| members[at].is_used.get());
        Ok((0..self.members[relation].len()).map(is_used).collect())
    }

    /// Finds a stream by one of its names, in any case.
    pub(super) fn find(&self, name: &str) -> Option<usize> {
        self.names.iter().position(|names| names.iter().any(|it| it.eq_ignore_ascii_case(name)))
    }
}

impl Binder<'_> {
    /// In a single query, a string literal that is compared with a time is a time.
    pub(super) fn compared_with(&self, other: &Expression, value: Expression) -> Expression {
        let time = match (&value.node, &other.kind, self.catalog.dialect) {
            (
                Node::Literal(Scalar::Text(text)),
                Type::Timestamp | Type::Date,
                Dialect::Interactive,
            ) => parse_time(text),
            _ => None,
        };
        time.map_or(value, |time| Expression::literal(other.kind.clone(), Scalar::Long(time)))
    }

    /// In a single query, a key can also be the number or the alias of an item of the select list.
    pub(super) fn group_key(&mut self, key: &Expr, items: &[Item]) -> Result<Expression, SqlError> {
        let (own, dialect) = (self.only(key, "a key"), self.catalog.dialect);
        let item = match key {
            _ if dialect != Dialect::Interactive => None,
            Expr::Value(number) => {
                let mut numbered = items.iter().take_while(|it| matches!(it, Item::Expression(..)));
                number
                    .to_string()
                    .parse::<usize>()
                    .ok()
                    .and_then(|it| numbered.nth(it.checked_sub(1)?))
            }
            Expr::Identifier(name) if own.is_err() => {
                items.iter().find(|it| it.alias() == Some(&dialect.name(name).text))
            }
            _ => None,
        };
        match item {
            Some(Item::Expression(value, _)) => self.only(value, "a key").or(own),
            _ => own,
        }
    }
}

impl Catalog {
    /// Adds to the values of a table that updates those for its order, and the column for retractions, which is at `width`.
    pub(super) fn add_table_order(
        &self,
        values: &mut Vec<Expression>,
        mut order: Vec<(Expression, SortOptions)>,
        group_keys: &[Expression],
        width: usize,
    ) {
        let keys = Expression::columns(group_keys.iter().map(|key| &key.kind));
        order.extend(
            keys.into_iter()
                .map(|key| (key, SortOptions { descending: false, nulls_first: false })),
        );
        // A query without keys has one row.
        order.push((boolean_literal(true), SortOptions::default()));
        for (key, _) in &mut order {
            values.push(std::mem::replace(key, Expression::column(values.len(), key.kind.clone())));
        }
        values.push(Expression::column(width, Type::Boolean));
        self.single.table_order.replace(Some(order));
    }

    /// Advice for a query that needs the end of its input.
    pub(super) fn hint_of_window(&self, hint: &str) -> String {
        match self.dialect {
            Dialect::Interactive => format!(
                "{hint}. A query that ends at the newest record (--no-follow) needs no window"
            ),
            Dialect::Kinesis | Dialect::Flink => hint.to_owned(),
        }
    }
}
