//! Runs a command of this program in a child process, for work that could crash a server or take all of its memory.

mod memory;
pub mod message;
mod sandbox;
mod socket;

use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use rustix::process::{
    DumpableBehavior, Resource, Rlimit, getrlimit, set_dumpable_behavior, setrlimit,
};

pub use memory::end_largest_above;
pub use sandbox::{check_sandbox, enter_sandbox};
pub use socket::Socket;

/// The [end](Process::end) of a process that [`end_largest_above`] has stopped.
pub const ENDED_FOR_MEMORY: &str =
    "stopped, because the server was about to exceed its memory limit";

/// A command of the program of this process, also if an upgrade has replaced its file. It has no credentials.
#[must_use]
pub fn own_command(name: &str) -> Command {
    let mut command = Command::new("/proc/self/exe");
    command.arg0("leat").arg(name).env_clear();
    // By default the allocator reserves as much at once as the process may have in all.
    command.env("MIMALLOC_ARENA_RESERVE", "64MiB");
    command.envs(std::env::var_os(sandbox::WAIVER).map(|value| (sandbox::WAIVER, value)));
    command
}

/// It is killed when it is dropped.
pub struct Process {
    child: Child,
    /// Its id can belong to another process from then on.
    end: Option<String>,
}

impl Process {
    /// Returns also the socket that is the standard input and output of the process.
    ///
    /// # Errors
    /// The system cannot start the process.
    pub fn start(mut command: Command) -> io::Result<(Process, UnixStream)> {
        let (stream, far) = UnixStream::pair()?;
        command.stdin(OwnedFd::from(far.try_clone()?)).stdout(OwnedFd::from(far));
        // Ctrl-C is for the server, which then lets its processes finish.
        let child = command.stderr(Stdio::null()).process_group(0).spawn()?;
        memory::add(child.id());
        Ok((Process { child, end: None }, stream))
    }

    /// Returns how the process has ended.
    pub fn end(&mut self) -> String {
        let end = || {
            let lacked_memory = memory::remove(self.child.id());
            // It can have ended by itself.
            let _ = self.child.kill();
            match self.child.wait() {
                _ if lacked_memory => ENDED_FOR_MEMORY.to_owned(),
                Ok(status) => status.to_string(),
                Err(error) => error.to_string(),
            }
        };
        self.end.get_or_insert_with(end).clone()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.end();
    }
}

/// Limits the calling process. `Duration::MAX` is no limit.
///
/// # Errors
/// The system refuses a limit.
pub fn limit_resources(memory_bytes: u64, processor_time: Duration) -> io::Result<()> {
    // If the machine runs out of memory, the kernel ends this process and not the server. Some containers hide the file.
    let _ = std::fs::write("/proc/self/oom_score_adj", "1000");
    // A core dump would have the data of users.
    set_dumpable_behavior(DumpableBehavior::NotDumpable)?;
    for (resource, limit) in
        [(Resource::Data, memory_bytes), (Resource::Cpu, processor_time.as_secs())]
    {
        let limit = getrlimit(resource).current.map_or(limit, |current| current.min(limit));
        setrlimit(resource, Rlimit { current: Some(limit), maximum: Some(limit) })?;
    }
    Ok(())
}
