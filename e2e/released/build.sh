#!/usr/bin/env bash
# Builds the programs of a released version from the history of this repository, into target/released/COMMIT: build.sh COMMIT
set -euo pipefail
cd "$(dirname "$0")/../.."
programs=$PWD/target/released/$1
[ ! -e "$programs/leat-operator" ] || exit 0

source=$(mktemp -d)
trap 'rm -rf "$source"' EXIT
git archive "$1" | tar -x -C "$source"
unset RUSTC_WORKSPACE_WRAPPER RUSTFLAGS CARGO_TARGET_DIR
(cd "$source" && CARGO_PROFILE_DEV_DEBUG=false CARGO_INCREMENTAL=0 cargo build --locked -p dataplane -p operator)
mkdir -p "$programs"
cp "$source"/target/debug/{leat,leat-bench,leat-operator} "$programs"
