//! `container-image`: writes Leat's image.

use std::path::PathBuf;

use clap::Parser;
use container_image::leat;

/// Writes Leat's container image.
#[derive(Parser)]
struct Args {
    /// The directory with leat, leat-bench and leat-operator.
    #[arg(long, value_name = "DIRECTORY")]
    programs: PathBuf,
    /// The directory with the libraries for Apache Flink.
    #[arg(long, value_name = "DIRECTORY")]
    flink: PathBuf,
    /// The library that `leat pull --runtime-only` prints.
    #[arg(long, value_name = "FILE")]
    onnx_runtime: PathBuf,
    /// The output of packaging/notices.py.
    #[arg(long, value_name = "FILE")]
    notices: PathBuf,
    /// Write only the files of the image, into the directory TARGET.
    #[arg(long)]
    unpacked: bool,
    /// The OCI archive.
    target: PathBuf,
}

fn main() -> anyhow::Result<()> {
    let args = Args::parse();
    let jars = leat::FLINK_LIBRARIES.map(|name| args.flink.join(name));
    let entries =
        leat::entries(&args.programs, &jars, Some(&args.onnx_runtime), Some(&args.notices))?;
    if args.unpacked {
        container_image::unpack(&args.target, &entries)
    } else {
        container_image::build(&args.target, &leat::config(env!("CARGO_PKG_VERSION")), &entries)
    }
}
