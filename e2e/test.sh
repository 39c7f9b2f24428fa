#!/usr/bin/env bash
# Installs what the tests need, and runs them. `e2e/test.sh --help` lists the suites and options.
set -euo pipefail
cd "$(dirname "$0")/.."
command -v cargo >/dev/null || { echo "cargo is not in PATH: install Rust from https://rustup.rs" >&2; exit 1; }
source e2e/build-settings.sh
source e2e/short-lived.sh
export CARGO_TERM_COLOR=never

e2e/check-python.sh
exec python3 -u -m e2e.runner "$@"
