//! `leat bench` as a small program of its own, for machines that only send load.

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> anyhow::Result<()> {
    load_generator::run(std::env::args_os())
}
