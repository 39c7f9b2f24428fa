//! One run of an application: reads records, processes them, and delivers the results.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use analytics::{ERROR_STREAM, Engine};
use connectors::StreamRecord;
use model::{ProducerId, UnixMillis};
use tokio::sync::{Mutex, watch};
use tokio::task::{block_in_place, spawn_blocking};
use tokio::time::Instant;
use twox_hash::XxHash64;

use crate::app::{App, joined};
use crate::bucket::StateFolder;
use crate::bucket::download::download;
use crate::bucket::upload::{Uploader, Uploads};
use crate::calculation::{CalculatedStep, OutputStart, calculate};
use crate::checkpointer::{Checkpointer, StepBoundary};
use crate::context::Context;
use crate::error::RunError;
use crate::files::AppFiles;
use crate::input::InputProcessor;
use crate::output::Target;
use crate::previous::{ExpectedOutputs, REPLACEMENT_WAIT};
use crate::progress::{Position, ReportedProgress, SavedProgress, to_signed};
use crate::recovery::{
    RecoveredEngine, StartingPoint, key_of_inputs, recover_engine, starting_point,
};
use crate::results::{ResultNumber, Results};
use crate::settings::{Settings, SnapshotSettings};
use crate::source::{InputReader, Resume};
use crate::status::StatusReport;
use crate::steps::{InputEvent, InputEvents, InputStep, StepReader};
use crate::tables::Tables;
use crate::thread::DedicatedThread;

/// The pause between two updates of the metric for the lag while no step ends.
const REPORT_BEHIND_PAUSE: Duration = Duration::from_millis(500);
/// After a crash, the results of this time and of one more request are sent again.
const SAVE_PAUSE: Duration = Duration::from_millis(200);
/// The pause between two saves while there are no results. A restart reads the records of this time again.
const READ_SAVE_PAUSE: Duration = Duration::from_secs(30);
/// The pause between two saves while there are no records either.
const IDLE_SAVE_PAUSE: Duration = Duration::from_mins(10);
/// Without new records, windows end at most this much too late.
const REST_MIN: Duration = Duration::from_millis(200);
/// The longest pause between two steps while results wait for the clock, which can jump.
const WAITING_REST_MAX: Duration = Duration::from_secs(10);
/// The same while none do. These steps keep the status current.
const IDLE_REST_MAX: Duration = Duration::from_secs(60);
/// The time for results to be delivered after a stop signal.
const STOP_MAX: Duration = Duration::from_secs(5);
/// The pause between two log lines about refused rows.
const REPORT_PAUSE: Duration = Duration::from_secs(10);
/// Below this number of results, a delivery mostly waits for the disk, so two steps are processed together and share that wait.
const MERGED_STEP_RESULTS_MAX: u64 = 4_096;
/// A checkpoint needs a moment at which all results of the engine are delivered, so steps overlap only for this long in a row.
const OVERLAP_MAX: Duration = Duration::from_millis(250);

/// What all runs of an application share.
pub(crate) struct RunParts {
    pub(crate) context: Arc<Context>,
    pub(crate) settings: Settings,
    pub(crate) snapshots: watch::Receiver<SnapshotSettings>,
    pub(crate) files: AppFiles,
    pub(crate) folder: Option<StateFolder>,
    pub(crate) status: Arc<StatusReport>,
    pub(crate) reported: Option<ReportedProgress>,
    pub(crate) outputs: ExpectedOutputs,
    /// True if the application ran with other settings before.
    pub(crate) is_update: bool,
    /// The time at which a new application starts.
    pub(crate) now: UnixMillis,
}

pub(crate) async fn until_stopped(stopped: &mut watch::Receiver<bool>) {
    // An error means that nobody can stop the application any more.
    let _ = stopped.wait_for(|stopped| *stopped).await;
}

/// Why an application ended without an error.
pub(crate) enum RunEnd {
    Stopped,
    /// A reference table has new data, or an input has a new key. The application must be started again.
    Outdated,
}

