//! `VideoStream`: a Kinesis video stream.

mod alerts;
mod detectors;
mod faces;
mod models;
mod motion;
mod notifications;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube_derive::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use alerts::*;
pub use detectors::*;
pub use faces::*;
pub use models::*;
pub use motion::*;
pub use notifications::*;

use crate::Encryption;
use crate::analytics_app::{DirectoryLocation, S3Location};
use crate::pods::{ClientTls, PodSettings, UserCredentials, VolumeSettings};
use crate::schemas;
use crate::tiered_storage::{AzureBlobLocation, BucketFields, GcsLocation, one_bucket};

/// A Kinesis video stream: stores media from a producer or a camera for a retention period, plays
/// it back and runs detectors on it.
#[derive(CustomResource, JsonSchema, Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[kube(
    group = "leat.dev",
    version = "v1alpha1",
    kind = "VideoStream",
    namespaced,
    category = "leat",
    shortname = "vstream",
    doc = "A Kinesis video stream.",
    status = "VideoStreamStatus",
    printcolumn = r#"{"name": "Ready", "type": "string",
        "jsonPath": ".status.conditions[?(@.type=='Ready')].status"}"#,
    printcolumn = r#"{"name": "Reason", "type": "string",
        "jsonPath": ".status.conditions[?(@.type=='Ready')].reason"}"#,
    printcolumn = r#"{"name": "Retention", "type": "integer",
        "jsonPath": ".spec.retentionHours"}"#,
    printcolumn = r#"{"name": "Last Fragment", "type": "date",
        "jsonPath": ".status.lastFragmentTime"}"#,
    printcolumn = r#"{"name": "Age", "type": "date",
        "jsonPath": ".metadata.creationTimestamp"}"#,
    crates(kube_core = "::kube_core")
)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "(has(self.storage) && has(self.storage.className) ? self.storage.className : '') == \
            (has(oldSelf.storage) && has(oldSelf.storage.className) ? oldSelf.storage.className : '')",
        "message": "storage.className cannot be changed: create another VideoStream"
    },
    {
        "rule": "has(self.pool) == has(oldSelf.pool) && \
            (!has(self.pool) || self.pool == oldSelf.pool)",
        "message": "pool cannot be changed, because stored data would stay behind: \
            create another VideoStream"
    },
    {
        "rule": "!has(self.detectors) || \
            (has(self.notifications) && has(self.notifications.stream)) || \
            self.detectors.all(detector, has(detector.stream) || (has(self.alerts) && \
            self.alerts.exists(alert, !has(alert.detectors) || detector.name in alert.detectors)))",
        "message": "detections need a Stream: set notifications.stream, or give each detector a stream \
            or an alert"
    },
    {
        "rule": "!has(self.alerts) || has(self.detectors)",
        "message": "alerts need at least one detector: set detectors"
    }
]))]
pub struct VideoStreamSpec {
    /// How long fragments are kept, in hours. With 0, they stay on disk for an hour, and only
    /// GetMedia returns them. 0 when not set.
    #[schemars(range(min = 0, max = 87600))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retention_hours: Option<u32>,

    /// The maximum size of all fragments, in MiB. While they take more, the oldest ones are removed
    /// before their retention period ends. Unlimited when not set.
    #[schemars(range(min = 64, max = 1073741824))]
    #[serde(rename = "retentionSizeMiB", skip_serializing_if = "Option::is_none")]
    pub retention_size_mib: Option<u64>,

    /// The number of pods that store each fragment: 1, 3 or 5. The default is that of a Stream.
    #[schemars(range(min = 1, max = 5))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replicas: Option<u32>,

    /// Keeps a copy of each fragment in a bucket. retentionSizeMiB then limits only the disk.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub warm_storage: Option<WarmStorage>,

    /// Lets live HLS players read a fragment while it arrives. Off when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub low_latency: Option<LowLatency>,

    /// Increase this number to end all HLS and DASH sessions, and never decrease it. 0 when not set.
    #[schemars(range(min = 0, max = 1000000000))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub session_generation: Option<u32>,

