//! `leat`: every role of the data plane, picked by subcommand.

#![cfg_attr(
    not(feature = "kubernetes"),
    allow(dead_code, reason = "the roles of a cluster use more of the shared modules")
)]

mod accounts;
mod admin;
mod args;
mod budgets;
#[cfg(feature = "kubernetes")]
mod cluster;
mod commands;
mod data_dir;
mod host;
mod key_file;
mod kinds;
mod memory_watch;
mod roles;
mod secret_values;
mod server;
mod services;
mod snapshot_socket;
mod stored_catalogs;
mod tiers;
mod tls;
mod turn;
mod usable_fields;

use std::time::{Duration, Instant};

use clap::Parser;
use tokio::task::block_in_place;

use crate::args::{Args, Command, SqlCommand};

/// The time for background threads to end after everything else has stopped.
const SHUTDOWN_MAX: Duration = Duration::from_secs(1);

fn main() -> anyhow::Result<()> {
    refuse_missing_feature()?;
    let args = Args::parse();
    if let Command::Bench { args } = args.command {
        return load_generator::run(std::iter::once("leat bench".into()).chain(args).collect());
    }
    // The allocator requests huge pages, and one used byte makes a whole page resident. An idle process would need
    // several times its memory. Older kernels do not support this call, and the error is ignored.
    let _ = rustix::thread::disable_transparent_huge_pages(true);
    // Its system calls are restricted, so it cannot have the threads of a runtime.
    if let Command::Decode = args.command {
        return Ok(decoder_process::serve(budgets::available_bytes() as u64)?);
    }
    if let Command::Infer = args.command {
        return Ok(model_process::serve()?);
    }
    if let Command::SqlProcess = args.command {
        return Ok(analytics_runner::sql_process::serve()?);
    }
    memory_watch::start(budgets::available_bytes())?;
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    let is_for_people = matches!(
        args.command,
        Command::Demo(_)
            | Command::Put(_)
            | Command::Tail(_)
            | Command::Mirror(_)
            | Command::Get(_)
            | Command::Export(_)
            | Command::Seek(_)
            | Command::Apply(_)
            | Command::Delete(_)
            | Command::Pull(_)
            | Command::Backup(_)
            | Command::Inspect(_)
            | Command::Repair(_)
            | Command::Sql(SqlCommand::Query(_))
    );
    if is_for_people {
        telemetry::start_logging_of_warnings();
    }
    let mut standalone = None;
    let result = runtime.block_on(async {
        match args.command {
            Command::Standalone(args) => {
                standalone = Some(Box::pin(roles::standalone::run(*args)).await?);
                Ok(())
            }
            Command::Demo(args) => Box::pin(commands::demo::run(args, &mut standalone)).await,
            Command::Put(args) => commands::put::run(args).await,
            Command::Tail(args) => commands::tail::run(&args).await,
            Command::Mirror(args) => commands::mirror::run(&args).await,
            Command::Get(args) => commands::get::run(&args).await,
            Command::Export(args) => commands::export::run(&args).await,
            Command::Seek(args) => commands::seek::run(&args).await,
            Command::Apply(args) => commands::apply::run(&args).await,
            Command::Delete(args) => commands::delete::run(&args).await,
            Command::Pull(args) => commands::pull::run(&args).await,
            Command::Backup(args) => block_in_place(|| commands::backup::run(&args)),
            Command::Inspect(args) => block_in_place(|| commands::inspect::run(&args)),
            Command::Repair(args) => block_in_place(|| commands::repair::run(&args)),
            Command::Completions { shell } => {
                commands::completions::run(shell);
                Ok(())
            }
            #[cfg(feature = "kubernetes")]
            Command::Stream(args) => roles::stream::run(*args).await,
            #[cfg(feature = "kubernetes")]
            Command::Delivery(args) => Box::pin(roles::pod::delivery::run(args)).await,
            #[cfg(feature = "kubernetes")]
            Command::Analytics(args) => Box::pin(roles::pod::analytics::run(args)).await,
            #[cfg(feature = "kubernetes")]
            Command::Video(args) => Box::pin(roles::pod::video::run(args)).await,
            #[cfg(feature = "kubernetes")]
            Command::Gateway(args) => roles::gateway::run(args).await,
            #[cfg(feature = "kubernetes")]
            Command::FlinkFiles(args) => commands::flink::fetch_files(args).await,
            #[cfg(feature = "kubernetes")]
            Command::EraseObjects(args) => commands::erase_objects::run(*args).await,
            #[cfg(feature = "kubernetes")]
            Command::FlinkProxy(args) => commands::flink::run_proxies(args).await,
            Command::Bench { .. } | Command::Decode | Command::Infer | Command::SqlProcess => {
                unreachable!("they have run above")
            }
            Command::InstallSeccomp(args) => commands::seccomp::run(&args),
            Command::Sql(command) => commands::sql::run(&command).await,
        }
    });
    // Calculations of SQL applications can take long, and cannot be interrupted.
    let stopping = Instant::now();
    runtime.shutdown_timeout(SHUTDOWN_MAX);
    if let Some(standalone) = standalone {
        standalone.close(stopping.elapsed() < SHUTDOWN_MAX);
    }
    if is_for_people && let Err(error) = &result {
        // In one line, and without a backtrace where RUST_BACKTRACE is set.
        commands::output::note(&format!("Error: {error:#}"));
        std::process::exit(1);
    }
    result
}

/// Without this check, clap reports an unknown subcommand.
fn refuse_missing_feature() -> anyhow::Result<()> {
    let command = std::env::args().nth(1).unwrap_or_default();
    let of_pods =
        ["stream", "delivery", "analytics", "video", "gateway", "flink-files", "flink-proxy"];
    anyhow::ensure!(
        cfg!(feature = "kubernetes") || !of_pods.contains(&command.as_str()),
        "this build of leat has no command {command:?}: build it with the feature \"kubernetes\", which is on by default"
    );
    Ok(())
}
