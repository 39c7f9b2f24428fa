//! `leat sql`: checks and tests SQL applications, and runs queries.

mod query;

use std::fs;
use std::io::Write;
use std::path::Path;

use analytics::{Case, Outcome};
use analytics_runner::warnings;
use anyhow::{Context, bail};
use model::{Clock, SystemClock};
use resource_rules::{Manifest, SpecError, parse_manifests};
use resources::analytics_app::Runtime;

use crate::args::SqlCommand;
use crate::roles::applications::check as check_spec;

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
        let checked = manifest.validate().and_then(|()| check_spec(&app.spec, SystemClock.now()));
        let errors = checked.err().unwrap_or_default();
        results.push(errors.is_empty());
        if errors.is_empty() {
            print(&format!("ok      {}", manifest.name()));
            for warning in app.spec.sql.iter().flat_map(warnings) {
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

/// Runs a test case, and shows its result.
fn run_case(file: &Path) -> bool {
    let outcome = fs::read_to_string(file)
        .context("the file cannot be read")
        .and_then(|text| Ok(Case::parse(&text)?))
        .and_then(|case| Ok((case.run()?, format!("{} {}", case.id, case.title))));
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

/// Prints a line. Ends the process if nobody reads any more, as after `| head`.
fn print(text: &str) {
    if writeln!(std::io::stdout(), "{text}").is_err() {
        std::process::exit(0);
    }
}
