//! `CREATE TABLE`: the stream of a table, its columns and its event time.

use super::cast::type_of_flink;
use super::{SinkConnector, TableSink, TableSource, column};
use crate::error::SqlError;
use crate::expression::Expression;
use crate::input::{Format, InputColumn, InputSchema};
use crate::operator::watermark::WatermarkSettings;
use crate::output::OutputFormat;
use crate::plan::bind::Binder;
use crate::plan::scope::{ColumnRole, Scope, ScopeColumn, ScopeSource};
use crate::plan::{Catalog, Plan};
use crate::relation::{Column, Relation};
use crate::sql::Name;
use crate::sql::flink::{ColumnContent, Script, Table, TableOption, Watermark};
use crate::types::Type;

/// The hidden column with the time at which the record arrived.
pub(super) const ARRIVAL: &str = "CURRENT_TIMESTAMP";
/// A shard without records for this long does not hold back the others.
const IDLE_MILLIS: i64 = 5_000;

/// Reads a table.
pub(in crate::plan) struct Scan {
    pub(in crate::plan) columns: Vec<ScopeColumn>,
    /// Their values, for the columns of the relation. The shard follows them.
    values: Vec<Expression>,
    watermark: Option<WatermarkSettings>,
}

/// The settings for all tables.
pub(super) struct Settings {
    idle_millis: i64,
    silence_millis: Option<i64>,
}

impl Settings {
    pub(super) fn new(script: &Script) -> Result<Settings, SqlError> {
        let mut settings = Settings { idle_millis: IDLE_MILLIS, silence_millis: None };
        for option in &script.settings {
            match (option.key.as_str(), option.value.as_str()) {
                ("table.exec.source.idle-timeout", _) => settings.idle_millis = millis(option)?,
                ("leat.watermark.follow-clock-after", _) => {
                    settings.silence_millis = Some(millis(option)?).filter(|millis| 0 < *millis);
                }
                ("execution.runtime-mode", mode) if !mode.eq_ignore_ascii_case("streaming") => {
                    return Err(
                        SqlError::new("an application runs in streaming mode").at(option.span)
                    );
                }
                ("table.local-time-zone", zone) if !["UTC", "GMT"].contains(&zone) => {
                    return Err(SqlError::new("all times are in UTC").at(option.span));
                }
                // The others concern the machines of Flink.
                _ => {}
            }
        }
        Ok(settings)
    }
}

/// Reads a duration such as `5 s`.
fn millis(option: &TableOption) -> Result<i64, SqlError> {
    let text = option.value.trim();
    let digits = text.bytes().take_while(u8::is_ascii_digit).count();
    let (number, unit) = text.split_at(digits);
    let factor = match unit.trim() {
        "ms" | "milli" | "millis" | "" => 1,
        "s" | "sec" | "second" | "seconds" => 1_000,
        "m" | "min" | "minute" | "minutes" => 60_000,
        "h" | "hour" | "hours" => 3_600_000,
        _ => 0,
    };
    let millis = number.parse::<i64>().ok().and_then(|number| number.checked_mul(factor));
    millis.filter(|_| factor != 0).ok_or_else(|| {
        SqlError::new(format!("{} needs a duration, such as '5 s'", option.key)).at(option.span)
    })
}

fn option<'a>(table: &'a Table, keys: &[&str]) -> Option<&'a TableOption> {
    table.options.iter().find(|option| keys.contains(&option.key.as_str()))
}

fn value<'a>(table: &'a Table, keys: &[&str]) -> Option<&'a str> {
    option(table, keys).map(|option| option.value.as_str())
}

/// The name of the table's stream.
fn stream(table: &Table) -> Result<String, SqlError> {
    let name = value(table, &["stream", "stream.arn"]).unwrap_or_default();
    let name = name.rsplit_once("stream/").map_or(name, |(_, name)| name);
    match name.is_empty() {
        false => Ok(name.to_owned()),
        true => Err(SqlError::new(format!("the table {} has no stream", table.name.text))
            .at(table.name.span)
            .hint("Write WITH ('connector' = 'kinesis', 'stream' = 'name')")),
    }
}

fn unknown_connector(table: &Table) -> SqlError {
    let (what, span) = match option(table, &["connector"]) {
        Some(option) => (format!("the connector {:?} is not supported", option.value), option.span),
        None => (format!("the table {} has no connector", table.name.text), table.name.span),
    };
    let error = SqlError::new(what).at(span);
    error.hint("Write 'connector' = 'kinesis' and 'stream' = the name of a stream. Tables for lookups are referenceDataSources of the resource")
}

