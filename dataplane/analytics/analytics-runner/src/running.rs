//! An application that runs in the background. It is started again after errors.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::task::{JoinHandle, block_in_place};
use tokio::time::Instant;

use crate::app::warnings;
use crate::bucket::StateFolder;
use crate::context::Context;
use crate::error::RunError;
use crate::files::AppFiles;
use crate::previous::{ExpectedOutputs, PreviousRun};
use crate::progress::ReportedProgress;
use crate::recovery::is_damage;
use crate::runner::{RunEnd, RunParts, Runner, until_stopped};
use crate::settings::{Settings, SnapshotSettings};
use crate::status::{StatusReader, StatusReport};

/// The pause after an error.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(10);
/// The pause after the state became too large. The next attempt does the same work again.
const TOO_LARGE_PAUSE: Duration = Duration::from_secs(60);

pub(crate) struct Running {
    stop: watch::Sender<bool>,
    snapshots: watch::Sender<SnapshotSettings>,
    task: JoinHandle<()>,
    report: Arc<StatusReport>,
    reset_time: Option<String>,
    outputs: ExpectedOutputs,
}

impl Running {
    #[must_use]
    pub(crate) fn status_reader(&self) -> StatusReader {
        StatusReader(Arc::clone(&self.report))
    }

    /// `None` until the application has completed its first step.
    #[must_use]
    pub(crate) fn progress(&self) -> Option<ReportedProgress> {
        let delivered_until = self.report.status().delivered?;
        Some(ReportedProgress { delivered_until, reset_time: self.reset_time.clone() })
    }

    pub(crate) fn set_snapshots(&self, settings: SnapshotSettings) {
        self.snapshots
            .send_if_modified(|current| std::mem::replace(current, settings.clone()) != settings);
    }

    /// Stops the application. It has a limited time to deliver results, and then takes a checkpoint.
    pub(crate) async fn stop(self) -> PreviousRun {
        self.stop.send_replace(true);
        if self.task.await.is_err() {
            tracing::error!("an SQL application ended with a panic");
        }
        let status = self.report.status();
        PreviousRun { has_run: status.is_started || status.is_updating, outputs: self.outputs }
    }
}

/// Starts an application. `reported` is the progress in the status of its resource.
pub(crate) fn start(
    context: Arc<Context>,
    settings: Settings,
    snapshots: SnapshotSettings,
    (files, folder): (AppFiles, Option<StateFolder>),
    reported: Option<ReportedProgress>,
    previous: Option<&PreviousRun>,
) -> Running {
    let is_update = previous.is_some_and(|previous| previous.has_run);
    let outputs =
        ExpectedOutputs::new(&settings.sql, previous.map(|it| &it.outputs), Instant::now());
    let ((stop, stopped), (snapshots, wanted)) = (watch::channel(false), watch::channel(snapshots));
    let report = Arc::new(StatusReport::new(context.metrics.of(&settings.name), is_update));
    // Records from now on belong to a new application, also if its task begins later.
    let now = context.environment.clock.now();
    let (status, reset_time) = (Arc::clone(&report), settings.reset_time.clone());
    let parts = RunParts {
        context,
        settings,
        snapshots: wanted,
        files,
        folder,
        status,
        reported,
        outputs: outputs.clone(),
        is_update,
        now,
    };
    Running {
        stop,
        snapshots,
        task: tokio::spawn(run(parts, stopped)),
        report,
        reset_time,
        outputs,
    }
}

async fn run(parts: RunParts, mut stopped: watch::Receiver<bool>) {
    for warning in block_in_place(|| warnings(&parts.settings.sql)) {
        tracing::warn!(application = parts.settings.name, "{warning}");
    }
    let mut retry_pause = RETRY_PAUSE;
    loop {
        let began = Instant::now();
        let started = tokio::select! {
            biased;
            started = Runner::new(&parts) => started,
            () = until_stopped(&mut stopped) => return,
        };
        let ended = match started {
            Ok(runner) => runner.run(&parts.outputs, &mut stopped).await,
            Err(error) => Err(error),
        };
        // An application that fails at once does so less and less often.
        retry_pause = match began.elapsed() < RETRY_PAUSE_MAX {
            true => (2 * retry_pause).min(RETRY_PAUSE_MAX),
            false => RETRY_PAUSE,
        };
        let error = match ended {
            Ok(RunEnd::Stopped) => return,
            Ok(RunEnd::Outdated) => continue,
            Err(error) => error,
        };
        report(&parts, &error);
        if matches!(&error, RunError::State(error) if is_damage(error)) {
            // The next run builds the state again from the records.
            let removed = block_in_place(|| parts.files.checkpoints.keep_only(None));
            removed.unwrap_or_else(|error| report(&parts, &error.into()));
        }
        let pause = match error {
            RunError::TooLarge(_) | RunError::State(analytics::StateError::TooManyMatches(_)) => {
                TOO_LARGE_PAUSE
            }
            _ => retry_pause,
        };
        if tokio::time::timeout(pause, until_stopped(&mut stopped)).await.is_ok() {
            return;
        }
    }
}

fn report(RunParts { settings, status, is_update, .. }: &RunParts, error: &RunError) {
    let is_missing_table = matches!(error, RunError::MissingTable(_));
    // A tool that has deleted a table waits for the end of that change, and then sends the code without the table.
    status.set_started(is_missing_table && *is_update);
    status.set_code_invalid(is_missing_table || matches!(error, RunError::Code(_)));
    if status.set_error(Some(error.to_string())) {
        match error {
            RunError::Table(_) | RunError::MissingTable(_) => {
                tracing::warn!(application = settings.name, "an SQL application waits: {error}")
            }
            _ => tracing::error!(application = settings.name, "an SQL application failed: {error}"),
        }
    }
}
