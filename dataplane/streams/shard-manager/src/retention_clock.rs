//! The host's clock, with a retention time that delays jumps. A file carries that time across restarts.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use model::{Clock, JUMP_DELAY, JumpFilter, PendingJump, SystemClock, UnixMillis};
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::{Registry, Unit};
use serde::{Deserialize, Serialize};
use storage::crashsafe;

const FILE_NAME: &str = "clock.json";
const CHECK_INTERVAL: Duration = Duration::from_secs(10);
const SAVE_INTERVAL: Duration = Duration::from_mins(10);

pub struct RetentionClock {
    filter: Mutex<JumpFilter>,
    started: Instant,
    /// The running time of earlier processes with the same data directory.
    earlier_running: Duration,
    file: Option<PathBuf>,
}

#[derive(Serialize, Deserialize)]
struct ClockFile {
    origin_ms: u64,
    running_seconds: u64,
    pending: Option<StoredJump>,
}

#[derive(Serialize, Deserialize)]
struct StoredJump {
    origin_ms: u64,
    due_seconds: u64,
}

impl RetentionClock {
    /// Creates the clock, and a task that reports jumps. Without a file in `data_dir`, the host's time is trusted.
    pub fn start(data_dir: Option<&Path>, registry: &mut Registry) -> Arc<RetentionClock> {
        let (file, wall) = (data_dir.map(|it| it.join(FILE_NAME)), SystemClock.now());
        let stored = file.as_deref().and_then(|file| {
            read(file).unwrap_or_else(|error| {
                let file = file.display();
                tracing::warn!(%error, "reading {file} failed, trusting the clock of the host");
                None
            })
        });
        let (mut filter, earlier_running) =
            stored.unwrap_or((JumpFilter::new(wall), Duration::ZERO));
        filter.resume(wall, earlier_running);
        let (filter, started) = (Mutex::new(filter), Instant::now());
        let clock = Arc::new(RetentionClock { filter, started, earlier_running, file });
        let gauge = Gauge::default();
        let help = "How far the host's clock has jumped ahead of the time by which records expire";
        registry.register_with_unit("leat_clock_jump", help, Unit::Seconds, gauge.clone());
        tokio::spawn(Arc::clone(&clock).watch(gauge));
        clock
    }

    async fn watch(self: Arc<Self>, gauge: Gauge) {
        let mut next_save = Instant::now();
        loop {
            let (wall, filtered) = self.read_times();
            let jump_seconds = wall.since(filtered).as_secs().cast_signed();
            let has_changed = (0 < gauge.set(jump_seconds)) != (0 < jump_seconds);
            if has_changed && 0 < jump_seconds {
                tracing::warn!(
                    "the clock has jumped ahead by {} hours, or Leat did not run for that long; records expire by \
                     the earlier time for {} hours of running, so correct the clock before then if it is wrong",
                    jump_seconds / 3_600,
                    JUMP_DELAY.as_secs() / 3_600
                );
            } else if has_changed {
                tracing::info!("records expire by the clock of the host again");
            }
            if has_changed || next_save <= Instant::now() {
                self.save().await;
                next_save = Instant::now() + SAVE_INTERVAL;
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }

    async fn save(&self) {
        let Some(file) = self.file.clone() else { return };
        let JumpFilter { origin, pending } = *self.lock();
        let content = ClockFile {
            origin_ms: origin.0,
            running_seconds: self.running().as_secs(),
            pending: pending
                .map(|it| StoredJump { origin_ms: it.origin.0, due_seconds: it.due.as_secs() }),
        };
        let write = move || crashsafe::write_file(&file, &serde_json::to_vec(&content)?);
        if let Ok(Err(error)) = tokio::task::spawn_blocking(write).await {
            tracing::warn!(%error, "writing {FILE_NAME} failed, retrying in ten minutes");
        }
    }

    /// Returns the wall-clock time and the retention time.
    fn read_times(&self) -> (UnixMillis, UnixMillis) {
        // Under the lock, so that a reading from before a jump cannot follow one from after it.
        let mut filter = self.lock();
        let wall = SystemClock.now();
        (wall, filter.filter(wall, self.running()))
    }

    fn running(&self) -> Duration {
        self.earlier_running + self.started.elapsed()
    }

    fn lock(&self) -> MutexGuard<'_, JumpFilter> {
        self.filter.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Clock for RetentionClock {
    fn now(&self) -> UnixMillis {
        SystemClock.now()
    }

    fn retention_time(&self) -> UnixMillis {
        self.read_times().1
    }
}

/// Returns the stored filter and running time, or `None` if the file does not exist.
fn read(file: &Path) -> io::Result<Option<(JumpFilter, Duration)>> {
    let stored: ClockFile = match std::fs::read(file) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        bytes => serde_json::from_slice(&bytes?)?,
    };
    let pending = stored.pending.map(|it| PendingJump {
        origin: UnixMillis(it.origin_ms),
        due: Duration::from_secs(it.due_seconds),
    });
    let filter = JumpFilter { origin: UnixMillis(stored.origin_ms), pending };
    Ok(Some((filter, Duration::from_secs(stored.running_seconds))))
}
