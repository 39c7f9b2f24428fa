//! Measures the speed of the disk with fio.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, bail};
use serde_json::Value;

/// The size of each file that fio writes, unless `run` gets another.
const FILE_BYTES: u64 = 64 << 20;

pub(crate) struct Fio {
    pub(crate) bytes_per_second: f64,
    /// The latency of a write with its fdatasync, in microseconds.
    pub(crate) p99_micros: f64,
}

/// Overwrites existing blocks. An fdatasync and a `pause` follow each write.
pub(crate) fn overwrite(
    dir: &Path,
    block_bytes: u64,
    jobs: usize,
    pause: Duration,
) -> anyhow::Result<Fio> {
    let block = format!("--bs={block_bytes}");
    let pause = format!("--thinktime={}us", pause.as_micros());
    run(dir, jobs, &["--rw=write", "--bs=1M"])?;
    let overwrites = ["--rw=write", "--overwrite=1", "--fdatasync=1", &block, &pause];
    let report = run(dir, jobs, &[&overwrites[..], &["--time_based", "--runtime=5"]].concat())?;
    let percentile = |node: &Value| node["percentile"]["99.000000"].as_f64().unwrap_or(0.0);
    let write = &report["write"];
    Ok(Fio {
        bytes_per_second: write["bw_bytes"].as_f64().context("fio's bandwidth")?,
        p99_micros: (percentile(&write["clat_ns"]) + percentile(&report["sync"]["lat_ns"])) / 1e3,
    })
}

/// Returns the bytes per second of durable writes to new files, whose space is allocated but not yet written.
pub(crate) fn write_new(
    dir: &Path,
    block_bytes: u64,
    jobs: usize,
    bytes: u64,
) -> anyhow::Result<f64> {
    // fio would overwrite files that exist.
    let directory = tempfile::tempdir_in(dir)?;
    let block = format!("--bs={block_bytes}");
    let size = format!("--size={}", bytes / jobs as u64);
    let writes = ["--rw=write", "--sync=dsync", "--fallocate=native", &block, &size];
    let report = run(directory.path(), jobs, &writes)?;
    report["write"]["bw_bytes"].as_f64().context("fio's bandwidth")
}

/// Reads a file of `bytes` sequentially without the page cache, into this number of buffers at a time. Returns the bytes
/// per second.
pub(crate) fn read(
    dir: &Path,
    block_bytes: u64,
    bytes: u64,
    buffers: usize,
) -> anyhow::Result<f64> {
    let directory = tempfile::tempdir_in(dir)?;
    let (block, size) = (format!("--bs={block_bytes}"), format!("--size={bytes}"));
    run(directory.path(), 1, &["--rw=write", "--bs=1M", &size])?;
    let engine = if buffers == 1 { "--ioengine=psync" } else { "--ioengine=libaio" };
    let depth = format!("--iodepth={buffers}");
    let reads = ["--rw=read", &block, &size, engine, &depth, "--time_based", "--runtime=3"];
    let report = run(directory.path(), 1, &reads)?;
    report["read"]["bw_bytes"].as_f64().context("fio's bandwidth")
}

fn run(dir: &Path, jobs: usize, args: &[&str]) -> anyhow::Result<Value> {
    let output = Command::new("fio")
        .args(["--name=limit", "--ioengine=psync", "--direct=1", "--group_reporting"])
        .args(["--output-format=json", "--filename_format=fio.$jobnum"])
        .arg(format!("--directory={}", dir.display()))
        .arg(format!("--numjobs={jobs}"))
        .arg(format!("--size={FILE_BYTES}"))
        .args(args)
        .output()
        .context("run fio: apt-get install fio")?;
    if !output.status.success() {
        bail!("fio: {}", String::from_utf8_lossy(&output.stderr));
    }
    // fio can print other messages before its report.
    let text = String::from_utf8(output.stdout)?;
    let start = text.find('{').context("fio printed no report")?;
    let report: Value = serde_json::from_str(&text[start..])?;
    Ok(report["jobs"][0].clone())
}
