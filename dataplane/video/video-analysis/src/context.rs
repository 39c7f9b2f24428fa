//! What all analyses of a process share.

use std::sync::Arc;

use connectors::Environment;
use resource_catalog::VideoStream;
use video_store::VideoStore;

use crate::models::Models;

/// Tells people about an alert of a video stream: its name and its text.
pub type Announce = Arc<dyn Fn(&VideoStream, &str, &str) + Send + Sync>;

pub struct Context {
    pub video: VideoStore,
    pub environment: Environment,
    /// The region and the account in ARNs.
    pub region: String,
    pub account: String,
    /// The id of this process as a holder of leases. It is unique among all processes.
    pub holder: u64,
    pub announce: Announce,
    pub models: Models,
    /// The address of the console, for alerts that name none.
    pub console_url: Option<String>,
}
