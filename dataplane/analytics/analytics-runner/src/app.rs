//! Reads the settings of an application, and plans its code.

mod check;
mod flink;
mod outline;
mod query;

use std::ops::Range;
use std::sync::Arc;

use analytics::{
    Application, ERROR_STREAM, Format, InputColumn, InputSchema, OutputFormat, ParseTypeError,
    PartitionKey, Relation, SqlError, TableWriter, Type, error_stream, plan,
};
use model::{StreamName, UnixMillis};
use resource_rules::SpecError;
use resources::analytics_app::{
    InputStartingPosition, RecordColumn, RecordSchema, SqlApp, SqlDialect, SqlInput, SqlOutput,
};

pub(crate) use self::check::{Stage, check_app};
pub use self::check::{table_warnings, warnings};
pub(crate) use self::outline::outline;
pub use self::outline::{Endpoint, Outline};
use crate::avro::AvroSchema;
use crate::decoder::RecordDecoder;
use crate::output::Destination;
use crate::source::InputSource;

/// An application that can run.
pub(crate) struct App {
    pub(crate) application: Application,
    pub(crate) inputs: Vec<AppInput>,
    pub(crate) outputs: Vec<AppOutput>,
    /// An error for each output whose stream the code does not have. The application runs without these.
    pub(crate) unused_outputs: Vec<SpecError>,
    /// The schemas of the reference tables.
    pub(crate) tables: Vec<InputSchema>,
    /// False if the columns with the partition key and the sequence number can stay empty, which saves time and state.
    pub(crate) reads_record_ids: bool,
}

pub(crate) struct AppInput {
    pub(crate) name_prefix: String,
    pub(crate) source: InputSource,
    pub(crate) schema: Arc<InputSchema>,
    /// Converts the records before the schema reads them.
    pub(crate) decoder: Option<RecordDecoder>,
    /// The streams of the application over which the shards are distributed.
    pub(crate) targets: Range<usize>,
    /// True to begin with the oldest record, and false to begin with the first one after the start.
    pub(crate) from_oldest: bool,
}

pub(crate) struct AppOutput {
    pub(crate) relation: Relation,
    pub(crate) destination: Destination,
    pub(crate) format: OutputFormat,
    pub(crate) key: PartitionKey,
    /// For a table that Flink SQL writes.
    pub(crate) writer: Option<TableWriter>,
}

/// Why an application cannot run.
#[derive(Debug)]
pub(crate) struct AppErrors {
    pub(crate) errors: Vec<SpecError>,
    /// True if another reference table can mend the code.
    pub(crate) is_missing_table: bool,
}

impl AppErrors {
    fn of_code(wrong: &SqlError, code: &str) -> AppErrors {
        let errors = vec![error("spec.sql.code", format!("in the code, {}", wrong.explain(code)))];
        AppErrors { errors, is_missing_table: wrong.is_missing_table() }
    }
}

impl From<Vec<SpecError>> for AppErrors {
    fn from(errors: Vec<SpecError>) -> AppErrors {
        AppErrors { errors, is_missing_table: false }
    }
}

/// The errors in one message.
pub(crate) fn joined(errors: &[SpecError]) -> String {
    errors.iter().map(ToString::to_string).collect::<Vec<String>>().join("; ")
}

