#!/usr/bin/env bash
# Runs every fuzz target for SECONDS seconds each: run.sh SECONDS [OPTION...], with options of `cargo fuzz run`.
# Failing inputs are saved in artifacts/.
set -euo pipefail
cd "$(dirname "$0")"
seconds=${1:?run.sh SECONDS, for each target}

# The Python packages of the tests contain a compiled cargo-fuzz.
../../e2e/setup.sh
PATH=$(cd ../../e2e/.venv/bin && pwd):$PATH
# Stable Rust contains AddressSanitizer, but enables its options only with this variable.
export RUSTC_BOOTSTRAP=1
targets=$(cargo fuzz list)
failed=()
for target in $targets; do
    echo "fuzzing $target for $seconds s"
    cargo fuzz run "${@:2}" "$target" -- -max_total_time="$seconds" -max_len=65536 -verbosity=0 -print_funcs=0 \
        -seed="${LEAT_TEST_SEED:-0}" || failed+=("$target")
done
[ ${#failed[@]} = 0 ] || { echo "failed targets: ${failed[*]}"; exit 1; }
