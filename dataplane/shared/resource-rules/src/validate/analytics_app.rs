//! The rules for analytics applications that concern several fields.

use resources::AnalyticsApp;
use resources::analytics_app::{
    AnalyticsAppSpec, AppState, Checkpointing, FlinkApp, FlinkJar, RecordSchema, RestoreType,
    Runtime, SqlApp, SqlDialect, SqlInput, SqlOutput,
};

use super::delivery_stream::check_transform;
use super::{Refusals, SpecError, bounds};

#[cfg(test)]
mod tests;

/// Validates an application.
///
/// # Errors
/// All errors in the spec.
pub fn validate_analytics_app(app: &AnalyticsApp) -> Result<(), Vec<SpecError>> {
    let mut refusals = Refusals::default();
    let name = app.metadata.name.as_deref().unwrap_or_default();
    refusals.stream_name("metadata.name", name);
    let spec = &app.spec;
    if let Some(name) = &spec.application_name {
        refusals.stream_name("spec.applicationName", name);
    }
    bounds::check::<AnalyticsApp>(spec, &mut refusals);
    match spec.runtime {
        Runtime::Sql => check_runtime_sql(spec, &mut refusals),
        Runtime::Flink => check_runtime_flink(spec, &mut refusals),
    }
    if let Some(checkpointing) = &spec.checkpointing {
        check_checkpointing(checkpointing, &mut refusals);
    }
    let restore = spec.snapshots.as_ref().and_then(|snapshots| snapshots.restore.as_ref());
    if let Some(restore) = restore {
        let is_custom = restore.type_ == Some(RestoreType::RestoreFromCustomSnapshot);
        refusals.refuse_if(
            is_custom != restore.snapshot_name.is_some(),
            "spec.snapshots.restore.snapshotName",
            "goes with type RESTORE_FROM_CUSTOM_SNAPSHOT; set both or neither",
        );
    }
    refusals.into_result()
}

fn check_runtime_sql(spec: &AnalyticsAppSpec, refusals: &mut Refusals) {
    let what = "is for runtime Flink; remove it";
    refusals.refuse_if(spec.flink.is_some(), "spec.flink", what);
    match &spec.sql {
        None => refusals.refuse("spec.sql", "is required with runtime SQL; set it"),
        Some(sql) => {
            let is_running = spec.state != Some(AppState::Stopped);
            let what = "is empty; set this field, or set spec.state to Stopped";
            refusals.refuse_if(is_running && sql.code.trim().is_empty(), "spec.sql.code", what);
            let needs_inputs = is_running && sql.dialect != Some(SqlDialect::Flink);
            refusals.refuse_if(needs_inputs && sql.inputs.is_empty(), "spec.sql.inputs", what);
            check_sql(sql, refusals);
        }
    }
}

fn check_runtime_flink(spec: &AnalyticsAppSpec, refusals: &mut Refusals) {
    if let Some(sql) = &spec.sql {
        let has_program = spec.flink.iter().any(|it| it.jar.is_some() || it.sql.is_some());
        if has_program {
            return refusals.refuse(
                "spec.sql",
                "is a second program beside spec.flink; remove one of the programs",
            );
        }
        check_sql_on_flink(sql, refusals);
    } else {
        refusals.refuse_if(spec.pool.is_some(), "spec.pool", "is for runtime SQL; remove it");
        let what = "is for runtime SQL; set spec.checkpointing.s3 instead";
        refusals.refuse_if(spec.storage.is_some(), "spec.storage", what);
        if spec.flink.is_none() {
            return refusals.refuse("spec.flink", "is required with runtime Flink; set it");
        }
    }
    spec.flink_program().iter().for_each(|flink| check_flink(flink, refusals));
}

/// Refuses the parts of an SQL application that only Leat's own engine understands.
fn check_sql_on_flink(sql: &SqlApp, refusals: &mut Refusals) {
    let what = match sql.dialect {
        Some(SqlDialect::Query) => {
            "Apache Flink does not support the dialect Query; use runtime SQL"
        }
        _ => {
            "Apache Flink does not support the dialect Kinesis; rewrite the code in the dialect Flink"
        }
    };
    refusals.refuse_if(sql.dialect != Some(SqlDialect::Flink), "spec.sql.dialect", what);
    let parts = [
        ("inputs", sql.inputs.len()),
        ("outputs", sql.outputs.iter().flatten().count()),
        ("referenceDataSources", sql.reference_data_sources.iter().flatten().count()),
    ];
    for (name, count) in parts {
        let what = "is not supported with runtime Flink; use tables with a connector instead";
        refusals.refuse_if(0 < count, &format!("spec.sql.{name}"), what);
    }
}