impl App {
    /// Plans an application whose resource is valid. `now` is the value of `CURRENT_TIMESTAMP`.
    /// Returns all errors in the settings, or the first one in the code.
    pub(crate) fn new(sql: &SqlApp, now: UnixMillis) -> Result<App, AppErrors> {
        let mut errors = Vec::new();
        let (mut tables, mut table_relations) = (Vec::new(), Vec::new());
        for (at, source) in sql.reference_data_sources.iter().flatten().enumerate() {
            let field = format!("spec.sql.referenceDataSources[{at}]");
            match read_schema(&format!("{field}.schema"), &source.schema) {
                Ok(schema) => {
                    table_relations.push(schema.table(&source.table_name));
                    tables.push(schema);
                }
                Err(found) => errors.extend(found),
            }
        }
        if sql.dialect == Some(SqlDialect::Flink) && errors.is_empty() {
            return flink::app(sql, tables, table_relations, now);
        }
        if sql.dialect == Some(SqlDialect::Query) {
            return query::app(sql, now);
        }
        let (mut inputs, mut relations) = (Vec::new(), Vec::new());
        for (at, input) in sql.inputs.iter().enumerate() {
            let field = format!("spec.sql.inputs[{at}]");
            match read_input(&field, input, &mut relations) {
                Ok(input) => inputs.push(input),
                Err(found) => errors.extend(found),
            }
        }
        if !errors.is_empty() {
            return Err(errors.into());
        }
        let now = i64::try_from(now.0).unwrap_or(i64::MAX);
        let application = plan(&sql.code, relations, table_relations, now)
            .map_err(|wrong| AppErrors::of_code(&wrong, &sql.code))?;
        let (outputs, unused_outputs) = read_outputs(sql, &application, &inputs)?;
        let reads_record_ids = reads_record_ids(&sql.code, &outputs);
        Ok(App { application, inputs, outputs, unused_outputs, tables, reads_record_ids })
    }
}

/// `*` leaves these columns out, so code that reads them has their names. An input that is an output has all its columns.
fn reads_record_ids(code: &str, outputs: &[AppOutput]) -> bool {
    let code = code.to_uppercase().replace('-', "_");
    let is_input = |output: &AppOutput| output.relation.columns.iter().any(|it| it.is_hidden);
    code.contains("PARTITION_KEY")
        || code.contains("SEQUENCE_NUMBER")
        || outputs.iter().any(is_input)
}

/// Returns the outputs, and an error for each one whose stream the code does not have.
fn read_outputs(
    sql: &SqlApp,
    application: &Application,
    inputs: &[AppInput],
) -> Result<(Vec<AppOutput>, Vec<SpecError>), Vec<SpecError>> {
    let (mut outputs, mut unused, mut errors) = (Vec::new(), Vec::new(), Vec::new());
    for (at, output) in sql.outputs.iter().flatten().enumerate() {
        let field = format!("spec.sql.outputs[{at}]");
        match (destination(output), relation(&output.name, application)) {
            (None, _) => {
                errors.push(error(field, "nothing is set; set stream, deliveryStream or lambda"))
            }
            (Some(destination), _) if inputs.iter().any(|input| destination.is(&input.source)) => {
                let what = "is also an input; the application would read its own results";
                errors.push(error(field, what));
            }
            (_, Err(what)) => unused.push(error(format!("{field}.name"), what)),
            (Some(destination), Ok(relation)) => {
                let format = match output.format {
                    Some(resources::analytics_app::OutputFormat::Csv) => OutputFormat::Csv,
                    _ => OutputFormat::Json,
                };
                outputs.push(AppOutput {
                    relation,
                    destination,
                    format,
                    key: PartitionKey::Id,
                    writer: None,
                });
            }
        }
    }
    if errors.is_empty() { Ok((outputs, unused)) } else { Err(errors) }
}

fn error(field: impl Into<String>, what: impl Into<String>) -> SpecError {
    SpecError { field: field.into().into(), what: what.into() }
}

/// Reads the settings of an input, and adds its streams to those of the application.
fn read_input(
    field: &str,
    input: &SqlInput,
    relations: &mut Vec<Relation>,
) -> Result<AppInput, Vec<SpecError>> {
    let schema = read_schema(&format!("{field}.schema"), &input.schema)?;
    let first = relations.len();
    let count = input.parallelism.unwrap_or(1);
    let names = (1..=count).map(|number| format!("{}_{number:03}", input.name_prefix));
    relations.extend(names.map(|name| schema.stream(&name)));
    app_input(field, input, schema, first..relations.len())
}