/// The format of the table's records.
fn format(table: &Table) -> Result<Format, SqlError> {
    match option(table, &["format", "value.format"]) {
        None => Ok(Format::Json),
        Some(option) => match option.value.as_str() {
            "json" => Ok(Format::Json),
            "csv" => Ok(Format::Csv {
                column_delimiter: value(table, &["csv.field-delimiter"]).unwrap_or(",").to_owned(),
                row_delimiter: "\n".to_owned(),
            }),
            other => Err(SqlError::new(format!("the format {other:?} is not supported"))
                .at(option.span)
                .hint("There are json and csv")),
        },
    }
}

/// The stream and the schema of a table that queries read.
pub(super) fn source(table: &Table) -> Result<TableSource, SqlError> {
    if value(table, &["connector"]).is_none_or(|name| !name.starts_with("kinesis")) {
        return Err(unknown_connector(table));
    }
    let start = option(table, &["scan.stream.initpos", "source.init.position"]);
    let from_oldest = match start.map(|option| (option.value.as_str(), option.span)) {
        None | Some(("LATEST", _)) => false,
        Some(("TRIM_HORIZON", _)) => true,
        Some((other, span)) => {
            return Err(SqlError::new(format!("the position {other} is not supported"))
                .at(span)
                .hint("There are LATEST and TRIM_HORIZON"));
        }
    };
    let mut columns = Vec::new();
    for column in &table.columns {
        if let ColumnContent::Record { path, kind, .. } = &column.content {
            let kind = type_of_flink(kind).map_err(|error| error.at(column.name.span))?;
            let path = path.iter().map(|name| format!("['{name}']")).collect::<String>();
            let (name, path) = (column.name.text.clone(), Some(format!("${path}")));
            columns.push(InputColumn { name, kind, path });
        }
    }
    let schema = InputSchema::new(format(table)?, columns);
    let schema = schema.map_err(|error| SqlError::new(error.to_string()).at(table.name.span))?;
    Ok(TableSource { name: table.name.text.clone(), stream: stream(table)?, from_oldest, schema })
}

/// The destination of a table that queries write.
pub(super) fn sink(table: &Table) -> Result<TableSink, SqlError> {
    let connector = match value(table, &["connector"]) {
        None => None,
        Some("firehose") => {
            let name = value(table, &["delivery-stream"]).ok_or_else(|| {
                SqlError::new(format!("the table {} has no delivery stream", table.name.text))
                    .at(table.name.span)
                    .hint("Write 'delivery-stream' = 'name'")
            })?;
            Some(SinkConnector::DeliveryStream(name.to_owned()))
        }
        Some(name) if name.starts_with("kinesis") => Some(SinkConnector::Stream(stream(table)?)),
        Some(_) => return Err(unknown_connector(table)),
    };
    let format = match format(table)? {
        Format::Json => OutputFormat::Json,
        Format::Csv { .. } => OutputFormat::Csv,
    };
    let columns = sink_relation(table)?.columns;
    let position = |name: &Name| {
        let at = columns.iter().position(|column| column.name == name.text);
        let message = format!("the table {} has no column {}", table.name.text, name.text);
        at.ok_or_else(|| SqlError::new(message).at(name.span))
    };
    let partition = table.partition.iter().map(position).collect::<Result<_, SqlError>>()?;
    Ok(TableSink { name: table.name.text.clone(), connector, partition, format })
}

pub(super) fn sink_relation(table: &Table) -> Result<Relation, SqlError> {
    let mut columns: Vec<Column> = Vec::new();
    for it in &table.columns {
        let ColumnContent::Record { kind, is_required, .. } = &it.content else { continue };
        let kind = type_of_flink(kind).map_err(|error| error.at(it.name.span))?;
        columns.push(column(&it.name.text, kind, *is_required));
    }
    Ok(Relation { name: table.name.text.clone(), columns })
}

/// The column of the engine's input with this metadata.
fn metadata(key: &str) -> Option<&'static str> {
    Some(match key {
        "timestamp" | "approximate-arrival-timestamp" => "APPROXIMATE_ARRIVAL_TIME",
        "shard-id" => "SHARD_ID",
        "sequence-number" => "SEQUENCE_NUMBER",
        "partition-key" => "PARTITION_KEY",
        _ => return None,
    })
}

