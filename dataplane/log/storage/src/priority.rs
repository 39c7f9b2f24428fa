//! The priority of threads that do the background work of logs.

#![allow(unsafe_code)]

use std::io;

/// Lets the calling thread run only while a processor is idle. Unlike a thread with the highest niceness, it is
/// preempted as soon as another one wakes up.
///
/// # Errors
/// As the operating system's.
pub fn run_when_idle() -> io::Result<()> {
    // SAFETY: the parameters are only integers, and `pthread_self` is a live thread.
    let error = unsafe {
        libc::pthread_setschedparam(libc::pthread_self(), libc::SCHED_IDLE, &std::mem::zeroed())
    };
    if error == 0 { Ok(()) } else { Err(io::Error::from_raw_os_error(error)) }
}

#[cfg(test)]
mod tests {
    use std::{fs, thread};

    use super::*;

    /// Returns field 41 of proc_pid_stat(5). The fields after the name begin with the third.
    fn policy() -> i32 {
        let stat = fs::read_to_string("/proc/thread-self/stat").unwrap();
        stat.rsplit_once(") ").unwrap().1.split(' ').nth(41 - 3).unwrap().parse().unwrap()
    }

    #[test]
    fn only_the_calling_thread_gets_the_idle_policy() {
        let before = policy();
        let background = thread::spawn(|| run_when_idle().map(|()| policy()));
        assert_eq!(background.join().unwrap().unwrap(), libc::SCHED_IDLE);
        assert_eq!(policy(), before);
    }
}
