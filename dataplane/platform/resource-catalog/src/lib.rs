//! The entries of catalogs, for all kinds of resources except streams.

mod application;
mod channel;
mod delivery_stream;
mod snapshot;
mod video_stream;

pub use application::{Application, ApplicationCatalog, LocalApplicationCatalog};
pub use channel::{ChannelCatalog, LocalChannelCatalog, SignalingChannel};
pub use delivery_stream::{
    DeliveryCatalog, DeliveryPhase, DeliveryStream, LocalDeliveryCatalog, NAME_CHARS_MAX,
};
pub use snapshot::{EnhancedSnapshot, SnapshotCatalog};
pub use video_stream::{LocalVideoCatalog, SessionKey, VideoCatalog, VideoStream};