impl Catalog {
    /// Plans how to read a table, whose records have the columns of `relation`.
    pub(super) fn scan_of(
        &self,
        table: &Table,
        relation: &Relation,
        settings: &Settings,
    ) -> Result<Scan, SqlError> {
        let find = |name: &str| {
            let at = relation.columns.iter().position(|column| column.name == name).unwrap_or(0);
            Expression::column(at, relation.columns[at].kind.clone())
        };
        // Calculated columns can use all others.
        let mut scope = ScopeSource::new(None, relation.columns.clone(), 0);
        for column in &table.columns {
            if let ColumnContent::Metadata { key, kind } = &column.content {
                let known = metadata(key).ok_or_else(|| {
                    SqlError::new(format!("records have no metadata {key:?}"))
                        .at(column.name.span)
                        .hint("There are timestamp, shard-id, sequence-number and partition-key")
                })?;
                let value = find(known);
                if type_of_flink(kind)?.arrow() != value.kind.arrow() {
                    let message = format!("{} is a value of {}", column.name.text, value.kind);
                    return Err(SqlError::new(message).at(column.name.span));
                }
                let named = Column::new(&column.name.text, value.kind.clone());
                scope.columns.push(ScopeColumn { origin: Some(value), ..named.into() });
            }
        }
        let scope = Scope { dialect: self.dialect, sources: vec![scope] };
        let (mut columns, mut values) = (Vec::<ScopeColumn>::new(), Vec::new());
        for it in &table.columns {
            let name = &it.name;
            if columns.iter().any(|known| known.column.name == name.text) {
                let message = format!("the column {} exists twice", name.text);
                return Err(SqlError::new(message).at(name.span));
            }
            let value = match &it.content {
                ColumnContent::Record { .. } => find(&name.text),
                ColumnContent::Metadata { key, .. } => find(metadata(key).unwrap_or_default()),
                ColumnContent::Computed(code) => {
                    Binder::new(self, &scope, &[]).only(code, "a column")?
                }
            };
            // PROCTIME() is the time of the rows if there is no other.
            let is_time =
                table.watermark.is_none() && value.node == crate::expression::Node::Rowtime;
            let role = if is_time { ColumnRole::Time } else { ColumnRole::Value };
            let column = Column::new(&name.text, value.kind.clone());
            columns.push(ScopeColumn { role, ..column.into() });
            values.push(value);
        }
        let watermark = match &table.watermark {
            None => None,
            Some(watermark) => Some(self.watermark(table, watermark, &mut columns, settings)?),
        };
        let arrival = Column { is_hidden: true, ..Column::new(ARRIVAL, Type::Timestamp) };
        let role = if watermark.is_none() { ColumnRole::Time } else { ColumnRole::Value };
        columns.push(ScopeColumn { role, ..arrival.into() });
        values.extend([Expression::rowtime(), find("SHARD_ID")]);
        Ok(Scan { columns, values, watermark })
    }

    fn watermark(
        &self,
        table: &Table,
        Watermark { column, value }: &Watermark,
        columns: &mut [ScopeColumn],
        settings: &Settings,
    ) -> Result<WatermarkSettings, SqlError> {
        let time = columns.iter().position(|it| it.column.name == column.text);
        let time = time.ok_or_else(|| {
            let message = format!("the table {} has no column {}", table.name.text, column.text);
            SqlError::new(message).at(column.span)
        })?;
        let kind = &columns[time].column.kind;
        if *kind != Type::Timestamp {
            return Err(SqlError::new(format!(
                "{} is of type {kind}, not TIMESTAMP(3)",
                column.text
            ))
            .at(column.span)
            .hint(format!(
                "Add a column such as time AS TO_TIMESTAMP_LTZ({}, 3), and use it",
                column.text
            )));
        }
        columns[time].role = ColumnRole::Time;
        let sources = vec![ScopeSource::new(None, columns.to_vec(), 0)];
        let scope = Scope { dialect: self.dialect, sources };
        let value = Binder::new(self, &scope, &[]).only(value, "a watermark")?;
        if value.kind != Type::Timestamp {
            return Err(SqlError::new("a watermark is a time")
                .at(column.span)
                .hint(format!("Write {0} - INTERVAL '5' SECOND", column.text)));
        }
        let idle = option(table, &["scan.watermark.idle-timeout"]);
        let idle_millis = idle.map(millis).transpose()?.unwrap_or(settings.idle_millis);
        Ok(WatermarkSettings {
            input: self.scans.len(),
            time,
            value,
            idle_millis: Some(idle_millis).filter(|millis| 0 < *millis),
            silence_millis: settings.silence_millis,
        })
    }

    /// The rows of a table, with its columns.
    pub(in crate::plan) fn scan(&self, at: usize) -> Plan {
        let Scan { values, watermark, .. } = &self.scans[at];
        let mut columns = values.clone();
        let watermark = watermark.as_ref().filter(|_| self.has_event_time.get());
        if watermark.is_none() {
            columns.pop();
        }
        let input = Box::new(Plan::Relation(at));
        let plan = Plan::Project { input, columns, time: None };
        match watermark {
            None => plan,
            Some(settings) => Plan::Watermark { input: Box::new(plan), settings: settings.clone() },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_have_units() {
        let millis = |value: &str| {
            let span = sqlparser::tokenizer::Span::empty();
            super::millis(&TableOption { key: "k".into(), value: value.into(), span }).ok()
        };
        let found = ["5 s", "500ms", "2 min", "7", "1 h", "", "5 x", "s"].map(millis);
        let want =
            [Some(5_000), Some(500), Some(120_000), Some(7), Some(3_600_000), None, None, None];
        assert_eq!(found, want);
    }
}
