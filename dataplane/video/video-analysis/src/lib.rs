//! The work that the spec of a video stream asks for: records cameras, runs detectors, and sends records, alerts,
//! notifications and images.
//!
//! ```text
//!  cameras ─► video-store
//!  stored fragments ─► follow ─► detectors ─► records ─► Streams, webhooks
//!                        │          └─► alerts ─► Streams, webhooks, people
//!                        ├─► tagged ─► notifications, images in a bucket
//!                        └─► warm storage ─► copies in a bucket
//! ```
//!
//! Each part of an analysis reads fragments at its own pace, so that a model server that does not respond delays no other
//! detector, and never the producers. The position moves on when the results of a fragment have been accepted. After a crash,
//! the results of one fragment can therefore repeat, or of those that waited for a webhook.

mod amazon;
mod analysis;
mod camera_task;
mod cameras;
mod context;
mod decoding;
mod detectors;
mod faces;
mod finders;
mod follow;
mod images;
mod inference;
mod model_server;
mod receivers;
mod sampling;
mod skipping;
mod status;
mod tagged;
mod tasks;
mod warm_storage;
mod webhook;

pub use context::{Announce, Context};
pub use tasks::VideoTasks;
