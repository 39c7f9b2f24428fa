"""Installs what the tests need, and runs them. Without arguments, the suite `core` runs."""

import argparse
import os
import random
import signal
import sys
import time
from pathlib import Path

from .nextest import Nextest
from .report import Report
from .run import Run
from .suites import CORE, RUST, SUITES, TEST_REQUIREMENTS

# libFuzzer takes a seed of 32 bits, and draws one if it is 0.
SEEDS = range(1, 2**31)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="e2e/test.sh",
        description=__doc__,
        epilog="suites:\n" + "\n".join(f"  {suite.name:12}{suite.summary}" for suite in SUITES),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("suites", nargs="*", metavar="SUITE", help="run these suites")
    parser.add_argument("--all", action="store_true", help="run all suites")
    parser.add_argument(
        "--long", action="store_true", help="more faults and records, and a new seed; without SUITE, all suites"
    )
    parser.add_argument("--seed", type=int, help="repeat the random inputs of an earlier run")
    parser.add_argument("--strict", action="store_true", help="fail the tests that lack a tool, instead of skipping")
    filters = parser.add_argument_group("selection of Rust tests; without SUITE, from all suites")
    filters.add_argument("-p", "--package", metavar="CRATE", help="the tests of this crate")
    filters.add_argument("-k", "--name", metavar="TEXT", help="the tests whose names contain this text")
    filters.add_argument("-E", "--filterset", help="the tests that match this filterset of cargo-nextest")
    arguments = parser.parse_intermixed_args()
    names = [suite.name for suite in SUITES]
    for name in arguments.suites:
        if name not in names:
            parser.error(f"unknown suite {name}: choose from {', '.join(names)}, or select tests with -k {name}")
    if arguments.seed is not None and arguments.seed not in SEEDS:
        parser.error(f"--seed must be from {SEEDS[0]} to {SEEDS[-1]}")
    return arguments


def main() -> int:
    arguments = parse_arguments()
    filters = {"package": arguments.package, "test": arguments.name, "": arguments.filterset}
    selection = " & ".join(f"{predicate}({value})" for predicate, value in filters.items() if value) or None
    is_long = arguments.long or "LEAT_TEST_LONG" in os.environ
    suites = [suite for suite in SUITES if arguments.all or suite.name in arguments.suites]
    suites = suites or (SUITES if is_long or selection else [CORE])
    seed = arguments.seed or (random.choice(SEEDS) if is_long else SEEDS[0])
    os.environ.update(LEAT_TEST_SEED=str(seed), PROPTEST_RNG_SEED=str(seed))
    if is_long:
        os.environ["LEAT_TEST_LONG"] = "1"
    # As after Ctrl-C, the runner stops the current step and the cluster.
    signal.signal(signal.SIGTERM, signal.default_int_handler)

    nextest = Nextest(Path(), "long" if is_long else "default")
    run = Run(nextest, Path("target/test-logs"), RUST, TEST_REQUIREMENTS, selection, Report(arguments.strict))
    report, started = run.report, time.monotonic()
    try:
        run.run_suites(suites)
    except KeyboardInterrupt:
        report.record("e2e/test.sh", "interrupted; the remaining tests did not run")
    print(f"\n=== results after {time.monotonic() - started:.0f} s, with --seed {seed}", *report.lines(), sep="\n")
    return 1 if report.failures else 0


sys.exit(main())
