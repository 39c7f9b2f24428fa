//! Memory that meets the requirements of O_DIRECT.

#![allow(unsafe_code)]

use std::alloc::{Layout, alloc, alloc_zeroed, dealloc, handle_alloc_error};
use std::ops::{Deref, DerefMut};
use std::ptr::NonNull;
use std::{fmt, slice};

use crate::BLOCK_BYTES;

/// Memory that is aligned to [`BLOCK_BYTES`]. Its length is a positive multiple of [`BLOCK_BYTES`].
pub struct AlignedBuffer {
    /// All bytes are initialized.
    start: NonNull<u8>,
    length: usize,
    /// The owner of the memory. Without one, the memory was allocated with [`layout`]`(length)`.
    vector: Option<Vec<u8>>,
}

// SAFETY: the buffer is the only owner of its memory, like a `Vec<u8>`.
unsafe impl Send for AlignedBuffer {}
// SAFETY: shared access only reads.
unsafe impl Sync for AlignedBuffer {}

impl AlignedBuffer {
    /// Creates a buffer of zeros.
    ///
    /// # Panics
    /// `length` is not a positive multiple of [`BLOCK_BYTES`].
    #[must_use]
    pub fn zeroed(length: usize) -> AlignedBuffer {
        assert!(0 < length && length.is_multiple_of(BLOCK_BYTES), "a buffer is whole blocks");
        let layout = layout(length);
        // SAFETY: the layout's size is not zero.
        let memory = unsafe { alloc_zeroed(layout) };
        let Some(start) = NonNull::new(memory) else { handle_alloc_error(layout) };
        AlignedBuffer { start, length, vector: None }
    }

    /// Uses the bytes of `vector` from `start` on without a copy, and fills the last block with zeros.
    ///
    /// # Errors
    /// Returns the vector if there are no such bytes, if they are not aligned, or if it has no capacity for the zeros.
    pub fn from_vec(mut vector: Vec<u8>, start: usize) -> Result<AlignedBuffer, Vec<u8>> {
        let length = vector.len().saturating_sub(start).next_multiple_of(BLOCK_BYTES);
        if length == 0
            || vector.capacity() < start + length
            || !(vector.as_ptr().addr() + start).is_multiple_of(BLOCK_BYTES)
        {
            return Err(vector);
        }
        vector.resize(start + length, 0);
        let start = NonNull::from_mut(&mut vector[start..]).cast();
        Ok(AlignedBuffer { start, length, vector: Some(vector) })
    }

    /// Concatenates `parts`, and fills the last block with zeros.
    ///
    /// # Panics
    /// All parts are empty.
    #[must_use]
    pub fn concat(parts: &[&[u8]]) -> AlignedBuffer {
        let filled: usize = parts.iter().map(|part| part.len()).sum();
        assert!(0 < filled, "a buffer is whole blocks");
        let length = filled.next_multiple_of(BLOCK_BYTES);
        let layout = layout(length);
        // SAFETY: the layout's size is not zero.
        let memory = unsafe { alloc(layout) };
        let Some(start) = NonNull::new(memory) else { handle_alloc_error(layout) };
        let mut position = 0;
        for part in parts {
            // SAFETY: the parts end at `filled`, which is within the `length` bytes that were just allocated.
            // There are no other references to them.
            unsafe { start.add(position).copy_from_nonoverlapping(part_start(part), part.len()) };
            position += part.len();
        }
        // SAFETY: the range from `filled` to the end is within the allocation.
        unsafe { start.add(filled).write_bytes(0, length - filled) };
        // All bytes are initialized now.
        AlignedBuffer { start, length, vector: None }
    }
}

fn part_start(part: &[u8]) -> NonNull<u8> {
    NonNull::from_ref(part).cast()
}

fn layout(length: usize) -> Layout {
    Layout::from_size_align(length, BLOCK_BYTES).expect("a buffer is smaller than memory")
}

impl Drop for AlignedBuffer {
    fn drop(&mut self) {
        if self.vector.is_none() {
            // SAFETY: allocated with this layout, and dropped once.
            unsafe { dealloc(self.start.as_ptr(), layout(self.length)) }
        }
    }
}

