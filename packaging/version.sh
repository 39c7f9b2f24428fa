#!/usr/bin/env bash
# Prints the version of Leat.
exec sed -n '/^\[workspace.package\]/,/^\[/s/^version = "\(.*\)"/\1/p' "$(dirname "$0")/../Cargo.toml"
