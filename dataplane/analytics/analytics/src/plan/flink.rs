//! Plans an application in Flink SQL.
//!
//! Event time is that of a column. A *watermark* follows it: a time after which no further row is expected. The engine's
//! time of a row is the bound that the watermark had reached before the row, so that windows end as in the other dialect.

mod aggregate;
mod arithmetic;
mod avro;
mod calendar;
mod call;
mod cast;
mod changes;
mod collection;
mod function;
mod grouping_sets;
mod join;
mod json;
mod local_time;
mod operator;
mod options;
mod over;
mod pattern;
mod select;
mod semi_join;
mod table;
mod temporal_join;
#[cfg(test)]
mod tests;
mod time;
mod top;
mod unnest;
mod window;

use std::cell::RefCell;
use std::collections::BTreeSet;

use crate::error::SqlError;
use crate::input::InputSchema;
use crate::output::{OutputFormat, TableWriter};
use crate::sql::Dialect;
use crate::sql::flink::{Insert, parse_script};

use super::{Application, Catalog, PlannedPump, on_large_stack};
use crate::relation::{Column, Relation};
pub(super) use cast::{converted, is_cast_for_column};
pub(super) use changes::{WrittenChanges, check_no_changes};
use options::{Settings, TableOptions};
pub(super) use table::Scan;

/// An application in Flink SQL that can run.
#[derive(Debug)]
pub struct FlinkApplication {
    pub application: Application,
    /// The tables that the queries read, in the order of the engine's inputs.
    pub sources: Vec<TableSource>,
    /// The tables that the queries write.
    pub sinks: Vec<TableSink>,
}

/// A table with the records of a stream.
#[derive(Debug)]
pub struct TableSource {
    pub name: String,
    pub stream: String,
    /// True to begin with the oldest record.
    pub from_oldest: bool,
    pub schema: InputSchema,
}

/// A table whose rows become records.
#[derive(Debug)]
pub struct TableSink {
    pub name: String,
    pub connector: Option<SinkConnector>,
    pub key: PartitionKey,
    pub format: OutputFormat,
    pub writer: TableWriter,
    /// The clause whose results change, if the table gets retractions.
    pub changing_clause: Option<String>,
}

/// The partition key of a result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PartitionKey {
    /// The id of the result, which spreads results over all shards.
    Id,
    /// The same key for all results, which keeps their order.
    Fixed,
    /// The values of the columns at these positions.
    Columns { positions: Vec<usize>, delimiter: String },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SinkConnector {
    Stream(String),
    DeliveryStream(String),
}

/// The time by which the queries for one table process their rows. The planner takes the first mode that fits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TimeMode {
    /// The event time, for tables that have a watermark.
    Event,
    /// The same, and subqueries pass on the time of arrival in a hidden column, which makes their state larger.
    EventWithArrival,
    /// The time of arrival, which Flink calls processing time.
    Arrival,
}

/// Plans the application with this code. `tables` are the reference tables, and `now` the time of its first start in
/// milliseconds since 1970.
///
/// # Errors
/// The code is not valid.
pub fn plan_flink(
    code: &str,
    tables: Vec<Relation>,
    now: i64,
) -> Result<FlinkApplication, SqlError> {
    on_large_stack(|| plan_here(code, tables, now))
}