pub(crate) struct Runner<'a> {
    context: &'a Arc<Context>,
    settings: &'a Settings,
    status: &'a Arc<StatusReport>,
    files: &'a AppFiles,
    app: Arc<App>,
    /// `None` until the results of its last step are delivered.
    engine: Option<Engine>,
    engine_thread: DedicatedThread,
    /// Held while the progress is written, which goes on even if nobody waits for it.
    saving: Arc<Mutex<()>>,
    tables: Arc<Tables>,
    inputs: InputEvents,
    targets: Arc<[Target]>,
    checkpointer: Checkpointer,
    input_key: Option<String>,
    /// It starts with the first step, because only then the inputs are known to exist, and whether they are encrypted.
    uploader: Option<Uploader>,
    uploads: Option<Uploads>,
    progress: SavedProgress,
    /// All records before this time were processed.
    reached: UnixMillis,
    /// The next records. `None` before the first step, unless a checkpoint has them.
    positions: Option<BTreeMap<String, Position>>,
    /// The time after the last save for the next one. It depends on what has happened since.
    save_pause: Duration,
    /// True if the last step has brought neither records nor results.
    is_idle: bool,
    /// The number of results of the last step.
    last_results: u64,
    last_save: Instant,
    last_report: Option<Instant>,
}

impl<'a> Runner<'a> {
    pub(crate) async fn new(parts: &'a RunParts) -> Result<Runner<'a>, RunError> {
        let RunParts { context, settings, files, status, reported, .. } = parts;
        let (name, sql) = (&settings.name, &settings.sql);
        let is_reset = reported.as_ref().is_some_and(|it| it.reset_time != settings.reset_time);
        if let Some(folder) = &parts.folder
            && Box::pin(download(folder, files, settings.reset_time.as_ref(), is_reset)).await?
        {
            tracing::info!(
                application = name,
                "an SQL application has got its files from the bucket"
            );
        }
        let point =
            block_in_place(|| starting_point(files, settings, reported.as_ref(), parts.now))?;
        let (started, is_restart) = (point.started(), matches!(point, StartingPoint::Known(_)));
        let app = block_in_place(|| App::new(sql, started))?;
        let tables = Tables::read(context, settings, &app).await?;
        status.set_unused_outputs(Some(joined(&app.unused_outputs)).filter(|it| !it.is_empty()));
        let mut progress = point.into_progress(settings, &app, tables.hash);
        // The start of a new application is stored at once, so that it also begins there after a crash.
        block_in_place(|| files.save_progress(&progress))?;
        let RecoveredEngine { engine, working, input_key, reached, checkpoint, is_exact } =
            block_in_place(|| {
                recover_engine(context, files, settings, (&app, &tables.rows), &progress)
            })?;
        if !is_exact || reached < progress.repeatable_from {
            progress.producer = None;
        }
        checkpoint.iter().for_each(|(created, _)| status.set_checkpoint(*created));
        let positions = checkpoint.map(|(_, positions)| positions);
        let readers = app.inputs.iter().map(|input| {
            let first = if progress.from_oldest.contains(&input.name_prefix) {
                UnixMillis(0)
            } else {
                started
            };
            let (catalog, stream) = context.stream_of(&input.source);
            InputReader::new(
                Arc::clone(catalog),
                context.shards.clone(),
                stream.clone(),
                reached.max(first),
                is_restart.then(|| Resume {
                    delivered: progress.delivered,
                    position: progress.positions.get(&input.name_prefix).cloned(),
                    checkpoint: positions
                        .as_ref()
                        .and_then(|it| it.get(&input.name_prefix).cloned()),
                }),
                settings.memory_bytes_max / app.inputs.len(),
            )
        });
        let readers = readers.collect();
        let processors = app.inputs.iter().enumerate().map(|(at, input)| {
            // The inputs of Flink SQL are tables of the code.
            let given = sql.inputs.get(at).and_then(|given| given.processing.as_ref());
            InputProcessor::new(context, name, input, given)
        });
        let processors = processors.collect::<Result<_, _>>().map_err(RunError::App)?;
        let targets = app.outputs.iter().map(|output| output.destination.open(context, name));
        let targets = targets.collect::<Result<_, _>>().map_err(RunError::App)?;
        let checkpointer = Checkpointer::new(
            settings,
            parts.snapshots.clone(),
            (files.clone(), working),
            Arc::clone(status),
            started,
        )?;
        let app = Arc::new(app);
        let inputs = StepReader {
            context: Arc::clone(context),
            application: name.clone(),
            status: Arc::clone(status),
            app: Arc::clone(&app),
            readers,
            processors,
            reached,
            delivered: progress.delivered,
            reads_again: is_restart,
            last_step: Instant::now(),
            is_repeatable: true,
        };
        Ok(Runner {
            context,
            settings,
            status,
            files,
            app,
            engine: Some(engine),
            engine_thread: DedicatedThread::start("leat-sql")?,
            saving: Arc::default(),
            tables: Arc::new(tables),
            inputs: inputs.start(),
            targets,
            checkpointer,
            input_key,
            uploader: parts.folder.clone().map(|folder| Uploader::new(folder, files.clone())),
            uploads: None,
            progress,
            reached,
            positions,
            save_pause: IDLE_SAVE_PAUSE,
            is_idle: false,
            last_results: 0,
            last_save: Instant::now(),
            last_report: None,
        })
    }

    /// Runs until the application is stopped, or must be started again.
    pub(crate) async fn run(
        mut self,
        outputs: &ExpectedOutputs,
        stopped: &mut watch::Receiver<bool>,
    ) -> Result<RunEnd, RunError> {
        self.status.set_started(true);
        if let Some((stream, until)) = outputs.missing(&self.app, Instant::now()) {
            tracing::info!(
                application = self.settings.name,
                "an output of {stream} was removed, so an SQL application waits {} s for a replacement output",
                REPLACEMENT_WAIT.as_secs()
            );
            // A change of the settings ends this run.
            let _ = tokio::time::timeout_at(until, until_stopped(stopped)).await;
        }
        let ended = self.run_steps(stopped).await;
        self.checkpointer.wait().await;
        let saved = self.checkpoint().await;
        self.checkpointer.wait().await;
        if let Some(uploads) = self.uploads.take() {
            uploads.finish().await;
        }
        saved.and(ended)
    }

    async fn run_steps(&mut self, stopped: &mut watch::Receiver<bool>) -> Result<RunEnd, RunError> {
        let (context, sql, tables) = (self.context, &self.settings.sql, Arc::clone(&self.tables));
        let (clock, behind) = (&context.environment.clock, &self.status.metrics.behind);
        let mut tables_changed = Box::pin(tables.changed(context, sql));
        let mut have_tables_changed = false;
        let step_requests = self.inputs.step_requests();
        while !have_tables_changed {
            let (mut reached, rest) = (self.reached.max(self.progress.delivered), self.rest());
            tokio::select! {
                biased;
                () = until_stopped(stopped) => return Ok(RunEnd::Stopped),
                () = &mut tables_changed => break,
                // No record has waited during the rest.
                () = self.inputs.ready() => if self.is_idle { reached = clock.now() },
                () = self.checkpointer.settings_changed() => step_requests.notify_one(),
                () = tokio::time::sleep(rest) => step_requests.notify_one(),
            }
            let mut step = Box::pin(self.step(stopped.clone()));
            loop {
                tokio::select! {
                    biased;
                    () = until_stopped(stopped) => {
                        // What is not delivered until then is delivered after the next start.
                        let done = tokio::time::timeout(STOP_MAX, step).await;
                        return done.unwrap_or(Ok(())).map(|()| RunEnd::Stopped);
                    }
                    () = &mut tables_changed, if !have_tables_changed => have_tables_changed = true,
                    done = &mut step => break done?,
                    () = tokio::time::sleep(REPORT_BEHIND_PAUSE) => {
                        // A request has no effect while the time of a shard stands still.
                        step_requests.notify_one();
                        // Nobody knows the age of the first record before it is read.
                        if reached != UnixMillis(0) {
                            let age = clock.now().0.saturating_sub(reached.0);
                            behind.set(i64::try_from(age).unwrap_or(i64::MAX));
                        }
                    }
                }
            }
            drop(step);
            if self.lacks_key() {
                break;
            }
            self.checkpointer.update().await;
            match self.positions.is_some() && self.checkpoint_due_in().is_zero() {
                true => self.checkpoint().await?,
                false => self.save_if_due().await?,
            }
        }
        Ok(RunEnd::Outdated)
    }

    /// True if the inputs have got a key since the start, which the files of this run do not have.
    fn lacks_key(&self) -> bool {
        key_of_inputs(self.context, &self.app).is_some_and(|id| Some(id) != self.input_key)
    }

    fn checkpoint_due_in(&self) -> Duration {
        let has_caught_up = self.progress.delivered <= self.reached;
        self.checkpointer.due_in(self.context.environment.clock.now(), has_caught_up)
    }

    /// The time for which no step is needed unless records arrive.
    fn rest(&self) -> Duration {
        let Some(engine) = self.engine.as_ref().filter(|_| self.is_idle) else { return REST_MIN };
        let quiet = match engine.quiet_millis() {
            i64::MAX => IDLE_REST_MAX,
            millis => Duration::from_millis(millis.cast_unsigned()).min(WAITING_REST_MAX),
        };
        let quiet = quiet.saturating_sub(self.context.environment.clock.now().since(self.reached));
        quiet.min(self.save_due_in()).min(self.checkpoint_due_in()).max(REST_MIN)
    }

    /// Waits for the next rows, and processes them.
    async fn step(&mut self, mut stopped: watch::Receiver<bool>) -> Result<(), RunError> {
        let event = tokio::select! {
            biased;
            () = until_stopped(&mut stopped) => return Ok(()),
            event = self.inputs.next() => event,
        };
        match event {
            InputEvent::Step(_) if self.lacks_key() => {}
            InputEvent::Step(mut step) => {
                // A step must end where the results from before a restart end.
                if self.progress.delivered <= self.reached {
                    self.merge_if_few_results(&mut step);
                }
                self.status.set_error(None);
                self.start_uploads();
                self.process(step, &stopped).await?;
            }
            InputEvent::Unavailable(error) => {
                self.is_idle = false;
                if self.status.set_error(Some(error.to_string())) {
                    tracing::warn!(
                        application = self.settings.name,
                        "an SQL application waits: {error}"
                    );
                }
            }
            InputEvent::Failed(error) => return Err(RunError::App(error)),
        }
        Ok(())
    }

    fn merge_if_few_results(&mut self, step: &mut InputStep) {
        if self.last_results < MERGED_STEP_RESULTS_MAX {
            self.inputs.merge_waiting_step(step);
        }
    }

    fn start_uploads(&mut self) {
        let Some(uploader) = self.uploader.take() else { return };
        let key_id = self.checkpointer.key_id();
        self.uploads = Some(uploader.start(&self.settings.name, Arc::clone(self.status), key_id));
    }

    fn save_due_in(&self) -> Duration {
        self.save_pause.saturating_sub(self.last_save.elapsed())
    }

    async fn save_if_due(&mut self) -> Result<(), RunError> {
        if self.save_due_in().is_zero() { self.save().await } else { Ok(()) }
    }

    async fn save(&mut self) -> Result<(), RunError> {
        let (files, progress) = (self.files.clone(), self.progress.clone());
        let turn = Arc::clone(&self.saving).lock_owned().await;
        let saved = spawn_blocking(move || (files.save_progress(&progress), turn).0).await;
        saved.map_err(|_| RunError::Panic("leat-sql-progress"))??;
        (self.save_pause, self.last_save) = (IDLE_SAVE_PAUSE, Instant::now());
        Ok(())
    }

    /// Saves the progress, and takes a checkpoint unless a step was interrupted.
    async fn checkpoint(&mut self) -> Result<(), RunError> {
        self.save().await?;
        if self.lacks_key() {
            return Ok(());
        }
        if let (Some(engine), Some(positions)) = (&mut self.engine, &self.positions) {
            let (now, reached) = (self.context.environment.clock.now(), self.reached);
            self.checkpointer
                .take(engine, &StepBoundary { now, reached, positions, progress: &self.progress });
        }
        Ok(())
    }

    /// Processes the rows of a step, and delivers the results. While further steps are waiting, the engine processes each
    /// during the delivery of the one before.
    async fn process(
        &mut self,
        step: InputStep,
        stopped: &watch::Receiver<bool>,
    ) -> Result<(), RunError> {
        // Results until then were delivered before a restart.
        let is_new = self.progress.delivered <= self.reached;
        if !step.is_repeatable {
            (self.progress.producer, self.progress.repeatable_from) = (None, step.bound);
        } else if is_new && self.progress.producer.is_none() {
            self.progress.producer = Some(rand::random());
            self.save().await?;
        }
        let engine = self.engine.take().expect("a run ends when a step is interrupted");
        let starts = if is_new { self.output_starts(&step, None) } else { Vec::new() };
        let (mut engine, mut current) = self.calculate(engine, step, starts).await?;
        // The next step is numbered ahead of time, so it must have the same producer.
        let (can_overlap, start) = (is_new && self.progress.producer.is_some(), Instant::now());
        while can_overlap
            && start.elapsed() < OVERLAP_MAX
            && !*stopped.borrow()
            && !self.lacks_key()
            && let Some(mut next) = self.inputs.take_waiting_step()
        {
            self.merge_if_few_results(&mut next);
            let starts = self.output_starts(&next, Some(&current.results));
            let calculation = self.calculate(engine, next, starts);
            let (calculated, finished) = tokio::join!(calculation, self.finish(current, is_new));
            finished?;
            (engine, current) = calculated?;
        }
        self.finish(current, is_new).await?;
        self.engine = Some(engine);
        Ok(())
    }

    fn calculate(
        &self,
        mut engine: Engine,
        step: InputStep,
        starts: Vec<OutputStart>,
    ) -> impl Future<Output = Result<(Engine, CalculatedStep), RunError>> + use<'a> {
        let (thread, app, status) =
            (self.engine_thread.clone(), Arc::clone(&self.app), self.status);
        async move {
            let task = move || calculate(&app, &mut engine, step, &starts).map(|it| (engine, it));
            let (engine, step) = thread.run(task).await??;
            status
                .metrics
                .state_memory
                .set(i64::try_from(engine.memory_bytes()).unwrap_or(i64::MAX));
            Ok((engine, step))
        }
    }

