//! Measures the memory of this process and its children, and ends a child if that is too much.
//!
//! Each child has a limit of its own, but these add up to more. The kernel would choose a child too, but on Kubernetes it then kills
//! all processes of the container.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use rustix::process::{Pid, Signal, kill_process};

/// The children that have not been waited for, so that their ids are still theirs. True if this module has ended one.
static CHILDREN: Mutex<BTreeMap<u32, bool>> = Mutex::new(BTreeMap::new());

fn children() -> MutexGuard<'static, BTreeMap<u32, bool>> {
    CHILDREN.lock().unwrap_or_else(PoisonError::into_inner)
}

pub(crate) fn add(id: u32) {
    children().insert(id, false);
}

/// True if the child was ended for lack of memory.
pub(crate) fn remove(id: u32) -> bool {
    children().remove(&id).unwrap_or(false)
}

/// Returns the memory of this process and its children. If that is more than `bytes_max`, it ends the largest child.
pub fn end_largest_above(bytes_max: usize) -> usize {
    let mut children = children();
    let running = children.iter_mut().filter(|(_, is_ended)| !**is_ended);
    let sizes = Vec::from_iter(running.map(|(id, is_ended)| (anonymous_bytes(*id), *id, is_ended)));
    let used = anonymous_bytes(std::process::id()) + sizes.iter().map(|it| it.0).sum::<usize>();
    if bytes_max < used
        && let Some((_, id, is_ended)) = sizes.into_iter().max()
    {
        *is_ended = Pid::from_raw(id.cast_signed())
            .is_some_and(|it| kill_process(it, Signal::KILL).is_ok());
    }
    used
}

/// The resident memory without the pages of files, which the kernel can drop.
fn anonymous_bytes(id: u32) -> usize {
    let status = std::fs::read_to_string(format!("/proc/{id}/status")).unwrap_or_default();
    let field = status.lines().find_map(|line| line.strip_prefix("RssAnon:")?.strip_suffix("kB"));
    field.and_then(|kib| kib.trim().parse::<usize>().ok()).unwrap_or(0) << 10
}

#[cfg(test)]
mod tests {
    use std::io::Read;
    use std::process::Command;

    use super::*;
    use crate::Process;

    #[test]
    fn the_child_that_fills_the_memory_ends_and_the_other_one_goes_on() {
        let start = |script| {
            let mut command = Command::new("sh");
            command.args(["-c", script]);
            Process::start(command).unwrap()
        };
        let (mut small, _socket) = start("exec cat");
        // tail keeps a line until it ends.
        let (mut large, mut socket) = start("ulimit -v 2000000; exec tail /dev/zero");
        while end_largest_above(128 << 20) <= 128 << 20 {
            std::thread::yield_now();
        }
        assert_eq!(socket.read(&mut [0]).unwrap(), 0);
        assert_eq!(large.end(), crate::ENDED_FOR_MEMORY);
        assert_eq!(small.end(), "signal: 9 (SIGKILL)");
    }
}
