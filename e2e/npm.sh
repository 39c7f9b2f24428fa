#!/usr/bin/env bash
# Installs the packages of DIRECTORY/package-lock.json, unless they are installed: npm.sh DIRECTORY
set -euo pipefail
cd "$1"

if ! cmp -s package-lock.json node_modules/installed; then
    npm ci --silent --no-audit --no-fund
    cp package-lock.json node_modules/installed
fi
