//! A `leat standalone` process under test.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use anyhow::{Context, bail};
use rustix::process::{Pid, Signal, kill_process};

use crate::cluster::{HAS_TIMED_OUT, saw};

/// The time limit for a start on a busy machine.
const START_MAX: Duration = Duration::from_secs(30);

/// The command line and environment of a process.
#[derive(Clone, Debug)]
pub struct Start {
    pub program: PathBuf,
    pub data_dir: PathBuf,
    /// Additional arguments.
    pub args: Vec<String>,
    /// Additional environment variables.
    pub environment: Vec<(String, String)>,
}

impl Start {
    /// Runs the program under test with this data directory.
    #[must_use]
    pub fn on(data_dir: &Path) -> Start {
        Start {
            program: program(),
            data_dir: data_dir.to_owned(),
            args: Vec::new(),
            environment: Vec::new(),
        }
    }

    #[must_use]
    pub fn with_environment(mut self, variables: &[(&str, &str)]) -> Start {
        let owned = |(name, value): &(&str, &str)| ((*name).to_owned(), (*value).to_owned());
        self.environment.extend(variables.iter().map(owned));
        self
    }

    /// Adds arguments.
    #[must_use]
    pub fn with(mut self, args: &[&str]) -> Start {
        self.args.extend(args.iter().map(|arg| (*arg).to_owned()));
        self
    }
}

/// A running process. It is killed when dropped.
pub struct Leat {
    child: Child,
    address: String,
    log: Arc<Mutex<Vec<String>>>,
    /// Reads standard error until the process ends.
    reader: Option<JoinHandle<()>>,
}

/// The directory of the programs that cargo builds with the profile `LEAT_PROFILE`, by default `debug`.
pub(crate) fn build_directory() -> PathBuf {
    let profile = std::env::var("LEAT_PROFILE").unwrap_or_else(|_| "debug".to_owned());
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../target").join(profile)
}

/// The program under test, which `e2e/test.sh` builds.
#[must_use]
pub fn program() -> PathBuf {
    let program = build_directory().join("leat");
    assert!(program.exists(), "{} is missing: run e2e/test.sh, which builds it", program.display());
    program
}

impl Leat {
    /// Starts the process on a free port and waits until it is in service.
    ///
    /// # Errors
    /// The process ended or did not start in time. The error contains its log.
    pub fn start(start: &Start) -> anyhow::Result<Leat> {
        let mut leat = Leat::spawn(start)?;
        leat.address = leat.wait_until_serving()?;
        Ok(leat)
    }

    /// Starts the process without waiting, so its address is unknown.
    ///
    /// # Errors
    /// The program cannot be run.
    pub fn spawn(start: &Start) -> anyhow::Result<Leat> {
        let free_port: &[&str] = match start.args.iter().any(|arg| arg == "--listen") {
            true => &[],
            false => &["--listen", "127.0.0.1:0"],
        };
        let mut child = Command::new(&start.program)
            .arg("standalone")
            .arg("--data-dir")
            .arg(&start.data_dir)
            .args(free_port)
            .args(&start.args)
            // Without credentials, a test must not request some from the metadata service of a
            // cloud.
            .env("AWS_METADATA_ENDPOINT", "http://127.0.0.1:1")
            // Leat checks each destination, and tests name hosts that are not theirs.
            .envs([
                ("LEAT_PROXY", "http://127.0.0.1:1"),
                ("LEAT_NO_PROXY", "localhost,127.0.0.0/8,::1"),
            ])
            .envs(start.environment.iter().cloned())
            .stderr(Stdio::piped())
            .spawn()
            .with_context(|| format!("start {}", start.program.display()))?;
        let stderr = child.stderr.take().context("no standard error")?;
        let log = Arc::new(Mutex::new(Vec::new()));
        let sink = Arc::clone(&log);
        let reader = std::thread::spawn(move || {
            for line in BufReader::new(stderr).lines().map_while(Result::ok) {
                sink.lock().unwrap_or_else(PoisonError::into_inner).push(line);
            }
        });
        Ok(Leat { child, address: String::new(), log, reader: Some(reader) })
    }

    /// `127.0.0.1:PORT`
    #[must_use]
    pub fn address(&self) -> &str {
        &self.address
    }

    /// The endpoint for clients.
    #[must_use]
    pub fn endpoint(&self) -> String {
        format!("http://{}", self.address)
    }

    /// The log so far.
    #[must_use]
    pub fn log(&self) -> String {
        self.log.lock().unwrap_or_else(PoisonError::into_inner).join("\n")
    }

    /// The process id.
    #[must_use]
    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Sends SIGKILL and waits until the process has ended.
    pub fn kill(mut self) {
        self.end();
    }

    /// Sends SIGTERM and returns the complete log.
    ///
    /// # Errors
    /// The process ended with an error.
    pub fn stop(mut self) -> anyhow::Result<String> {
        let pid = i32::try_from(self.child.id()).ok().and_then(Pid::from_raw);
        kill_process(pid.context("a process id")?, Signal::TERM)?;
        let status = self.child.wait()?;
        let log = self.last_log();
        if !status.success() {
            bail!("{status}:\n{log}");
        }
        Ok(log)
    }

    /// Sends a plain HTTP request, without signature. Returns status line, headers and body.
    ///
    /// # Errors
    /// The connection failed.
    pub fn raw(&self, request: &str) -> anyhow::Result<String> {
        let mut socket = TcpStream::connect(&self.address)?;
        socket.write_all(request.as_bytes())?;
        let mut response = Vec::new();
        socket.read_to_end(&mut response)?;
        let response = String::from_utf8_lossy(&response).into_owned();
        saw(&response);
        Ok(response)
    }

    /// Sends a GET request. Returns status line, headers and body.
    ///
    /// # Errors
    /// The connection failed.
    pub fn get(&self, path: &str) -> anyhow::Result<String> {
        self.raw(&format!("GET {path} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n"))
    }

    fn wait_until_serving(&mut self) -> anyhow::Result<String> {
        let started = Instant::now();
        loop {
            let log = self.log();
            let serving = log.lines().find_map(|line| line.split_once(" Streams on "));
            if let Some((_, rest)) = serving {
                let endpoint = rest.split_whitespace().next().unwrap_or_default();
                let address = endpoint.split("://").nth(1).context("an endpoint")?;
                return Ok(address.to_owned());
            }
            if let Some(status) = self.child.try_wait()? {
                bail!("{status}:\n{}", self.last_log());
            }
            if START_MAX < started.elapsed() {
                bail!("leat is not in service after {START_MAX:?}:\n{log}");
            }
            std::thread::sleep(Duration::from_millis(5));
        }
    }

    /// The complete log of a process that has ended.
    fn last_log(&mut self) -> String {
        if let Some(reader) = self.reader.take() {
            // The thread only reads and cannot fail.
            let _ = reader.join();
        }
        self.log()
    }

    fn end(&mut self) {
        // The process may have ended by itself.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Drop for Leat {
    fn drop(&mut self) {
        self.end();
        if std::thread::panicking() || HAS_TIMED_OUT.load(Ordering::Relaxed) {
            eprintln!("the log of the server at {}:\n{}", self.address, self.log());
        }
    }
}
