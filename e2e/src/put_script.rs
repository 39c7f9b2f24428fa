//! `clients/delivery/deliver_flights.py` in the background, for tests that inject faults while it puts.

use std::io::{BufRead, BufReader};
use std::process::{Child, ChildStdout, Command, ExitStatus, Stdio};

use anyhow::Context;

/// The running script. It is killed when dropped.
pub struct PutScript {
    script: Child,
    output: BufReader<ChildStdout>,
}

impl PutScript {
    /// Starts the script and waits for its first put: on a busy machine, starting Python takes
    /// longer than some faults last.
    ///
    /// # Errors
    /// Python does not start.
    pub fn start(mut script: Command) -> anyhow::Result<PutScript> {
        let mut script = script.stdout(Stdio::piped()).stderr(Stdio::inherit()).spawn()?;
        let mut output = BufReader::new(script.stdout.take().context("the script's output")?);
        let mut line = String::new();
        // A script that ends without this line has failed; the caller checks its exit status.
        while output.read_line(&mut line)? != 0 && line != "putting\n" {
            line.clear();
        }
        Ok(PutScript { script, output })
    }

    /// Returns the exit status if the script has ended.
    ///
    /// # Errors
    /// The system call fails.
    pub fn try_wait(&mut self) -> std::io::Result<Option<ExitStatus>> {
        self.script.try_wait()
    }

    /// Waits until the script has ended. Returns its exit status and the rest of its output.
    ///
    /// # Errors
    /// The output cannot be read.
    pub fn wait(&mut self) -> std::io::Result<(ExitStatus, String)> {
        let output = std::io::read_to_string(&mut self.output)?;
        Ok((self.script.wait()?, output))
    }
}

impl Drop for PutScript {
    fn drop(&mut self) {
        // After a successful test, the script has already ended.
        let _ = self.script.kill();
        let _ = self.script.wait();
    }
}
