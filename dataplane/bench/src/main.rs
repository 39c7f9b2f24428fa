//! Measures the log and the server, and the limits of the machine in the same run.
//!
//! Each figure is printed with its limit: `fio` on the same directory with the same block size, or a copy in memory.
//! Machines differ and are noisy, so only the ratios are comparable.

use std::path::PathBuf;

use allocator as _;
use clap::{Parser, Subcommand};

mod append;
mod engine;
mod fio;
mod grow;
mod latency;
mod list;
mod loopback;
mod manifest;
mod read;
mod start;

/// Benchmarks of Leat, compared with the speed of the disk. Needs fio.
#[derive(Parser)]
struct Args {
    /// The directory for files. It must be on the disk to measure, not on a tmpfs.
    #[arg(long, default_value = "target/bench")]
    dir: PathBuf,
    /// How logs are written: uring or blocking.
    #[arg(long, default_value = "uring")]
    backend: storage::Backend,
    /// The number of log threads. The default is that of a server with two processors.
    #[arg(long, default_value_t = 2)]
    log_threads: usize,
    #[command(subcommand)]
    what: Option<Benchmark>,
}

#[derive(Clone, Copy, Subcommand)]
enum Benchmark {
    /// Appends of 1 KiB records to 16 shards, each acknowledged after fdatasync.
    Append,
    /// Appends to logs that reuse no segments, beside writes of fio to new files.
    Grow,
    /// The limit for PutRecords: a server that only receives bodies and writes them durably.
    Loopback,
    /// One append at a time on an idle log.
    Latency,
    /// Reads of the newest records from memory, and of old segments from disk.
    Read,
    /// Pages of a list of 10,000 streams.
    List,
    /// Start time with 1 GB on disk, and resident memory. Needs target/release/leat.
    Start,
    /// The manifest of a year of tiered storage, in a new process.
    Manifest,
    #[command(hide = true)]
    OpenManifest,
}

fn main() -> anyhow::Result<()> {
    let args = Args::parse();
    // As in the server.
    let _ = rustix::thread::disable_transparent_huge_pages(true);
    std::fs::create_dir_all(&args.dir)?;
    let all = [
        Benchmark::Append,
        Benchmark::Grow,
        Benchmark::Loopback,
        Benchmark::Latency,
        Benchmark::Read,
        Benchmark::List,
        Benchmark::Start,
        Benchmark::Manifest,
    ];
    let chosen = args.what.map_or(all.to_vec(), |what| vec![what]);
    for what in chosen {
        match what {
            Benchmark::Append => append::run(&args)?,
            Benchmark::Grow => grow::run(&args)?,
            Benchmark::Loopback => loopback::run(&args)?,
            Benchmark::Latency => latency::run(&args)?,
            Benchmark::Read => read::run(&args)?,
            Benchmark::List => list::run(&args)?,
            Benchmark::Start => start::run(&args)?,
            Benchmark::Manifest => manifest::run(&args)?,
            Benchmark::OpenManifest => manifest::open(&args)?,
        }
    }
    Ok(())
}

/// Prints a line of the results.
#[expect(clippy::print_stdout, reason = "printing is what this program does")]
fn print_result(line: &str) {
    println!("{line}");
}
