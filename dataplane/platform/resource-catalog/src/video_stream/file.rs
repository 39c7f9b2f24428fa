//! The JSON format of a video stream on disk. It contains the spec of the resource, which has its own version.

use std::collections::BTreeMap;

use catalog::Stored;
use model::{StreamName, StreamUid, UnixMillis};
use resources::video_stream::VideoStreamSpec;
use serde::{Deserialize, Serialize};

use super::{SessionKey, VideoStream};

const FORMAT: u32 = 1;

#[derive(Deserialize)]
struct FormatOnly {
    format: u32,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct VideoStreamFile {
    format: u32,
    name: String,
    uid: u64,
    version: u64,
    /// Only if it differs from `version`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    revision: Option<u64>,
    created_ms: u64,
    tags: BTreeMap<String, String>,
    device_name: Option<String>,
    session_key: [u64; 4],
    spec: VideoStreamSpec,
}

impl Stored for VideoStream {
    fn name(&self) -> &StreamName {
        &self.name
    }

    fn version(&self) -> u64 {
        self.version
    }

    fn set_version(&mut self, version: u64) {
        self.version = version;
    }

    fn encode(&self) -> Vec<u8> {
        let file = VideoStreamFile {
            format: FORMAT,
            name: self.name.to_string(),
            uid: self.uid.0,
            version: self.version,
            revision: (self.revision != self.version).then_some(self.revision),
            created_ms: self.created.0,
            tags: self.tags.clone(),
            device_name: self.device_name.clone(),
            session_key: self.session_key.0,
            spec: self.spec.clone(),
        };
        serde_json::to_vec_pretty(&file).expect("plain data has a JSON form")
    }

    fn decode(bytes: &[u8]) -> Result<VideoStream, String> {
        let text = |error: serde_json::Error| error.to_string();
        let FormatOnly { format } = serde_json::from_slice(bytes).map_err(text)?;
        if format != FORMAT {
            return Err(format!("format {format}; this version reads {FORMAT}"));
        }
        let file: VideoStreamFile = serde_json::from_slice(bytes).map_err(text)?;
        Ok(VideoStream {
            name: file.name.parse().map_err(|error| format!("name: {error}"))?,
            uid: StreamUid(file.uid),
            version: file.version,
            revision: file.revision.unwrap_or(file.version),
            created: UnixMillis(file.created_ms),
            spec: file.spec,
            tags: file.tags,
            device_name: file.device_name,
            session_key: SessionKey(file.session_key),
        })
    }
}
