//! Applications in Flink SQL, whose tables name their streams.

use std::sync::Arc;

use analytics::{
    FlinkApplication, InputSchema, Relation, SinkConnector, TableSink, TableSource, plan_flink,
};
use model::{StreamName, UnixMillis};
use resource_rules::SpecError;
use resources::analytics_app::SqlApp;

use super::{App, AppErrors, AppInput, AppOutput, error, read_outputs, reads_record_ids};
use crate::output::Destination;
use crate::source::InputSource;

/// Plans an application. `tables` are the schemas of the reference tables.
pub(super) fn app(
    sql: &SqlApp,
    tables: Vec<InputSchema>,
    relations: Vec<Relation>,
    now: UnixMillis,
) -> Result<App, AppErrors> {
    if !sql.inputs.is_empty() {
        let what = "is not empty; with dialect Flink, CREATE TABLE in the code names the streams";
        return Err(vec![error("spec.sql.inputs", what)].into());
    }
    let now = i64::try_from(now.0).unwrap_or(i64::MAX);
    let mut planned = plan_flink(&sql.code, relations, now)
        .map_err(|wrong| AppErrors::of_code(&wrong, &sql.code))?;
    planned.skip_unused_texts(|table| sql.outputs.iter().flatten().any(|it| it.name == table));
    let FlinkApplication { application, sources, sinks } = planned;
    let input = |(at, source): (usize, TableSource)| {
        let TableSource { name, stream, from_oldest, schema } = source;
        let stream = stream.parse::<StreamName>();
        let stream = stream.map_err(|wrong| error("spec.sql.code", format!("{name}: {wrong}")))?;
        let (source, schema) = (InputSource::Stream(stream), Arc::new(schema));
        Ok(AppInput {
            name_prefix: name,
            source,
            schema,
            decoder: None,
            targets: at..at + 1,
            from_oldest,
        })
    };
    let inputs = sources.into_iter().enumerate().map(input);
    let inputs =
        inputs.collect::<Result<Vec<AppInput>, SpecError>>().map_err(|wrong| vec![wrong])?;
    let (mut outputs, unused_outputs) = read_outputs(sql, &application, &inputs)?;
    for sink in sinks {
        for output in outputs.iter_mut().filter(|output| output.relation.name == sink.name) {
            output.writer = Some(sink.writer.clone());
            if let Some(clause) = &sink.changing_clause {
                check_takes_changes(output, &sink, clause)?;
                output.key = sink.key.clone();
            }
        }
        let destination = match sink.connector {
            Some(SinkConnector::Stream(name)) => Destination::Stream(name),
            Some(SinkConnector::DeliveryStream(name)) => Destination::DeliveryStream(name),
            None if outputs.iter().any(|output| output.relation.name == sink.name) => continue,
            None => {
                let what = format!(
                    "the table {} has no connector; write WITH ('connector' = 'kinesis', 'stream' = …), or add an output",
                    sink.name
                );
                return Err(vec![error("spec.sql.outputs", what)].into());
            }
        };
        if inputs.iter().any(|input| destination.is(&input.source)) {
            let what = format!("the table {} writes to a stream that the code reads", sink.name);
            return Err(vec![error("spec.sql.code", what)].into());
        }
        let relation = application.streams().find(|relation| relation.name == sink.name).cloned();
        outputs.extend(relation.map(|relation| AppOutput {
            relation,
            destination,
            format: sink.format,
            key: sink.key,
            writer: Some(sink.writer),
        }));
    }
    let reads_record_ids = reads_record_ids(&sql.code, &outputs);
    Ok(App { application, inputs, outputs, unused_outputs, tables, reads_record_ids })
}

/// Refuses an output of the resource that cannot take the retractions of its table.
fn check_takes_changes(
    output: &AppOutput,
    sink: &TableSink,
    clause: &str,
) -> Result<(), Vec<SpecError>> {
    let advice = match output.destination {
        Destination::Function(_) => {
            "a function can get its records in any order; write to a stream"
        }
        _ if !sink.writer.is_changelog => {
            "the output can only append; write WITH ('format' = 'debezium-json') for the table"
        }
        _ => return Ok(()),
    };
    Err(vec![error(
        "spec.sql.outputs",
        format!("{}: the results of {clause} change, and {advice}", sink.name),
    )])
}
