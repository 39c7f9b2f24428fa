#!/usr/bin/env bash
# Fails if a linter has a warning: lint.sh rust | python
set -euo pipefail
cd "$(dirname "$0")/.."

case $1 in
    rust)
        source e2e/build-settings.sh
        # Cargo repeats the warnings of crates that it has built before, and prints nothing else.
        warnings=$(cargo build --quiet --locked --workspace --bins --tests --message-format short 2>&1) || status=1
        [ -z "$warnings" ] || { echo "$warnings"; status=1; }
        ;;
    python)
        PATH=$PWD/e2e/.venv/bin:$PATH
        mapfile -t files < <(git ls-files --cached --others --exclude-standard '*.py' | grep -vxFf e2e/lint-exemptions)
        # Programs in e2e/clients are tests, too.
        mapfile -t sources < <(printf '%s\n' "${files[@]}" | grep -vE '/tests/|^e2e/clients/')
        ruff format --diff --quiet "${files[@]}" || status=1
        ruff check --quiet "${files[@]}" || status=1
        # Python finds the modules beside a script.
        export MYPYPATH=dataplane/bench
        mypy --strict --explicit-package-bases --follow-imports silent --cache-dir target/mypy "${sources[@]}" || status=1
        ;;
    *)
        echo "unknown language $1: want rust or python" >&2
        status=2
        ;;
esac
exit "${status:-0}"