    /// `undelivered` are the results of the step before, if the progress does not count them yet.
    fn output_starts(&self, step: &InputStep, undelivered: Option<&Results>) -> Vec<OutputStart> {
        let start = |(at, output)| {
            let earlier = undelivered.map_or(0, |results| results.count(output));
            let name = format!("{}/{at}", self.settings.name);
            let number = ResultNumber {
                count: self.progress.results[at] + earlier,
                salt: XxHash64::oneshot(self.progress.started.0, name.as_bytes()),
                producer: self.producer(at, &step.positions),
            };
            OutputStart { number, accepted: self.progress.accepted[at].saturating_sub(earlier) }
        };
        (0_usize..).zip(&self.app.outputs).map(start).collect()
    }

    /// Delivers the results of a step if they are new, and moves the progress to its end.
    async fn finish(&mut self, step: CalculatedStep, is_new: bool) -> Result<(), RunError> {
        let CalculatedStep { bound, records, positions, watermark, results, outputs } = step;
        let metrics = &self.status.metrics;
        self.is_idle = is_new && self.positions.as_ref() == Some(&positions);
        if is_new {
            metrics.records.inc_by(records as u64);
            self.report(&results);
            self.last_results = self.app.outputs.iter().map(|it| results.count(it)).sum();
            self.deliver(results, outputs).await?;
            (self.progress.delivered, self.progress.positions) = (bound, positions.clone());
            self.status.set_delivered(bound, watermark.unwrap_or(to_signed(bound)));
        }
        if !self.is_idle {
            self.save_pause = self.save_pause.min(READ_SAVE_PAUSE);
            self.checkpointer.is_outdated = true;
        }
        (self.reached, self.positions) = (bound, Some(positions));
        let reached = bound.max(self.progress.delivered);
        let behind = self.context.environment.clock.now().0.saturating_sub(reached.0);
        metrics.behind.set(i64::try_from(behind).unwrap_or(i64::MAX));
        Ok(())
    }

