//! `CREATE TABLE`: the stream of a table, its columns and its event time.

use std::collections::BTreeMap;

use sqlparser::ast::DataType;

use super::cast::{inner_time_form, time_form, type_of_flink};
use super::options::{Settings, TableOptions};
use super::{PartitionKey, SinkConnector, TableSink, TableSource, TimeMode, column};
use crate::error::{NEEDS_FLINK, SqlError};
use crate::expression::Expression;
use crate::input::{FlinkRules, InputColumn, InputSchema};
use crate::operator::watermark::WatermarkSettings;
use crate::output::{Member, OutputFormat, TableWriter};
use crate::plan::bind::Binder;
use crate::plan::operation::convert;
use crate::plan::scope::{ColumnRole, KeyPart, Scope, ScopeColumn, ScopeSource};
use crate::plan::{Catalog, Plan};
use crate::relation::{Column, Relation};
use crate::sql::Name;
use crate::sql::flink::{ColumnContent, Table, Watermark};
use crate::types::{STRING_LENGTH, Type};
use crate::zone::Zone;

/// The hidden column with the time at which the record arrived.
pub(super) const ARRIVAL: &str = "CURRENT_TIMESTAMP";

/// Reads a table.
pub(in crate::plan) struct Scan {
    /// With the roles for processing by event time.
    columns: Vec<ScopeColumn>,
    /// Their values, for the columns of the relation. The shard follows them.
    values: Vec<Expression>,
    watermark: Option<WatermarkSettings>,
}

impl Scan {
    pub(super) fn has_watermark(&self) -> bool {
        self.watermark.is_some()
    }
}

pub(super) fn has_stream(table: &Table) -> bool {
    table.options.iter().any(|it| it.key == "connector" && it.value.starts_with("kinesis"))
}

/// The name of the table's stream.
fn stream(table: &Table, options: &TableOptions<'_>) -> Result<String, SqlError> {
    let name = options.stream.rsplit_once("stream/").map_or(options.stream, |(_, name)| name);
    match name.is_empty() {
        false => Ok(name.to_owned()),
        true => Err(SqlError::new(format!("the table {} has no stream", table.name.text))
            .at(table.name.span)
            .hint("Write WITH ('connector' = 'kinesis', 'stream' = 'name')")),
    }
}

fn unknown_connector(table: &Table, options: &TableOptions<'_>) -> SqlError {
    let (what, span) = match options.connector {
        Some(option) => (format!("the connector {:?} is not supported", option.value), option.span),
        None => (format!("the table {} has no connector", table.name.text), table.name.span),
    };
    let error = SqlError::new(what).at(span);
    error.hint("Write 'connector' = 'kinesis' and 'stream' = the name of a stream. For a lookup, add a table of this name to referenceDataSources of the resource")
}

/// The type of a column that the format of its table can have.
fn stored_type(
    written: &DataType,
    options: &TableOptions<'_>,
    zone: Option<&Zone>,
) -> Result<Type, SqlError> {
    fn check(kind: &Type, is_csv: bool, depth: usize) -> Result<(), SqlError> {
        match kind {
            Type::Array(_) if is_csv && depth == 0 => {}
            kind if is_csv && kind.is_nested() => {
                return Err(SqlError::new(
                    "CSV cannot have a MAP, nor a nested value within an ARRAY",
                )
                .hint("Write 'format' = 'json'"));
            }
            Type::Map(entry) if !entry[0].is_text() => {
                return Err(SqlError::new("in JSON and Avro, the keys of a MAP must be texts"));
            }
            _ => {}
        }
        kind.parts().into_iter().flatten().try_for_each(|part| check(part, is_csv, depth + 1))
    }
    let kind = type_of_flink(written, zone)?;
    // Test cases have tables without a connector, whose rows do not become records.
    if options.connector.is_some() {
        check(&kind, options.format == OutputFormat::Csv, 0)?;
    }
    Ok(kind)
}

/// Checks the types of the columns in the records of a table.
fn check_raw(table: &Table, options: &TableOptions<'_>, kinds: &[&Type]) -> Result<(), SqlError> {
    let fits = matches!(kinds, [kind] if kind.is_text() || matches!(kind, Type::Binary(_)));
    if fits || !options.of_format.is_raw {
        return Ok(());
    }
    let message =
        format!("the table {} has the format raw, and so needs one column", table.name.text);
    Err(SqlError::new(message).at(table.name.span).hint("Its type is STRING or BYTES"))
}

/// Flink's formats do not look at the length of a type.
fn without_length(kind: Type) -> Type {
    match kind {
        Type::Char(_) | Type::Varchar(_) => Type::Varchar(STRING_LENGTH),
        Type::Binary(_) => Type::Binary(STRING_LENGTH),
        kind => kind,
    }
}