    /// The media type, as in video/h264,audio/aac. The AWS API returns it; Leat does not compare it
    /// with the media.
    #[schemars(
        length(min = 1, max = 128),
        extend("pattern" = r"^[\w.+-]+/[\w.+-]+(,[\w.+-]+/[\w.+-]+)*$")
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub media_type: Option<String>,

    /// Not implemented: `leat standalone` refuses this field, and on Kubernetes it has no effect. A
    /// producer can send up to three tracks of any type.
    #[schemars(length(min = 1, max = 3))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tracks: Option<Vec<Track>>,

    /// A source from which Leat fetches media. Producers can call PutMedia as well.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ingest: Option<Ingest>,

    /// Detectors that analyse the pictures or the sound.
    #[schemars(length(max = 16))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub detectors: Option<Vec<Detector>>,

    /// Alerts about the objects that detectors see.
    #[schemars(length(max = 16))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub alerts: Option<Vec<Alert>>,

    /// Writes pictures of tagged fragments to a bucket. Off when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub image_generation: Option<ImageGeneration>,

    /// Receivers of notifications about detections and tagged fragments. No notifications when not
    /// set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub notifications: Option<Notifications>,

    /// Encrypts fragments on disk. Without this field, they are not encrypted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub encryption: Option<Encryption>,

    /// The pool of the video stream: all video streams with the same pool share a StatefulSet. The
    /// video stream has its own when not set. Cannot be changed.
    #[schemars(
        length(min = 1, max = 40),
        extend("pattern" = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$")
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pool: Option<String>,

    /// Settings of the pods.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pods: Option<PodSettings>,

    /// The persistent volume of each pod. Only its size can be raised later.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub storage: Option<VolumeSettings>,
}

/// A bucket that keeps fragments until their retention period ends.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = one_bucket()))]
pub struct WarmStorage {
    /// True to copy new fragments. With false, earlier copies are still read. true when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,

    /// A bucket in Amazon S3, or in another server with its API. Without any bucket, the video stream
    /// uses the default of tiered storage. On Kubernetes, each bucket needs credentials.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub s3: Option<S3Location>,

    /// A bucket in Google Cloud Storage.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gcs: Option<GcsLocation>,

    /// A container in Azure Blob Storage.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub azure_blob: Option<AzureBlobLocation>,

    /// A directory. Only for leat standalone.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub directory: Option<DirectoryLocation>,

    /// Whether the objects are deleted with the video stream. When not set, a default bucket has its own
    /// policy, and any other has Delete.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deletion_policy: Option<crate::DeletionPolicy>,
}

impl WarmStorage {
    /// The fields that can name the bucket.
    #[must_use]
    pub fn bucket_fields(&self) -> BucketFields<'_> {
        BucketFields {
            s3: self.s3.as_ref(),
            gcs: self.gcs.as_ref(),
            azure_blob: self.azure_blob.as_ref(),
            directory: self.directory.as_ref(),
        }
    }
}

/// Low-latency HLS: fragments are divided into parts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct LowLatency {
    /// The duration of a part, in milliseconds. Players stay three parts behind. 300 when not set.
    #[schemars(range(min = 100, max = 2000))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub part_milliseconds: Option<u32>,
}

/// A track of the media.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Track {
    /// The number of the track in the media.
    #[schemars(range(min = 1, max = 127))]
    pub number: u32,

    /// The type of the track.
    #[serde(rename = "type")]
    pub type_: TrackType,

    /// The codec id as defined by Matroska, as in V_MPEG4/ISO/AVC or A_AAC. Any codec when not set.
    #[schemars(length(min = 1, max = 64))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub codec_id: Option<String>,
}

/// The type of a track.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum TrackType {
    /// Video.
    #[default]
    Video,
    /// Audio.
    Audio,
}

/// A source from which Leat fetches media.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Ingest {
    /// A camera with RTSP.
    pub rtsp: Rtsp,
}

