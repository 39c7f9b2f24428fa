//! `leat bench` as a small program of its own, for machines that only send load.

use allocator as _;

fn main() -> anyhow::Result<()> {
    load_generator::run(std::env::args_os().collect())
}
