//! Fixed seeds of all scenarios, for half a minute together. `e2e/simulate.sh` runs many more.

use simulator::{RunOptions, SCENARIOS, Scenario};

/// The number of seeds within which a planted bug must be found.
const SEEDS_TO_FIND: u64 = 20;

fn scenario(name: &str) -> &'static Scenario {
    SCENARIOS.iter().find(|scenario| scenario.name == name).expect("the scenario exists")
}

fn with_seed(seed: u64) -> RunOptions {
    RunOptions { seed, ..RunOptions::default() }
}

fn check(scenario: &Scenario, seeds: u64) {
    for seed in 0..seeds {
        let violation = scenario.run(with_seed(seed)).violation;
        assert_eq!(violation, None, "replay it: e2e/simulate.sh {} --seed {seed}", scenario.name);
    }
}

#[test]
fn groups_survive_random_faults() {
    check(scenario("random_faults"), 12);
}

#[test]
fn groups_survive_random_moves() {
    check(scenario("random_moves"), 6);
    check(scenario("random_replica_counts"), 4);
}

#[test]
fn all_scenarios_pass() {
    SCENARIOS.iter().for_each(|scenario| check(scenario, 1));
}

#[test]
fn all_planted_bugs_are_found() {
    for scenario in SCENARIOS {
        for &bug in scenario.bugs {
            let finds = |seed| {
                scenario.run(RunOptions { bug: Some(bug), ..with_seed(seed) }).violation.is_some()
            };
            let seed = (0..SEEDS_TO_FIND).find(|seed| finds(*seed));
            let seed = seed.unwrap_or_else(|| panic!("{} does not find {bug:?}", scenario.name));
            assert_eq!(
                scenario.run(with_seed(seed)).violation,
                None,
                "{} without {bug:?}",
                scenario.name
            );
        }
    }
}

#[test]
fn a_seed_determines_the_trace() {
    for name in ["random_faults", "random_moves", "single_replica"] {
        let trace = move |seed| scenario(name).run(with_seed(seed)).trace;
        let first = trace(100);
        assert_ne!(trace(101), first);
        // Another thread has other keys in its hash maps.
        assert_eq!(std::thread::spawn(move || trace(100)).join().ok(), Some(first), "{name}");
    }
}
