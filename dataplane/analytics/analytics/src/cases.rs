//! Test cases for applications: input, code and the expected rows, in a YAML file.

mod compare;

use std::collections::BTreeSet;

use serde::Deserialize;
use serde_yaml::Value;

use crate::engine::{Engine, ErrorRow, Progress};
use crate::error::SqlError;
use crate::input::{Format, InputColumn, InputSchema, Record, ReferenceTable};
use crate::operator::SourceEvent;
use crate::plan::{Application, FlinkApplication, plan, plan_flink};
use crate::rows::Rows;
use crate::state::{StateError, StateStorage};
use crate::time;
use crate::types::Type;

/// A test of an application.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Case {
    pub id: String,
    #[serde(default)]
    pub title: String,
    #[serde(default)]
    dialect: CaseDialect,
    input: Input,
    reference_table: Option<Table>,
    sql: String,
    expected: Expected,
    // These describe the case, and are not used.
    #[serde(default, rename = "covers")]
    _covers: Value,
    #[serde(default, rename = "basis")]
    _basis: Value,
    #[serde(default, rename = "sources")]
    _sources: Value,
    #[serde(default, rename = "why")]
    _why: Value,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq)]
enum CaseDialect {
    #[default]
    Kinesis,
    /// The tables of the code describe the records.
    Flink,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Input {
    #[serde(default)]
    name_prefix: String,
    #[serde(flatten)]
    schema: Schema,
    #[serde(default)]
    records: Vec<InputRecord>,
    clock: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Table {
    name: String,
    #[serde(flatten)]
    schema: Schema,
    data: String,
}

#[derive(Debug, Deserialize)]
struct Schema {
    #[serde(default)]
    format: String,
    row_path: Option<String>,
    column_delimiter: Option<String>,
    row_delimiter: Option<String>,
    #[serde(default)]
    columns: Vec<ColumnOfCase>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct ColumnOfCase {
    name: String,
    #[serde(rename = "type")]
    kind: String,
    path: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct InputRecord {
    at: String,
    arrived: Option<String>,
    /// The stream, if the code has tables of several.
    stream: Option<String>,
    #[serde(default)]
    shard: String,
    data: String,
}

#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
struct Expected {
    refused: Option<String>,
    streams: std::collections::BTreeMap<String, ExpectedStream>,
    errors: Option<Vec<ExpectedError>>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct ExpectedStream {
    order: Order,
    rows: Vec<std::collections::BTreeMap<String, Value>>,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
enum Order {
    Exact,
    Any,
}

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Eq)]
#[serde(deny_unknown_fields)]
struct ExpectedError {
    /// The number of a record that could not be taken in, from 1.
    record: Option<usize>,
    pump: Option<String>,
    rowtime: Option<String>,
    /// A row that came too late, as JSON.
    late: Option<String>,
}

/// The file is not a test case.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct CaseError(String);

impl From<StateError> for CaseError {
    fn from(error: StateError) -> CaseError {
        CaseError(error.to_string())
    }
}

/// The result of a test case.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    Passed,
    /// The text shows what differs.
    Failed(String),
}

/// A case whose application was accepted.
struct Prepared<'a> {
    application: Application,
    /// The streams of the inputs, and their schemas.
    inputs: Vec<(String, InputSchema)>,
    tables: Vec<Rows>,
    table_warnings: Vec<String>,
    /// The records with their streams.
    records: Vec<(Option<&'a str>, Record<'a>)>,
}

impl Prepared<'_> {
    fn engine(&self, storage: &StateStorage) -> Result<Engine, CaseError> {
        let engine = Engine::new(&self.application, &self.tables, storage.clone());
        let mut engine = engine.map_err(CaseError)?;
        for (input, (stream, _)) in self.inputs.iter().enumerate() {
            let own = self.records.iter().filter(|(name, _)| name.is_none_or(|it| it == stream));
            let shards = own.map(|(_, record)| record.shard).collect();
            shard_events(input, shards).for_each(|event| engine.observe(&event));
        }
        Ok(engine)
    }

    /// Gives records to the engine. Returns the positions of those that were refused, with the reasons.
    fn push(
        &self,
        engine: &mut Engine,
        records: &[(Option<&str>, Record<'_>)],
    ) -> Vec<(usize, String)> {
        let mut refused = Vec::new();
        for (input, (stream, schema)) in self.inputs.iter().enumerate() {
            let is_own = |name: &Option<&str>| name.is_none_or(|name| name == stream);
            let own = records.iter().enumerate().filter(|(_, (name, _))| is_own(name));
            let (places, own): (Vec<usize>, Vec<Record<'_>>) =
                own.map(|(at, (_, record))| (at, record.clone())).unzip();
            let (rows, errors) = schema.read(&own);
            refused.extend(errors.into_iter().map(|(at, why)| (places[at], why)));
            engine.push(input, rows);
        }
        refused
    }
}

/// A stream has the shards that its records name, side by side.
fn shard_events(input: usize, shards: BTreeSet<&str>) -> impl Iterator<Item = SourceEvent> {
    let count = shards.len() as u128;
    shards.into_iter().zip(0..).map(move |(name, key)| {
        let last = if key + 1 == count { u128::MAX } else { key };
        SourceEvent::Shard { input, name: name.to_owned(), keys: key..=last }
    })
}

/// The output of an application.
#[derive(Debug, Default)]
struct Found {
    /// The rows of each stream.
    rows: Vec<(String, Rows)>,
    /// The errors of pumps.
    errors: Vec<ErrorRow>,
    /// The numbers of the records that were refused, and the reasons.
    refused: Vec<(usize, String)>,
}

impl Case {
    /// Parses the text of a file.
    ///
    /// # Errors
    /// The text is not a test case.
    pub fn parse(text: &str) -> Result<Case, CaseError> {
        serde_yaml::from_str(text).map_err(|error| CaseError(error.to_string()))
    }

    /// Runs the application on a clock that the records control.
    ///
    /// # Errors
    /// The input of the case is not valid.
    pub fn run(&self) -> Result<Outcome, CaseError> {
        self.run_in_batches(1, &StateStorage::in_memory(), |_, engine| engine)
    }

    /// Messages about values of the reference table that cannot be read, and about a refusal with another text.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        match self.prepare() {
            Ok(Ok(prepared)) => prepared
                .table_warnings
                .iter()
                .map(|it| format!("the reference table: {it}"))
                .collect(),
            Ok(Err(error)) if self.dialect == CaseDialect::Kinesis => {
                self.other_refusal(&error).into_iter().collect()
            }
            _ => Vec::new(),
        }
    }

    /// The difference, if the case expects a refusal whose text is not part of the error.
    fn other_refusal(&self, error: &SqlError) -> Option<String> {
        let expected = self.expected.refused.as_deref()?.trim();
        (!error.to_string().contains(expected))
            .then(|| format!("expected a refusal with {expected:?}, but found: {error}"))
    }

    /// Runs the application with batches of this number of records, which must not change the result. `between` can replace
    /// the engine after each batch.
    fn run_in_batches(
        &self,
        batch: usize,
        storage: &StateStorage,
        between: impl Fn(&Prepared<'_>, Engine) -> Engine,
    ) -> Result<Outcome, CaseError> {
        let prepared = match (self.prepare()?, &self.expected.refused) {
            (Ok(prepared), None) => prepared,
            (Err(error), Some(_)) => {
                // Existing cases of the other dialect describe the reason in their own words, and only get a warning.
                let difference =
                    self.other_refusal(&error).filter(|_| self.dialect == CaseDialect::Flink);
                return Ok(difference.map_or(Outcome::Passed, |it| Outcome::Failed(it + "\n")));
            }
            (Ok(_), Some(why)) => {
                return Ok(Outcome::Failed(format!("expected the code to be refused: {why}\n")));
            }
            (Err(error), None) => return Ok(Outcome::Failed(self.refusal(&error))),
        };
        let found = self.output(&prepared, batch, storage, between)?;
        Ok(self.compare(&prepared.application, &found))
    }

    fn output(
        &self,
        prepared: &Prepared<'_>,
        batch: usize,
        storage: &StateStorage,
        between: impl Fn(&Prepared<'_>, Engine) -> Engine,
    ) -> Result<Found, CaseError> {
        let mut engine = prepared.engine(storage)?;
        let mut found = Found::default();
        for (number, records) in prepared.records.chunks(batch).enumerate() {
            let refused = prepared.push(&mut engine, records).into_iter();
            found.refused.extend(refused.map(|(at, why)| (number * batch + at + 1, why)));
            found.add(engine.advance(records.last().map_or(0, |(_, record)| record.time))?)?;
            engine = between(prepared, engine);
        }
        if let Some(clock) = &self.input.clock {
            engine.observe(&SourceEvent::End);
            found.add(engine.advance(moment(clock)?)?)?;
        }
        Ok(found)
    }

    /// Plans the application. Returns the reason if its code is refused.
    fn prepare(&self) -> Result<Result<Prepared<'_>, SqlError>, CaseError> {
        let tables = self.reference_table.iter().map(|table| Ok((table, table.schema.compile()?)));
        let tables = tables.collect::<Result<Vec<_>, CaseError>>()?;
        let relations = tables.iter().map(|(table, schema)| schema.table(&table.name)).collect();
        let records = self.input.records.iter();
        let records = records.map(|record| Ok((record.stream.as_deref(), record.parse()?)));
        let records = records.collect::<Result<Vec<_>, CaseError>>()?;
        let start = records.first().map_or(0, |(_, record)| record.time);
        let rows = tables.iter().map(|(table, schema)| schema.read_table(table.data.as_bytes()));
        let tables = rows.collect::<Result<Vec<ReferenceTable>, _>>();
        let tables = tables.map_err(|error| CaseError(error.to_string()))?;
        let table_warnings = tables.iter().flat_map(|table| table.warnings.clone()).collect();
        let tables = tables.into_iter().map(|table| table.rows).collect();
        if self.dialect == CaseDialect::Flink {
            let planned = plan_flink(&self.sql, relations, start);
            return Ok(planned.map(|mut planned| {
                planned.skip_unused_texts(|table| self.expected.streams.contains_key(table));
                let FlinkApplication { application, sources, .. } = planned;
                let inputs = sources.into_iter().map(|source| (source.stream, source.schema));
                Prepared { application, inputs: inputs.collect(), tables, table_warnings, records }
            }));
        }
        let input = self.input.schema.compile()?;
        let stream = input.stream(&format!("{}_001", self.input.name_prefix));
        let planned = plan(&self.sql, vec![stream], relations, start);
        let inputs = vec![(self.input.name_prefix.clone(), input)];
        Ok(planned.map(|application| Prepared {
            application,
            inputs,
            tables,
            table_warnings,
            records,
        }))
    }

    fn refusal(&self, error: &SqlError) -> String {
        format!("the code was refused: {}\n", error.explain(&self.sql))
    }

    fn compare(&self, application: &Application, found: &Found) -> Outcome {
        let mut differences = String::new();
        for (name, expected) in &self.expected.streams {
            let Some(relation) = application.streams().find(|relation| relation.name == *name)
            else {
                differences.push_str(&format!("there is no stream {name}\n"));
                continue;
            };
            let rows = found.rows.iter().filter(|(stream, _)| stream == name);
            let rows = rows.map(|(_, rows)| rows);
            differences.push_str(&compare::rows(relation, rows, expected));
        }
        // A missing list is an empty one, so that no error stays unseen.
        let errors = self.expected.errors.as_deref().unwrap_or_default();
        differences.push_str(&compare::errors(found, errors));
        if differences.is_empty() { Outcome::Passed } else { Outcome::Failed(differences) }
    }
}

impl Found {
    fn add(&mut self, mut progress: Progress) -> Result<(), StateError> {
        self.rows.extend(progress.all_rows()?);
        self.errors.extend(progress.errors);
        Ok(())
    }
}

impl Schema {
    fn compile(&self) -> Result<InputSchema, CaseError> {
        let format = match self.format.as_str() {
            "JSON" => Format::Json,
            "CSV" => Format::Csv {
                column_delimiter: self.column_delimiter.clone().unwrap_or_else(|| ",".to_owned()),
                row_delimiter: self.row_delimiter.clone().unwrap_or_else(|| "\n".to_owned()),
            },
            other => return Err(CaseError(format!("format: {other} is neither JSON nor CSV"))),
        };
        let column = |column: &ColumnOfCase| {
            let kind: Type = column.kind.parse().map_err(|error: crate::ParseTypeError| {
                CaseError(format!("column {}: {error}", column.name))
            })?;
            Ok(InputColumn { name: column.name.clone(), kind, path: column.path.clone() })
        };
        let columns = self.columns.iter().map(column).collect::<Result<Vec<_>, CaseError>>()?;
        let row_path = self.row_path.as_deref().unwrap_or("$");
        let schema = InputSchema::with_row_path(format, columns, row_path);
        schema.map_err(|error| CaseError(error.to_string()))
    }
}

impl InputRecord {
    fn parse(&self) -> Result<Record<'_>, CaseError> {
        let time = moment(&self.at)?;
        let arrived = self.arrived.as_deref().map_or(Ok(time), moment)?;
        Ok(Record {
            time,
            arrived,
            data: self.data.as_bytes(),
            shard: &self.shard,
            ..Record::default()
        })
    }
}

fn moment(text: &str) -> Result<i64, CaseError> {
    time::parse(text).ok_or_else(|| CaseError(format!("{text:?} is not a time")))
}

#[cfg(test)]
mod tests;
