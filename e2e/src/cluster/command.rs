//! Runs other programs, and waits for conditions with a time limit.

use std::cell::RefCell;
use std::fs::{self, File};
use std::io::Write;
use std::path::Path;
use std::process::{Command, Output, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, bail};

/// The shortest pause between two checks of a condition.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// The longest pause between two checks of a condition.
const CHECK_INTERVAL_MAX: Duration = Duration::from_secs(2);
/// The interval between two progress messages of a long operation.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(30);

/// The most characters of a reply that a timeout prints.
const SEEN_CHARS_MAX: usize = 2_000;

thread_local! {
    static LAST_SEEN: RefCell<String> = RefCell::default();
}

/// Set by a timeout, after which servers print their logs when they end.
pub(crate) static HAS_TIMED_OUT: AtomicBool = AtomicBool::new(false);

/// Remembers the output of a program or a server, for the message of a [`wait`] that times out.
pub fn saw(text: &str) {
    let start: String = text.chars().take(SEEN_CHARS_MAX).collect();
    LAST_SEEN.set(format!("; it last saw {} bytes: {start}", text.len()));
}

/// Calls `check` until it returns a value, for at most `timeout`.
///
/// # Errors
/// The time limit has passed. The message contains the last error of `check`, or what it [`saw`] last.
/// Errors before that do not end the wait.
pub fn wait<T>(
    what: &str,
    timeout: Duration,
    mut check: impl FnMut() -> anyhow::Result<Option<T>>,
) -> anyhow::Result<T> {
    let started = Instant::now();
    loop {
        let checked = Instant::now();
        LAST_SEEN.take();
        let found = check();
        // Most checks start `kubectl`. Without a pause in proportion, waiting tests would keep the processors busy.
        let pause = (checked.elapsed() * 8).max(started.elapsed() / 8);
        let pause = pause.clamp(CHECK_INTERVAL, CHECK_INTERVAL_MAX);
        if let Ok(Some(found)) = found {
            return Ok(found);
        }
        if timeout < started.elapsed() {
            let last = found.err().map_or_else(|| LAST_SEEN.take(), |error| format!(": {error:#}"));
            HAS_TIMED_OUT.store(true, Ordering::Relaxed);
            bail!("waited {timeout:?} for {what}{last}");
        }
        std::thread::sleep(pause);
    }
}

/// Runs a program and returns its standard output.
pub(crate) fn output_of(command: &mut Command) -> anyhow::Result<String> {
    let output = command.stdin(Stdio::null()).output();
    checked(command, output.with_context(|| missing(command))?)
}

/// Runs a program with this standard input and returns its standard output.
pub(crate) fn with_input(command: &mut Command, input: &[u8]) -> anyhow::Result<String> {
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().with_context(|| missing(command))?;
    // If the program ends before it has read all input, its status shows the reason.
    let _ = child.stdin.take().context("no standard input")?.write_all(input);
    let output = child.wait_with_output()?;
    checked(command, output)
}

/// Runs a program that takes minutes, and prints progress on standard error. The output of the
/// program goes to `log` and is shown if it fails.
pub(crate) fn run_long(what: &str, command: &mut Command, log: &Path) -> anyhow::Result<()> {
    eprintln!("{what} ...");
    let started = Instant::now();
    let mut reported = started;
    let file = File::create(log).with_context(|| format!("create {}", log.display()))?;
    command.stdin(Stdio::null()).stdout(file.try_clone()?).stderr(file);
    let mut child = command.spawn().with_context(|| missing(command))?;
    let status = loop {
        if let Some(status) = child.try_wait()? {
            break status;
        }
        if PROGRESS_INTERVAL < reported.elapsed() {
            reported = Instant::now();
            eprintln!("{what} ... {} s", started.elapsed().as_secs());
        }
        std::thread::sleep(CHECK_INTERVAL);
    };
    if !status.success() {
        bail!("{what}: {status}:\n{}", tail(log));
    }
    eprintln!("{what}: {} s", started.elapsed().as_secs());
    Ok(())
}

/// The last lines of a log.
pub(crate) fn tail(log: &Path) -> String {
    const LINES: usize = 15;
    let text = fs::read(log).unwrap_or_default();
    let text = String::from_utf8_lossy(&text);
    let lines: Vec<&str> = text.lines().collect();
    lines[lines.len().saturating_sub(LINES)..].join("\n")
}

fn missing(command: &Command) -> String {
    let program = command.get_program().to_string_lossy();
    format!("run {program} (e2e/cluster.sh installs what is needed)")
}

fn checked(command: &Command, output: Output) -> anyhow::Result<String> {
    if !output.status.success() {
        let program = command.get_program().to_string_lossy();
        let arguments: Vec<_> = command.get_args().map(|word| word.to_string_lossy()).collect();
        let errors = String::from_utf8_lossy(&output.stderr);
        let printed = String::from_utf8_lossy(&output.stdout);
        let status = output.status;
        bail!("{program} {}: {status}: {}{}", arguments.join(" "), errors.trim(), printed.trim());
    }
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    saw(&printed);
    Ok(printed)
}
