#!/usr/bin/env bash
# Checks the licences, sources and duplicate versions of all dependencies. `deny.sh advisories` checks for known
# vulnerabilities instead, and downloads the RustSec database.
set -euo pipefail
cd "$(dirname "$0")/.."

[ $# -gt 0 ] || set -- licenses sources bans
e2e/setup.sh
# The Python packages of the tests include cargo-deny as a binary.
PATH=$PWD/e2e/.venv/bin:$PATH cargo deny --log-level error --config .deny.toml check "$@"
