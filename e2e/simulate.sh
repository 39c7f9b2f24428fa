#!/usr/bin/env bash
# Builds the simulator with optimisation, and runs it. `e2e/simulate.sh --help` lists the options.
set -euo pipefail
cd "$(dirname "$0")/.."
source e2e/build-settings.sh
unset RUSTC_WORKSPACE_WRAPPER
e2e/packages.sh build-essential protobuf-compiler
exec cargo run --locked --profile simulation --package simulator -- "$@"