fn check_checkpointing(checkpointing: &Checkpointing, refusals: &mut Refusals) {
    let has_times =
        checkpointing.interval_seconds.is_some() || checkpointing.min_pause_seconds.is_some();
    refusals.refuse_if(
        checkpointing.enabled == Some(false) && has_times,
        "spec.checkpointing.enabled",
        "is false; remove intervalSeconds and minPauseSeconds",
    );
}

fn check_sql(sql: &SqlApp, refusals: &mut Refusals) {
    for (at, input) in sql.inputs.iter().enumerate() {
        check_input(&format!("spec.sql.inputs[{at}]"), input, refusals);
    }
    let field = |at| format!("spec.sql.inputs[{at}].namePrefix");
    refusals.unique(field, sql.inputs.iter().map(|input| input.name_prefix.as_str()));
    for (at, output) in sql.outputs.iter().flatten().enumerate() {
        check_output(&format!("spec.sql.outputs[{at}]"), output, refusals);
    }
    let sources = sql.reference_data_sources.as_deref().unwrap_or_default();
    for (at, source) in sources.iter().enumerate() {
        let path = format!("spec.sql.referenceDataSources[{at}]");
        let parts = [
            ("s3", source.s3.is_some()),
            ("directory", source.directory.is_some()),
            ("configMap", source.config_map.is_some()),
        ];
        refusals.exactly_one(&path, &parts);
        let has_key = source.s3.as_ref().is_none_or(|s3| s3.prefix.is_some());
        refusals.refuse_if(!has_key, &format!("{path}.s3.prefix"), "is required; set the key");
        let has_file = source.directory.as_ref().is_none_or(|it| it.prefix.is_some());
        let what = "is required; set the name of the file";
        refusals.refuse_if(!has_file, &format!("{path}.directory.prefix"), what);
        check_schema(&format!("{path}.schema"), &source.schema, refusals);
        let is_avro = source.schema.format.avro.is_some();
        refusals.refuse_if(
            is_avro,
            &format!("{path}.schema.format.avro"),
            "is for inputs; use json or csv",
        );
    }
    let field = |at| format!("spec.sql.referenceDataSources[{at}].tableName");
    refusals.unique(field, sources.iter().map(|source| source.table_name.as_str()));
}

fn check_input(path: &str, input: &SqlInput, refusals: &mut Refusals) {
    let parts =
        [("stream", input.stream.is_some()), ("deliveryStream", input.delivery_stream.is_some())];
    refusals.exactly_one(path, &parts);
    if let Some(stream) = &input.stream {
        refusals.stream_name(&format!("{path}.stream.name"), &stream.name);
    }
    if let Some(transform) = &input.processing {
        check_transform(&format!("{path}.processing"), transform, refusals);
    }
    check_schema(&format!("{path}.schema"), &input.schema, refusals);
}

fn check_output(path: &str, output: &SqlOutput, refusals: &mut Refusals) {
    let parts = [
        ("stream", output.stream.is_some()),
        ("deliveryStream", output.delivery_stream.is_some()),
        ("lambda", output.lambda.is_some()),
    ];
    refusals.exactly_one(path, &parts);
    if let Some(stream) = &output.stream {
        refusals.stream_name(&format!("{path}.stream.name"), &stream.name);
    }
}

fn check_schema(path: &str, schema: &RecordSchema, refusals: &mut Refusals) {
    let format = &schema.format;
    let parts = [
        ("json", format.json.is_some()),
        ("csv", format.csv.is_some()),
        ("avro", format.avro.is_some()),
    ];
    refusals.exactly_one(&format!("{path}.format"), &parts);
    let field = |at| format!("{path}.columns[{at}].name");
    refusals.unique(field, schema.columns.iter().map(|column| column.name.as_str()));
    for (at, column) in schema.columns.iter().enumerate() {
        let Some(mapping) = &column.mapping else { continue };
        let field = format!("{path}.columns[{at}].mapping");
        if format.csv.is_some() && mapping.parse::<u16>().is_err() {
            refusals.refuse(field, format!("{mapping:?}; for csv, the column's number from 0"));
        } else if format.csv.is_none() && !mapping.starts_with('$') {
            refusals
                .refuse(field, format!("{mapping:?}; for json and avro, a path as in $.user.id"));
        }
    }
}

