//! Finds the commit. For a build without a git repository, the variable `LEAT_COMMIT` can name the commit.

use std::path::Path;
use std::process::Command;

fn main() {
    println!("cargo::rerun-if-env-changed=LEAT_COMMIT");
    let named = std::env::var("LEAT_COMMIT").ok().filter(|commit| !commit.is_empty());
    let commit = named.or_else(checked_out_commit);
    println!("cargo::rustc-env=BUILT_COMMIT={:.8}", commit.as_deref().unwrap_or("unknown"));
}

fn checked_out_commit() -> Option<String> {
    for name in ["HEAD", "logs/HEAD"] {
        let path = rev_parse(&["--git-path", name])?;
        // For a missing file, cargo would run this script in every build.
        if Path::new(&path).exists() {
            println!("cargo::rerun-if-changed={path}");
        }
    }
    rev_parse(&["HEAD"])
}

fn rev_parse(arguments: &[&str]) -> Option<String> {
    // Without the directory, git could find another project's repository above a copy of the sources.
    let mut git = Command::new("git");
    let output =
        git.args(["--git-dir=../../../.git", "rev-parse"]).args(arguments).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}
