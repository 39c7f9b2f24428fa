//! The restrictions that the child process puts on itself before it reads a producer's bytes.

use std::collections::BTreeMap;
use std::io;
use std::os::fd::{AsRawFd, BorrowedFd};
use std::time::Duration;

use seccompiler::{
    BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompFilter,
    SeccompRule,
};

/// The reference pictures of the largest video, with 10 bits, need half of it.
const MEMORY_BYTES_MAX: u64 = 1 << 30;
/// The time for one fragment. It is three times the duration of the longest.
pub(crate) const TIME_MAX: Duration = Duration::from_secs(60);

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

/// `available_bytes` is the memory of the container or the machine. A quarter stays for the server, because Kubernetes
/// kills all processes of a container that exceeds its limit.
pub(crate) fn limit_resources(available_bytes: u64) -> io::Result<()> {
    // The server ends a slow process. The limit on processor time is for one whose server was killed.
    child_process::limit_resources(MEMORY_BYTES_MAX.min(available_bytes / 4 * 3), TIME_MAX)
}

/// From here on, this thread can only compute, read standard input and write `output`. All else fails with `EPERM`.
pub(crate) fn restrict_system_calls(output: BorrowedFd<'_>) -> Result<(), seccompiler::Error> {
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
    let mut rules = BTreeMap::from(HARMLESS_CALLS.map(|call| (call, Vec::new())));
    rules.extend([
        (libc::SYS_mmap, only_with(3, kind, private)?),
        (libc::SYS_read, only_with(0, SeccompCmpOp::Eq, libc::STDIN_FILENO)?),
        (libc::SYS_write, only_with(0, SeccompCmpOp::Eq, output.as_raw_fd())?),
    ]);
    let refuse = SeccompAction::Errno(libc::EPERM.cast_unsigned());
    let processor = std::env::consts::ARCH.try_into()?;
    let filter = SeccompFilter::new(rules, refuse, SeccompAction::Allow, processor)?;
    seccompiler::apply_filter(&BpfProgram::try_from(filter)?)
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;
    use std::os::fd::AsFd;
    use std::process::Command;

    use super::*;

    const IN_CHILD: &str = "LEAT_TEST_IN_SANDBOX";

    /// The restrictions cannot be undone, so the test runs itself in another process.
    #[test]
    fn a_restricted_process_has_no_files_sockets_programs_or_much_memory() {
        if std::env::var_os(IN_CHILD).is_none() {
            let mut child = Command::new(std::env::current_exe().unwrap());
            let output = child.arg("a_restricted_process").env(IN_CHILD, "1").output().unwrap();
            let printed = String::from_utf8_lossy(&output.stdout);
            assert!(printed.contains("[true, true, true, true, true, true, true]"), "{printed}");
            return;
        }
        let inherited = std::fs::File::open("/proc/self/status").unwrap();
        let parent = rustix::process::getppid().unwrap();
        limit_resources(MEMORY_BYTES_MAX).unwrap();
        restrict_system_calls(io::stdout().as_fd()).unwrap();
        let is_refused = |error: io::Error| error.kind() == io::ErrorKind::PermissionDenied;
        let has_memory = |bytes: u64| Vec::<u8>::new().try_reserve(bytes as usize).is_ok();
        let seen = [
            std::fs::read("/proc/self/environ").is_err_and(is_refused),
            io::read_to_string(&inherited).is_err_and(is_refused),
            TcpListener::bind("127.0.0.1:0").is_err_and(is_refused),
            Command::new("/bin/true").spawn().is_err(),
            rustix::process::test_kill_process(parent).is_err_and(|it| is_refused(it.into())),
            !has_memory(MEMORY_BYTES_MAX / 4 * 3),
            has_memory(MEMORY_BYTES_MAX / 2),
        ];
        io::Write::write_all(&mut io::stdout(), format!("{seen:?}\n").as_bytes()).unwrap();
        std::process::exit(0);
    }
}