fn app_input(
    field: &str,
    input: &SqlInput,
    schema: InputSchema,
    targets: Range<usize>,
) -> Result<AppInput, Vec<SpecError>> {
    let name = |kind: &str, name: &str| {
        let name = name.parse::<StreamName>();
        name.map_err(|wrong| vec![error(format!("{field}.{kind}.name"), wrong.to_string())])
    };
    let source = match (&input.stream, &input.delivery_stream) {
        (Some(stream), _) => InputSource::Stream(name("stream", &stream.name)?),
        (_, Some(stream)) => InputSource::DeliveryStream(name("deliveryStream", &stream.name)?),
        _ => return Err(vec![error(field, "nothing is set; set stream or deliveryStream")]),
    };
    let avro = input.schema.format.avro.as_ref().map(|avro| AvroSchema::parse(&avro.schema));
    let avro = avro
        .transpose()
        .map_err(|wrong| vec![error(format!("{field}.schema.format.avro.schema"), wrong)])?;
    Ok(AppInput {
        name_prefix: input.name_prefix.clone(),
        source,
        schema: Arc::new(schema),
        decoder: avro.map(|schema| RecordDecoder::Avro(Box::new(schema))),
        targets,
        from_oldest: input.starting_position == Some(InputStartingPosition::TrimHorizon),
    })
}

fn read_schema(field: &str, schema: &RecordSchema) -> Result<InputSchema, Vec<SpecError>> {
    let json = schema.format.json.as_ref();
    let row_path = json.and_then(|json| json.record_row_path.as_deref());
    let column = |(at, column): (usize, &RecordColumn)| {
        let field = format!("{field}.columns[{at}]");
        let kind = read_type(&field, column)?;
        let path = match (&column.mapping, &schema.format.csv) {
            (None, Some(_)) => None,
            (None, None) => Some(format!("$['{}']", column.name)),
            (Some(path), None) => Some(path.clone()),
            (Some(position), Some(_)) if position.parse() == Ok(at) => None,
            (Some(_), Some(_)) => {
                let what =
                    format!("CSV columns are read in order; set mapping to {at}, or remove it");
                return Err(error(format!("{field}.mapping"), what));
            }
        };
        Ok(InputColumn { name: column.name.clone(), kind, path })
    };
    let columns = schema.columns.iter().enumerate().map(column);
    let columns = columns.collect::<Result<Vec<InputColumn>, SpecError>>();
    let columns = columns.map_err(|wrong| vec![wrong])?;
    InputSchema::with_row_path(read_format(schema), columns, row_path.unwrap_or("$"))
        .map_err(|wrong| vec![error(format!("{field}.columns"), wrong.to_string())])
}

fn read_format(schema: &RecordSchema) -> Format {
    schema.format.csv.as_ref().map_or(Format::Json, |csv| Format::Csv {
        column_delimiter: csv.record_column_delimiter.clone().unwrap_or_else(|| ",".to_owned()),
        row_delimiter: csv.record_row_delimiter.clone().unwrap_or_else(|| "\n".to_owned()),
    })
}

fn read_type(field: &str, column: &RecordColumn) -> Result<Type, SpecError> {
    column
        .sql_type
        .parse()
        .map_err(|wrong: ParseTypeError| error(format!("{field}.sqlType"), wrong.to_string()))
}

fn destination(output: &SqlOutput) -> Option<Destination> {
    match (&output.stream, &output.delivery_stream, &output.lambda) {
        (Some(stream), _, _) => Some(Destination::Stream(stream.name.clone())),
        (_, Some(stream), _) => Some(Destination::DeliveryStream(stream.name.clone())),
        (_, _, lambda) => lambda.clone().map(|lambda| Destination::Function(Box::new(lambda))),
    }
}