/// A camera with RTSP.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Rtsp {
    /// The URL of the camera, as in rtsp://camera:554/stream1, without a password.
    #[schemars(length(max = 2048), extend("pattern" = "^rtsps?://"))]
    pub url: String,

    /// The user name and password for the camera. No authentication when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials: Option<UserCredentials>,

    /// The transport of the media. TCP when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transport: Option<RtspTransport>,

    /// The minimum duration of a fragment, in seconds. Fragments start at key frames. 2 when not
    /// set.
    #[schemars(range(min = 1, max = 10))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fragment_seconds: Option<u32>,

    /// True to skip audio. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub video_only: Option<bool>,

    /// Refused, because Leat has no TLS for cameras.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tls: Option<ClientTls>,
}

/// The transport of the media from the camera. TCP: in the RTSP connection. UDP: in separate
/// datagrams. TCP when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum RtspTransport {
    /// In the RTSP connection.
    Tcp,
    /// In separate datagrams.
    Udp,
}

/// Writes pictures of fragments to a bucket.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!has(self.jpegQuality) || !has(self.format) || self.format == 'JPEG'",
    "message": "jpegQuality is for format JPEG: remove jpegQuality"
}, {
    "rule": "has(self.s3) || has(self.directory)",
    "message": "set s3, the bucket for the pictures"
}]))]
pub struct ImageGeneration {
    /// True to write pictures. true when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,

    /// The bucket for the pictures. Set this or directory.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub s3: Option<S3Location>,

    /// A directory instead of the bucket. Only for leat standalone.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub directory: Option<DirectoryLocation>,

    /// The format of the pictures. JPEG when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub format: Option<ImageFormat>,

    /// The JPEG quality, 1 to 100. 80 when not set.
    #[schemars(range(min = 1, max = 100))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub jpeg_quality: Option<u32>,

    /// The time between pictures, in milliseconds. 3000 when not set.
    #[schemars(range(min = 200, max = 20000))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sampling_interval_milliseconds: Option<u32>,

    /// The clock for the time between pictures. PRODUCER_TIMESTAMP when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub image_selector_type: Option<ImageSelectorType>,

    /// The width, in pixels. When not set: the width of the video, or the one that keeps the aspect
    /// ratio.
    #[schemars(range(min = 1, max = 3840))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub width_pixels: Option<u32>,

    /// The height, in pixels. When not set: the height of the video, or the one that keeps the
    /// aspect ratio.
    #[schemars(range(min = 1, max = 2160))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub height_pixels: Option<u32>,
}

/// The format of the pictures: JPEG makes smaller files, PNG is lossless. JPEG when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum ImageFormat {
    /// Smaller files.
    Jpeg,
    /// Lossless.
    Png,
}

/// The clock for the time between pictures: that of the server or that of the producer.
/// PRODUCER_TIMESTAMP when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum ImageSelectorType {
    /// The clock of the server.
    ServerTimestamp,
    /// The clock of the producer.
    ProducerTimestamp,
}

/// The observed state of a video stream.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct VideoStreamStatus {
    /// The generation of the spec that this status reflects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,

    /// After a restore from a backup: the uid that the resource had at first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restored_uid: Option<String>,

    /// CREATING, ACTIVE, UPDATING or DELETING, as Status in the AWS API.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phase: Option<String>,

    /// The arrival time of the newest fragment, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_fragment_time: Option<String>,

    /// The progress of the pod that runs the detectors.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub analysis: Option<VideoAnalysisProgress>,

    /// The conditions Accepted, Ready, Progressing and Degraded.
    #[schemars(schema_with = "schemas::conditions")]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<Condition>,
}

/// The progress of a pod that runs detectors. The numbers count from the start of its process.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct VideoAnalysisProgress {
    /// The name of the pod.
    pub pod: String,
    /// The generation of the spec that the pod carries out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// The age of the oldest complete fragment that is not analysed, in seconds.
    pub behind_seconds: u64,
    /// The number of analysed fragments.
    pub fragments: u64,
    /// The number of detections.
    pub detections: u64,
    /// The number of pictures that models have skipped, because they were too slow or failed.
    #[serde(default)]
    pub skipped_pictures: u64,
    /// The detectors of stream processors that have loaded their models, and read fragments.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub running_processors: Vec<String>,
    /// Why the analysis does not go on. Not set while it does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_error: Option<String>,
    /// What the recording of the camera lacks since its connection began, such as sound with another codec.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left_out: Vec<String>,
}
