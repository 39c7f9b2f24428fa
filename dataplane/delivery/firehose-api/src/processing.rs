//! Processing of records before delivery: converts between AWS's list of processors and the resource.
//!
//! The order of processors in a request has no effect: Leat always uses that of the resource. For Iceberg
//! destinations, AWS's processor `MetadataExtraction` determines the table of a record.

use std::collections::BTreeMap;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, Each, Nested, OneOf, shapes};
use resource_rules::delivery::{
    ProcessingSettings, TransformCalls, TransformFunction, TransformSettings,
};
use resources::delivery_stream::{
    Deaggregation, Decompression, IcebergRouting, LambdaTransform, MetadataExtraction, Processing,
    Transform,
};
use serde_json::Value;

use crate::draft::{DescribedStream, Draft, enum_name, set_enum};
use crate::errors::invalid_argument;
use crate::texts::PARAMETER;

const MEMBER: &str = "ProcessingConfiguration";
/// The processing that a disabled configuration had. It can contain settings that the AWS API does not have.
const DISABLED: &str = "ProcessingConfiguration.Disabled";
const ROLE_MEMBER: &str = "ProcessingConfiguration.RoleArn";
const ROUTED: [&str; 3] = ["destinationDatabaseName", "destinationTableName", "operation"];
/// AWS accepts these processors twice, and ignores their unknown parameters.
const LENIENT: [&str; 3] = ["AppendDelimiterToRecord", "Decompression", "CloudWatchLogProcessing"];
/// AWS appends a line feed whatever the delimiter is, so definitions that mean one have many spellings.
const LINE_FEEDS: [&str; 4] = ["Cg==", "XG4=", r"\\n", r#""\n""#];

shapes! {
    ProcessingConfiguration {
        Enabled: bool, Never, Anything;
        Processors: Vec<Processor>, Never, Each(Nested);
    }

    Processor {
        Type: String, Always, OneOf(&[
            "RecordDeAggregation", "Decompression", "CloudWatchLogProcessing", "Lambda",
            "MetadataExtraction", "AppendDelimiterToRecord",
        ]);
        Parameters: Vec<ProcessorParameter>, Never, Each(Nested);
    }

    ProcessorParameter {
        ParameterName: String, Always, OneOf(&[
            "LambdaArn", "NumberOfRetries", "MetadataExtractionQuery", "JsonParsingEngine",
            "RoleArn", "BufferSizeInMBs", "BufferIntervalInSeconds", "SubRecordType", "Delimiter",
            "CompressionFormat", "DataMessageExtraction",
        ]);
        ParameterValue: String, Always, PARAMETER;
    }
}

/// The parameters of one processor. Each is removed when it is read, so that [`finish`](Self::finish) finds unsupported
/// ones.
struct Parameters<'a> {
    processor: &'a str,
    values: BTreeMap<&'a str, &'a String>,
}

impl<'a> Parameters<'a> {
    fn of(processor: &'a Processor) -> Result<Parameters<'a>, ApiError> {
        let kind = processor.Type.as_deref().unwrap_or_default();
        let mut values = BTreeMap::new();
        for parameter in processor.Parameters.iter().flatten() {
            let name = parameter.ParameterName.as_deref().unwrap_or_default();
            let Some(value) = &parameter.ParameterValue else { continue };
            if values.insert(name, value).is_some() && !LENIENT.contains(&kind) {
                let what = format!("ProcessorParameter {name} is given twice for {kind}.");
                return Err(invalid_argument(what));
            }
        }
        Ok(Parameters { processor: kind, values })
    }

    fn take(&mut self, name: &str) -> Option<&'a String> {
        self.values.remove(name)
    }

    fn take_in_capitals(&mut self, name: &str) -> Option<String> {
        self.take(name).map(|value| value.to_ascii_uppercase())
    }

    fn required(&mut self, name: &str) -> Result<String, ApiError> {
        let what = || format!("ProcessorParameter {name} is required for {}.", self.processor);
        self.values.remove(name).cloned().ok_or_else(|| invalid_argument(what()))
    }

    fn parsed<T: std::str::FromStr>(&mut self, name: &str) -> Result<Option<T>, ApiError> {
        let Some(text) = self.values.remove(name) else { return Ok(None) };
        let what = || format!("ProcessorParameter {name} of {} is {text}.", self.processor);
        text.trim().to_ascii_lowercase().parse().map(Some).map_err(|_| invalid_argument(what()))
    }

