//! `leat-operator`: reconciles the custom resources of Leat.

mod args;
mod check;
mod controllers;
mod definitions;
mod deleted_command;
mod detach;
mod events;
mod execute;
mod flink_keys;
mod format_level;
mod job_manager;
mod lease;
mod memory;
mod metrics;
mod namespace_keys;
mod observe;
mod pki;
mod pod_requests;
mod replica_metrics;
mod run;
mod savepoints;
mod server;
mod trash;
mod trust;
mod turns;
mod upgrade_checks;

use std::io::Write;

use clap::Parser;

use crate::args::{Args, Command};

fn main() -> anyhow::Result<()> {
    match Args::parse().command {
        Command::Crds => {
            let mut out = std::io::stdout().lock();
            for (_, yaml) in resources::crds() {
                write!(out, "---\n{yaml}")?;
            }
            Ok(())
        }
        Command::ApplyCrds(checks) => block_on(async {
            upgrade_checks::check(checks).await?;
            definitions::apply(&mut std::io::stdout()).await
        }),
        Command::Check(args) => block_on(check::check(args, &mut std::io::stdout())),
        Command::Deleted(args) => block_on(deleted_command::run(args, &mut std::io::stdout())),
        Command::Detach => block_on(detach::detach(&mut std::io::stdout())),
        Command::Run(args) => {
            let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
            let ended = runtime.block_on(run::run(*args));
            // Running reconciles must not continue without the Lease.
            runtime.shutdown_background();
            ended
        }
    }
}

fn block_on(command: impl Future<Output = anyhow::Result<()>>) -> anyhow::Result<()> {
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(command)
}
