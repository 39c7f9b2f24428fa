//! `leat completions`: prints a script that completes commands and options in a shell.

use clap::CommandFactory;
use clap_complete::Shell;

use super::output::write;
use crate::args::Args;

pub(crate) fn run(shell: Shell) {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut Args::command(), "leat", &mut script);
    write(&script);
}
