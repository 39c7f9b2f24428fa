//! What all analyses of a process share.

use std::sync::Arc;

use connectors::Environment;
use encryption::MasterKeys;
use model_pool::Models;
use resource_catalog::{CollectionCatalog, VideoStream};
use video_store::VideoStore;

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
    pub models: Arc<Models>,
    pub collections: Arc<CollectionCatalog>,
    /// Reads the keys of the collections. The error is a message for people.
    pub face_keys: Box<dyn Fn() -> Result<MasterKeys, String> + Send + Sync>,
    /// The address of the console, for alerts that name none.
    pub console_url: Option<String>,
}
