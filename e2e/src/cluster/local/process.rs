//! Processes that keep running after the command that started them. A file records the id, the
//! start and the command line of each. The id alone may belong to another program later.

use std::fs::{self, OpenOptions};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::Context;
use rustix::process::{Pid, Signal, kill_process};

use crate::cluster::command::{tail, wait};

/// The time limit for the end of a killed process.
const END_MAX: Duration = Duration::from_secs(20);

/// A long-running program of the cluster.
#[derive(Clone, Debug)]
pub(crate) struct Daemon {
    /// The name of the log and the record, as in `kubelet.node-2`.
    pub(crate) name: String,
    /// The program and its arguments.
    pub(crate) command: Vec<String>,
    /// The network namespace of the process; that of the machine if `None`.
    pub(crate) netns: Option<String>,
    /// Additional environment variables.
    pub(crate) env: Vec<(String, String)>,
}

/// The directories of records and logs.
#[derive(Clone, Debug)]
pub(crate) struct Processes {
    records: PathBuf,
    logs: PathBuf,
}

impl Processes {
    pub(crate) fn below(state: &Path) -> Processes {
        Processes { records: state.join("pids"), logs: state.join("logs") }
    }

    pub(crate) fn log_of(&self, name: &str) -> PathBuf {
        self.logs.join(format!("{name}.log"))
    }

    /// Starts a program unless it runs already with the same command line.
    pub(crate) fn ensure(&self, daemon: &Daemon) -> anyhow::Result<()> {
        if let Some((_, command)) = self.running(&daemon.name) {
            if command == daemon.command {
                return Ok(());
            }
            self.end(&daemon.name)?;
        }
        fs::create_dir_all(&self.records)?;
        fs::create_dir_all(&self.logs)?;
        let path = self.log_of(&daemon.name);
        let log = OpenOptions::new().create(true).append(true).open(&path)?;
        // In its own session, the process does not receive a Ctrl-C in the terminal of `up`.
        // `setsid` and `nsenter` replace themselves by the next program, so the process id stays
        // the same.
        let mut command = Command::new("setsid");
        if let Some(netns) = &daemon.netns {
            // `ip netns exec` would mount /sys again, which hides the cgroups.
            command.args(["nsenter", &format!("--net=/run/netns/{netns}")]);
        }
        let child = command
            .args(&daemon.command)
            // A dozen programs in Go share the machine. With one thread each, they wake each other up less often.
            .env("GOMAXPROCS", "1")
            .envs(daemon.env.iter().cloned())
            .current_dir("/")
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log)
            .spawn()
            .with_context(|| format!("start {}", daemon.name))?;
        let started = start_of(child.id()).with_context(|| self.log_tail(&daemon.name))?;
        let record = format!("{}\n{started}\n{}", child.id(), daemon.command.join("\n"));
        fs::write(self.records.join(&daemon.name), record)?;
        Ok(())
    }

    /// The id of a recorded process that is still the same program.
    pub(crate) fn pid(&self, name: &str) -> Option<u32> {
        self.running(name).map(|(pid, _)| pid)
    }

    fn running(&self, name: &str) -> Option<(u32, Vec<String>)> {
        let record = fs::read_to_string(self.records.join(name)).ok()?;
        let mut lines = record.lines();
        let pid: u32 = lines.next()?.parse().ok()?;
        let started = lines.next()?;
        // /proc cannot confirm the command line: while a process replaces its program, a read
        // returns parts of the old line and of the new one.
        (start_of(pid)? == started).then(|| (pid, lines.map(str::to_owned).collect()))
    }

    /// The names of all records.
    pub(crate) fn names(&self) -> Vec<String> {
        let entries = fs::read_dir(&self.records).into_iter().flatten().flatten();
        let mut names: Vec<String> =
            entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
        names.sort();
        names
    }

    /// Sends SIGKILL, like a power cut, and waits until the process has ended. Succeeds if it does
    /// not run.
    pub(crate) fn end(&self, name: &str) -> anyhow::Result<()> {
        if let Some(pid) = self.pid(name) {
            kill(pid);
            wait(&format!("{name} (process {pid}) to end"), END_MAX, || {
                Ok(self.pid(name).is_none().then_some(()))
            })?;
        }
        // The process may never have been started.
        let _ = fs::remove_file(self.records.join(name));
        Ok(())
    }

    /// The last lines of its log, for an error message.
    pub(crate) fn log_tail(&self, name: &str) -> String {
        let path = self.log_of(name);
        format!("the end of {}:\n{}", path.display(), tail(&path))
    }
}