/// The stream and the schema of a table that queries read.
pub(super) fn source(
    table: &Table,
    options: &TableOptions<'_>,
    notes: &mut Vec<String>,
) -> Result<TableSource, SqlError> {
    if !has_stream(table) {
        return Err(unknown_connector(table, options));
    }
    if options.is_changelog {
        let message = format!(
            "the table {} has the format debezium-json, which queries cannot read",
            table.name.text
        );
        return Err(SqlError::new(message).at(table.name.span).hint(NEEDS_FLINK));
    }
    let (mut columns, mut outermost) = (Vec::new(), Vec::new());
    for column in &table.columns {
        let ColumnContent::Record { path, kind, .. } = &column.content else { continue };
        let name = column.name.text.clone();
        if time_form(kind).is_some_and(|form| 3 < form.precision) {
            let table = &table.name.text;
            notes.push(format!("the column {name} of the table {table} keeps only milliseconds"));
        }
        // Records have instants in UTC.
        let kind = without_length(
            stored_type(kind, options, None).map_err(|error| error.at(column.name.span))?,
        );
        outermost.push(&path[0]);
        let path = path.iter().map(|name| format!("['{name}']")).collect::<String>();
        columns.push(InputColumn { name, kind, path: Some(format!("${path}")) });
    }
    check_raw(table, options, &Vec::from_iter(columns.iter().map(|it| &it.kind)))?;
    let field_widths = outermost.chunk_by(|one, next| one == next).map(<[_]>::len).collect();
    let rules = FlinkRules { options: options.of_format.clone(), field_widths };
    let schema = InputSchema::of_flink(options.format, columns, rules);
    let schema = schema.map_err(|error| SqlError::new(error.to_string()).at(table.name.span))?;
    let (name, stream) = (table.name.text.clone(), stream(table, options)?);
    Ok(TableSource { name, stream, from_oldest: options.from_oldest, schema })
}

