#!/usr/bin/env bash
# Builds the programs of a release for this machine's processor, and prints their directory.
set -euo pipefail
cd "$(dirname "$0")/.."

# A program needs the glibc that it was linked with, or a later one. Zig's linker can link with any version.
# This version is the oldest that Rust supports.
glibc=2.17
target=$(uname -m)-unknown-linux-gnu

e2e/packages.sh build-essential protobuf-compiler >&2
[ -x target/zig/bin/pip ] || python3 -m venv target/zig
target/zig/bin/pip install --quiet --disable-pip-version-check cargo-zigbuild==0.24.1 ziglang==0.17.1 >&2
unset CARGO_TARGET_DIR RUSTC_WORKSPACE_WRAPPER RUSTFLAGS
PATH=$PWD/target/zig/bin:$PATH cargo zigbuild --release --locked --target "$target.$glibc" \
    --package dataplane --package operator
echo "target/$target/release"
