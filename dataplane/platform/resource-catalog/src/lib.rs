//! The kinds of resources as entries of catalogs: one file for each kind.
//!
//! ```text
//!  custom resource ◄── CatalogResource ──► entry ◄── stored! ──► NAME.json of a single process
//!  manifest file   ─── LocalResource ────►
//! ```
//!
//! An entry contains the spec of its resource, so that `kubectl apply` and a call of the AWS API have the same effect.

mod application;
mod aws_only;
mod channel;
mod delivery_stream;
mod face_collection;
mod file;
mod kind;
mod lease_table;
mod snapshot;
mod stream;
mod video_stream;

pub use application::{Application, ApplicationCatalog, LocalApplicationCatalog};
pub use channel::{ChannelCatalog, LocalChannelCatalog, SignalingChannel};
pub use delivery_stream::{
    DeliveryCatalog, DeliveryPhase, DeliveryStream, LocalDeliveryCatalog, NAME_CHARS_MAX,
};
pub use face_collection::{CollectionCatalog, FaceCollection};
pub use kind::{CatalogResource, Header, LocalResource, ResourceEdit};
pub use lease_table::{LeaseTable, TableCatalog};
pub use snapshot::{EnhancedSnapshot, SnapshotCatalog};
pub use stream::resource_of_stream;
pub use video_stream::{LocalVideoCatalog, SessionKey, VideoCatalog, VideoStream};
