//! Delivers the records of a stream, shard by shard, and stores its position.
//!
//! ```text
//!  Group          a running delivery stream: one worker for each shard that can be read
//!   ├ mirror      copies records from another endpoint into the stream
//!   └ worker      reads one shard, window by window; after a crash, a window is delivered again as a whole
//!      └ window   processes records, fills objects and batches, and delivers them
//!         └ retry repeats attempts until the destination has accepted everything or the retry time is over
//! ```
//!
//! The engine uses only the traits of [`destination`](crate::destination), and no particular destination. The
//! exception is a function: `trigger_worker` replaces `worker`, because Lambda has other rules for batches and retries.

mod checks;
pub(crate) mod compaction;
pub(crate) mod group;
pub(crate) mod memory;
pub(crate) mod metrics;
mod mirror;
pub(crate) mod objects;
pub(crate) mod pipeline;
pub(crate) mod retry;
pub(crate) mod source;
pub(crate) mod status;
mod stop;
pub(crate) mod trigger;
mod trigger_worker;
pub(crate) mod window;
mod worker;
