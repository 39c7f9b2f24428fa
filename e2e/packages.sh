#!/usr/bin/env bash
# Installs the given Debian packages if they are missing.
set -euo pipefail

missing=()
for package in "$@"; do
    # COMMAND:PACKAGE skips the package if the command exists, because it may not come from a package.
    if [[ $package == *:* ]]; then
        command -v "${package%%:*}" >/dev/null && continue
        package=${package#*:}
    fi
    dpkg --status "$package" >/dev/null 2>&1 || missing+=("$package")
done
if [ "${#missing[@]}" -gt 0 ]; then
    sudo=$([ "$(id -u)" = 0 ] || echo sudo)
    $sudo apt-get update -qq
    DEBIAN_FRONTEND=noninteractive $sudo apt-get install -y -qq --no-install-recommends \
        -o DPkg::Lock::Timeout=300 "${missing[@]}" >/dev/null
fi