impl Deref for AlignedBuffer {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        // SAFETY: the buffer owns `length` initialized bytes.
        unsafe { slice::from_raw_parts(self.start.as_ptr(), self.length) }
    }
}

impl DerefMut for AlignedBuffer {
    fn deref_mut(&mut self) -> &mut [u8] {
        // SAFETY: the same as in `deref`, and the borrow is exclusive.
        unsafe { slice::from_raw_parts_mut(self.start.as_ptr(), self.length) }
    }
}

impl AsRef<[u8]> for AlignedBuffer {
    fn as_ref(&self) -> &[u8] {
        self
    }
}

impl fmt::Debug for AlignedBuffer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "AlignedBuffer({} bytes)", self.length)
    }
}

// SAFETY: moving the buffer does not move its memory, which stays valid until the buffer is dropped.
unsafe impl tokio_uring::buf::IoBuf for AlignedBuffer {
    fn stable_ptr(&self) -> *const u8 {
        self.start.as_ptr()
    }

    fn bytes_init(&self) -> usize {
        self.length
    }

    fn bytes_total(&self) -> usize {
        self.length
    }
}

// SAFETY: the same as above. All bytes are always initialized, so there is no count to update.
unsafe impl tokio_uring::buf::IoBufMut for AlignedBuffer {
    fn stable_mut_ptr(&mut self) -> *mut u8 {
        self.start.as_ptr()
    }

    unsafe fn set_init(&mut self, _count: usize) {}
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_buffer_is_aligned_and_zero() {
        for blocks in [1, 2, 300] {
            let mut buffer = AlignedBuffer::zeroed(blocks * BLOCK_BYTES);
            assert_eq!(buffer.as_ptr() as usize % BLOCK_BYTES, 0);
            assert!(buffer.iter().all(|byte| *byte == 0));
            buffer.fill(1);
            assert!(buffer.iter().all(|byte| *byte == 1));
        }
    }

    #[test]
    fn a_vector_is_used_only_if_it_is_aligned_and_has_room() {
        for (misalignment, length, capacity, is_used) in [
            (0, 5, BLOCK_BYTES, true),
            (0, 2 * BLOCK_BYTES, 2 * BLOCK_BYTES, true),
            (0, 0, BLOCK_BYTES, false),
            (1, 5, BLOCK_BYTES, false),
            (0, 3 * BLOCK_BYTES + 1, 2 * BLOCK_BYTES + 1, false),
        ] {
            let mut vector = Vec::<u8>::with_capacity(BLOCK_BYTES + capacity);
            let start = vector.as_ptr().align_offset(BLOCK_BYTES) + misalignment;
            vector.resize((start + length).min(vector.capacity()), 7);
            let address = vector.as_ptr().addr() + start;
            let is_whole = (vector.len() - start).is_multiple_of(BLOCK_BYTES) && 0 < length;
            match AlignedBuffer::from_vec(vector, start) {
                Ok(buffer) if is_used => {
                    let mut want = vec![7; length];
                    want.resize(capacity, 0);
                    assert_eq!((&*buffer, buffer.as_ptr().addr()), (&*want, address));
                }
                // The address of the vector can be such that its bytes fill the last block.
                Ok(_) => assert!(is_whole && misalignment == 0, "{length} in {capacity}"),
                Err(_) => assert!(!is_used, "{length} in {capacity}"),
            }
        }
    }

    #[test]
    fn parts_follow_one_another_and_zeros_follow_them() {
        for lengths in
            [&[1][..], &[0, BLOCK_BYTES], &[3, 0, BLOCK_BYTES, 7], &[2 * BLOCK_BYTES - 1]]
        {
            let parts: Vec<Vec<u8>> =
                lengths.iter().zip(1..).map(|(length, byte)| vec![byte; *length]).collect();
            let slices: Vec<&[u8]> = parts.iter().map(Vec::as_slice).collect();
            let buffer = AlignedBuffer::concat(&slices);
            let mut want = parts.concat();
            want.resize(want.len().next_multiple_of(BLOCK_BYTES), 0);
            assert_eq!(&*buffer, want);
            assert_eq!(buffer.as_ptr() as usize % BLOCK_BYTES, 0);
        }
    }
}
