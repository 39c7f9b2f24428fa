//! `leat bench`: a load generator for any Kinesis endpoint.

mod args;
mod check;
mod measure;
mod record;

use std::ffi::OsString;

use clap::Parser;

/// Runs the load. The first argument is the name of the program.
///
/// # Errors
/// The endpoint fails, or the records read back differ from the written ones.
pub fn run(args: Vec<OsString>) -> anyhow::Result<()> {
    let args = args::Args::parse_from(args);
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    runtime.block_on(measure::run(args))
}
