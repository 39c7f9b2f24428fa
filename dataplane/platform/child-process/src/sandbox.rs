//! The filter of system calls that a child process puts on itself before it reads bytes that nobody trusts.

use std::collections::BTreeMap;
use std::io;
use std::os::fd::{AsRawFd, BorrowedFd};

use seccompiler::{
    BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompFilter,
    SeccompRule,
};

/// The system calls for memory, locks, time, random numbers and the end of the process.
const HARMLESS_CALLS: [libc::c_long; 15] = [
    libc::SYS_brk,
    libc::SYS_clock_gettime,
    libc::SYS_close,
    libc::SYS_exit,
    libc::SYS_exit_group,
    libc::SYS_futex,
    libc::SYS_getrandom,
    libc::SYS_madvise,
    libc::SYS_mprotect,
    libc::SYS_mremap,
    libc::SYS_munmap,
    libc::SYS_rt_sigaction,
    libc::SYS_rt_sigprocmask,
    libc::SYS_rt_sigreturn,
    libc::SYS_sigaltstack,
];

/// The system calls with which threads that exist finish their start, and wait for each other.
const THREAD_CALLS: [libc::c_long; 8] = [
    libc::SYS_clock_nanosleep,
    libc::SYS_getcpu,
    libc::SYS_gettid,
    libc::SYS_restart_syscall,
    libc::SYS_rseq,
    libc::SYS_sched_getaffinity,
    libc::SYS_sched_yield,
    libc::SYS_set_robust_list,
];

/// The environment variable that allows processes without the filter, if it is `true`.
pub(crate) const WAIVER: &str = "LEAT_DECODE_WITHOUT_SANDBOX";

/// Tells a server whether its child processes can [enter the sandbox](enter_sandbox).
///
/// # Errors
/// They cannot. The message is for people.
pub fn check_sandbox() -> io::Result<()> {
    // A filter stays until its thread ends.
    let probe = || {
        let (allow, processor) = (SeccompAction::Allow, std::env::consts::ARCH.try_into()?);
        let filter = SeccompFilter::new(BTreeMap::new(), allow, SeccompAction::Trap, processor)?;
        seccompiler::apply_filter(&BpfProgram::try_from(filter)?)
    };
    let probed = std::thread::Builder::new().spawn(probe)?.join();
    unless_waived(probed.unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
}

/// From here on, all threads can only compute, read standard input and write `output`. All else fails with `EPERM`.
///
/// # Errors
/// The system has no seccomp, and the user has not accepted that. The process must end.
pub fn enter_sandbox(output: BorrowedFd<'_>) -> io::Result<()> {
    unless_waived(restrict_system_calls(output))
}

fn unless_waived(restricted: Result<(), seccompiler::Error>) -> io::Result<()> {
    match restricted {
        Err(why) if !std::env::var(WAIVER).is_ok_and(|value| value == "true") => {
            Err(io::Error::other(format!(
                "the sandbox for decoders and models needs seccomp, which this system lacks ({why}); to run them without \
                 it, set {WAIVER}=true, or the chart's decodeWithoutSandbox"
            )))
        }
        _ => Ok(()),
    }
}

fn restrict_system_calls(output: BorrowedFd<'_>) -> Result<(), seccompiler::Error> {
    let only_with = |argument: u8, comparison, value: i32| {
        let value = value.cast_unsigned().into();
        let condition =
            SeccompCondition::new(argument, SeccompCmpArgLen::Dword, comparison, value)?;
        SeccompRule::new(vec![condition]).map(|rule| vec![rule])
    };
    // The limit on memory does not count shared mappings.
    let kind = (libc::MAP_TYPE | libc::MAP_ANONYMOUS | libc::MAP_GROWSDOWN).cast_unsigned();
    let (kind, private) =
        (SeccompCmpOp::MaskedEq(kind.into()), libc::MAP_PRIVATE | libc::MAP_ANONYMOUS);
    let allowed = HARMLESS_CALLS.into_iter().chain(THREAD_CALLS);
    let mut rules: BTreeMap<_, _> = allowed.map(|call| (call, Vec::new())).collect();
    rules.extend([
        (libc::SYS_mmap, only_with(3, kind, private)?),
        (libc::SYS_read, only_with(0, SeccompCmpOp::Eq, libc::STDIN_FILENO)?),
        (libc::SYS_write, only_with(0, SeccompCmpOp::Eq, output.as_raw_fd())?),
    ]);
    let refuse = SeccompAction::Errno(libc::EPERM.cast_unsigned());
    let processor = std::env::consts::ARCH.try_into()?;
    let filter = SeccompFilter::new(rules, refuse, SeccompAction::Allow, processor)?;
    seccompiler::apply_filter_all_threads(&BpfProgram::try_from(filter)?)
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;
    use std::os::fd::AsFd;
    use std::process::Command;

    use super::*;

    const MEMORY_BYTES_MAX: u64 = 1 << 30;
    const IN_CHILD: &str = "LEAT_TEST_IN_SANDBOX";

    /// The restrictions cannot be undone, so the test runs itself in another process.
    #[test]
    fn a_restricted_process_has_no_files_sockets_programs_or_much_memory() {
        if std::env::var_os(IN_CHILD).is_none() {
            check_sandbox().unwrap();
            let mut child = Command::new(std::env::current_exe().unwrap());
            let output = child.arg("a_restricted_process").env(IN_CHILD, "1").output().unwrap();
            let printed = String::from_utf8_lossy(&output.stdout);
            assert!(printed.contains(&format!("{:?}", [true; 9])), "{printed}");
            return;
        }
        let inherited = std::fs::File::open("/proc/self/status").unwrap();
        let parent = rustix::process::getppid().unwrap();
        crate::limit_resources(MEMORY_BYTES_MAX / 4 * 3, std::time::Duration::MAX).unwrap();
        let (start, started) = std::sync::mpsc::sync_channel(0);
        let earlier_thread = std::thread::spawn(move || {
            started.iter().take(2).for_each(drop);
            std::fs::read("/proc/self/environ")
        });
        start.send(()).unwrap();
        enter_sandbox(io::stdout().as_fd()).unwrap();
        let is_refused = |error: io::Error| error.kind() == io::ErrorKind::PermissionDenied;
        let has_memory = |bytes: u64| Vec::<u8>::new().try_reserve(bytes as usize).is_ok();
        let seen = [
            std::fs::read("/proc/self/environ").is_err_and(is_refused),
            start.send(()).is_ok() && earlier_thread.join().unwrap().is_err_and(is_refused),
            io::read_to_string(&inherited).is_err_and(is_refused),
            TcpListener::bind("127.0.0.1:0").is_err_and(is_refused),
            Command::new("/bin/true").spawn().is_err(),
            rustix::process::test_kill_process(parent).is_err_and(|it| is_refused(it.into())),
            !has_memory(MEMORY_BYTES_MAX / 4 * 3),
            has_memory(MEMORY_BYTES_MAX / 2),
            // The filter makes this a system without seccomp.
            enter_sandbox(io::stdout().as_fd()).is_err_and(|it| it.to_string().contains(WAIVER)),
        ];
        io::Write::write_all(&mut io::stdout(), format!("{seen:?}\n").as_bytes()).unwrap();
        std::process::exit(0);
    }
}