    /// The id under which a replay from these inputs has the same results for an output.
    fn producer(&self, output: usize, inputs: &BTreeMap<String, Position>) -> Option<ProducerId> {
        let mut transforms =
            self.settings.sql.inputs.iter().filter_map(|it| it.processing.as_ref());
        let has_function = transforms.any(|transform| transform.jq.is_none());
        if has_function || self.app.outputs[output].relation.name == ERROR_STREAM {
            return None;
        }
        let own = [self.progress.producer?, self.settings.created.0, output as u64];
        let numbers = own.into_iter().chain(inputs.values().map(|input| input.stream));
        let numbers = Vec::from_iter(numbers.flat_map(u64::to_le_bytes));
        // Another version may have corrected a result.
        Some(ProducerId::of(&[&numbers, env!("CARGO_PKG_VERSION").as_bytes()]))
    }

    async fn deliver(
        &mut self,
        mut results: Results,
        outputs: Vec<(ResultNumber, Vec<StreamRecord>)>,
    ) -> Result<(), RunError> {
        let app = Arc::clone(&self.app);
        for (at, (first, records)) in outputs.into_iter().enumerate() {
            self.put(at, records).await?;
            while self.progress.accepted[at] < results.count(&app.outputs[at]) {
                let (app, row) = (Arc::clone(&app), self.progress.accepted[at]);
                let convert = move || {
                    let records = results.records_from(&app.outputs[at], row, first);
                    records.map(|records| (results, records))
                };
                let records;
                (results, records) = self.engine_thread.run(convert).await??;
                self.put(at, records).await?;
            }
        }
        for (at, output) in app.outputs.iter().enumerate() {
            self.progress.accepted[at] -= results.count(output);
            self.progress.results[at] += results.count(output);
        }
        Ok(())
    }

