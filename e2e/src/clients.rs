//! The programs in `e2e/clients`, and their data.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::destinations::python_bin;

/// A script, as in `streams/boto3_core.py`, with the Python environment that `e2e/test.sh` creates.
#[must_use]
pub fn python(script: &str) -> Command {
    let e2e = Path::new(env!("CARGO_MANIFEST_DIR"));
    let path = std::env::var("PATH").unwrap_or_default();
    let mut command = Command::new(python_bin("python"));
    command.arg(e2e.join("clients").join(script)).env("PYTHONPATH", e2e.join(".."));
    command.env("PATH", format!("{}:{path}", e2e.join(".venv/bin").display()));
    command
}

/// The variables that lead clients to Leat. `AWS_ENDPOINT_URL` would lead those for S3 there, too.
pub fn endpoint_variables(endpoint: &str) -> impl Iterator<Item = (String, &str)> {
    let services =
        "KINESIS FIREHOSE KINESIS_ANALYTICS KINESIS_ANALYTICS_V2 DYNAMODB CLOUDWATCH STS LAMBDA"
            .split(' ');
    services.map(move |service| (format!("AWS_ENDPOINT_URL_{service}"), endpoint))
}

/// The flights of nycflights13, which `e2e/test.sh` downloads.
#[must_use]
pub fn flights() -> PathBuf {
    let data = Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/data");
    let entries = std::fs::read_dir(&data).expect("run e2e/test.sh, which downloads the flights");
    let mut files = entries.flatten().map(|entry| entry.path());
    files
        .find(|file| file.to_string_lossy().contains("nycflights13"))
        .expect("the flights in target/data")
}

/// The library of ONNX Runtime, which `e2e/test.sh` downloads.
#[must_use]
pub fn onnx_runtime() -> std::path::PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/onnx-runtime/libonnxruntime.so")
}

/// The photos of people, and in `models` the models for faces, which `e2e/download.sh faces` downloads.
#[must_use]
pub fn face_files() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/data/faces")
}
