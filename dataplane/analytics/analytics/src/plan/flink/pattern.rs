//! Plans `MATCH_RECOGNIZE`.
//!
//! Conditions and measures are bound as if each variable were a source with its own copy of the columns. Then each
//! reference to rows, such as `A.price`, `FIRST(B.price)` or `SUM(B.price)`, becomes a capture: a value that the operator
//! keeps for each partial match.

use sqlparser::ast::Expr;

use super::select::order_key;
use super::window::{check_time, late_rows};
use crate::aggregate::AggregateCall;
use crate::error::SqlError;
use crate::expression::{Expression, Node};
use crate::operator::pattern::{Capture, CaptureFunction, RowPattern, Variable};
use crate::plan::bind::{Binder, start};
use crate::plan::operation::boolean;
use crate::plan::scope::{ColumnRole, Scope, ScopeColumn, ScopeSource, hint_of_case};
use crate::plan::source::{PlannedSource, single};
use crate::plan::{Catalog, Plan};
use crate::relation::Column;
use crate::rows::Scalar;
use crate::sql::flink::{AfterMatch, MatchRecognize};
use crate::sql::{Dialect, Name};
use crate::types::Type;

/// The largest second argument of `FIRST` and `LAST`.
const OFFSET_MAX: i64 = 1_000;

impl Catalog {
    pub(in crate::plan) fn matches(
        &self,
        clause: &MatchRecognize,
    ) -> Result<PlannedSource, SqlError> {
        let source = self.part(&clause.source, &[])?;
        source.check_no_changes("MATCH_RECOGNIZE").map_err(|error| error.at(clause.span))?;
        let PlannedSource { plan, sources, kinds, session, .. } = source;
        let (Some(plan), None) = (plan, session) else {
            return Err(SqlError::new(
                "MATCH_RECOGNIZE needs a table or a query with an event time",
            )
            .at(clause.span));
        };
        check_pattern(clause)?;
        let rows = Scope { dialect: self.dialect, sources };
        let mut binder = Binder::new(self, &rows, &[]);
        let mut order = Vec::new();
        for key in &clause.order_by {
            let (value, options) = order_key(key, &mut binder)?;
            order.push((position(&value, &key.expr, "ORDER BY")?, options));
        }
        let (time, time_order) = order.remove(0);
        let (time, place) =
            (Expression::column(time, kinds[time].clone()), start(&clause.order_by[0].expr));
        check_time(&time, &rows).map_err(|error| error.at(place))?;
        if time_order.descending {
            return Err(SqlError::new("MATCH_RECOGNIZE needs ascending event time")
                .at(place)
                .hint("Remove DESC"));
        }
        let within = clause.within.as_ref().map(|code| duration(code, &mut binder)).transpose()?;

        let scope = scope_with_variables(&rows, clause, kinds.len());
        let mut captures = Captures::new(Binder::new(self, &scope, &[]), kinds.len());
        let (mut partition, mut measures, mut columns) =
            (Vec::new(), Vec::new(), Vec::<ScopeColumn>::new());
        for code in &clause.partition {
            let key = binder.only(code, "PARTITION BY")?;
            columns.push(
                Column::new(rows.name(position(&key, code, "PARTITION BY")?), key.kind.clone())
                    .into(),
            );
            measures.push(captures.replace(&key)?);
            partition.push(key);
        }
        for (code, name) in &clause.measures {
            if columns.iter().any(|it| it.column.name == name.text) {
                return Err(
                    SqlError::new(format!("a match has two columns {}", name.text)).at(name.span)
                );
            }
            let value = captures.bind(code)?;
            let role =
                if value.node == Node::Rowtime { ColumnRole::Time } else { ColumnRole::Value };
            columns
                .push(ScopeColumn { role, ..Column::new(&name.text, value.kind.clone()).into() });
            measures.push(value);
        }
        let returned = captures.found.len();
        let variables = variables(clause, &mut captures)?;
        let after_match = match &clause.after_match {
            AfterMatch::PastLastRow => AfterMatch::PastLastRow,
            AfterMatch::NextRow => AfterMatch::NextRow,
            AfterMatch::First(name) => AfterMatch::First(find_variable(clause, name)?),
            AfterMatch::Last(name) => AfterMatch::Last(find_variable(clause, name)?),
        };

        self.needs_event_time.set(true);
        let plan = Plan::InOrder {
            input: Box::new(plan),
            time,
            late: Some(late_rows(&rows.sources)),
            keeps_peers: true,
        };
        let pattern = RowPattern {
            partition,
            order,
            variables,
            captures: captures.found,
            returned,
            within,
            after_match,
        };
        let plan = Plan::Matches { input: Box::new(plan), pattern };
        Ok(single(
            Some(Plan::Project { input: Box::new(plan), columns: measures, time: None }),
            columns,
        ))
    }
}

