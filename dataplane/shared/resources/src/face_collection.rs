//! `FaceCollection`: the faces of known people.

use std::collections::BTreeMap;

use kube_derive::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::Encryption;
use crate::video_stream::{HuggingFaceModel, ModelInput};

/// The faces of known people, for the detectors of video streams. Clients add and delete faces with
/// the operations of Amazon Rekognition.
#[derive(
    CustomResource, JsonSchema, Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize,
)]
#[kube(
    group = "leat.dev",
    version = "v1alpha1",
    kind = "FaceCollection",
    namespaced,
    category = "leat",
    doc = "The faces of known people.",
    status = "FaceCollectionStatus",
    printcolumn = r#"{"name": "Faces", "type": "integer", "jsonPath": ".status.faces.count"}"#,
    printcolumn = r#"{"name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"}"#,
    crates(kube_core = "::kube_core")
)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct FaceCollectionSpec {
    /// The model that finds faces. It must have the outputs of YuNet. OpenCV's YuNet when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub detection: Option<FaceModel>,

    /// The model that turns an aligned face into a vector. OpenCV's SFace when not set. The faces of
    /// the collection can be used only with the model that has computed their vectors.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recognition: Option<FaceModel>,

    /// The cosine of two vectors that counts as a similarity of 80 percent, in percent. 60 when not
    /// set, which suits SFace.
    #[schemars(range(min = 10, max = 95))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub match_cosine_percent: Option<u32>,

    /// The master key that encrypts the faces, from their next change on. The first key of the key
    /// file when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub encryption: Option<Encryption>,

    /// The tags in the AWS API.
    #[schemars(extend("maxProperties" = 200))]
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub tags: BTreeMap<String, String>,
}

/// A model for faces. Without path, huggingFace and openInference, it is the default model.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "[has(self.path), has(self.huggingFace), has(self.openInference)]\
        .filter(set, set).size() <= 1",
    "message": "set only one of path, huggingFace and openInference"
}]))]
pub struct FaceModel {
    /// The ONNX file. A relative path begins in the --files-dir of leat standalone, or in the
    /// directory /models of the images of gateways and video pods.
    #[schemars(length(min = 1, max = 1000))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,

    /// A model on Hugging Face. Leat downloads it once.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hugging_face: Option<HuggingFaceModel>,

    /// A model on a server with version 2 of the Open Inference Protocol.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub open_inference: Option<ServedFaceModel>,

    /// The format in which the model receives a picture. Here, values is ZeroTo255 when not set,
    /// and channels is BGR for detection.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub input: Option<ModelInput>,
}

/// A model on a server that needs no token.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ServedFaceModel {
    /// The URL of the server, as in http://triton:8000.
    #[schemars(length(max = 1000), extend("pattern" = "^https?://"))]
    pub url: String,

    /// The name of the model.
    #[schemars(length(min = 1, max = 255))]
    pub model: String,

    /// The version of the model. The server's choice when not set.
    #[schemars(length(min = 1, max = 64))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub model_version: Option<String>,
}

/// The content of a face collection. Gateways write it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct FaceCollectionStatus {
    /// The faces. Not set while there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub faces: Option<EncryptedFaces>,
}

/// The vectors and the names of faces.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct EncryptedFaces {
    /// The number of faces.
    pub count: u32,
    /// The id of the master key.
    pub key_id: String,
    /// The encrypted data, in Base64.
    pub data: String,
}