    fn finish(self) -> Result<(), ApiError> {
        match self.values.first_key_value() {
            None => Ok(()),
            Some((name, _)) if LENIENT.contains(&self.processor) => {
                tracing::warn!("ProcessorParameter {name} has no effect for {}", self.processor);
                Ok(())
            }
            Some((name, _)) => Err(invalid_argument(format!(
                "ProcessorParameter {name} is not supported for {}.",
                self.processor
            ))),
        }
    }
}

impl ProcessingConfiguration {
    pub(crate) fn apply(
        given: Option<&ProcessingConfiguration>,
        draft: &mut Draft<'_>,
    ) -> Result<(), ApiError> {
        let Some(given) = given else { return Ok(()) };
        let described: ProcessingConfiguration = draft.before(MEMBER).unwrap_or_default();
        let configuration = &ProcessingConfiguration {
            Enabled: given.Enabled.or(described.Enabled),
            Processors: given.Processors.clone().or(described.Processors),
        };
        draft.set_merged(MEMBER, configuration);
        let before = draft.spec().processing.take().or_else(|| draft.take_aws_only(DISABLED));
        if let Some(iceberg) = &mut draft.spec().destination.iceberg {
            iceberg.routing = None;
        }
        if configuration.Enabled != Some(true) {
            // A disabled configuration has no effect, but DescribeDeliveryStream returns it.
            draft.set_aws_only(MEMBER, Some(configuration));
            draft.set_aws_only(DISABLED, before.as_ref());
            return Ok(());
        }
        draft.remove_aws_only(MEMBER);
        draft.remove_aws_only(DISABLED);
        let before = before.unwrap_or_default();
        let mut processing = Processing::default();
        let mut seen = Vec::new();
        for processor in configuration.Processors.iter().flatten() {
            let parameters = Parameters::of(processor)?;
            if seen.contains(&parameters.processor) && !LENIENT.contains(&parameters.processor) {
                let what = format!("Processor {} is given twice.", parameters.processor);
                return Err(invalid_argument(what));
            }
            seen.push(parameters.processor);
            apply_processor(parameters, &before, &mut processing, draft)?;
        }
        // The AWS API does not have transforms by programs. They stay unless the request sets a Lambda function.
        let programs = before.transform.filter(|transform| transform.lambda.is_none());
        processing.transform = processing.transform.or(programs);
        draft.spec().processing = Some(processing);
        Ok(())
    }

    pub(crate) fn describe(described: &DescribedStream<'_>) -> Option<ProcessingConfiguration> {
        let iceberg = described.spec().destination.iceberg.as_ref();
        let routing = iceberg.and_then(|iceberg| iceberg.routing.as_ref());
        let processing = described.spec().processing.as_ref();
        if processing.is_none() && routing.is_none() {
            return described.aws_only(MEMBER);
        }
        let mut processors = processing.map(|it| processors(it, described)).unwrap_or_default();
        processors.extend(routing.map(|routing| {
            let query = ("MetadataExtractionQuery", Some(query_of(routing)));
            let engine = ("JsonParsingEngine", Some("JQ-1.6".to_owned()));
            processor("MetadataExtraction", [query, engine])
        }));
        Some(ProcessingConfiguration { Enabled: Some(true), Processors: Some(processors) })
    }
}

fn apply_processor(
    mut parameters: Parameters<'_>,
    before: &Processing,
    processing: &mut Processing,
    draft: &mut Draft<'_>,
) -> Result<(), ApiError> {
    match parameters.processor {
        "Decompression" => {
            let mut decompression = Decompression::default();
            set_enum(
                &mut decompression.format,
                parameters.take_in_capitals("CompressionFormat").as_ref(),
            )?;
            processing.decompression = Some(decompression);
        }
        "CloudWatchLogProcessing" => {
            let extraction = parameters.parsed("DataMessageExtraction")?;
            processing.cloud_watch_log_extraction = Some(extraction.unwrap_or(false));
        }
        "RecordDeAggregation" => {
            let mut deaggregation = Deaggregation::default();
            let kind = parameters.required("SubRecordType")?.to_ascii_uppercase();
            set_enum(&mut deaggregation.sub_record_type, Some(&kind))?;
            deaggregation.delimiter =
                parameters.take("Delimiter").filter(|_| kind != "JSON").cloned();
            processing.deaggregation = Some(deaggregation);
        }
        "Lambda" => {
            let known = before.transform.as_ref().and_then(|transform| transform.lambda.clone());
            let lambda = LambdaTransform {
                function_arn: parameters.required("LambdaArn")?,
                buffering_size_mib: parameters.parsed("BufferSizeInMBs")?,
                interval_seconds: parameters.parsed("BufferIntervalInSeconds")?,
                retries: parameters.parsed("NumberOfRetries")?,
                ..known.unwrap_or_default()
            };
            draft.remove_aws_only(ROLE_MEMBER);
            draft.set_aws_only(ROLE_MEMBER, parameters.take("RoleArn"));
            processing.transform = Some(Transform { lambda: Some(lambda), ..Transform::default() });
        }
        "MetadataExtraction" => {
            let query = parameters.required("MetadataExtractionQuery")?;
            let mut engine = None;
            set_enum(&mut engine, parameters.take_in_capitals("JsonParsingEngine").as_ref())?;
            match &mut draft.spec().destination.iceberg {
                Some(iceberg) => iceberg.routing = Some(routing_of(&query)?),
                None => processing.metadata_extraction = Some(MetadataExtraction { query, engine }),
            }
        }
        _ => {
            let delimiter =
                parameters.take("Delimiter").filter(|text| !LINE_FEEDS.contains(&text.as_str()));
            processing.append_delimiter =
                Some(delimiter.map_or_else(|| "\n".to_owned(), |text| unescaped(text)));
        }
    }
    parameters.finish()
}

