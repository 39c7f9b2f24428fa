//! The state of the run on this thread: its random numbers, its time, its trace and its first violation.

use std::cell::RefCell;
use std::fmt::Debug;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::rc::Rc;
use std::sync::Once;
use std::time::Duration;

use model::UnixMillis;
use planted::Bug;
use storage::sim::Random;
use tokio::runtime::Builder;
use tokio::sync::Notify;
use tokio::task::LocalSet;
use tokio::time::{Instant, sleep};

const START: UnixMillis = UnixMillis(1_800_000_000_000);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

#[derive(Clone, Copy, Debug, Default)]
pub struct RunOptions {
    pub seed: u64,
    pub bug: Option<Bug>,
    /// The number of shards in the scenario `many_groups`.
    pub shards: Option<u32>,
    pub prints_trace: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// The hash of all messages, faults and answers, with their times.
    pub trace: u64,
    pub violation: Option<String>,
}

struct Run {
    options: RunOptions,
    random: Random,
    started: Instant,
    /// The time by which all wall clocks have been set forward.
    skipped: Duration,
    trace: DefaultHasher,
    violation: Option<String>,
    violated: Rc<Notify>,
}

thread_local! {
    static RUN: RefCell<Option<Run>> = const { RefCell::new(None) };
}

fn with<T>(access: impl FnOnce(&mut Run) -> T) -> T {
    RUN.with_borrow_mut(|run| access(run.as_mut().expect("a simulation runs on this thread")))
}

/// Runs a scenario to its end or to the first violation. A panic of any task is a violation.
pub(crate) fn execute(
    options: RunOptions,
    scenario: impl Future<Output = ()> + 'static,
) -> Outcome {
    record_panics();
    planted::begin_simulation(options.bug);
    let mut builder = Builder::new_current_thread();
    seed_runtime(&mut builder, options.seed);
    let runtime = builder.enable_time().start_paused(true).build().expect("it opens no files");
    LocalSet::new().block_on(&runtime, async {
        let violated = Rc::new(Notify::new());
        RUN.set(Some(Run {
            options,
            random: Random::new(options.seed),
            started: Instant::now(),
            skipped: Duration::ZERO,
            trace: DefaultHasher::new(),
            violation: None,
            violated: Rc::clone(&violated),
        }));
        tokio::select! {
            _ = tokio::task::spawn_local(scenario) => {}
            () = violated.notified() => {}
        }
        with(|run| Outcome { trace: run.trace.finish(), violation: run.violation.clone() })
    })
}

/// tokio chooses among ready branches of `select!`, and orders the receivers of a `watch`, at random.
#[cfg(tokio_unstable)]
fn seed_runtime(builder: &mut Builder, seed: u64) {
    builder.rng_seed(tokio::runtime::RngSeed::from_bytes(&seed.to_le_bytes()));
}

#[cfg(not(tokio_unstable))]
fn seed_runtime(_: &mut Builder, _: u64) {
    panic!(
        "the simulator needs the settings of e2e/build-settings.sh: use e2e/simulate.sh or e2e/test.sh"
    );
}

fn record_panics() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let print = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            if RUN.with(|run| run.try_borrow().is_ok_and(|run| run.is_some())) {
                fail(panic.to_string());
            }
            print(panic);
        }));
    });
}

pub(crate) fn options() -> RunOptions {
    with(|run| run.options)
}

/// The virtual time since the start of the run.
#[must_use]
pub fn elapsed() -> Duration {
    with(|run| run.started.elapsed())
}

/// The time that a correct wall clock shows.
pub(crate) fn true_time() -> UnixMillis {
    with(|run| START.saturating_add(run.started.elapsed() + run.skipped))
}

/// Sets all wall clocks forward.
pub(crate) fn skip_time(duration: Duration) {
    trace(("skip", duration));
    with(|run| run.skipped += duration);
}

pub(crate) fn trace(event: impl Hash + Debug) {
    with(|run| {
        let time = run.started.elapsed();
        (time, &event).hash(&mut run.trace);
        if run.options.prints_trace {
            eprintln!("{:8.3} {event:?}", time.as_secs_f64());
        }
    });
}

/// Ends the run with a violation.
pub(crate) fn fail(violation: String) {
    with(|run| {
        let time = run.started.elapsed().as_secs_f64();
        run.violation.get_or_insert(format!("at {time:.3} s: {violation}"));
        run.violated.notify_one();
    });
}

macro_rules! ensure {
    ($holds:expr, $($violation:tt)+) => {
        if !$holds {
            $crate::run::fail(format!($($violation)+));
        }
    };
}
pub(crate) use ensure;

/// Waits for `future`. It is a violation if that takes longer than `limit`.
pub(crate) async fn within<T>(limit: Duration, what: &str, future: impl Future<Output = T>) -> T {
    match tokio::time::timeout(limit, future).await {
        Ok(value) => value,
        Err(_) => {
            fail(format!("waited {limit:?} in vain for {what}"));
            std::future::pending().await
        }
    }
}

/// Waits until `find` returns a value.
pub(crate) async fn poll<T>(mut find: impl FnMut() -> Option<T>) -> T {
    loop {
        match find() {
            Some(found) => return found,
            None => sleep(POLL_INTERVAL).await,
        }
    }
}

/// Waits until a condition holds. It is a violation if that takes longer than `limit`.
pub(crate) async fn until(limit: Duration, what: &str, mut holds: impl FnMut() -> bool) {
    within(limit, what, poll(|| holds().then_some(()))).await;
}

pub(crate) fn number() -> u64 {
    with(|run| run.random.number())
}

pub(crate) fn below(bound: usize) -> usize {
    with(|run| run.random.below(bound as u64) as usize)
}

pub(crate) fn per_mille(per_mille: u32) -> bool {
    with(|run| run.random.per_mille(per_mille))
}

pub(crate) fn pick<T: Clone>(choices: &[T]) -> T {
    choices[below(choices.len())].clone()
}

/// A random time up to `max`.
pub(crate) fn up_to(max: Duration) -> Duration {
    with(|run| run.random.duration(max))
}

pub(crate) const fn millis(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

pub(crate) const fn seconds(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}
