//! Video streams in a catalog.

use std::collections::BTreeMap;
use std::fmt;

use catalog::{Entries, Store};
use model::{StreamName, StreamUid, UnixMillis};
use resource_rules::identity::Identified;
use resource_rules::{Installation, warm_storage};
use resources::video_stream::VideoStreamSpec;
use serde::{Deserialize, Serialize};

use crate::aws_only;
use crate::file::stored;
use crate::kind::{CatalogResource, Header, LocalResource};

const DEVICE_NAME: &str = "DeviceName";

/// A video stream: its spec and its state.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct VideoStream {
    /// The name, unique among video streams.
    pub name: StreamName,
    pub uid: StreamUid,
    /// Increases with each stored change.
    pub version: u64,
    /// The version in the AWS API. Tags leave it alone.
    pub revision: u64,
    #[serde(rename = "created_ms")]
    pub created: UnixMillis,
    /// The desired configuration, which `resource-rules` has validated.
    pub spec: VideoStreamSpec,
    pub tags: BTreeMap<String, String>,
    /// A text of the producer, which only the AWS API returns.
    pub device_name: Option<String>,
    pub session_key: SessionKey,
    /// Tells a copy, as from a backup, from its original and from other copies. All have the same uid.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub copy_id: Option<u64>,
}

/// The key that signs the session tokens of a video stream. A new key ends all sessions. `Debug` does not show it.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionKey(pub [u64; 4]);

impl fmt::Debug for SessionKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SessionKey(..)")
    }
}

impl VideoStream {
    /// The last part of the ARN. It ends with the time of creation, so that a later stream of the same name has another ARN.
    #[must_use]
    pub fn arn_resource(&self) -> String {
        format!("stream/{}/{}", self.name, self.created.0)
    }

    /// The retention in hours. With 0, only GetMedia can read fragments.
    #[must_use]
    pub fn retention_hours(&self) -> u32 {
        self.spec.retention_hours.unwrap_or(0)
    }

    /// True if new fragments are copied to warm storage.
    #[must_use]
    pub fn is_warm(&self) -> bool {
        self.spec.warm_storage.as_ref().is_some_and(|warm| warm.enabled != Some(false))
    }

    /// The duration of the parts of low-latency HLS. `None` without them.
    #[must_use]
    pub fn partial_segment_ms(&self) -> Option<u32> {
        self.spec.low_latency.as_ref().map(|it| it.part_milliseconds.unwrap_or(300))
    }

    /// The name of the stream that stores the fragments.
    #[must_use]
    pub fn media_stream(&self) -> StreamName {
        self.uid.hidden_name()
    }
}

/// A catalog of video streams, by name.
pub type VideoCatalog = dyn Entries<VideoStream>;

/// The catalog of a single process.
pub type LocalVideoCatalog = Store<VideoStream>;

stored!(VideoStream, "revision");

impl CatalogResource for resources::VideoStream {
    type Entry = VideoStream;
    const STORE: &'static str = "video-streams";
    const NAME_MEMBER: &'static str = "StreamName";

    fn id(&self) -> Option<u64> {
        self.first_id()
    }

    fn is_erased_by_operator(&self, installation: &Installation) -> bool {
        let default = installation.tiered_storage.as_ref();
        self.spec
            .warm_storage
            .as_ref()
            .is_some_and(|own| warm_storage::erases_objects(own, default))
    }

    fn to_entry(&self, header: Header) -> Result<VideoStream, String> {
        Ok(VideoStream {
            revision: aws_only::revision(self),
            tags: aws_only::tags(self),
            device_name: aws_only::read(self).remove(DEVICE_NAME),
            // Gateways derive it from the master keys, because many users may read the resource.
            session_key: SessionKey([0; 4]),
            copy_id: resource_rules::uid(&self.metadata).filter(|id| Some(*id) != self.first_id()),
            ..self.new_entry(header)
        })
    }

    fn with_spec_of(name: &str, entry: &VideoStream) -> Self {
        Self::new(name, entry.spec.clone())
    }

    fn write(&mut self, entry: &VideoStream) {
        match self.spec == entry.spec {
            true => aws_only::raise_revision(self, entry.revision),
            false => aws_only::limit_revision(self, entry.revision),
        }
        self.spec.clone_from(&entry.spec);
        aws_only::set_tags(self, &entry.tags);
        aws_only::set(self, DEVICE_NAME, entry.device_name.clone());
    }
}

impl LocalResource for resources::VideoStream {
    fn new_entry(&self, Header { name, uid, version, created }: Header) -> VideoStream {
        VideoStream {
            name,
            uid,
            version,
            revision: 1,
            created,
            spec: self.spec.clone(),
            tags: BTreeMap::new(),
            device_name: None,
            session_key: SessionKey(rand::random()),
            copy_id: None,
        }
    }

    fn configure(&self, entry: &mut VideoStream, _: UnixMillis) -> Result<(), String> {
        // Going back to the default would delete fragments.
        let retention_hours = self.spec.retention_hours.or(entry.spec.retention_hours);
        let wanted = VideoStreamSpec { retention_hours, ..self.spec.clone() };
        if entry.spec != wanted {
            (entry.spec, entry.revision) = (wanted, entry.revision + 1);
        }
        Ok(())
    }
}
