#!/usr/bin/env bash
# Installs the Python packages of the tests into e2e/.venv, unless they are installed.
set -euo pipefail
cd "$(dirname "$0")/.."

pins=(e2e/clients/requirements.txt e2e/clients/constraints.txt .python-version)
if ! cat "${pins[@]}" | cmp -s - e2e/.venv/installed; then
    e2e/check-python.sh
    python3 -m venv --clear e2e/.venv
    # uv installs them in a fifth of the time that pip needs.
    e2e/.venv/bin/pip install --quiet --no-compile uv==0.14.1
    e2e/.venv/bin/uv pip install --quiet --python e2e/.venv --requirement "${pins[0]}" --constraint "${pins[1]}"
    cat "${pins[@]}" >e2e/.venv/installed
fi
