//! What an event source mapping of AWS Lambda does with the records of a shard.
//!
//! ```text
//!  records ─► Filters ─► Schedule ─► Task ─► Mapping::event          ─► the function ─► CallResult
//!                           ▲             └► Mapping::failure_record ─► a bucket or a stream  │
//!                           └─────────────────────────────────────────────────────────────────┘
//! ```
//!
//! Nothing here uses sockets, clocks or random numbers.

mod event;
mod failure_record;
mod filter;
mod lane;
mod response;
mod schedule;
mod task;

pub use event::Mapping;
pub use filter::Filters;
pub use lane::Now;
pub use response::CallResult;
pub use schedule::Schedule;
pub use task::{Discard, Task};
