//! The JSON of Amazon Rekognition: the records of its face search, and the parts of its responses.

use serde::Deserialize;
use serde_json::{Value, json};

use crate::event::{Event, EventType};
use crate::faces::{EnrolledFace, FaceDetails, FaceMatch, SeenFace};
use crate::geometry::BoundingBox;
use crate::object::DetectedObject;
use crate::record::{Source, rounded};

const LANDMARKS: [&str; 5] = ["eyeLeft", "eyeRight", "nose", "mouthLeft", "mouthRight"];
/// A record has no more matches for a face.
const MATCHES_MAX: usize = 20;

fn part(percent: f64) -> f64 {
    (percent * 1000.0).round() / 100_000.0
}

/// The shape `BoundingBox`.
#[must_use]
pub fn bounding_box(BoundingBox { left, top, width, height }: BoundingBox) -> Value {
    json!({"Width": part(width), "Top": part(top), "Height": part(height), "Left": part(left)})
}

/// The shape `Face`.
#[must_use]
pub fn face(face: &EnrolledFace) -> Value {
    let mut shape = json!({
        "BoundingBox": bounding_box(face.bounds),
        "FaceId": face.id,
        "Confidence": rounded(face.confidence_percent),
        "ImageId": face.image_id,
    });
    if let Some(name) = &face.name {
        shape["ExternalImageId"] = json!(name);
    }
    shape
}

/// The shape `FaceMatch`.
#[must_use]
pub fn face_match(found: &FaceMatch) -> Value {
    json!({"Similarity": rounded(found.similarity_percent), "Face": face(&found.face)})
}

/// The shape `FaceDetail`, with the default attributes.
#[must_use]
pub fn face_detail(
    bounds: BoundingBox,
    confidence_percent: f64,
    details: Option<&FaceDetails>,
) -> Value {
    let mut shape = json!({"BoundingBox": bounding_box(bounds), "Confidence": rounded(confidence_percent), "Landmarks": []});
    if let Some(FaceDetails { landmarks, degrees, brightness, sharpness, .. }) = details {
        let landmarks = landmarks.iter().zip(LANDMARKS);
        shape["Landmarks"] = landmarks
            .map(|(at, name)| json!({"X": part(at.x), "Y": part(at.y), "Type": name}))
            .collect();
        let [roll, yaw, pitch] = degrees.map(rounded);
        shape["Pose"] = json!({"Pitch": pitch, "Roll": roll, "Yaw": yaw});
        shape["Quality"] =
            json!({"Brightness": rounded(*brightness), "Sharpness": rounded(*sharpness)});
    }
    shape
}

/// The record of a stream processor for one picture.
pub(crate) fn picture_record<'a>(
    source: &Source,
    faces: impl Iterator<Item = &'a SeenFace>,
) -> Vec<u8> {
    let seconds = |millis: i64| millis as f64 / 1000.0;
    let response = |face: &SeenFace| {
        json!({
            "DetectedFace": face_detail(face.bounds, face.confidence_percent, face.details.as_ref()),
            "MatchedFaces": Value::from_iter(face.matches.iter().flatten().take(MATCHES_MAX).map(face_match)),
        })
    };
    let record = json!({
        "InputInformation": {"KinesisVideo": {
            "StreamArn": source.arn,
            "FragmentNumber": source.fragment_number,
            "ServerTimestamp": seconds(source.server_ms),
            "ProducerTimestamp": seconds(source.producer_ms),
            "FrameOffsetInSeconds": seconds(source.offset_ms),
        }},
        "StreamProcessorInformation": {"Status": "RUNNING"},
        "FaceSearchResponse": Value::from_iter(faces.map(response)),
    });
    record.to_string().into_bytes()
}

/// The same record for an object that has appeared. Without `identities`, each class counts as one.
pub(crate) fn object_record(
    source: &Source,
    event: &Event,
    identities: Option<&[String]>,
) -> Option<Vec<u8>> {
    let (class, bounds) = (&event.object.class, event.object.bounds);
    let confidence_percent = event.object.confidence_percent.unwrap_or(100.0);
    let matched =
        identities.is_none_or(|identities| identities.contains(class)).then(|| FaceMatch {
            face: EnrolledFace {
                id: class.clone(),
                image_id: class.clone(),
                name: Some(class.clone()),
                bounds,
                confidence_percent,
            },
            similarity_percent: confidence_percent,
        });
    let face = SeenFace {
        bounds,
        confidence_percent,
        details: None,
        matches: Some(Vec::from_iter(matched)),
    };
    (event.event_type == EventType::Appeared).then(|| picture_record(source, [&face].into_iter()))
}

#[derive(Clone, Copy, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct BoxShape {
    left: f64,
    top: f64,
    width: f64,
    height: f64,
}

impl From<BoxShape> for BoundingBox {
    fn from(BoxShape { left, top, width, height }: BoxShape) -> BoundingBox {
        BoundingBox {
            left: 100.0 * left,
            top: 100.0 * top,
            width: 100.0 * width,
            height: 100.0 * height,
        }
    }
}

/// The response of DetectLabels.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct LabelsResponse {
    labels: Vec<Label>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Label {
    name: String,
    instances: Vec<Instance>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Instance {
    bounding_box: BoxShape,
    confidence: f64,
}

impl LabelsResponse {
    /// The objects of these classes, whose spelling they get.
    #[must_use]
    pub fn objects(&self, classes: &[String], confidence_percent_min: f64) -> Vec<DetectedObject> {
        let mut objects = Vec::new();
        for label in &self.labels {
            let Some(class) = classes.iter().find(|it| it.eq_ignore_ascii_case(&label.name)) else {
                continue;
            };
            let certain =
                label.instances.iter().filter(|it| confidence_percent_min <= it.confidence);
            objects.extend(certain.filter_map(|it| {
                Some(DetectedObject::new(
                    class.clone(),
                    it.confidence,
                    BoundingBox::from(it.bounding_box).within_picture()?,
                ))
            }));
        }
        objects
    }
}

/// The response of SearchFacesByImage.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct SearchResponse {
    searched_face_bounding_box: BoxShape,
    searched_face_confidence: f64,
    face_matches: Vec<MatchShape>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct MatchShape {
    similarity: f64,
    face: FaceShape,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct FaceShape {
    face_id: String,
    image_id: String,
    external_image_id: Option<String>,
    bounding_box: BoxShape,
    confidence: f64,
}

impl SearchResponse {
    /// The searched face, with the matches that reach the threshold.
    #[must_use]
    pub fn face(self, similarity_percent_min: f64) -> Option<SeenFace> {
        let convert = |MatchShape { similarity, face }| FaceMatch {
            similarity_percent: similarity,
            face: EnrolledFace {
                id: face.face_id,
                image_id: face.image_id,
                name: face.external_image_id,
                bounds: face.bounding_box.into(),
                confidence_percent: face.confidence,
            },
        };
        let matches =
            self.face_matches.into_iter().filter(|it| similarity_percent_min <= it.similarity);
        Some(SeenFace {
            bounds: BoundingBox::from(self.searched_face_bounding_box).within_picture()?,
            confidence_percent: self.searched_face_confidence,
            details: None,
            matches: Some(matches.map(convert).collect()),
        })
    }
}
