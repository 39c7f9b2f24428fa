//! `leat bench` runs the program `leat-bench`, so that the server does not contain the load generator's libraries.

use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::process::Command;

use anyhow::Context;

/// Replaces this process with `leat-bench` from the same directory. Returns only if that fails.
pub(crate) fn run(args: Vec<OsString>) -> anyhow::Result<()> {
    let leat = std::env::current_exe().context("locate the program leat-bench")?;
    let program = leat.with_file_name("leat-bench");
    let error = Command::new(&program).args(args).exec();
    Err(error).with_context(|| {
        format!(
            "leat bench needs the program {}; `cargo install --path dataplane` installs both",
            program.display()
        )
    })
}
