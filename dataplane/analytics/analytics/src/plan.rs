//! Plans an application: finds what its names mean, checks its types, and chooses the operators.

mod bind;
mod call;
mod datatype;
mod exact;
mod explain;
mod flink;
mod group;
mod join_condition;
mod literal;
mod log_parse;
mod member;
mod monotonic;
mod operation;
mod operators;
mod query;
mod replay;
mod row;
mod scope;
mod select;
mod source;
mod table_function;
mod upgrade;
mod used_columns;
mod warnings;
mod window_call;

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::ops::Range;
use std::panic::resume_unwind;
use std::thread;

use crate::error::{SqlError, count};
use crate::expression::cast::Conversion;
use crate::expression::convert::{can_assign, can_cast};
use crate::expression::{Expression, Node};
use crate::relation::{Column, Relation};
use crate::rows::Scalar;
use crate::sql::{self, Dialect, Name, Statement};
use crate::types::Type;
use crate::zone::Zone;
use sqlparser::tokenizer::Span;

pub use datatype::ParseTypeError;
pub(crate) use datatype::type_of;
pub use flink::{
    FlinkApplication, PartitionKey, SinkConnector, TableSink, TableSource, plan_flink,
};
pub(crate) use operators::Plan;
pub use query::RESULT;
pub(crate) use query::{NamedMembers, QueryPlan, plan_query};
pub use replay::ReplayStart;
use scope::{ColumnRole, Scope, ScopeSource};

/// An application that can run.
#[derive(Debug)]
pub struct Application {
    dialect: Dialect,
    /// The input streams, the reference tables, and then the streams of the code.
    pub(crate) relations: Vec<Relation>,
    /// The positions of the reference tables.
    pub(crate) tables: Range<usize>,
    pub(crate) pumps: Vec<PlannedPump>,
    /// Messages about code that probably does not do what its author expects.
    pub warnings: Vec<String>,
}

#[derive(Debug)]
pub(crate) struct PlannedPump {
    pub(crate) name: String,
    /// The stream to which it writes.
    pub(crate) target: usize,
    /// Returns rows with the columns of the target.
    pub(crate) plan: Plan,
    changes: Option<flink::WrittenChanges>,
}

impl Application {
    /// The streams, to which the input stream belongs.
    pub fn streams(&self) -> impl Iterator<Item = &Relation> {
        let relations = self.relations.iter().enumerate();
        relations.filter(|(at, _)| !self.tables.contains(at)).map(|(_, relation)| relation)
    }

    /// The relations in an order in which each comes after those from which its rows come. Relations in a loop are missing.
    pub(crate) fn order(&self) -> Vec<usize> {
        let count = self.relations.len();
        // For each relation, the number of sources that are not in the order yet, and the streams that it feeds.
        let (mut missing, mut targets) = (vec![0_usize; count], vec![Vec::new(); count]);
        for pump in &self.pumps {
            for source in pump.sources() {
                missing[pump.target] += 1;
                targets[source].push(pump.target);
            }
        }
        let mut ready: BTreeSet<usize> = (0..count).filter(|at| missing[*at] == 0).collect();
        let mut order = Vec::with_capacity(count);
        while let Some(next) = ready.pop_first() {
            order.push(next);
            for target in &targets[next] {
                missing[*target] -= 1;
                if missing[*target] == 0 {
                    ready.insert(*target);
                }
            }
        }
        order
    }
}

/// Far more than the deepest code needs. Memory is only taken for the part that is used.
pub const PLANNER_STACK_BYTES: usize = 256 << 20;

/// Plans the application with this code.
///
/// `inputs` are the streams of the sources, and `tables` the reference tables. `now` is the value of `CURRENT_TIMESTAMP` in
/// milliseconds since 1970: it stays the same while the application runs.
///
/// # Errors
/// The code is not valid.
pub fn plan(
    code: &str,
    inputs: Vec<Relation>,
    tables: Vec<Relation>,
    now: i64,
) -> Result<Application, SqlError> {
    on_large_stack(|| plan_here(code, inputs, tables, now))
}

/// The parser nests a chain of operators once for each of them, which takes a large stack.
pub(crate) fn on_large_stack<T: Send>(
    plan: impl FnOnce() -> Result<T, SqlError> + Send,
) -> Result<T, SqlError> {
    thread::scope(|scope| {
        let planning =
            thread::Builder::new().stack_size(PLANNER_STACK_BYTES).spawn_scoped(scope, plan);
        let planning = planning
            .map_err(|error| SqlError::new(format!("no thread could be started: {error}")))?;
        planning.join().unwrap_or_else(|panic| resume_unwind(panic))
    })
}

