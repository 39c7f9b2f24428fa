//! `leat bench`: a load generator for any Kinesis endpoint.
//!
//! This package is a library because `cargo install --path dataplane` must install the program `leat-bench` beside
//! `leat`, while the server must not contain the load generator.

mod args;
mod check;
mod measure;
mod record;

use clap::Parser;

/// Parses the command line and runs the load.
///
/// # Errors
/// The endpoint fails, or the records read back differ from the written ones.
pub fn main() -> anyhow::Result<()> {
    let args = args::Args::parse();
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    runtime.block_on(measure::run(args))
}