/// The destination and the columns of a table that queries write.
pub(super) fn sink(
    table: &Table,
    options: &TableOptions<'_>,
    settings: &Settings,
) -> Result<(TableSink, Relation), SqlError> {
    let connector = match options.connector.map(|option| option.value.as_str()) {
        None => None,
        Some("firehose") => {
            let name = options.delivery_stream.ok_or_else(|| {
                SqlError::new(format!("the table {} has no delivery stream", table.name.text))
                    .at(table.name.span)
                    .hint("Write 'delivery-stream' = 'name'")
            })?;
            Some(SinkConnector::DeliveryStream(name.to_owned()))
        }
        Some(name) if name.starts_with("kinesis") => {
            Some(SinkConnector::Stream(stream(table, options)?))
        }
        Some(_) => return Err(unknown_connector(table, options)),
    };
    let (mut columns, mut members) = (Vec::<Column>::new(), Vec::new());
    for it in &table.columns {
        let ColumnContent::Record { path, kind, is_required, .. } = &it.content else { continue };
        Member::add(&mut members, path, columns.len(), inner_time_form(kind).unwrap_or_default());
        let kind = stored_type(kind, options, settings.zone.as_ref())
            .map_err(|error| error.at(it.name.span))?;
        let kind = if settings.fits_texts || kind.is_text() { kind } else { without_length(kind) };
        // No record stands for NULL.
        columns.push(column(&it.name.text, kind, *is_required || options.of_format.is_raw));
    }
    check_raw(table, options, &Vec::from_iter(columns.iter().map(|it| &it.kind)))?;
    let position = |name: &Name| {
        let at = columns.iter().position(|column| column.name == name.text);
        let message = format!("the table {} has no column {}", table.name.text, name.text);
        at.ok_or_else(|| SqlError::new(message).at(name.span))
    };
    let key = match table.partition.iter().map(position).collect::<Result<Vec<_>, SqlError>>()? {
        positions if !positions.is_empty() => {
            PartitionKey::Columns { positions, delimiter: options.key_delimiter.to_owned() }
        }
        _ if options.has_fixed_key => PartitionKey::Fixed,
        _ => PartitionKey::Id,
    };
    let ends_lines = !matches!(connector, Some(SinkConnector::Stream(_)));
    let writer = TableWriter {
        options: options.of_format.clone(),
        members,
        ends_lines,
        is_changelog: options.is_changelog,
    };
    let name = table.name.text.clone();
    let sink = TableSink {
        name: name.clone(),
        connector,
        key,
        format: options.format,
        writer,
        changing_clause: None,
    };
    Ok((sink, Relation { name, columns }))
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
        let mut metadata_values = BTreeMap::new();
        let type_of = |written| type_of_flink(written, self.zone.as_ref());
        // Calculated columns can use all others.
        let mut scope = ScopeSource::new(None, relation.columns.clone(), 0);
        for column in &table.columns {
            if let ColumnContent::Record { kind, .. } = &column.content
                && let Some(known) =
                    scope.columns.iter_mut().find(|it| it.column.name == column.name.text)
            {
                known.column.kind = without_length(type_of(kind)?);
            }
            if let ColumnContent::Metadata { key, kind } = &column.content {
                let known = metadata(key).ok_or_else(|| {
                    SqlError::new(format!("records have no metadata {key:?}"))
                        .at(column.name.span)
                        .hint("The keys are timestamp, shard-id, sequence-number and partition-key")
                })?;
                let (mut value, kind) = (find(known), type_of(kind)?);
                if kind.arrow() != value.kind.arrow() {
                    let message = format!(
                        "the metadata column {} must be of type {}",
                        column.name.text, value.kind
                    );
                    return Err(SqlError::new(message).at(column.name.span));
                }
                if kind.is_timestamp() {
                    value = convert(self.as_instant(value), &kind);
                }
                metadata_values.insert(&column.name.text, value.clone());
                let named = Column::new(&column.name.text, value.kind.clone());
                scope.columns.push(ScopeColumn { origin: Some(value), ..named.into() });
            }
        }
        let scope = Scope { dialect: self.dialect, sources: vec![scope] };
        let role_of_arrival =
            if table.watermark.is_none() { ColumnRole::Time } else { ColumnRole::OtherTime };
        let (mut columns, mut values) = (Vec::<ScopeColumn>::new(), Vec::new());
        for it in &table.columns {
            let name = &it.name;
            if columns.iter().any(|known| known.column.name == name.text) {
                let message = format!("the column {} exists twice", name.text);
                return Err(SqlError::new(message).at(name.span));
            }
            let value = match &it.content {
                ColumnContent::Record { kind, .. } => match type_of(kind)? {
                    Type::Char(length) | Type::Varchar(length) => {
                        Expression { kind: Type::Varchar(length), ..find(&name.text) }
                    }
                    kind => Expression { kind: without_length(kind), ..find(&name.text) },
                },
                ColumnContent::Metadata { .. } => metadata_values[&name.text].clone(),
                ColumnContent::Computed(code) => {
                    Binder::new(self, &scope, &[]).only(code, "a column")?
                }
            };
            let is_arrival = value.node == crate::expression::Node::Rowtime;
            let role = if is_arrival { role_of_arrival } else { ColumnRole::Value };
            let column = Column::new(&name.text, value.kind.clone());
            let position = table.primary_key.iter().position(|it| it.text == name.text);
            let key_part =
                position.map(|position| KeyPart { position, count: table.primary_key.len() });
            columns.push(ScopeColumn { role, key_part, ..column.into() });
            values.push(value);
        }
        let watermark = match &table.watermark {
            None => None,
            Some(watermark) => Some(self.watermark(table, watermark, &mut columns, settings)?),
        };
        let arrival = Column { is_hidden: true, ..Column::new(ARRIVAL, self.instant_type()) };
        columns.push(ScopeColumn { role: role_of_arrival, ..arrival.into() });
        values.extend([self.as_instant(Expression::rowtime()), find("SHARD_ID")]);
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
        if !kind.is_timestamp() {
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
        if value.kind != columns[time].column.kind {
            return Err(SqlError::new(format!(
                "a watermark must be a {}",
                columns[time].column.kind
            ))
            .at(column.span)
            .hint(format!("Write {0} - INTERVAL '5' SECOND", column.text)));
        }
        Ok(WatermarkSettings {
            input: self.scans.len(),
            time,
            value,
            idle_millis: Some(settings.idle_millis).filter(|millis| 0 < *millis),
            silence_millis: settings.silence_millis,
        })
    }

    /// The rows of a table, and their columns.
    pub(in crate::plan) fn scan(&self, scan: &Scan, at: usize) -> (Plan, Vec<ScopeColumn>) {
        let (mut columns, mut values) = (scan.columns.clone(), scan.values.clone());
        let is_by_arrival = self.time_mode.get() == TimeMode::Arrival;
        for column in columns.iter_mut().filter(|_| is_by_arrival && scan.watermark.is_some()) {
            column.role = match column.role {
                ColumnRole::Time => ColumnRole::OtherTime,
                ColumnRole::OtherTime => ColumnRole::Time,
                role => role,
            };
        }
        let watermark =
            scan.watermark.clone().filter(|_| self.has_event_time.get() && !is_by_arrival);
        if watermark.is_none() {
            values.pop();
        }
        let plan =
            Plan::Project { input: Box::new(Plan::Relation(at)), columns: values, time: None };
        match watermark {
            None => (plan, columns),
            Some(settings) => (Plan::Watermark { input: Box::new(plan), settings }, columns),
        }
    }
}
