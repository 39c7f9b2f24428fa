//! Runs scenarios with many seeds, or replays one seed with its trace.

#![expect(clippy::print_stdout, reason = "the results are the program's output")]

use std::process::ExitCode;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::Instant;

use clap::Parser;
use clap::builder::PossibleValuesParser;
use simulator::{RunOptions, SCENARIOS, Scenario};
use tracing_subscriber::fmt::format::Writer;

/// After this number of failures, a scenario gets no further seeds.
const FAILURES_MAX: u64 = 5;

/// Runs a cluster of stream pods in one thread and in virtual time, with faults that a seed determines.
#[derive(Parser)]
#[command(bin_name = "e2e/simulate.sh")]
struct Args {
    /// The scenarios to run [default: all]
    #[arg(value_parser = PossibleValuesParser::new(SCENARIOS.iter().map(|it| it.name)))]
    scenarios: Vec<String>,
    /// Run each scenario with this number of seeds
    #[arg(long, default_value_t = 100)]
    seeds: u64,
    /// The first of these seeds
    #[arg(long, default_value_t = 0)]
    first: u64,
    /// Replay this seed, and print its messages, faults, answers and logs
    #[arg(long, conflicts_with_all = ["seeds", "first"], requires = "scenarios")]
    seed: Option<u64>,
    /// Plant the bug of this name, from dataplane/log/planted
    #[arg(long, value_parser = parse_bug)]
    bug: Option<planted::Bug>,
    /// The number of shards in the scenario many_groups, up to the 2500 of a Stream
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=2_500))]
    shards: Option<u32>,
}

fn parse_bug(name: &str) -> Result<planted::Bug, String> {
    let mut bugs = SCENARIOS.iter().flat_map(|scenario| scenario.bugs);
    let names = bugs.clone().map(|bug| format!("{bug:?}")).collect::<Vec<_>>().join(", ");
    bugs.find(|bug| format!("{bug:?}") == name).copied().ok_or(format!("want one of {names}"))
}

fn main() -> ExitCode {
    let Args { scenarios, seeds, first, seed, bug, shards } = Args::parse();
    let options =
        RunOptions { seed: seed.unwrap_or(first), bug, shards, prints_trace: seed.is_some() };
    if options.prints_trace {
        let time: fn(&mut Writer<'_>) -> _ =
            |line| write!(line, "{:8.3}", simulator::elapsed().as_secs_f64());
        tracing_subscriber::fmt().with_timer(time).with_writer(std::io::stderr).init();
    }
    let chosen = SCENARIOS
        .iter()
        .filter(|it| scenarios.is_empty() || scenarios.iter().any(|name| name == it.name));
    let count = if seed.is_some() { 1 } else { seeds };
    let failures: u64 = chosen.map(|scenario| run_seeds(scenario, options, count)).sum();
    if failures == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Runs `count` seeds on all processors, beginning with that of `options`. Returns the number of failures.
fn run_seeds(scenario: &Scenario, options: RunOptions, count: u64) -> u64 {
    let (started, next, failures) = (Instant::now(), AtomicU64::new(0), AtomicU64::new(0));
    let take = |next| {
        (next < count && failures.load(Ordering::Relaxed) < FAILURES_MAX).then_some(next + 1)
    };
    let work = || {
        while let Ok(number) = next.try_update(Ordering::Relaxed, Ordering::Relaxed, take) {
            let seed = options.seed.wrapping_add(number);
            let outcome = scenario.run(RunOptions { seed, ..options });
            if options.prints_trace {
                println!("trace {:016x}", outcome.trace);
            }
            if let Some(violation) = outcome.violation {
                failures.fetch_add(1, Ordering::Relaxed);
                println!("FAILED e2e/simulate.sh {} --seed {seed}\n    {violation}", scenario.name);
            }
        }
    };
    thread::scope(|scope| {
        (0..thread::available_parallelism().map_or(1, usize::from))
            .for_each(|_| drop(scope.spawn(work)));
    });
    let (seeds, failures, seconds) =
        (next.into_inner(), failures.into_inner(), started.elapsed().as_secs_f64());
    println!("{}: {failures} of {seeds} seeds failed, {seconds:.1} s", scenario.name);
    failures
}
