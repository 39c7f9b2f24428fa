//! The programs in `e2e/clients`.

use std::path::Path;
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
