//! Applications of the dialect Query, which run a single query without end.

use analytics::{Member, PlannedQuery, QueryMode, QueryStream};
use model::UnixMillis;
use resource_rules::SpecError;
use resources::analytics_app::{RecordColumn, SqlApp, SqlInput};

use super::{
    App, AppErrors, app_input, error, read_format, read_outputs, read_type, reads_record_ids,
};
use crate::decoder::RecordDecoder;
use crate::progress::to_signed;

const UNSUPPORTED: &str =
    "is not supported with the dialect Query; remove it, or use the dialect Kinesis";

pub(super) fn app(sql: &SqlApp, now: UnixMillis) -> Result<App, AppErrors> {
    if sql.reference_data_sources.iter().flatten().next().is_some() {
        return Err(vec![error("spec.sql.referenceDataSources", UNSUPPORTED)].into());
    }
    let field = |at: usize| format!("spec.sql.inputs[{at}]");
    let streams = sql.inputs.iter().enumerate().map(|(at, input)| stream(&field(at), input));
    let streams = streams.collect::<Result<_, SpecError>>().map_err(|wrong| vec![wrong])?;
    let PlannedQuery { application, schemas, .. } =
        PlannedQuery::new(&sql.code, streams, QueryMode::Application, to_signed(now))
            .map_err(|wrong| AppErrors::of_code(&wrong, &sql.code))?;
    let mut inputs = Vec::new();
    for (at, (input, schema)) in sql.inputs.iter().zip(schemas).enumerate() {
        let mut input = app_input(&field(at), input, schema, at..at + 1)?;
        input.decoder.get_or_insert(RecordDecoder::Query);
        inputs.push(input);
    }
    let (outputs, unused_outputs) = read_outputs(sql, &application, &inputs)?;
    let reads_record_ids = reads_record_ids(&sql.code, &outputs);
    Ok(App { application, inputs, outputs, unused_outputs, tables: Vec::new(), reads_record_ids })
}

fn stream(field: &str, input: &SqlInput) -> Result<QueryStream, SpecError> {
    let schema = &input.schema;
    let row_path = schema.format.json.as_ref().and_then(|json| json.record_row_path.as_deref());
    if row_path.is_some_and(|path| path != "$") {
        return Err(error(format!("{field}.schema.format.json.recordRowPath"), UNSUPPORTED));
    }
    if input.parallelism.is_some_and(|count| count != 1) {
        return Err(error(format!("{field}.parallelism"), UNSUPPORTED));
    }
    let member = |(at, column): (usize, &RecordColumn)| {
        let mapping = column.mapping.clone().unwrap_or_else(|| match schema.format.csv {
            Some(_) => at.to_string(),
            None => format!("$['{}']", column.name),
        });
        let kind = read_type(&format!("{field}.schema.columns[{at}]"), column)?;
        Ok(Member::new(column.name.clone(), mapping, kind))
    };
    let name = input.stream.as_ref().map(|it| &it.name);
    let name = name.or(input.delivery_stream.as_ref().map(|it| &it.name));
    Ok(QueryStream {
        name: name.cloned().unwrap_or_default(),
        alias: Some(format!("{}_001", input.name_prefix)),
        format: read_format(schema),
        members: schema.columns.iter().enumerate().map(member).collect::<Result<_, SpecError>>()?,
        is_complete: false,
        warnings: Vec::new(),
    })
}
