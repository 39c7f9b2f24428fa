//! The catalog on Kubernetes: streams, delivery streams, applications, snapshots, video streams and signaling channels are custom
//! resources, which gateways and pods watch.
//!
//! ```text
//!  API server ──watch──► ResourceCache: one namespace, or all ──► Namespace: implements Entries
//!                            │                                        │ create, replace, remove
//!                            ▼                                        ▼
//!                        copy on disk                            API server
//! ```
//!
//! Reads are served from memory, so only changes fail while the API server is unreachable. A process that starts
//! during that time reads the copy on disk. A process sees its own changes at once.
//!
//! This is the data plane's only library with a Kubernetes client. The roles have clients of their own, for access
//! keys, authorization, secrets and status.

mod application;
mod aws_only;
mod cache;
mod channel;
mod convert;
mod copy;
mod delivery;
mod namespace;
mod pause;
mod snapshot;
mod video;

use resources::{
    AnalyticsApp, AnalyticsSnapshot, DeliveryStream, SignalingChannel, Stream, VideoStream,
};

pub use cache::{CatalogResource, ResourceCache, ResourceEdit, ShardPlacement, WatchError};
pub use delivery::{DeliveryNamespace, SourceStreams};
pub use namespace::Namespace;
pub use pause::WatchPause;
pub use video::MediaStreams;

pub type Streams = ResourceCache<Stream>;
pub type DeliveryStreams = ResourceCache<DeliveryStream>;
pub type Applications = ResourceCache<AnalyticsApp>;
pub type Snapshots = ResourceCache<AnalyticsSnapshot>;
pub type VideoStreams = ResourceCache<VideoStream>;
pub type SignalingChannels = ResourceCache<SignalingChannel>;
/// The catalog of one namespace.
pub type NamespaceCatalog = Namespace<Stream>;
/// The applications of one namespace.
pub type ApplicationNamespace = Namespace<AnalyticsApp>;
/// The enhanced snapshots of one namespace.
pub type SnapshotNamespace = Namespace<AnalyticsSnapshot>;
/// The video streams of one namespace.
pub type VideoNamespace = Namespace<VideoStream>;
/// The signaling channels of one namespace.
pub type ChannelNamespace = Namespace<SignalingChannel>;