fn plan_here(
    code: &str,
    inputs: Vec<Relation>,
    tables: Vec<Relation>,
    now: i64,
) -> Result<Application, SqlError> {
    let first_own = inputs.len() + tables.len();
    let table_places = inputs.len()..first_own;
    let (relations, tables) = ([inputs, tables].concat(), table_places);
    let statements = sql::parse(code).map_err(|error| error.hint_of_missing_blank(code))?;
    let streams = statements.iter().filter_map(|statement| match statement {
        Statement::Stream { name, .. } => Some(name.text.clone()),
        _ => None,
    });
    let later_streams = streams.collect();
    let mut catalog = Catalog {
        later_streams,
        warnings: RefCell::new(warnings::warnings(code, &statements)),
        ..Catalog::new(Dialect::Kinesis, relations, tables, now)
    };
    // All streams and functions exist before the first pump runs. A later definition replaces an earlier one.
    let mut pumps: Vec<PlannedPump> = Vec::new();
    for statement in &statements {
        match statement {
            Statement::Stream { name, can_replace, columns } => {
                let relation = Relation { name: name.text.clone(), columns: definitions(columns)? };
                catalog.create_stream(name, relation, *can_replace, first_own, &mut pumps)?;
            }
            Statement::Function { name, parameters, returns, is_strict, body } => {
                catalog.create_function(name, parameters, returns, *is_strict, body)?;
            }
            Statement::Pump { name, can_replace, target, columns, query } => {
                let pump = catalog.pump(name, target, columns.as_deref(), query, first_own)?;
                if !can_replace && pumps.iter().any(|earlier| earlier.name == pump.name) {
                    let message = format!("the pump {} exists", name.text);
                    return Err(SqlError::new(message).at(name.span));
                }
                pumps.retain(|earlier| earlier.name != pump.name);
                pumps.push(pump);
            }
        }
    }
    let Catalog { dialect, relations, tables, warnings, .. } = catalog;
    let application = Application { dialect, relations, tables, pumps, warnings: warnings.take() };
    let order = application.order();
    let in_loop = application.pumps.iter().find(|pump| !order.contains(&pump.target));
    match in_loop {
        None => Ok(application),
        Some(pump) => {
            let place = statements.iter().find_map(|statement| match statement {
                Statement::Pump { name, .. } if name.text == pump.name => Some(name.span),
                _ => None,
            });
            let message =
                format!("the pump {} writes to a stream from which its own rows come", pump.name);
            Err(SqlError::new(message).at(place.unwrap_or_else(Span::empty)))
        }
    }
}

fn definitions(columns: &[sql::ColumnDefinition]) -> Result<Vec<Column>, SqlError> {
    let mut known: Vec<Column> = Vec::new();
    for sql::ColumnDefinition { name, kind, is_required } in columns {
        if known.iter().any(|column| column.name == name.text) {
            return Err(
                SqlError::new(format!("the column {} exists twice", name.text)).at(name.span)
            );
        }
        let kind = type_of(kind).map_err(|error| error.at(name.span))?;
        if matches!(kind, Type::Interval { .. }) {
            return Err(SqlError::new("a column cannot be an INTERVAL").at(name.span));
        }
        known.push(Column { is_required: *is_required, ..Column::new(&name.text, kind) });
    }
    Ok(known)
}

/// The objects that queries can name.
pub(super) struct Catalog {
    dialect: Dialect,
    /// The tables of Flink SQL that streams fill, which are the first relations.
    scans: Vec<flink::Scan>,
    /// False to cut a text for a column only if its type is longer, whatever the length of the text itself.
    fits_texts: bool,
    /// True to plan tables with their event time, which only some queries need.
    has_event_time: Cell<bool>,
    needs_event_time: Cell<bool>,
    time_mode: Cell<flink::TimeMode>,
    /// `table.exec.state.ttl`
    ttl_millis: Option<i64>,
    /// `table.local-time-zone`, unless it is UTC.
    zone: Option<Zone>,
    /// Whether the windows of the current queries are over instants. `None` before the first one.
    has_local_windows: Cell<Option<bool>>,
    relations: Vec<Relation>,
    tables: Range<usize>,
    functions: Vec<UserFunction>,
    /// The names of all streams of the code.
    later_streams: Vec<String>,
    warnings: RefCell<Vec<String>>,
    single: query::QueryContext,
    now: i64,
}

/// A function of the application. Its body has the parameters as columns.
struct UserFunction {
    name: String,
    parameters: Vec<Type>,
    is_strict: bool,
    body: Expression,
}

