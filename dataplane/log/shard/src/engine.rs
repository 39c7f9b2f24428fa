//! The engine: the log threads, and the assignment of shards to them.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, HashMap};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use std::{io, thread};

use futures_util::future::join_all;
use model::Clock;
use shard_log::{FirstHead, Journal, JournalOptions, JournalTask, LogSnapshot, OpenMode};
use storage::{Backend, Storage};
use tokio::sync::{Semaphore, mpsc, oneshot, watch};
use tokio::task::JoinHandle;
use tokio::time::timeout;

use crate::abort::or_abort;
use crate::actor::{Actor, LogLocation};
use crate::disk_reserve::DiskReserve;
use crate::error::{ReadError, Unavailable};
use crate::handle::{Channels, Progress, ShardHandle, Write};
use crate::metrics::Metrics;
use crate::options::ShardOptions;
use crate::packing::Packing;
use crate::read_ahead::ReadAheadSlot;
use crate::reads;
use crate::remove::remove_log;
use crate::replication::Replication;
use crate::shared::{Confirmations, ReadFailure, SharedShard};
use crate::snapshot::{FileHold, Snapshots};
use crate::throttle::Throttle;
use crate::tier_state::TierState;

/// The maximum number of messages that wait for one shard. Further senders wait.
const MAILBOX_MESSAGES_MAX: usize = 1_024;
/// The maximum number of requests that wait for one log thread.
const JOBS_MAX: usize = 1_024;
/// The number of logs that a thread opens at a time. Each mostly waits for the disk, and needs a few MiB meanwhile.
const CONCURRENT_OPENS_MAX: usize = 4;
/// The smallest budget for reads: two of the largest reads.
const READ_BYTES_MIN: usize = 32 << 20;
/// The time for the last uploads of a process. Kubernetes kills a pod 30 s after its stop signal.
const FLUSH_MAX: Duration = Duration::from_secs(10);

/// The settings of the engine's threads and memory budgets. The engine's memory is bounded by the two budgets
/// and by the requests in progress.
#[derive(Clone)]
pub struct EngineOptions {
    pub backend: Backend,
    /// The number of log threads, at least one. They are pinned to processors if there are four or more
    /// processors.
    pub threads: usize,
    pub tail_bytes_max: usize,
    /// The memory for all cold reads in progress, on all threads together.
    pub read_bytes_max: usize,
    /// The options of all logs. The engine replaces their `tail_bytes_max` with a part of its own, and their journal.
    pub log: shard_log::Options,
    /// Without it, each commit has its own flush.
    pub journal: Option<JournalOptions>,
    /// Without it, replicated shards refuse requests.
    pub replication: Option<Arc<Replication>>,
    /// Without it, no packs are written. They can be read in any case.
    pub packing: Option<Arc<Packing>>,
    /// A directory on the file system of the logs. Without it, records may fill the whole disk.
    pub data_dir: Option<PathBuf>,
}

