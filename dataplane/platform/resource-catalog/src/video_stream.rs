//! Video streams and signaling channels in a catalog. The spec of a video stream is the same as that of the resource, so that
//! `kubectl apply` and a call of the AWS API have the same effect.

mod file;

use std::collections::BTreeMap;
use std::fmt;

use catalog::{Entries, Store};
use model::{StreamName, StreamUid, UnixMillis};
use resources::video_stream::VideoStreamSpec;

/// A video stream: its spec and its state.
#[derive(Clone, Debug, PartialEq)]
pub struct VideoStream {
    /// The name, unique among video streams.
    pub name: StreamName,
    pub uid: StreamUid,
    /// Increases with each stored change.
    pub version: u64,
    /// The version in the AWS API. Tags leave it alone.
    pub revision: u64,
    pub created: UnixMillis,
    /// The desired configuration, which `resource-rules` has validated.
    pub spec: VideoStreamSpec,
    pub tags: BTreeMap<String, String>,
    /// A text of the producer, which only the AWS API returns.
    pub device_name: Option<String>,
    pub session_key: SessionKey,
}

/// The key that signs the session tokens of a video stream. A new key ends all sessions. `Debug` does not show it.
#[derive(Clone, Copy, PartialEq, Eq)]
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

    /// The name of the stream that stores the fragments. It is derived from the uid, because a deleted video stream can still
    /// exist there when one with the same name is created.
    #[must_use]
    pub fn media_stream(&self) -> StreamName {
        format!("{:016x}", self.uid.0).parse().expect("hex digits are a valid name")
    }
}

/// A catalog of video streams, by name.
pub type VideoCatalog = dyn Entries<VideoStream>;

/// The catalog of a single process.
pub type LocalVideoCatalog = Store<VideoStream>;

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn video_streams_are_read_as_they_were_stored() {
        let directory = tempfile::tempdir().unwrap();
        let catalog = LocalVideoCatalog::open(directory.path()).unwrap();
        let created = VideoStream {
            name: "gate".parse().unwrap(),
            uid: StreamUid(7),
            version: 0,
            revision: 5,
            created: UnixMillis(1_700_000_000_000),
            spec: serde_json::from_str(r#"{"retentionHours": 24}"#).unwrap(),
            tags: BTreeMap::from([("site".to_owned(), "north".to_owned())]),
            device_name: Some("camera".to_owned()),
            session_key: SessionKey([1, 2, 3, u64::MAX]),
        };
        let stored = catalog.create(created).await.unwrap();
        let again = LocalVideoCatalog::open(directory.path()).unwrap();
        assert_eq!(again.get(&stored.name), Some(stored));
    }
}
