#!/usr/bin/env bash
# Fails if a linter has a warning: lint.sh rust | standalone | python | workflows
set -euo pipefail
cd "$(dirname "$0")/.."

cargo_without_warnings() {
    source e2e/build-settings.sh
    # Cargo repeats the warnings of crates that it has built before, and prints nothing else.
    warnings=$(cargo "$@" --quiet --locked --message-format short 2>&1) || status=1
    [ -z "$warnings" ] || { echo "$warnings"; status=1; }
}

case $1 in
    rust)
        cargo_without_warnings build --workspace --bins --tests
        ;;
    standalone)
        # The README's build. Beside other crates of the workspace, its dependencies would have more features.
        cargo_without_warnings check --package dataplane --no-default-features
        ;;
    workflows)
        PATH=$PWD/target/actionlint/bin:$PATH
        actionlint || status=1
        shellcheck --severity=warning packaging/*.sh packaging/tests/*.sh || status=1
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
        echo "unknown check $1: want rust, standalone, python or workflows" >&2
        status=2
        ;;
esac
exit "${status:-0}"