#[derive(Debug, thiserror::Error)]
#[error("starting a log thread failed")]
pub struct StartError(#[from] io::Error);

/// A running engine. All clones refer to the same engine.
#[derive(Clone)]
pub struct Engine {
    threads: Arc<[LogThread]>,
    /// The index of the thread that runs each shard.
    placed: Arc<Mutex<HashMap<PathBuf, usize>>>,
    snapshots: Arc<Snapshots>,
    journal: Option<Journal>,
}

struct LogThread {
    jobs: mpsc::Sender<Job>,
}

enum Job {
    Open(Box<OpenJob>),
    Stop { directory: PathBuf, reply: oneshot::Sender<()> },
    Delete { directory: PathBuf, reply: oneshot::Sender<io::Result<()>> },
    List { reply: oneshot::Sender<Vec<ShardHandle>> },
    ListDirectory { directory: PathBuf, reply: oneshot::Sender<io::Result<Vec<String>>> },
    CloseAll { reply: oneshot::Sender<()> },
}

struct OpenJob {
    directory: PathBuf,
    mode: OpenMode,
    first_head: FirstHead,
    options: ShardOptions,
    reply: oneshot::Sender<ShardHandle>,
}

impl Engine {
    /// Starts the log threads.
    ///
    /// # Errors
    /// The operating system cannot start a thread.
    pub fn start(
        options: &EngineOptions,
        clock: &Arc<dyn Clock>,
        metrics: &Metrics,
    ) -> Result<Engine, StartError> {
        if crate::fault::acknowledges_before_sync() {
            tracing::warn!(
                "fault injection is on: records are acknowledged before they are durable"
            );
        }
        let count = options.threads.max(1);
        let (context, tasks) = Context::new(options, clock, metrics, count);
        let mut tasks = Some(tasks);
        let threads = (0..count).map(|number| {
            let (jobs, incoming) = mpsc::channel(JOBS_MAX);
            start_thread(number, options.backend, context.clone(), tasks.take(), incoming)?;
            Ok(LogThread { jobs })
        });
        let threads = threads.collect::<io::Result<_>>()?;
        Ok(Engine::new(threads, &context))
    }

    /// Runs all shards on `storage`, in the current `LocalSet`, as a simulation needs it. The backend and the number of
    /// threads are ignored.
    pub fn start_on_this_thread(
        storage: impl Storage,
        options: &EngineOptions,
        clock: &Arc<dyn Clock>,
        metrics: &Metrics,
    ) -> Engine {
        let (jobs, incoming) = mpsc::channel(JOBS_MAX);
        let (context, tasks) = Context::new(options, clock, metrics, 1);
        let engine = Engine::new([LogThread { jobs }].into(), &context);
        tokio::task::spawn_local(or_abort(serve(storage, context, Some(tasks), incoming)));
        engine
    }

    fn new(threads: Arc<[LogThread]>, context: &Context) -> Engine {
        let (snapshots, journal) = (Arc::clone(&context.snapshots), context.log.journal.clone());
        Engine { threads, placed: Arc::default(), snapshots, journal }
    }

    #[must_use]
    pub fn journal(&self) -> Option<&Journal> {
        self.journal.as_ref()
    }

    /// Opens the shard in `directory` on one of the threads. Returns a handle even if the log cannot be opened.
    /// Such a shard refuses all requests, publishes the reason in its progress, and retries.
    ///
    /// # Errors
    /// `Stopped`: the engine has been shut down.
    ///
    /// # Cancel safety
    /// After dropping the future it is unknown whether the shard runs.
    pub async fn open(
        &self,
        directory: PathBuf,
        mode: OpenMode,
        options: ShardOptions,
    ) -> Result<ShardHandle, Unavailable> {
        self.open_with(directory, mode, FirstHead::default(), options).await
    }

    /// The same as [`open`](Self::open), with the first content of a new log.
    ///
    /// # Errors
    /// As [`open`](Self::open).
    pub async fn open_with(
        &self,
        directory: PathBuf,
        mode: OpenMode,
        first_head: FirstHead,
        options: ShardOptions,
    ) -> Result<ShardHandle, Unavailable> {
        let thread = self.place(&directory);
        let job =
            |reply| Job::Open(Box::new(OpenJob { directory, mode, first_head, options, reply }));
        self.ask(thread, job).await
    }

    /// Stops the shard in `directory` if it runs. Its log stays.
    pub async fn stop(&self, directory: PathBuf) {
        let thread = self.place(&directory);
        // After a shutdown, no shard runs.
        let _ = self.ask(thread, |reply| Job::Stop { directory: directory.clone(), reply }).await;
        self.placed().remove(&directory);
    }

    /// Stops the shard in `directory` if it runs, and deletes its log if there is one.
    ///
    /// # Errors
    /// The disk failed, and a part of the log may be left. The call can be repeated.
    ///
    /// # Cancel safety
    /// After dropping the future, a part of the log may be left.
    pub async fn delete(&self, directory: PathBuf) -> io::Result<()> {
        let thread = self.place(&directory);
        let deleted =
            self.ask(thread, |reply| Job::Delete { directory: directory.clone(), reply }).await;
        self.placed().remove(&directory);
        deleted.unwrap_or_else(|stopped| Err(io::Error::other(stopped)))
    }

    /// Pauses trimming and packing, so that the files of a [snapshot](Self::snapshot) can be copied. Waits for an earlier hold.
    pub async fn hold_files(&self) -> FileHold {
        self.snapshots.hold_files().await
    }

    /// Describes all logs as they were at one moment of this call. Replicas, and logs that are not open, are left out.
    ///
    /// # Errors
    /// `Stopped`: the engine has been shut down.
    pub async fn snapshot(&self, hold: &mut FileHold) -> Result<Vec<LogSnapshot>, Unavailable> {
        hold.begin_snapshot();
        let shards = self.running().await?;
        let ask = async |shard: ShardHandle| {
            let (reply, log) = oneshot::channel();
            shard.0.writes.send(Write::Snapshot(reply)).await.ok()?;
            log.await.ok()
        };
        Ok(join_all(shards.into_iter().map(ask)).await.into_iter().flatten().collect())
    }

    /// Uploads what the buckets lack, before a [shutdown](Self::shutdown). A bucket that fails or is slow does not prevent that.
    pub async fn flush(&self) {
        let shards = self.running().await.unwrap_or_default();
        let flushed = timeout(FLUSH_MAX, join_all(shards.iter().map(ShardHandle::flush))).await;
        let has_failed =
            |it: &Result<_, _>| matches!(it, Err(ReadError::Unavailable(Unavailable::Bucket(_))));
        if flushed.map_or(true, |all| all.iter().any(has_failed)) {
            tracing::warn!(
                "stopping before all records are uploaded; the rest stays on disk, and follows after the next start"
            );
        }
    }

    /// The names in a directory with logs.
    ///
    /// # Errors
    /// The directory is missing, or the disk failed.
    pub async fn list_directory(&self, directory: PathBuf) -> io::Result<Vec<String>> {
        let listed = self.ask(0, |reply| Job::ListDirectory { directory, reply }).await;
        listed.unwrap_or_else(|stopped| Err(io::Error::other(stopped)))
    }

    async fn running(&self) -> Result<Vec<ShardHandle>, Unavailable> {
        let mut shards = Vec::new();
        for thread in 0..self.threads.len() {
            shards.extend(self.ask(thread, |reply| Job::List { reply }).await?);
        }
        Ok(shards)
    }

    /// Stops all shards, and writes a durable mark at the end of each log.
    pub async fn shutdown(&self) {
        for thread in 0..self.threads.len() {
            // A thread that has ended has no open shards.
            let _ = self.ask(thread, |reply| Job::CloseAll { reply }).await;
        }
        if let Some(journal) = &self.journal {
            journal.close().await;
        }
    }

    /// Returns the thread of a running shard. A new shard is assigned to the thread with the fewest shards.
    fn place(&self, directory: &Path) -> usize {
        let mut placed = self.placed();
        if let Some(thread) = placed.get(directory) {
            return *thread;
        }
        let mut counts = vec![0_usize; self.threads.len()];
        placed.values().for_each(|thread| counts[*thread] += 1);
        let fewest = (0..counts.len()).min_by_key(|thread| counts[*thread]);
        let thread = fewest.expect("there is at least one thread");
        placed.insert(directory.to_owned(), thread);
        thread
    }

    fn placed(&self) -> std::sync::MutexGuard<'_, HashMap<PathBuf, usize>> {
        self.placed.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn ask<T>(
        &self,
        thread: usize,
        job: impl FnOnce(oneshot::Sender<T>) -> Job,
    ) -> Result<T, Unavailable> {
        let (reply, answer) = oneshot::channel();
        let sent = self.threads[thread].jobs.send(job(reply)).await;
        sent.map_err(|_| Unavailable::Stopped)?;
        answer.await.map_err(|_| Unavailable::Stopped)
    }
}

#[derive(Clone)]
struct Context {
    clock: Arc<dyn Clock>,
    metrics: Metrics,
    log: shard_log::Options,
    tail_bytes_max: usize,
    read_memory: Arc<Semaphore>,
    replication: Option<Arc<Replication>>,
    packing: Option<Arc<Packing>>,
    disk_reserve: Arc<DiskReserve>,
    snapshots: Arc<Snapshots>,
}

/// The work for the whole engine, which the first thread does.
struct EngineTasks {
    monitored_dir: Option<PathBuf>,
    journal: Option<JournalTask>,
}

impl Context {
    fn new(
        options: &EngineOptions,
        clock: &Arc<dyn Clock>,
        metrics: &Metrics,
        threads: usize,
    ) -> (Context, EngineTasks) {
        let (journal, journal_task) = options.journal.clone().map(Journal::new).unzip();
        let read_bytes = options.read_bytes_max.max(READ_BYTES_MIN);
        let context = Context {
            clock: Arc::clone(clock),
            metrics: metrics.clone(),
            log: shard_log::Options { journal, ..options.log.clone() },
            tail_bytes_max: options.tail_bytes_max / threads,
            read_memory: Arc::new(Semaphore::new(read_bytes / 1024)),
            replication: options.replication.clone(),
            packing: options.packing.clone(),
            disk_reserve: Arc::default(),
            snapshots: Arc::default(),
        };
        (context, EngineTasks { monitored_dir: options.data_dir.clone(), journal: journal_task })
    }
}

fn start_thread(
    number: usize,
    backend: Backend,
    context: Context,
    tasks: Option<EngineTasks>,
    jobs: mpsc::Receiver<Job>,
) -> io::Result<()> {
    let body = move || {
        pin(number);
        let runtime = match backend {
            Backend::Uring => storage::uring::Runtime::new().map_err(|error| {
                tracing::warn!(number, %error, "a log thread uses blocking calls, which are slower");
            }),
            Backend::Blocking => Err(()),
        };
        match runtime {
            Ok(runtime) => runtime.run(|storage| or_abort(serve(storage, context, tasks, jobs))),
            Err(()) => {
                storage::blocking::start(|storage| or_abort(serve(storage, context, tasks, jobs)))
            }
        }
    };
    thread::Builder::new().name(format!("log-{number}")).spawn(body).map(drop)
}

/// The smallest number of processors with which log threads are pinned. A pinned thread waits for clients and
/// interrupts on its processor. On two processors, pinning increased the 99th percentile by a third.
const PROCESSORS_TO_PIN: usize = 4;

/// Pins the calling thread to one processor if there are enough processors. If the kernel refuses, the thread is
/// not pinned.
fn pin(number: usize) {
    let processors = thread::available_parallelism().map_or(1, usize::from);
    if processors < PROCESSORS_TO_PIN {
        return;
    }
    let mut set = rustix::thread::CpuSet::new();
    set.set(number % processors);
    if let Err(error) = rustix::thread::sched_setaffinity(None, &set) {
        tracing::debug!(number, %error, "a log thread could not be pinned");
    }
}

/// Opens, closes and deletes the shards of one thread until the engine is dropped.
async fn serve<S: Storage>(
    storage: S,
    context: Context,
    tasks: Option<EngineTasks>,
    mut jobs: mpsc::Receiver<Job>,
) {
    #[cfg(feature = "replication")]
    if let Some(replication) = context.replication.clone() {
        tokio::task::spawn_local(replication.answer_probes());
    }
    if let Some(EngineTasks { monitored_dir, journal }) = tasks {
        let reserve = Arc::clone(&context.disk_reserve);
        monitored_dir.map(|it| tokio::task::spawn_local(reserve.monitor(storage.clone(), it)));
        journal.map(|it| tokio::task::spawn_local(or_abort(it.run(storage.clone()))));
    }
    let mut thread = Thread { storage, context, shards: BTreeMap::new(), tail_share: 0 };
    let mut next = None;
    while let Some(job) = if next.is_some() { next.take() } else { jobs.recv().await } {
        // Sending a reply fails when the caller no longer waits for it.
        match job {
            Job::Open(first) => {
                let mut opens = vec![*first];
                while opens.len() < CONCURRENT_OPENS_MAX && next.is_none() {
                    match jobs.try_recv() {
                        Ok(Job::Open(open)) => opens.push(*open),
                        Ok(other) => next = Some(other),
                        Err(_) => break,
                    }
                }
                thread.open_all(opens).await;
            }
            Job::Stop { directory, reply } => {
                thread.close(&directory).await;
                let _ = reply.send(());
            }
            Job::Delete { directory, reply } => {
                thread.close(&directory).await;
                let _ =
                    reply.send(remove_log(&thread.storage, &thread.context.log, &directory).await);
            }
            Job::List { reply } => {
                let _ = reply.send(thread.shards.values().map(|it| it.handle.clone()).collect());
            }
            Job::ListDirectory { directory, reply } => {
                let listed = thread.storage.list(&directory).await;
                let _ = reply.send(listed.map(|all| all.into_iter().map(|it| it.name).collect()));
            }
            Job::CloseAll { reply } => {
                thread.close_all().await;
                let _ = reply.send(());
            }
        }
    }
    thread.close_all().await;
}

struct Thread<S> {
    storage: S,
    context: Context,
    shards: BTreeMap<PathBuf, RunningShard>,
    /// The memory budget for the tail of each shard.
    tail_share: usize,
}

struct RunningShard {
    handle: ShardHandle,
    task: JoinHandle<()>,
}

impl<S: Storage> Thread<S> {
    /// Starts the shards that do not run yet, concurrently, and replies to all jobs.
    async fn open_all(&mut self, jobs: Vec<OpenJob>) {
        let mut new = BTreeMap::new();
        for job in jobs.iter().filter(|job| !self.shards.contains_key(&job.directory)) {
            new.entry(&job.directory).or_insert(job);
        }
        self.share_tail(self.shards.len() + new.len()).await;
        let started = join_all(new.values().map(|job| self.start(job))).await;
        self.shards.extend(new.into_keys().cloned().zip(started));
        for job in jobs {
            let _ = job.reply.send(self.shards[&job.directory].handle.clone());
        }
    }

    async fn start(&self, job: &OpenJob) -> RunningShard {
        let (directory, mode, options) = (job.directory.clone(), job.mode, job.options.clone());
        let (writes, mailbox) = mpsc::channel(MAILBOX_MESSAGES_MAX);
        let (reads, reads_mailbox) = mpsc::channel(MAILBOX_MESSAGES_MAX);
        let (progress, watched) = watch::channel(Progress::default());
        let Context { clock, metrics, log, read_memory, replication, .. } = &self.context;
        let state = Rc::new(SharedShard {
            reader: RefCell::default(),
            throttle: RefCell::new(Throttle::new(options.throughput, clock.now())),
            options: RefCell::new(options),
            opener: RefCell::default(),
            progress,
            read_ahead: ReadAheadSlot::new(),
            read_failure: ReadFailure::default(),
            confirmations: Confirmations::default(),
            disk_reserve: Arc::clone(&self.context.disk_reserve),
            snapshots: Arc::clone(&self.context.snapshots),
            is_pack_due: Cell::default(),
            tier: TierState::new(writes.downgrade(), replication.clone()),
            clock: Arc::clone(clock),
            metrics: metrics.clone(),
        });
        let location = LogLocation {
            storage: self.storage.clone(),
            directory,
            mode,
            first_head: job.first_head.clone(),
            replication: replication.clone(),
            packing: self.context.packing.clone(),
            log_options: shard_log::Options { tail_bytes_max: self.tail_share, ..log.clone() },
        };
        let actor = Actor::open(location, Rc::clone(&state), mailbox).await;
        let reads_task = reads::run(state, reads_mailbox, Arc::clone(read_memory));
        tokio::task::spawn_local(or_abort(reads_task));
        let task = tokio::task::spawn_local(or_abort(actor.run()));
        let handle =
            ShardHandle(Arc::new(Channels { writes, reads, progress: watched, remote: None }));
        self.context.metrics.shards.inc();
        RunningShard { handle, task }
    }

    async fn close(&mut self, directory: &Path) {
        if let Some(running) = self.shards.remove(directory) {
            running.stop().await;
            self.context.metrics.shards.dec();
        }
    }

    async fn close_all(&mut self) {
        // The shards are stopped in parallel, because each writes and syncs a durable mark.
        let stopping = std::mem::take(&mut self.shards).into_values();
        let stopping = stopping.map(|running| tokio::task::spawn_local(running.stop()));
        for stopped in stopping.collect::<Vec<_>>() {
            let _ = stopped.await;
            self.context.metrics.shards.dec();
        }
    }

    /// Divides the tail budget among the shards. The share changes only when the number of shards passes a power
    /// of two. Otherwise, opening a thousand shards would send each of them a thousand updates.
    async fn share_tail(&mut self, count: usize) {
        let share = self.context.tail_bytes_max / count.next_power_of_two();
        if share == self.tail_share {
            return;
        }
        self.tail_share = share;
        for running in self.shards.values() {
            // A stopped shard has no tail.
            let _ = running.handle.0.writes.send(Write::TailBytesMax(share)).await;
        }
    }
}

impl RunningShard {
    async fn stop(self) {
        let (reply, stopped) = oneshot::channel();
        if self.handle.0.writes.send(Write::Stop { reply }).await.is_ok() {
            let _ = stopped.await;
        }
        let _ = self.task.await;
    }
}

#[cfg(test)]
mod tests;
