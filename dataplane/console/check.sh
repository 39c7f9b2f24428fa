#!/usr/bin/env bash
# Checks the console without a browser: its style, its types, its pure functions, and that built/ is current.
set -euo pipefail
cd "$(dirname "$0")"

npx biome ci --error-on-warnings --colors=off
npx tsc
npx playwright test --project units
rebuilt=$(mktemp -d)
trap 'rm -rf "$rebuilt"' EXIT
npx vite build --logLevel warn --outDir "$rebuilt" --emptyOutDir
diff --recursive --brief built "$rebuilt" || { echo "run 'npm run build' in dataplane/console" >&2; exit 1; }
