#!/usr/bin/env bash
# Fails if `python3` is older than the version in .python-version.
set -euo pipefail
cd "$(dirname "$0")/.."

version=$(<.python-version)
python3 -c "import sys; sys.exit(sys.version_info < (${version/./, }))" || {
    echo "python3 must be Python $version or later: put it into PATH (https://www.python.org)" >&2
    exit 1
}