fn check_pattern(clause: &MatchRecognize) -> Result<(), SqlError> {
    for (at, (name, quantifier)) in clause.pattern.iter().enumerate() {
        let Name { text, span } = name;
        if find_variable(clause, name)? < at {
            let error = SqlError::new(format!("the pattern has {text} twice")).at(*span);
            return Err(error.hint("Use a second variable with the same condition"));
        }
        if quantifier.is_greedy && at + 1 == clause.pattern.len() {
            let error = SqlError::new("the last variable of a pattern cannot be greedy").at(*span);
            return Err(error.hint(format!("Add a variable for the first row that is not {text}, or write ? after the quantifier")));
        }
    }
    if clause.pattern.iter().all(|(_, quantifier)| quantifier.min == 0) {
        let error = SqlError::new("the pattern allows an empty match").at(clause.pattern[0].0.span);
        return Err(error.hint("Let one variable have at least one row"));
    }
    Ok(())
}

fn find_variable(clause: &MatchRecognize, name: &Name) -> Result<usize, SqlError> {
    let names = clause.pattern.iter().map(|(known, _)| known.text.as_str());
    names.clone().position(|known| known == name.text).ok_or_else(|| {
        let error = SqlError::new(format!("the pattern has no variable {}", name.text));
        hint_of_case(error.at(name.span), &name.text, names, Dialect::Flink)
    })
}

fn variables(
    clause: &MatchRecognize,
    captures: &mut Captures<'_>,
) -> Result<Vec<Variable>, SqlError> {
    let quantifiers = clause.pattern.iter().map(|(_, quantifier)| *quantifier);
    let mut variables: Vec<Variable> =
        quantifiers.map(|quantifier| Variable { quantifier, condition: None }).collect();
    for (name, code) in &clause.definitions {
        let variable = &mut variables[find_variable(clause, name)?];
        let condition =
            boolean(captures.bind(code)?, "DEFINE").map_err(|error| error.at(start(code)))?;
        if variable.condition.replace(condition).is_some() {
            return Err(SqlError::new(format!("{} is defined twice", name.text)).at(name.span));
        }
    }
    Ok(variables)
}

/// The position of a key, which must be a column.
fn position(key: &Expression, code: &Expr, place: &str) -> Result<usize, SqlError> {
    let Node::Column(at) = key.node else {
        let error = SqlError::new(format!("{place} of MATCH_RECOGNIZE can only name columns"));
        return Err(error.at(start(code)).hint("Calculate the value in a subquery"));
    };
    Ok(at)
}

fn duration(code: &Expr, binder: &mut Binder<'_>) -> Result<i64, SqlError> {
    match binder.only(code, "WITHIN")? {
        Expression {
            node: Node::Literal(Scalar::Long(millis @ 1..)),
            kind: Type::Interval { .. },
        } => Ok(millis),
        _ => Err(SqlError::new("WITHIN needs an interval above 0")
            .at(start(code))
            .hint("Write INTERVAL '1' MINUTE")),
    }
}

/// The columns of the rows, and then the same columns for each variable.
fn scope_with_variables(rows: &Scope, clause: &MatchRecognize, width: usize) -> Scope {
    let names = clause.pattern.iter().map(|(name, _)| Some(name.text.clone()));
    let sources = [None].into_iter().chain(names).zip(0..).map(|(name, at)| {
        // Names without a variable skip merged columns.
        let column =
            |it: &ScopeColumn| ScopeColumn { is_merged: 0 < at, ..it.column.clone().into() };
        ScopeSource {
            rowtime: None,
            ..ScopeSource::new(name, rows.sources[0].columns.iter().map(column), at * width)
        }
    });
    Scope { dialect: rows.dialect, sources: sources.collect() }
}

