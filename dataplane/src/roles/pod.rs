//! The pods that read and write streams.

pub(crate) mod analytics;
pub(crate) mod delivery;
mod status_reporter;
pub(crate) mod video;
