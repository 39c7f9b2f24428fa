//! A camera with AWS's producer SDK for Java, which connects again and repeats fragments as real cameras do.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use rustix::process::{Pid, Signal, kill_process};

use crate::clients::python;

/// Includes the start of a JVM on a busy machine.
const PERSISTED_MAX: Duration = Duration::from_secs(180);

/// A process that sends a fragment to the video stream `camera` in each second. It is killed on drop.
pub struct VideoProducer {
    child: Child,
    directory: PathBuf,
    environment: Vec<(&'static str, String)>,
}

impl VideoProducer {
    /// Starts it with files in `directory`. `hosts` has lines as in `/etc/hosts`.
    ///
    /// # Errors
    /// A program is missing.
    pub fn start(
        directory: &Path,
        endpoint: &str,
        (key_id, secret): (&str, &str),
        hosts: &str,
    ) -> anyhow::Result<VideoProducer> {
        let environment = vec![
            ("AWS_ENDPOINT_URL", endpoint.to_owned()),
            ("AWS_ACCESS_KEY_ID", key_id.to_owned()),
            ("AWS_SECRET_ACCESS_KEY", secret.to_owned()),
            ("AWS_DEFAULT_REGION", "us-east-1".to_owned()),
        ];
        run_script("prepare", directory, &environment)?;
        std::fs::write(directory.join("hosts"), format!("127.0.0.1 localhost\n{hosts}\n"))?;
        let log = File::create(directory.join("producer.log"))?;
        let classes = format!(
            "{0}/classes:{0}/dependency/*",
            concat!(env!("CARGO_MANIFEST_DIR"), "/clients/sdk/video/target")
        );
        let child = Command::new("java")
            .args([
                "-XX:TieredStopAtLevel=1",
                "-Djava.library.path=.",
                "-Djdk.net.hosts.file=hosts",
            ])
            .args(["-cp", &classes, "Producer"])
            .envs(environment.clone())
            .current_dir(directory)
            .stdout(log.try_clone()?)
            .stderr(log)
            .spawn()
            .context("start java; e2e/test.sh installs it")?;
        Ok(VideoProducer { child, directory: directory.to_owned(), environment })
    }

    fn log(&self) -> anyhow::Result<String> {
        Ok(std::fs::read_to_string(self.directory.join("producer.log"))?)
    }

    /// Waits until fragments are persisted that are newer than all before.
    ///
    /// # Errors
    /// None is persisted in time.
    pub fn wait_for_progress(&self) -> anyhow::Result<()> {
        let newest = || -> anyhow::Result<u64> {
            let log = self.log()?;
            let acks = log.lines().filter_map(|line| line.strip_prefix("persisted "));
            Ok(acks.filter_map(|ack| ack.split(' ').next()?.parse().ok()).max().unwrap_or(0))
        };
        // One acknowledgement can have been on its way.
        let (wanted, deadline) = (newest()? + 2_000, Instant::now() + PERSISTED_MAX);
        while newest()? < wanted {
            ensure!(Instant::now() < deadline, "no fragment is persisted:\n{}", self.log()?);
            std::thread::sleep(Duration::from_millis(50));
        }
        Ok(())
    }

    /// Pauses the process during `work`. The SDK gives up on a server that refuses connections for some seconds.
    ///
    /// # Errors
    /// The process has ended.
    pub fn paused<T>(&self, work: impl FnOnce() -> T) -> anyhow::Result<T> {
        let pid = Pid::from_child(&self.child);
        kill_process(pid, Signal::STOP)?;
        let result = work();
        kill_process(pid, Signal::CONT)?;
        Ok(result)
    }

    /// # Errors
    /// The process cannot be killed.
    pub fn stop(&mut self) -> std::io::Result<()> {
        self.child.kill()
    }

    /// Ends it, and checks that each persisted fragment is there once, and that the stream plays without a gap.
    ///
    /// # Errors
    /// What is wrong.
    pub fn check(mut self) -> anyhow::Result<()> {
        self.stop()?;
        run_script("check", &self.directory, &self.environment)
    }
}

impl Drop for VideoProducer {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn run_script(step: &str, directory: &Path, environment: &[(&str, String)]) -> anyhow::Result<()> {
    let mut script = python("video/video_producer.py");
    script.arg(step);
    let output = script.envs(environment.to_vec()).current_dir(directory).output()?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(())
}
