//! Checks the settings of an application before they are stored.

use model::UnixMillis;
use resource_rules::SpecError;
use resources::analytics_app::{ReferenceDataSource, SqlApp, SqlDialect};

use super::{App, AppErrors, joined, read_schema};

/// Tools create and change an application in several requests, so how complete it must be depends on the moment.
#[derive(Clone, Copy)]
pub(crate) enum Stage<'a> {
    /// Its parts can be added in any order.
    Stopped,
    /// It must be complete.
    Starting,
    /// It runs with these settings. An output can come before its code, and a table can go before its code.
    Running(&'a SqlApp),
}

/// Checks an application.
///
/// # Errors
/// All errors in the settings, or the first one in the code.
pub(crate) fn check_app(
    sql: &SqlApp,
    stage: Stage<'_>,
    now: UnixMillis,
) -> Result<(), Vec<SpecError>> {
    let errors = match (App::new(sql, now), stage) {
        (Ok(app), Stage::Starting) => app.unused_outputs,
        (Ok(_), _) | (Err(AppErrors { is_missing_table: true, .. }), Stage::Stopped) => Vec::new(),
        (Err(AppErrors { is_missing_table: true, .. }), Stage::Running(before))
            if before.code == sql.code =>
        {
            Vec::new()
        }
        (Err(AppErrors { mut errors, .. }), Stage::Stopped) => {
            let has_inputs = !sql.inputs.is_empty() || sql.dialect == Some(SqlDialect::Flink);
            let is_incomplete = !has_inputs || sql.code.trim().is_empty();
            errors.retain(|error| {
                let is_later = error.field.starts_with("spec.sql.outputs")
                    || is_incomplete && error.field == "spec.sql.code";
                !is_later
            });
            errors
        }
        (Err(found), _) => found.errors,
    };
    if errors.is_empty() { Ok(()) } else { Err(errors) }
}

/// Messages about accepted settings that probably do not do what their author expects.
#[must_use]
pub fn warnings(sql: &SqlApp) -> Vec<String> {
    let mut warnings = match App::new(sql, UnixMillis(0)) {
        Ok(app) => {
            let unused = app.unused_outputs.iter().map(ToString::to_string);
            app.application.warnings.into_iter().chain(unused).collect()
        }
        Err(found) if found.is_missing_table => vec![joined(&found.errors)],
        Err(_) => Vec::new(),
    };
    let code = sql.code.to_uppercase();
    for input in sql.inputs.iter().filter(|_| sql.dialect != Some(SqlDialect::Query)) {
        let prefix = &input.name_prefix;
        let streams = (1..=input.parallelism.unwrap_or(1)).map(|at| format!("{prefix}_{at:03}"));
        let unread = streams.filter(|stream| !code.contains(&stream.to_uppercase()));
        warnings.extend(unread.map(|stream| {
            format!("the code does not read {stream}, so it never sees the records of some shards")
        }));
    }
    warnings
}

/// Messages about the parts of a reference table's data that cannot be read.
#[must_use]
pub fn table_warnings(source: &ReferenceDataSource, data: &[u8]) -> Vec<String> {
    let Ok(schema) = read_schema("schema", &source.schema) else { return Vec::new() };
    let found =
        schema.read_table(data).map_or_else(|error| vec![error.to_string()], |it| it.warnings);
    found.iter().map(|it| format!("the reference table {}: {it}", source.table_name)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_must_be_complete_depends_on_the_stage() {
        let app = |from: &str, output: &str| -> SqlApp {
            let yaml = format!(
                "{{code: CREATE STREAM A (N INT); CREATE PUMP P AS INSERT INTO A SELECT STREAM S.N FROM {from},
                  inputs: [{{namePrefix: IN, stream: {{name: a}}, schema: {{format: {{csv: {{}}}}, columns: [{{name: N, sqlType: INT}}]}}}}],
                  outputs: [{{name: {output}, stream: {{name: b}}}}]}}"
            );
            serde_yaml::from_str(&yaml).unwrap()
        };
        let (plain, join) = (app("IN_001 AS S", "A"), app("IN_001 AS S JOIN T ON S.N = T.N", "A"));
        let accepts = |sql: &SqlApp, before: &SqlApp| {
            [Stage::Stopped, Stage::Starting, Stage::Running(before)]
                .map(|stage| check_app(sql, stage, UnixMillis(0)).is_ok())
        };
        assert_eq!(accepts(&plain, &join), [true, true, true]);
        assert_eq!(accepts(&app("IN_001 AS S", "B"), &plain), [true, false, true]);
        assert_eq!(accepts(&join, &join), [true, false, true]);
        assert_eq!(accepts(&join, &plain), [true, false, false]);
        assert_eq!(accepts(&app("IN_002 AS S", "A"), &plain), [false, false, false]);
        assert!(warnings(&join)[0].contains("there is no stream T"));
    }
}
