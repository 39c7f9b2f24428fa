//! Limits the work and the memory of a program.
//!
//! Operators have access only to their values, so the meter is local to the thread. Memory is counted before it
//! is allocated, and released when the value is dropped.

use std::cell::Cell;
use std::panic::resume_unwind;
use std::time::Duration;

/// The units of work in one step. Smaller operations have fewer units.
pub(super) const STEP: usize = 64;
/// The maximum memory of all values that a program has at the same time.
pub(super) const MEMORY_BYTES_MAX: usize = 256 << 20;

/// The maximum size of the stack in an evaluation.
const EVALUATION_STACK_BYTES: usize = 16 << 20;

thread_local! {
    static WORK_LEFT: Cell<usize> = const { Cell::new(usize::MAX) };
    static MEMORY_LEFT: Cell<usize> = const { Cell::new(MEMORY_BYTES_MAX) };
    static STACK_START: Cell<usize> = const { Cell::new(0) };
}

/// The reason why an evaluation was stopped. The value is passed on by unwinding.
pub(super) struct Stopped(pub(super) &'static str);

/// Stops the evaluation by unwinding. A program could catch any other error with `try`.
pub(super) fn stop(why: &'static str) -> ! {
    resume_unwind(Box::new(Stopped(why)));
}

/// Resets the meter for a new evaluation.
pub(super) fn start(steps: usize, memory_bytes: usize) {
    WORK_LEFT.set(steps.saturating_mul(STEP));
    MEMORY_LEFT.set(memory_bytes);
    STACK_START.set(stack_position());
}

/// Counts work, and stops the program at the limit.
pub(super) fn work(units: usize) {
    match WORK_LEFT.get().checked_sub(units) {
        Some(left) => WORK_LEFT.set(left),
        None => stop("the program takes too many steps"),
    }
}

/// Counts a term, and stops a recursion that is too deep.
pub(super) fn step() {
    let depth = stack_bytes();
    if EVALUATION_STACK_BYTES < depth {
        stop("the program recurses too deep");
    }
    work(STEP + depth / 8_192);
}

/// Counts a generated value, which passes through all levels of the stack.
pub(super) fn generate() {
    work(1 + stack_bytes() / 1_024);
}

/// Returns the size of the stack that the evaluation uses.
fn stack_bytes() -> usize {
    stack_position().abs_diff(STACK_START.get())
}

/// Returns the approximate address of the stack's end.
#[inline(never)]
fn stack_position() -> usize {
    let here = 0_u8;
    std::ptr::from_ref(std::hint::black_box(&here)).addr()
}

/// Counts the work of reading this number of bytes.
pub(super) fn read(bytes: usize) {
    work(bytes / 16 + 1);
}

/// Counts the work of copying this number of bytes.
pub(super) fn copy(bytes: usize) {
    work(bytes / 64 + 1);
}

/// Counts the time of a search whose work is not known. A program gets about two seconds.
pub(super) fn time(elapsed: Duration) {
    let micros = usize::try_from(elapsed.as_micros()).unwrap_or(usize::MAX);
    work(micros.saturating_mul(STEP / 2));
}

/// Memory that is counted until this value is dropped.
#[derive(Debug, Default)]
pub(super) struct Allocation(usize);

impl Allocation {
    pub(super) fn new(bytes: usize) -> Allocation {
        let mut allocation = Allocation::default();
        allocation.grow(bytes);
        allocation
    }

    pub(super) fn grow(&mut self, bytes: usize) {
        match MEMORY_LEFT.get().checked_sub(bytes) {
            Some(left) => MEMORY_LEFT.set(left),
            None => stop("the program takes too much memory"),
        }
        self.0 += bytes;
    }
}

impl Drop for Allocation {
    fn drop(&mut self) {
        MEMORY_LEFT.set(MEMORY_LEFT.get().saturating_add(self.0).min(MEMORY_BYTES_MAX));
    }
}