fn processor<const N: usize>(kind: &str, parameters: [(&str, Option<String>); N]) -> Processor {
    let parameters = parameters.into_iter().filter_map(|(name, value)| {
        let parameter = |value| ProcessorParameter {
            ParameterName: Some(name.to_owned()),
            ParameterValue: Some(value),
        };
        value.map(parameter)
    });
    Processor { Type: Some(kind.to_owned()), Parameters: Some(parameters.collect()) }
}

/// Describes the processing as AWS's list of processors, without transforms by programs, which AWS does not have.
fn processors(processing: &Processing, described: &DescribedStream<'_>) -> Vec<Processor> {
    let Processing {
        decompression,
        cloud_watch_log_extraction,
        deaggregation,
        transform,
        metadata_extraction,
        append_delimiter,
    } = processing;
    let decompression = decompression.as_ref().map(|it| {
        let format = enum_name(&it.format.unwrap_or_default());
        processor("Decompression", [("CompressionFormat", format)])
    });
    let extraction = cloud_watch_log_extraction.map(|on| {
        processor("CloudWatchLogProcessing", [("DataMessageExtraction", Some(on.to_string()))])
    });
    let deaggregation = deaggregation.as_ref().map(|it| {
        let kind = ("SubRecordType", enum_name(&it.sub_record_type.unwrap_or_default()));
        processor("RecordDeAggregation", [kind, ("Delimiter", it.delimiter.clone())])
    });
    let is_lambda = transform.as_ref().is_some_and(|transform| transform.lambda.is_some());
    let settings = ProcessingSettings::of(described.spec());
    let lambda = match settings.and_then(|settings| settings.transform) {
        Some(TransformSettings::Calls(calls)) if is_lambda => Some(lambda(&calls, described)),
        _ => None,
    };
    let extracted = metadata_extraction.as_ref().map(|it| {
        let engine = ("JsonParsingEngine", enum_name(&it.engine.unwrap_or_default()));
        let query = ("MetadataExtractionQuery", Some(it.query.clone()));
        processor("MetadataExtraction", [query, engine])
    });
    let delimiter = append_delimiter.as_ref().map(|delimiter| {
        processor("AppendDelimiterToRecord", [("Delimiter", Some(escaped(delimiter)))])
    });
    let all = [decompression, extraction, deaggregation, lambda, extracted, delimiter];
    all.into_iter().flatten().collect()
}

/// Describes the processor of a Lambda function with all its parameters, as AWS does.
fn lambda(calls: &TransformCalls, described: &DescribedStream<'_>) -> Processor {
    let TransformCalls { function, call_size_mib, interval, timeout: _, retries } = calls;
    let arn = match function {
        TransformFunction::Lambda { arn, .. } => Some(arn.clone()),
        TransformFunction::Webhook { .. } => None,
    };
    let role = described.aws_only(ROLE_MEMBER).or_else(|| described.aws_only("RoleARN"));
    processor(
        "Lambda",
        [
            ("LambdaArn", arn),
            ("NumberOfRetries", Some(retries.to_string())),
            ("RoleArn", role),
            ("BufferSizeInMBs", Some(call_size_mib.to_string())),
            ("BufferIntervalInSeconds", Some(interval.as_secs().to_string())),
        ],
    )
}