/// Sends SIGKILL. The process may have ended by itself.
pub(crate) fn kill(pid: u32) {
    send_signal(pid, Signal::KILL);
}

pub(crate) fn send_signal(pid: u32, signal: Signal) {
    let pid = i32::try_from(pid).ok().and_then(Pid::from_raw);
    let _ = pid.map(|pid| kill_process(pid, signal));
}

/// The boot of the machine and the start time, which no other process with this id shares.
fn start_of(pid: u32) -> Option<String> {
    let boot = fs::read_to_string("/proc/sys/kernel/random/boot_id").ok()?;
    Some(format!("{} {}", boot.trim(), start_time(pid)?))
}

/// The start time of a process in ticks since the start of the machine; `None` if the process does
/// not exist or has ended.
pub(crate) fn start_time(pid: u32) -> Option<u64> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    // The second field is the program's name in parentheses, which can contain any character.
    let (_, fields) = stat.rsplit_once(')')?;
    let mut fields = fields.split_whitespace();
    let state = fields.next()?;
    // These are the 20th and the 22nd field; the state is the third.
    let threads: u32 = fields.nth(16)?.parse().ok()?;
    let started = fields.nth(1)?.parse().ok()?;
    // The first thread may have ended while other threads still have open sockets.
    let ended = state == "X" || (state == "Z" && threads <= 1);
    (!ended).then_some(started)
}

fn command_line(pid: u32) -> Vec<String> {
    let bytes = fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes).into_owned();
    text.split_terminator('\0').map(str::to_owned).collect()
}

/// The processes with this argument in their command line.
pub(crate) fn with_argument(wanted: &str) -> Vec<u32> {
    pids().filter(|pid| command_line(*pid).iter().any(|argument| argument == wanted)).collect()
}

/// The processes with all of these variables in their environment, as `NAME=VALUE`.
pub(crate) fn with_environment(wanted: &[&str]) -> Vec<u32> {
    let has_all = |pid: &u32| {
        let environment = fs::read(format!("/proc/{pid}/environ")).unwrap_or_default();
        let has = |one: &&str| environment.split(|byte| *byte == 0).any(|is| is == one.as_bytes());
        wanted.iter().all(has)
    };
    pids().filter(has_all).collect()
}

fn pids() -> impl Iterator<Item = u32> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok())
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use super::*;

    #[test]
    fn a_process_runs_while_it_replaces_its_program() {
        let state = tempfile::tempdir().unwrap();
        let processes = Processes::below(state.path());
        // The command line is so long that it takes several reads.
        let last =
            ["sleep", "30.000000000000000000000000000001", "1.00000000000000000000000000002"];
        let command = ["env", "A=1"].into_iter().chain(last).map(str::to_owned).collect();
        let daemon = Daemon { name: "sleep".to_owned(), command, netns: None, env: Vec::new() };
        for _ in 0..20 {
            processes.ensure(&daemon).unwrap();
            let pid = processes.pid("sleep").unwrap();
            let started = Instant::now();
            while command_line(pid) != last {
                assert_eq!(processes.pid("sleep"), Some(pid));
                assert!(started.elapsed() < END_MAX);
            }
            processes.end("sleep").unwrap();
            assert_eq!(start_time(pid), None);
        }
    }
}
