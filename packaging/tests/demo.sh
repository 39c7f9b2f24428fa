#!/usr/bin/env bash
# Runs the demo, which must print results of its SQL and an alert of its camera: demo.sh COMMAND...
set -euo pipefail
printed=$(timeout 120 "$@" demo --listen 127.0.0.1:0 --seconds 20 --data-dir "$(mktemp -u demo.XXXXXX)" | tee /dev/stderr)
[[ $printed == *" popular "* && $printed == *" ALERT "* ]]
