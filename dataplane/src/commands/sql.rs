//! `leat sql`: checks and tests SQL applications, and runs queries.

mod query;
mod reader;

use std::fs;
use std::path::Path;

use analytics::{Case, Outcome};
use analytics_runner::{check_spec, table_warnings, warnings};
use anyhow::{Context, bail};
use model::{Clock, SystemClock};
use resource_rules::{Manifest, SpecError, parse_manifests};
use resources::analytics_app::{ReferenceDataSource, Runtime, SqlApp};

use crate::args::SqlCommand;
use crate::commands::output::print;
pub(crate) use query::QueryArgs;

pub(crate) async fn run(command: &SqlCommand) -> anyhow::Result<()> {
    let mut results = Vec::new();
    match command {
        SqlCommand::Check { files } => {
            for file in files {
                results.extend(check(file)?);
            }
            if results.is_empty() {
                bail!("the files have no resource of the kind AnalyticsApp");
            }
        }
        SqlCommand::Query(args) => return query::run(args).await,
        SqlCommand::Test { files } => results.extend(files.iter().map(|file| run_case(file))),
    }
    let failed = results.iter().filter(|passed| !**passed).count();
    print(&format!("{} passed, {failed} failed", results.len() - failed));
    if 0 < failed {
        std::process::exit(1);
    }
    Ok(())
}

/// Checks the applications in a manifest file, and shows their errors. Returns whether each is valid.
fn check(file: &Path) -> anyhow::Result<Vec<bool>> {
    let path = file.display();
    let content = fs::read(file).with_context(|| format!("read {path}"))?;
    let yaml = Manifest::decode(&content).with_context(|| path.to_string())?;
    let manifests = match parse_manifests(&yaml) {
        Ok(manifests) => manifests,
        Err(errors) => {
            errors.iter().for_each(|error| print(&format!("FAILED  {path}: {error}")));
            return Ok(vec![false; errors.len()]);
        }
    };
    let mut results = Vec::new();
    for (number, manifest) in manifests.iter().enumerate() {
        let Manifest::AnalyticsApp(app) = manifest else { continue };
        if app.spec.runtime == Runtime::Flink {
            print(&format!("skipped {}: its runtime is Flink", manifest.name()));
            continue;
        }
        let checked =
            manifest.validate().and_then(|()| check_spec(&app.spec, None, SystemClock.now()));
        let errors = checked.err().unwrap_or_default();
        results.push(errors.is_empty());
        if errors.is_empty() {
            print(&format!("ok      {}", manifest.name()));
            let of_tables = app.spec.sql.iter().flat_map(|sql| warnings_of_tables(sql, &manifests));
            for warning in app.spec.sql.iter().flat_map(warnings).chain(of_tables) {
                print(&format!("warning {}: {warning}", manifest.name()));
            }
        }
        for SpecError { field, what } in errors {
            let line = Manifest::line_of(&yaml, number, &field).unwrap_or(1);
            print(&format!("FAILED  {}: {path}: line {line}: {field}: {what}", manifest.name()));
        }
    }
    Ok(results)
}

/// Messages about the reference tables whose ConfigMaps are among the manifests.
fn warnings_of_tables(sql: &SqlApp, manifests: &[Manifest]) -> Vec<String> {
    let of_table = |source: &ReferenceDataSource| {
        let wanted = source.config_map.as_ref()?;
        let data = manifests.iter().find_map(|manifest| match manifest {
            Manifest::ConfigMap(map) if manifest.name() == wanted.name => {
                map.data.as_ref()?.get(&wanted.key)
            }
            _ => None,
        })?;
        Some(table_warnings(source, data.as_bytes()))
    };
    sql.reference_data_sources.iter().flatten().filter_map(of_table).flatten().collect()
}

/// Runs a test case, and shows its result.
fn run_case(file: &Path) -> bool {
    let outcome = fs::read_to_string(file)
        .context("the file cannot be read")
        .and_then(|text| Ok(Case::parse(&text)?))
        .and_then(|case| {
            for warning in case.warnings() {
                print(&format!("warning {}: {warning}", case.id));
            }
            Ok((case.run()?, format!("{} {}", case.id, case.title)))
        });
    match outcome {
        Ok((Outcome::Passed, name)) => {
            print(&format!("ok      {name}"));
            true
        }
        Ok((Outcome::Failed(differences), name)) => {
            print(&format!("FAILED  {name}\n{differences}"));
            false
        }
        Err(error) => {
            print(&format!("FAILED  {}: {error:#}", file.display()));
            false
        }
    }
}