fn plan_here(code: &str, tables: Vec<Relation>, now: i64) -> Result<FlinkApplication, SqlError> {
    let script = parse_script(code)?;
    let mut notes = script.notes.clone();
    let settings = Settings::new(&script, &mut notes)?;
    let targets: BTreeSet<&str> =
        script.inserts.iter().map(|insert| &*insert.target.text).collect();
    let mut named = Vec::new();
    script.inserts.iter().for_each(|insert| insert.query.tables(&mut named));
    let (mut sources, mut sinks) = (Vec::new(), Vec::new());
    let (mut read, mut written, mut primary_keys) = (Vec::new(), Vec::new(), Vec::new());
    for table in &script.tables {
        let name = &table.name;
        if targets.contains(&*name.text) {
            let (sink, relation) =
                table::sink(table, &TableOptions::new(table, &mut notes)?, &settings)?;
            let is_key = |at: &usize| {
                table.primary_key.iter().any(|it| it.text == relation.columns[*at].name)
            };
            primary_keys.push((0..relation.columns.len()).filter(is_key).collect::<Vec<usize>>());
            written.push(relation);
            sinks.push(sink);
        } else if tables.iter().any(|it| it.name == name.text) && !table::has_stream(table) {
            notes.push(format!(
                "the table {} has the columns and rows of its reference table",
                name.text
            ));
        } else if named.contains(&&*name.text) {
            let options = TableOptions::new(table, &mut notes)?;
            let source = table::source(table, &options, &mut notes)?;
            read.push((table, source.schema.stream(&name.text), options.idle_millis));
            sources.push(source);
        }
    }
    let relations: Vec<Relation> = read.iter().map(|(_, relation, _)| relation.clone()).collect();
    let first_own = relations.len() + tables.len();
    let table_places = relations.len()..first_own;
    let relations = [relations, tables, written].concat();
    let mut catalog = Catalog {
        fits_texts: settings.fits_texts,
        ttl_millis: settings.ttl_millis,
        zone: settings.zone.clone(),
        warnings: RefCell::new(notes),
        ..Catalog::new(Dialect::Flink, relations, table_places.clone(), now)
    };
    for (table, relation, idle_millis) in &read {
        let settings = Settings {
            idle_millis: idle_millis.unwrap_or(settings.idle_millis),
            ..settings.clone()
        };
        let scan = catalog.scan_of(table, relation, &settings)?;
        catalog.scans.push(scan);
    }
    let mut pumps = Vec::new();
    for target in targets {
        let inserts = script.inserts.iter().filter(|insert| insert.target.text == target);
        let inserts: Vec<&Insert> = inserts.collect();
        let mut own = catalog.pumps(&inserts, first_own)?;
        // The tables that are written come last, in the order of the sinks.
        let (at, place) = (own[0].target, inserts[0].target.span);
        let (sink, key) = (&mut sinks[at - first_own], primary_keys[at - first_own].clone());
        if let Some(schema) = &sink.writer.options.avro {
            own.iter_mut().for_each(|pump| avro::require_parts(schema, pump));
        }
        changes::connect(sink, &mut catalog.relations[at], &mut own, key)
            .map_err(|error| error.at(place))?;
        pumps.extend(own);
    }
    if pumps.is_empty() {
        return Err(SqlError::new("the code writes to no table").hint("Add INSERT INTO … SELECT …"));
    }
    let application = Application {
        dialect: catalog.dialect,
        relations: catalog.relations,
        tables: table_places,
        pumps,
        warnings: catalog.warnings.take(),
    };
    Ok(FlinkApplication { application, sources, sinks })
}

impl Catalog {
    /// Plans the queries that write to the same table.
    fn pumps(&self, inserts: &[&Insert], first_own: usize) -> Result<Vec<PlannedPump>, SqlError> {
        let mut errors = Vec::new();
        for mode in [TimeMode::Event, TimeMode::EventWithArrival, TimeMode::Arrival] {
            self.time_mode.set(mode);
            self.has_local_windows.set(None);
            match self.pumps_in_mode(inserts, first_own) {
                Err(error) if error.depends_on_time_mode() => errors.push(error),
                outcome => return outcome,
            }
        }
        // The second mode is the most general one for the event time, which most queries use.
        Err(errors.swap_remove(1))
    }

    /// True if the times of the rows follow a watermark.
    fn is_by_event_time(&self) -> bool {
        self.has_event_time.get()
            && self.time_mode.get() != TimeMode::Arrival
            && self.scans.iter().any(Scan::has_watermark)
    }

    fn pumps_in_mode(
        &self,
        inserts: &[&Insert],
        first_own: usize,
    ) -> Result<Vec<PlannedPump>, SqlError> {
        let plan = |has_event_time| {
            self.has_event_time.set(has_event_time);
            let pump = |insert: &&Insert| {
                let Insert { target, columns, query } = insert;
                self.pump(target, target, columns.as_deref(), query, first_own)
            };
            inserts.iter().map(pump).collect::<Result<Vec<PlannedPump>, SqlError>>()
        };
        self.needs_event_time.set(false);
        let pumps = plan(false)?;
        pumps.iter().try_for_each(|pump| top::check_limits(&pump.plan))?;
        // Queries that only change single rows do not wait for others. All rows of a table are in the order of the same time.
        if self.needs_event_time.get() { plan(true) } else { Ok(pumps) }
    }
}

fn column(name: &str, kind: crate::types::Type, is_required: bool) -> Column {
    Column { is_required, ..Column::new(name, kind) }
}