    /// Puts the next records of an output, and counts them in the progress.
    async fn put(&mut self, output: usize, records: Vec<StreamRecord>) -> Result<(), RunError> {
        let (targets, status) = (Arc::clone(&self.targets), self.status);
        let target = &targets[output];
        for part in target.requests(self.context, &records) {
            let mut put = Box::pin(target.put(self.context, &self.settings.name, status, part));
            let too_large = loop {
                tokio::select! {
                    too_large = &mut put => break too_large,
                    // The destination can be unavailable for long.
                    () = tokio::time::sleep(SAVE_PAUSE), if self.save_pause == SAVE_PAUSE => self.save_if_due().await?,
                }
            };
            status.metrics.rows.inc_by(part.len() as u64 - too_large);
            let now = self.context.environment.clock.now();
            status.add_refusals(too_large, "a row is too large for its output", now);
            self.progress.accepted[output] += part.len() as u64;
            (self.save_pause, self.is_idle) = (SAVE_PAUSE, false);
            self.save_if_due().await?;
        }
        Ok(())
    }

    fn report(&mut self, results: &Results) {
        let now = self.context.environment.clock.now();
        self.status.add_refusals(results.refused as u64, &results.last_refusal, now);
        self.status.metrics.late.inc_by(results.late as u64);
        let is_due = self.last_report.is_none_or(|last| REPORT_PAUSE <= last.elapsed());
        if let (Some((pump, message)), true) = (&results.first_error, is_due) {
            tracing::warn!(
                application = self.settings.name,
                pump,
                "an SQL application refused {} rows, which go to {ERROR_STREAM}: {message}",
                results.refused + results.late
            );
            self.last_report = Some(Instant::now());
        }
    }
}
