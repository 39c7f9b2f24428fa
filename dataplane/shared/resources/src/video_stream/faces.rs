//! The search for faces, and calls of Amazon Rekognition.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::motion::MotionDetector;
use crate::pods::{AwsCredentials, ClientTls};

/// Compares faces with those of a collection. With model, openInference or detectLabels, each object
/// of the class person gets a result. Without them, the detector follows the faces themselves.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct FaceSearch {
    /// The name of a FaceCollection in the same namespace, or of a collection in Amazon Rekognition.
    #[schemars(length(min = 1, max = 255), extend("pattern" = "^[a-zA-Z0-9_.-]+$"))]
    pub collection: String,

    /// The minimum similarity of a match, in percent. 80 when not set.
    #[schemars(range(min = 80, max = 100))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub similarity_percent_min: Option<f64>,

    /// Sends the pictures to SearchFacesByImage of Amazon Rekognition. Leat searches when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rekognition: Option<AmazonRekognition>,

    /// For a detector that follows the faces themselves: the motion that makes it analyse a picture.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub motion: Option<MotionDetector>,

    /// For such a detector: true to analyse all sampled pictures. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub always: Option<bool>,
}

impl FaceSearch {
    /// The default and the lowest value of `similarityPercentMin`, as on AWS.
    pub const SIMILARITY_PERCENT: f64 = 80.0;

    /// The minimum similarity of a match.
    #[must_use]
    pub fn threshold(&self) -> f64 {
        self.similarity_percent_min.unwrap_or(FaceSearch::SIMILARITY_PERCENT)
    }
}

/// Finds objects with DetectLabels of Amazon Rekognition. AWS charges for each picture.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct LabelDetector {
    /// The service.
    pub rekognition: AmazonRekognition,

    /// The labels to report, in any case, as in person. Only labels with boxes are reported.
    #[schemars(length(min = 1, max = 100), inner(length(min = 1, max = 128)))]
    pub classes: Vec<String>,

    /// The minimum confidence of a detection, in percent. 50 when not set.
    #[schemars(range(min = 0, max = 100))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub confidence_percent_min: Option<u32>,

    /// The motion that makes the detector send a picture. The defaults of its fields when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub motion: Option<MotionDetector>,

    /// True to send all sampled pictures, also without motion. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub always: Option<bool>,
}

/// The connection to Amazon Rekognition.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct AmazonRekognition {
    /// The region, as in eu-west-1.
    #[schemars(length(max = 64), extend("pattern" = "^[a-z0-9-]+$"))]
    pub region: String,

    /// The URL of the service. That of the region when not set.
    #[schemars(length(max = 1000), extend("pattern" = "^https?://"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<String>,

    /// The access key. The identity of the pod or the process when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials: Option<AwsCredentials>,

    /// How the server's certificate is verified.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tls: Option<ClientTls>,
}

/// Shows a detector as a stream processor in Leat's Rekognition API. CreateStreamProcessor sets it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct StreamProcessor {
    /// The name in the AWS API.
    #[schemars(length(min = 1, max = 128), extend("pattern" = "^[a-zA-Z0-9_.-]+$"))]
    pub name: String,

    /// The AWS API returns it; Leat does not use it.
    #[schemars(length(max = 2048))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role_arn: Option<String>,

    /// The AWS API returns it as DataSharingPreference; Leat shares no data.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data_sharing_opt_in: Option<bool>,

    /// The time of creation, in milliseconds since 1970. That of the video stream when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub created_milliseconds: Option<u64>,

    /// The tags in the AWS API.
    #[schemars(extend("maxProperties" = 200))]
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub tags: BTreeMap<String, String>,
}

/// The result of the search for the face of a person.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum FaceResult {
    /// The face matches one name of the collection.
    Known,
    /// The face matches nobody.
    Stranger,
    /// The face is hidden, small, blurred or turned away, or the matches contradict each other.
    NoUsableFace,
}