impl Catalog {
    fn new(dialect: Dialect, relations: Vec<Relation>, tables: Range<usize>, now: i64) -> Catalog {
        Catalog {
            dialect,
            scans: Vec::new(),
            fits_texts: true,
            has_event_time: Cell::new(false),
            needs_event_time: Cell::new(false),
            time_mode: Cell::new(flink::TimeMode::Event),
            ttl_millis: None,
            zone: None,
            has_local_windows: Cell::new(None),
            relations,
            tables,
            functions: Vec::new(),
            later_streams: Vec::new(),
            warnings: RefCell::default(),
            single: query::QueryContext::default(),
            now,
        }
    }

    /// Adds a message about code that probably does not do what its author expects.
    fn warn(&self, message: String) {
        let mut warnings = self.warnings.borrow_mut();
        if !warnings.contains(&message) {
            warnings.push(message);
        }
    }

    fn find(&self, name: &Name) -> Result<usize, SqlError> {
        let exact = self.relations.iter().position(|relation| relation.name == name.text);
        if let Some(at) = exact.or_else(|| self.single.find(&name.text)) {
            return Ok(at);
        }
        if name.text.eq_ignore_ascii_case("error_stream") {
            return Err(SqlError::new("code cannot use the error stream")
                .at(name.span)
                .hint("To receive its rows, add an output for error_stream"));
        }
        if self.later_streams.contains(&name.text) {
            return Err(SqlError::new(format!("the stream {} is created later", name.text))
                .at(name.span)
                .hint("Move CREATE STREAM before this pump"));
        }
        let error = SqlError::new(format!("there is no stream {}", name.text)).at(name.span);
        let longer = |relation: &&Relation| relation.name == format!("{}_001", name.text);
        if let Some(input) = self.relations.iter().find(longer) {
            return Err(error.hint(format!("The input is called {}", input.name)));
        }
        let similar = self.relations.iter().map(|relation| relation.name.as_str());
        Err(scope::hint_of_case(error, &name.text, similar, self.dialect))
    }

    fn create_stream(
        &mut self,
        name: &Name,
        relation: Relation,
        can_replace: bool,
        first_own: usize,
        pumps: &mut [PlannedPump],
    ) -> Result<(), SqlError> {
        let refuse = |message: String| Err(SqlError::new(message).at(name.span));
        if name.text.eq_ignore_ascii_case("error_stream") {
            return refuse(format!("{} is the name of the stream for errors", name.text));
        }
        let existing = self.relations.iter().position(|relation| relation.name == name.text);
        match existing {
            None => self.relations.push(relation),
            Some(at) if at < first_own => {
                return refuse(format!("{} is the name of the input", name.text));
            }
            Some(_) if !can_replace => return refuse(format!("the stream {} exists", name.text)),
            Some(at) if pumps.iter().any(|pump| pump.uses(at)) => {
                return refuse(format!("the stream {} is in use by a pump", name.text));
            }
            Some(at) => self.relations[at] = relation,
        }
        Ok(())
    }

    fn create_function(
        &mut self,
        name: &Name,
        parameters: &[(Name, sqlparser::ast::DataType)],
        returns: &sqlparser::ast::DataType,
        is_strict: bool,
        body: &sqlparser::ast::Expr,
    ) -> Result<(), SqlError> {
        let column = |(name, kind): &(Name, sqlparser::ast::DataType)| {
            let kind = type_of(kind).map_err(|error| error.at(name.span))?;
            Ok(Column::new(&name.text, kind))
        };
        let columns = parameters.iter().map(column).collect::<Result<Vec<Column>, SqlError>>()?;
        let parameters: Vec<Type> = columns.iter().map(|column| column.kind.clone()).collect();
        let sources = vec![ScopeSource::new(None, columns, 0)];
        let scope = Scope { dialect: self.dialect, sources };
        let returns = type_of(returns).map_err(|error| error.at(name.span))?;
        let body = bind::Binder::new(self, &scope, &[]).only(body, "a function")?;
        let body = assign(body, &returns, &name.text).map_err(|error| error.at(name.span))?;
        self.functions.retain(|known| known.name != name.text || known.parameters != parameters);
        self.functions.push(UserFunction { name: name.text.clone(), parameters, is_strict, body });
        Ok(())
    }

