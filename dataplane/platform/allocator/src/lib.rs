//! The memory allocator of the data plane. A program gets it with `use allocator as _`.
//!
//! mimalloc keeps a page for each size class and thread. With its default pages, much resident memory is free.
//! `build.rs` makes the pages smaller.

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[cfg(all(test, target_arch = "x86_64"))]
mod tests {
    const SMALL_PAGE_BYTES: usize = 16 << 10;

    /// With the default settings, the blocks would share a page and follow each other.
    #[test]
    fn each_block_above_16_kib_has_its_own_page() {
        let blocks: Vec<Vec<u8>> = (0..8).map(|_| Vec::with_capacity(20 << 10)).collect();
        let offsets: Vec<_> =
            blocks.iter().map(|block| block.as_ptr().addr() % SMALL_PAGE_BYTES).collect();
        assert_eq!(offsets, [offsets[0]; 8]);
    }
}
