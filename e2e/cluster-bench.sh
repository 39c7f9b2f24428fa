#!/usr/bin/env bash
# Measures Leat on a local Kubernetes cluster, which it starts if necessary: the time to the first record, resharding
# under load, memory, throughput and failover. `--help` lists the parts.
set -euo pipefail
cd "$(dirname "$0")/.."

e2e/cluster.sh up
cargo build --locked --release --package dataplane --package operator --package bench
LEAT_PROFILE=release cargo run --quiet --package e2e --bin cluster_bench -- "$@"