    /// Plans a pump, which fills the columns of its target by position.
    fn pump(
        &self,
        name: &Name,
        target: &Name,
        columns: Option<&[Name]>,
        query: &sql::Query,
        first_own: usize,
    ) -> Result<PlannedPump, SqlError> {
        let at = self.find(target)?;
        if at < first_own {
            let message = format!("{} is an input, and pumps cannot write to it", target.text);
            return Err(SqlError::new(message).at(target.span));
        }
        let relation = &self.relations[at];
        let mut planned = self.query(query)?;
        let retraction = planned.columns.pop_if(|it| it.role == ColumnRole::IsRetraction);
        let filled: Vec<usize> = match columns {
            None => (0..relation.columns.len()).collect(),
            Some(names) => {
                let positions = |name: &Name| {
                    // A `ROW` of Flink SQL stands for its members.
                    let is_named = |at: &usize| {
                        let rest = relation.columns[*at].name.strip_prefix(&name.text);
                        rest.is_some_and(|it| {
                            it.is_empty() || self.dialect == Dialect::Flink && it.starts_with('.')
                        })
                    };
                    let found: Vec<usize> = (0..relation.columns.len()).filter(is_named).collect();
                    Some(found).filter(|it| !it.is_empty()).ok_or_else(|| {
                        let error = SqlError::new(format!(
                            "the stream {} has no column {}",
                            relation.name, name.text
                        ));
                        let names = relation.columns.iter().map(|column| column.name.as_str());
                        scope::hint_of_case(error.at(name.span), &name.text, names, self.dialect)
                    })
                };
                let filled = names.iter().map(positions).collect::<Result<Vec<_>, SqlError>>()?;
                let is_repeated = |at: &usize| filled[..*at].contains(&filled[*at]);
                if let Some(at) = (0..filled.len()).find(is_repeated) {
                    let message = format!("the column {} is named twice", names[at].text);
                    return Err(SqlError::new(message).at(names[at].span));
                }
                filled.concat()
            }
        };
        let results = Expression::columns(planned.columns.iter().map(|it| &it.column.kind));
        let targets: Vec<&Column> = filled.iter().map(|at| &relation.columns[*at]).collect();
        let results = row::values_for_members(results, &targets);
        if filled.len() != results.len() {
            return Err(SqlError::new(format!(
                "the query returns {}, but INSERT expects {} of {}",
                count(results.len(), "column"),
                count(filled.len(), "column"),
                relation.name
            ))
            .at(target.span));
        }
        let value = |(at, column): (usize, &Column)| {
            let Some(from) = filled.iter().position(|filled| *filled == at) else {
                return Ok(Expression::literal(column.kind.clone(), Scalar::Null));
            };
            let (from, value) = results[from].clone();
            let place = planned.places.get(from).copied().unwrap_or(target.span);
            if !self.fits_texts && column.kind.covers_text(&value.kind) {
                return Ok(value);
            }
            if self.dialect == Dialect::Flink
                && flink::is_cast_for_column(&value.kind, &column.kind)
            {
                return Ok(flink::converted(value, &column.kind, Conversion::Flink));
            }
            assign(value, &column.kind, &column.name).map_err(|error| error.at(place))
        };
        let values = relation.columns.iter().enumerate().map(value);
        let mut columns = values.collect::<Result<Vec<Expression>, SqlError>>()?;
        let changes = retraction.map(|it| {
            columns.push(Expression::column(planned.columns.len(), Type::Boolean));
            let key = filled
                .iter()
                .zip(&results)
                .filter(|(_, (from, _))| planned.columns[*from].key_part.is_some());
            flink::WrittenChanges { clause: it.column.name, key: key.map(|(at, _)| *at).collect() }
        });
        let plan = Plan::Project { input: Box::new(planned.plan), columns, time: None };
        Ok(PlannedPump { name: name.text.clone(), target: at, plan, changes })
    }
}

/// Converts a value for a column of a type.
fn assign(value: Expression, to: &Type, name: &str) -> Result<Expression, SqlError> {
    // A text can be longer than its type says.
    if value.kind == *to && !to.is_text() {
        return Ok(value);
    }
    if !can_assign(&value.kind, to) {
        let message = format!("{name} is of type {to}, and its value of type {}", value.kind);
        let error = SqlError::new(message);
        return Err(match (&value.kind, to) {
            (Type::Timestamp, to) if to.integer_bits().is_some() => {
                error.hint("Use UNIX_TIMESTAMP(…), and a column of type BIGINT")
            }
            (from, Type::Timestamp) if from.integer_bits().is_some() => {
                error.hint("Use TO_TIMESTAMP(…)")
            }
            (Type::Timestamp, to) if to.is_text() => {
                error.hint("Use TIMESTAMP_TO_CHAR(pattern, …)")
            }
            (Type::Record(_), _) => error.hint("Name a field of the record, such as r.COLUMN1"),
            (from, to) if can_cast(from, to) => {
                error.hint(format!("Convert it with CAST(… AS {to})"))
            }
            _ => error,
        });
    }
    Ok(Expression { node: Node::Convert(Box::new(value), Conversion::Assign), kind: to.clone() })
}

impl PlannedPump {
    /// True if the pump reads or writes this relation.
    fn uses(&self, relation: usize) -> bool {
        self.target == relation || self.sources().contains(&relation)
    }

    /// The streams that the pump reads.
    fn sources(&self) -> Vec<usize> {
        let mut sources = Vec::new();
        self.plan.sources(&mut sources);
        sources
    }
}
