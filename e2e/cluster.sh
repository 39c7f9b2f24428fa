#!/usr/bin/env bash
# Manages a real Kubernetes cluster on this machine: e2e/cluster.sh up | down | status | load IMAGE.tar. For details,
# use --help. `up` first installs the required Debian packages; its last line has the value for KUBECONFIG.
set -euo pipefail
cd "$(dirname "$0")/.."

if [[ ${1:-} = up && "$*" != *kind* ]]; then
    # shellcheck disable=SC2046  # One word for each package.
    e2e/packages.sh openssl build-essential go:golang-go $(cat e2e/cluster-packages) >&2
fi
source e2e/build-settings.sh
# Together with a test, so that dependencies are compiled with the same features as for the tests.
cargo build --quiet --locked --workspace --bin cluster --test test-cluster
exec target/debug/cluster "$@"
