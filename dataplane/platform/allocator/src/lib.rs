//! The memory allocator of the data plane. A program gets it with `use allocator as _`.
//!
//! mimalloc keeps a page for each size class and thread. With its default pages, much resident memory is free.
//! `build.rs` makes the pages smaller.

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[cfg(all(test, target_arch = "x86_64"))]
mod tests {
    const BLOCK_BYTES: usize = 40 << 10;

    /// With the default settings, the blocks would share a page and follow each other.
    #[test]
    fn each_block_of_40_kib_has_its_own_page() {
        let blocks: Vec<Vec<u8>> = (0..8).map(|_| Vec::with_capacity(BLOCK_BYTES)).collect();
        for [first, second] in blocks.array_windows() {
            assert_ne!(first.as_ptr().addr().abs_diff(second.as_ptr().addr()), BLOCK_BYTES);
        }
    }
}
