//! The memory allocator of the data plane. A program gets it with `use allocator as _`.
//!
//! mimalloc keeps a page for each size class and thread. With its default pages, much resident memory is free.
//! `build.rs` makes the pages smaller.

use mimalloc::sys::mi_option_purge_delay;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// While this exists, free memory goes back to the kernel at once. That costs page faults.
pub struct EagerPurge {
    earlier_delay: std::ffi::c_long,
}

impl EagerPurge {
    #[must_use]
    pub fn begin() -> EagerPurge {
        let earlier_delay = mimalloc::option_get(mi_option_purge_delay);
        mimalloc::option_set(mi_option_purge_delay, 0);
        mimalloc::collect(true);
        EagerPurge { earlier_delay }
    }
}

impl Drop for EagerPurge {
    fn drop(&mut self) {
        mimalloc::option_set(mi_option_purge_delay, self.earlier_delay);
    }
}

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

    #[test]
    fn the_memory_of_the_largest_response_is_used_again() {
        let page_faults = || {
            let stat = std::fs::read_to_string("/proc/thread-self/stat").unwrap();
            stat.rsplit(')').next().unwrap().split(' ').nth(8).unwrap().parse::<u64>().unwrap()
        };
        let faults = [(); 9].map(|()| {
            let before = page_faults();
            drop(std::hint::black_box(vec![1_u8; 15 << 20]));
            page_faults() - before
        });
        assert!(0 < faults[0] && faults.contains(&0), "{faults:?}");
    }
}