fn relation(name: &str, application: &Application) -> Result<Relation, String> {
    if name == ERROR_STREAM {
        return Ok(error_stream());
    }
    application.streams().find(|stream| stream.name == name).cloned().ok_or_else(|| {
        let names = application.streams().map(|stream| stream.name.as_str());
        let names = names.collect::<Vec<&str>>().join(", ");
        format!("the code has no stream {name:?}; use one of {names}, {ERROR_STREAM}")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn app(changes: &[(&str, &str)]) -> Result<App, String> {
        let mut yaml = r#"
code: |
  CREATE STREAM "COUNTS" ("page" VARCHAR(9), "n" BIGINT);
  CREATE PUMP "P" AS INSERT INTO "COUNTS" SELECT STREAM s."page", COUNT(*) FROM "IN_002" AS s
    GROUP BY s."page", STEP(s.ROWTIME BY INTERVAL '10' SECOND);
inputs:
  - {namePrefix: IN, stream: {name: clicks}, parallelism: 2,
     schema: {format: {json: {}}, columns: [{name: page, sqlType: VARCHAR(9)}]}}
outputs:
  - {name: COUNTS, stream: {name: counts}}
  - {name: error_stream, deliveryStream: {name: errors}, format: CSV}
"#
        .to_owned();
        for (old, new) in changes {
            assert!(yaml.contains(old), "{old}");
            yaml = yaml.replace(old, new);
        }
        let sql = serde_yaml::from_str(&yaml).unwrap();
        check_app(&sql, Stage::Starting, UnixMillis(0)).map_err(|errors| joined(&errors))?;
        Ok(App::new(&sql, UnixMillis(0)).unwrap())
    }

    #[test]
    fn streams_of_the_code_are_written_to_their_destinations() {
        let app = app(&[]).unwrap_or_else(|error| panic!("{error}"));
        assert_eq!(app.inputs[0].targets, 0..2);
        let outputs =
            app.outputs.iter().map(|output| (&*output.relation.name, &output.destination));
        let outputs: Vec<(&str, &Destination)> = outputs.collect();
        let want = [
            ("COUNTS", &Destination::Stream("counts".to_owned())),
            ("error_stream", &Destination::DeliveryStream("errors".to_owned())),
        ];
        assert_eq!(outputs, want);
    }

    const FLINK: &str = r#"
dialect: Flink
code: |
  CREATE TABLE clicks (page STRING, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '5' SECOND)
    WITH ('connector' = 'kinesis', 'stream' = 'clicks', 'scan.stream.initpos' = 'TRIM_HORIZON');
  CREATE TABLE counts (page STRING, n BIGINT) PARTITIONED BY (page) WITH ('connector' = 'kinesis', 'stream' = 'totals', 'format' = 'csv');
  CREATE TABLE pages (page STRING);
  INSERT INTO pages SELECT page FROM clicks;
  INSERT INTO counts SELECT page, COUNT(*) FROM TABLE(TUMBLE(TABLE clicks, DESCRIPTOR(ts), INTERVAL '1' MINUTE))
    GROUP BY page, window_start, window_end;
outputs: [{name: pages, deliveryStream: {name: lake}}, {name: error_stream, stream: {name: late}}]
"#;

    #[test]
    fn only_a_changelog_takes_results_that_change() {
        let app = |yaml: &str| {
            let planned = App::new(&serde_yaml::from_str(yaml).unwrap(), UnixMillis(0));
            planned.map_err(|errors| format!("{errors:?}"))
        };
        let plain = FLINK.replace(
            "SELECT page FROM clicks",
            "SELECT page FROM clicks GROUP BY page HAVING COUNT(*) < 9",
        );
        assert!(app(&plain).err().unwrap().contains("the output can only append"));
        let changelog = plain.replace(
            "pages (page STRING)",
            "pages (page STRING) WITH ('format' = 'debezium-json')",
        );
        let output = app(&changelog).unwrap().outputs.remove(0);
        assert!(matches!(output.key, PartitionKey::Columns { positions, .. } if positions == [0]));
        let function = "lambda: {functionArn: 'arn:aws:lambda:us-east-1:000000000000:function:f'}";
        let refused = app(&changelog.replace("deliveryStream: {name: lake}", function));
        assert!(refused.err().unwrap().contains("in any order"));
    }

    #[test]
    fn tables_of_flink_sql_name_their_streams() {
        let app = |yaml: &str| App::new(&serde_yaml::from_str(yaml).unwrap(), UnixMillis(0));
        let planned = app(FLINK).unwrap_or_else(|errors| panic!("{errors:?}"));
        assert!(matches!(&planned.inputs[..],
            [AppInput { source: InputSource::Stream(name), from_oldest: true, .. }] if name.as_str() == "clicks"));
        let outputs = planned.outputs.iter();
        let outputs = outputs
            .map(|it| (&*it.relation.name, it.destination.clone(), it.format, it.key.clone()));
        let mut outputs: Vec<_> = outputs.collect();
        outputs.sort_by_key(|(name, ..)| *name);
        let by_page = PartitionKey::Columns { positions: vec![0], delimiter: "|".to_owned() };
        let want = [
            ("counts", Destination::Stream("totals".to_owned()), OutputFormat::Csv, by_page),
            (
                "error_stream",
                Destination::Stream("late".to_owned()),
                OutputFormat::Json,
                PartitionKey::Id,
            ),
            (
                "pages",
                Destination::DeliveryStream("lake".to_owned()),
                OutputFormat::Json,
                PartitionKey::Id,
            ),
        ];
        assert_eq!(outputs, want);
        for (old, new, want) in [
            (
                "{name: pages, deliveryStream: {name: lake}}, ",
                "",
                "spec.sql.outputs: the table pages has no",
            ),
            (
                "'stream' = 'totals'",
                "'stream' = 'clicks'",
                "spec.sql.code: the table counts writes to",
            ),
            (
                "'connector' = 'kinesis', 'stream' = 'totals'",
                "'connector' = 'jdbc'",
                "spec.sql.code: in the code, line 3",
            ),
        ] {
            let errors = app(&FLINK.replace(old, new)).err().unwrap().errors;
            assert!(errors.iter().any(|error| error.to_string().starts_with(want)), "{errors:?}");
        }
    }

    #[test]
    fn a_table_that_is_read_keeps_all_values_if_it_is_an_output() {
        let read = |output: &str| {
            let yaml = FLINK.replace("(page STRING, ts", "(page STRING, name STRING, ts");
            let yaml = yaml.replace("name: error_stream", &format!("name: {output}"));
            let (start, end) =
                (yaml.find("  INSERT INTO counts").unwrap(), yaml.find("outputs:").unwrap());
            let sql = serde_yaml::from_str(&[&yaml[..start], &yaml[end..]].concat());
            let app = App::new(&sql.unwrap(), UnixMillis(0))
                .unwrap_or_else(|errors| panic!("{errors:?}"));
            let record = analytics::Record { data: br#"{"name":"Ada"}"#, ..Default::default() };
            let schema = &app.inputs[0].schema;
            let name = schema.read(&[record]).0.texts(&schema.table("clicks"), 0).remove(1);
            (name.unwrap(), app.reads_record_ids)
        };
        assert_eq!(read("clicks"), ("Ada".to_owned(), true));
        assert_eq!(read("error_stream"), (String::new(), false));
    }

    #[test]
    fn errors_name_the_field() {
        let check = |old: &str, new: &str, want: &str| match app(&[(old, new)]) {
            Ok(_) => panic!("{new} is accepted"),
            Err(found) => assert!(found.starts_with(want), "{found}"),
        };
        check(
            "COUNT(*)",
            "COUNT(x)",
            "spec.sql.code: in the code, line 2, column 71: there is no column X",
        );
        check(
            "sqlType: VARCHAR(9)",
            "sqlType: TEXTS",
            "spec.sql.inputs[0].schema.columns[0].sqlType: \"TEXTS\" is not a type",
        );
        check(
            "{name: COUNTS,",
            "{name: counts,",
            "spec.sql.outputs[0].name: the code has no stream \"counts\"; use one of IN_001, IN_002, COUNTS",
        );
        check(
            "{json: {}}",
            "{json: {recordRowPath: $..a}}",
            "spec.sql.inputs[0].schema.columns: the row path \"$..a\"",
        );
        check(
            "stream: {name: counts}",
            "stream: {name: clicks}",
            "spec.sql.outputs[0]: is also an input",
        );
    }
}