fn check_flink(flink: &FlinkApp, refusals: &mut Refusals) {
    let parts = [("jar", flink.jar.is_some()), ("sql", flink.sql.is_some())];
    refusals.exactly_one("spec.flink", &parts);
    let what = "is for a jar; remove it";
    let is_sql = flink.sql.is_some();
    refusals.refuse_if(is_sql && flink.entry_class.is_some(), "spec.flink.entryClass", what);
    refusals.refuse_if(is_sql && flink.args.is_some(), "spec.flink.args", what);
    flink.jar.iter().for_each(|jar| check_jar("spec.flink.jar", jar, refusals));
    for (at, library) in flink.libraries.iter().flatten().enumerate() {
        let path = format!("spec.flink.libraries[{at}]");
        let has_url = library.url.is_some() && library.persistent_volume_claim.is_none();
        refusals.refuse_if(
            !has_url,
            &format!("{path}.url"),
            "is required; set url, without persistentVolumeClaim",
        );
    }
    for key in flink.configuration.iter().flat_map(|configuration| configuration.keys()) {
        if let Some(instead) = owned_setting(key) {
            let field = format!("spec.flink.configuration.{key}");
            refusals.refuse(field, format!("is set by the operator; {instead}"));
        }
    }
    for (id, group) in flink.property_groups.iter().flatten() {
        let field = format!("spec.flink.propertyGroups.{id}");
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "_.-".contains(c);
        let is_valid = (1..=50).contains(&id.len()) && id.chars().all(is_plain);
        let what =
            "is not a valid group id; use 1 to 50 of the characters a-z, A-Z, 0-9, _, . and -";
        refusals.refuse_if(!is_valid, &field, what);
        refusals.refuse_if(
            50 < group.len(),
            &field,
            "has more than 50 properties; split the group",
        );
    }
    let parallelism = flink.parallelism.unwrap_or(1);
    let max = flink.autoscaling.as_ref().and_then(|autoscaling| autoscaling.parallelism_max);
    if let Some(max) = max.filter(|max| *max < parallelism) {
        let what = format!("{max}; set at least spec.flink.parallelism, which is {parallelism}");
        refusals.refuse("spec.flink.autoscaling.parallelismMax", what);
    }
}

/// For a setting of Flink that the operator needs itself: what to do instead.
fn owned_setting(key: &str) -> Option<&'static str> {
    const OWNED: [(&str, &str); 17] = [
        ("blob.server.port", "remove it"),
        ("execution.checkpointing.dir", "set spec.checkpointing.s3"),
        ("execution.checkpointing.savepoint-dir", "set spec.checkpointing.s3"),
        ("execution.shutdown-on-application-finish", "remove it"),
        ("execution.submit-failed-job-on-application-error", "remove it"),
        ("high-availability", "remove it"),
        ("io.tmp.dirs", "remove it"),
        ("job-result-store.", "remove it"),
        ("jobmanager.bind-host", "remove it"),
        ("jobmanager.rpc.", "remove it"),
        ("kubernetes.", "remove it"),
        ("parallelism.default", "set spec.flink.parallelism"),
        ("process.working-dir", "remove it"),
        ("rest.", "remove it"),
        ("taskmanager.memory.process.size", "set spec.pods.resources.limits.memory"),
        ("taskmanager.numberOfTaskSlots", "set spec.flink.parallelismPerKpu"),
        ("web.", "remove it"),
    ];
    OWNED.iter().find(|(start, _)| key.starts_with(start)).map(|(_, instead)| *instead)
}

fn check_jar(path: &str, jar: &FlinkJar, refusals: &mut Refusals) {
    let parts = [
        ("url", jar.url.is_some()),
        ("persistentVolumeClaim", jar.persistent_volume_claim.is_some()),
    ];
    refusals.exactly_one(path, &parts);
    let leaves_volume = |path: &str| path.split('/').any(|part| part == "..");
    refusals.refuse_if(
        jar.persistent_volume_claim.as_ref().is_some_and(|file| leaves_volume(&file.path)),
        &format!("{path}.persistentVolumeClaim.path"),
        "leaves the volume; remove the '..' segments",
    );
}