/// Adds parameters that the caller omitted to the Lambda processor of a destination as given, because AWS describes it
/// with all of them.
pub(crate) fn complete_lambda(given: &mut Value, description: &Value) {
    const PROCESSORS: &str = "/ProcessingConfiguration/Processors";
    let is_lambda = |processor: &&Value| processor["Type"] == "Lambda";
    let described = description.pointer(PROCESSORS).and_then(Value::as_array);
    let described = described.and_then(|all| all.iter().find(is_lambda));
    let given = given.pointer_mut(PROCESSORS).and_then(Value::as_array_mut);
    let given = given.and_then(|all| all.iter_mut().find(|processor| is_lambda(&&**processor)));
    let (Some(described), Some(given)) = (described, given) else { return };
    let Some(parameters) = given["Parameters"].as_array_mut() else { return };
    for parameter in described["Parameters"].as_array().into_iter().flatten() {
        let name = &parameter["ParameterName"];
        if !parameters.iter().any(|given| &given["ParameterName"] == name) {
            parameters.push(parameter.clone());
        }
    }
}

/// Splits AWS's one query, which returns an object, into one jq program for each key of the object.
fn routing_of(query: &str) -> Result<IcebergRouting, ApiError> {
    let [database, table, operation] = ROUTED.map(|key| {
        let is_made = query.contains(key);
        // A jq comment at the end of the query would otherwise hide the closing parenthesis.
        let end = if query.contains('#') { "\n" } else { "" };
        is_made.then(|| format!("({query}{end}) | .{key}"))
    });
    if table.is_none() && database.is_none() && operation.is_none() {
        return Err(invalid_argument(format!(
            "MetadataExtractionQuery makes none of the keys {}.",
            ROUTED.join(", ")
        )));
    }
    Ok(IcebergRouting { database, table, operation })
}

fn query_of(routing: &IcebergRouting) -> String {
    let IcebergRouting { database, table, operation } = routing;
    let programs = ROUTED.into_iter().zip([database, table, operation]);
    let programs: Vec<(&str, &String)> =
        programs.filter_map(|(key, program)| Some((key, program.as_ref()?))).collect();
    let queries: Vec<Option<&str>> = programs.iter().map(|(key, it)| query_in(it, key)).collect();
    match queries.as_slice() {
        // All programs come from one AWS query: return that query.
        [Some(first), rest @ ..] if rest.iter().all(|query| *query == Some(*first)) => {
            (*first).to_owned()
        }
        _ => {
            let keys: Vec<String> =
                programs.iter().map(|(key, program)| format!("{key}: ({program})")).collect();
            format!("{{{}}}", keys.join(", "))
        }
    }
}

/// The query that [`routing_of`] built the program from, if it did.
fn query_in<'a>(program: &'a str, key: &str) -> Option<&'a str> {
    let rest = program.strip_prefix('(')?.strip_suffix(&format!(") | .{key}"))?;
    Some(rest.strip_suffix('\n').unwrap_or(rest))
}

/// Decodes the escapes of a delimiter, such as `\n`. AWS does not accept plain white space as a parameter value.
fn unescaped(text: &str) -> String {
    let mut found = String::with_capacity(text.len());
    let mut rest = text.chars();
    while let Some(c) = rest.next() {
        match (c, rest.clone().next()) {
            ('\\', Some(next @ ('n' | 't' | 'r' | '\\'))) => {
                rest.next();
                found.push(match next {
                    'n' => '\n',
                    't' => '\t',
                    'r' => '\r',
                    _ => '\\',
                });
            }
            _ => found.push(c),
        }
    }
    found
}

fn escaped(text: &str) -> String {
    let steps = [('\\', "\\\\"), ('\n', "\\n"), ('\t', "\\t"), ('\r', "\\r")];
    steps.iter().fold(text.to_owned(), |text, (c, written)| text.replace(*c, written))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delimiters_are_written_with_escapes() {
        for (written, meant) in [("\\n", "\n"), (",\\t", ",\t"), ("\\\\n", "\\n"), ("\\x", "\\x")] {
            assert_eq!(unescaped(written), meant);
            assert_eq!(unescaped(&escaped(meant)), meant);
        }
    }

    #[test]
    fn a_routing_query_survives_the_round_trip() {
        let check = |query: &str| {
            let routing = routing_of(query).map_err(|error| error.message)?;
            assert_eq!(query_of(&routing), query);
            Ok::<_, String>(routing)
        };
        let routing =
            check("{destinationDatabaseName: .d, destinationTableName: .t} # so").unwrap();
        assert_eq!(routing.operation, None);
        assert!(routing.table.unwrap().ends_with("# so\n) | .destinationTableName"));
        check("{destinationTableName: .t, operation: .op}").unwrap();
        check("{customer: .c}").unwrap_err();
        let own = IcebergRouting { table: Some(".t".to_owned()), ..IcebergRouting::default() };
        assert_eq!(query_of(&own), "{destinationTableName: (.t)}");
    }
}
