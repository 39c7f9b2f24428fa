# The settings of the test build. A build with other settings would compile everything again.

# Tests look for the programs in target/.
unset CARGO_TARGET_DIR
# Tests print no backtraces. Without debug information, programs are compiled, linked and copied into images faster.
export CARGO_PROFILE_DEV_DEBUG=false RUST_BACKTRACE=0
# The simulator can seed tokio's random choices only with this flag.
export RUSTFLAGS="--cfg tokio_unstable"
# Each version of Clippy has other lints, so the tests use the Rust that Cargo.toml names, unless the caller chose one.
named_rust=$(sed -n 's/^rust-version = "\(.*\)"/\1/p' "$(dirname "${BASH_SOURCE[0]}")/../Cargo.toml")
if [[ -z ${RUSTUP_TOOLCHAIN:-} && $(rustc --version) != "rustc $named_rust."* ]]; then
    if RUSTUP_AUTO_INSTALL=0 cargo "+$named_rust.0" clippy --version >/dev/null 2>&1 ||
        rustup toolchain install "$named_rust.0" --no-self-update --profile minimal --component clippy,rustfmt >&2; then
        export RUSTUP_TOOLCHAIN=$named_rust.0
    fi
fi
# Clippy's compiler builds our crates. `cargo clippy` would compile all dependencies a second time.
RUSTC_WORKSPACE_WRAPPER=$(rustc --print sysroot)/bin/clippy-driver
export RUSTC_WORKSPACE_WRAPPER
