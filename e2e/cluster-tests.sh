#!/usr/bin/env bash
# Runs the tests on a real Kubernetes cluster: first those of the cluster, the chart and the operator, then those of
# Leat as installed from the chart. The first run compiles Kubernetes, which takes some minutes. The script needs root,
# because the cluster's nodes are processes on this machine.
set -euo pipefail
cd "$(dirname "$0")/.."
export CARGO_TERM_COLOR=never RUST_BACKTRACE=0

# Leat's image contains its library for Apache Flink.
e2e/flink/install.sh
trap 'e2e/cluster.sh down' EXIT
e2e/cluster.sh up
if [ -n "${LEAT_TEST_LONG:-}" ]; then
    # Checks that the remains of an interrupted session do not disturb the next cluster: kills all processes of the
    # cluster, and starts a new one.
    for record in target/cluster/pids/*; do
        kill -KILL "$(head -n 1 "$record")"
    done
    e2e/cluster.sh up
fi
cargo build --quiet --workspace --bins --test cluster --test leat
cargo test --quiet --workspace --test cluster -- --test-threads=3
cargo test --quiet --workspace --test leat -- --skip alone:: --test-threads=3
# Tests that need much of a small machine wait for this, because pods would not start in time beside them.
if [ -d target/steps ]; then touch target/steps/pods.passed; fi
cargo test --quiet --workspace --test leat -- alone:: --skip alone::flink --test-threads=1
# Apache Flink needs the most processor time. It comes last, when the other steps of e2e/test.sh are ending.
cargo test --quiet --workspace --test leat -- alone::flink --skip alone::flink::tables
if [ -n "${LEAT_TEST_LONG:-}" ]; then
    cargo test --quiet --workspace --test leat -- alone::flink::tables
fi
