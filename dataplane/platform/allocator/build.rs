//! Compiles the source of `libmimalloc-sys` with smaller pages.
//!
//! That crate takes such settings only from `CFLAGS`, and `cargo install --git` ignores the variables of
//! `.cargo/config.toml`. The linker gets this library first, so it uses nothing of that crate's library.

use std::env;
use std::path::PathBuf;

fn main() {
    let include =
        PathBuf::from(env::var_os("DEP_MIMALLOC_INCLUDE_DIR").expect("libmimalloc-sys sets it"));
    let mut build = cc::Build::new();
    build.file(include.join("../src/static.c")).include(&include).warnings(false);
    // Also for tests and quick builds, in which every crate would wait for the allocator.
    build.opt_level(3).define("NDEBUG", None).flag("-ftls-model=initial-exec");
    // Pages must not be smaller than those of the system, which can have 64 KiB on other processors.
    if env::var("CARGO_CFG_TARGET_ARCH").is_ok_and(|arch| arch == "x86_64") {
        build.define("MI_ARENA_SLICE_SHIFT", "14");
        // Blocks of this size in KiB go back to the kernel at once. The default would shrink with the pages, to less than a
        // response of GetRecords, which would then have a page fault for each 4 KiB.
        build.define("MI_DEFAULT_ARENA_PURGE_IMMEDIATE_SIZE", "32768");
    }
    build.link_lib_modifier("+whole-archive").compile("mimalloc_small_pages");
}