/// Collects the captures of conditions and measures.
struct Captures<'a> {
    binder: Binder<'a>,
    /// The number of columns of a row.
    width: usize,
    found: Vec<Capture>,
}

impl<'a> Captures<'a> {
    fn new(mut binder: Binder<'a>, width: usize) -> Captures<'a> {
        binder.flink.navigations = Some(Vec::new());
        Captures { binder, width, found: Vec::new() }
    }

    /// Returns an expression whose columns are captures.
    fn bind(&mut self, code: &Expr) -> Result<Expression, SqlError> {
        let value = self.binder.bind(code)?;
        self.replace(&value).map_err(|error| error.at(start(code)))
    }

    fn replace(&mut self, value: &Expression) -> Result<Expression, SqlError> {
        let mut checked = Ok(());
        let replaced = value.rewrite(&mut |part| {
            let function = match part.node {
                Node::Column(_) => CaptureFunction::Last(part.clone(), 0),
                Node::Aggregate(at) => {
                    CaptureFunction::Aggregate(self.binder.aggregates[at].clone())
                }
                Node::Window(at) => self.binder.flink.navigations.as_ref()?[at].clone(),
                _ => return None,
            };
            let at = self.add(function).map_err(|error| checked = Err(error)).ok()?;
            Some(Expression::column(at, part.kind.clone()))
        });
        checked.map(|()| replaced)
    }

    /// Finds the variable of a function by the columns of its argument. Returns the position of the capture.
    fn add(&mut self, mut function: CaptureFunction) -> Result<usize, SqlError> {
        let (CaptureFunction::First(argument, _)
        | CaptureFunction::Last(argument, _)
        | CaptureFunction::Aggregate(AggregateCall { argument, .. })) = &mut function;
        let mut variables = Vec::new();
        *argument = argument.rewrite(&mut |part| {
            let Node::Column(at) = part.node else { return None };
            variables.push((at / self.width).checked_sub(1));
            Some(Expression::column(at % self.width, part.kind.clone()))
        });
        variables.dedup();
        if 1 < variables.len() {
            return Err(SqlError::new(
                "the argument of this function refers to several pattern variables",
            )
            .hint("Call the function for each variable: LAST(A.price) * LAST(B.amount)"));
        }
        let capture = Capture { variable: variables.pop().flatten(), function };
        Ok(self.found.iter().position(|known| *known == capture).unwrap_or_else(|| {
            self.found.push(capture);
            self.found.len() - 1
        }))
    }
}

impl Binder<'_> {
    /// Binds a call that only `MATCH_RECOGNIZE` has. Returns `None` for other calls.
    pub(super) fn pattern_call(
        &mut self,
        name: &str,
        values: &[&Expr],
    ) -> Result<Option<Expression>, SqlError> {
        let usage = || {
            SqlError::new(format!(
                "{name} takes a value, and can take a number of rows from 0 to {OFFSET_MAX}"
            ))
        };
        let (value, offset) = match (name, values) {
            ("MATCH_ROWTIME", [] | [_]) => {
                let time = values.first().map(|time| self.only(time, name)).transpose()?;
                let kind = Type::of_instants(time.as_ref().and_then(|time| time.kind.zone()));
                return Ok(Some(Expression { kind, ..Expression::rowtime() }));
            }
            ("PREV" | "NEXT", _) => {
                let error = SqlError::new(format!("{name} is not supported"));
                return Err(
                    error.hint("LAST(price, 1) is the price in the previous row of the match")
                );
            }
            ("FIRST" | "LAST", [value]) => (value, 0),
            ("FIRST" | "LAST", [value, offset]) => match self.only(offset, name)?.node {
                Node::Literal(Scalar::Long(offset @ 0..=OFFSET_MAX)) => (value, offset as usize),
                _ => return Err(usage()),
            },
            ("FIRST" | "LAST", _) => return Err(usage()),
            _ => return Ok(None),
        };
        let value = self.only(value, name)?;
        let kind = value.kind.clone();
        let function = if name == "FIRST" { CaptureFunction::First } else { CaptureFunction::Last };
        let navigations = self.flink.navigations.get_or_insert_default();
        navigations.push(function(value, offset));
        Ok(Some(Expression { node: Node::Window(navigations.len() - 1), kind }))
    }
}
