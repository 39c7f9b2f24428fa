#!/usr/bin/env bash
# Runs the tests of all suites that use a real Kubernetes cluster. They need root, because the cluster's nodes are
# processes on this machine.
exec "$(dirname "$0")/test.sh" --filterset 'binary_id(e2e::test-cluster) | binary_id(e2e::kubernetes)' "$@"
