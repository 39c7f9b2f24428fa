# The settings of the test build. A build with other settings would compile everything again.

# Tests look for the programs in target/.
unset CARGO_TARGET_DIR
# Tests print no backtraces. Without debug information, programs are compiled, linked and copied into images faster.
export CARGO_PROFILE_DEV_DEBUG=false RUST_BACKTRACE=0
# The simulator can seed tokio's random choices only with this flag.
export RUSTFLAGS="--cfg tokio_unstable"
# Clippy's compiler builds our crates. `cargo clippy` would compile all dependencies a second time.
RUSTC_WORKSPACE_WRAPPER=$(rustc --print sysroot)/bin/clippy-driver
export RUSTC_WORKSPACE_WRAPPER
