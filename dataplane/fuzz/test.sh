#!/usr/bin/env bash
# The suite `fuzz` of e2e/test.sh.
set -euo pipefail
cd "$(dirname "$0")"
unset RUSTC_WORKSPACE_WRAPPER RUSTFLAGS

if [ -n "${LEAT_TEST_LONG:-}" ]; then
    ./run.sh 20
else
    # Full optimisation and the sanitizer would take longer than the targets run.
    CARGO_PROFILE_RELEASE_OPT_LEVEL=1 CARGO_PROFILE_RELEASE_DEBUG=false ./run.sh 10 --sanitizer none
fi
