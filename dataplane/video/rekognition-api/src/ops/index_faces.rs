//! IndexFaces. It stores the vectors of the faces in a photo, and nothing else of it.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, Nested, TextRule, at_least, shapes};
use aws_service::{Body, Permission};
use face_search::StoredFaces;
use resource_catalog::FaceCollection;
use serde_json::{Value, json};
use vision::{EnrolledFace, FaceVector, Flaw, rekognition};

use crate::errors::unsupported;
use crate::photos::Selection;
use crate::service::{Call, CollectionTarget, RekognitionService, collection_target};
use crate::shapes::{Image, MODEL_VERSION, QUALITY_FILTER, file};

pub(super) const PERMISSION: Permission = Permission::new("create").on("faces");

static NAME: TextRule = TextRule::like(1, 255, r"[a-zA-Z0-9_.\-:]+");

shapes! {
    Input {
        Image: Image, Always, Nested;
        ExternalImageId: String, Never, NAME;
        DetectionAttributes: Vec<String>, Never, Anything;
        MaxFaces: i64, Never, at_least(1);
        QualityFilter: String, Never, QUALITY_FILTER;
    }
}

pub(super) struct Enrolment {
    photo: (Vec<u8>, Selection),
    name: Option<String>,
}

pub(super) fn check(call: &Call<'_>) -> Result<(CollectionTarget, Enrolment), ApiError> {
    let (target, input) = (collection_target(call)?, call.checked::<Input>()?);
    // Many programs ask for ALL, which here are the default ones.
    let is_specific =
        input.DetectionAttributes.iter().flatten().any(|it| !matches!(&**it, "DEFAULT" | "ALL"));
    unsupported(&[("DetectionAttributes such as AGE_RANGE", is_specific, "use DEFAULT")])?;
    let selection = Selection {
        count_max: input.MaxFaces.map_or(usize::MAX, |count| count as usize),
        needs_quality: input.QualityFilter.as_deref() != Some("NONE"),
    };
    Ok((target, Enrolment { photo: (file(input.Image)?, selection), name: input.ExternalImageId }))
}

pub(super) async fn run(
    service: &RekognitionService,
    collection: Arc<FaceCollection>,
    Enrolment { photo, name }: Enrolment,
) -> Result<Body<Value>, ApiError> {
    let (needs_quality, image_id) = (photo.1.needs_quality, uuid());
    let analysed = service.analyse(&collection, photo).await?;
    let (mut indexed, mut unindexed) = (Vec::new(), Vec::new());
    for (face, vector) in analysed.faces {
        let (bounds, confidence_percent) = (face.found.bounds, face.found.confidence_percent);
        let detail = rekognition::face_detail(bounds, confidence_percent, Some(&face.details));
        let flaws = if needs_quality { &face.details.flaws[..] } else { &[] };
        match vector {
            Some(vector) => {
                let face = EnrolledFace { id: uuid(), image_id: image_id.clone(), name: name.clone(), bounds, confidence_percent };
                indexed.push(((face, vector), detail));
            }
            None if flaws.is_empty() => unindexed.push(json!({"Reasons": ["EXCEEDS_MAX_FACES"], "FaceDetail": detail})),
            None => unindexed.push(json!({"Reasons": Value::from_iter(flaws.iter().copied().map(reason)), "FaceDetail": detail})),
        }
    }
    let (mut new, details): (Vec<_>, Vec<_>) = indexed.into_iter().unzip();
    if !new.is_empty() {
        let known = service.faces(&collection)?;
        new.iter_mut().for_each(|it| keep_ids(it, &known));
        let (new, models) = (new.clone(), analysed.models);
        let add = move |faces: StoredFaces| {
            let mut faces = faces.for_models(&models)?;
            faces.gallery.faces.retain(|(old, _)| new.iter().all(|(face, _)| face.id != old.id));
            faces.gallery.faces.extend(new.iter().cloned());
            Ok(faces)
        };
        service.change_faces(&collection, add).await?;
    }
    let records = new
        .iter()
        .zip(details)
        .map(|((face, _), detail)| json!({"Face": rekognition::face(face), "FaceDetail": detail}));
    Ok(Body(
        json!({"FaceRecords": Value::from_iter(records), "UnindexedFaces": unindexed, "FaceModelVersion": MODEL_VERSION}),
    ))
}

/// As on AWS, the same photo with the same name is stored once. A retry would otherwise leave a face whose id the client lacks.
fn keep_ids((face, vector): &mut (EnrolledFace, FaceVector), known: &StoredFaces) {
    if let Some((old, _)) =
        known.gallery.faces.iter().find(|(old, own)| old.name == face.name && own == vector)
    {
        face.clone_from(old);
    }
}

fn reason(flaw: Flaw) -> &'static str {
    match flaw {
        Flaw::Small => "SMALL_BOUNDING_BOX",
        Flaw::Uncertain => "LOW_CONFIDENCE",
        Flaw::TurnedAway => "EXTREME_POSE",
        Flaw::Dark => "LOW_BRIGHTNESS",
        Flaw::Blurred => "LOW_SHARPNESS",
    }
}

/// A random UUID of version 4.
fn uuid() -> String {
    let hex =
        format!("{:032x}", rand::random::<u128>() & !(0xf << 76 | 3 << 62) | 4 << 76 | 2 << 62);
    [0..8, 8..12, 12..16, 16..20, 20..32].map(|part| &hex[part]).join("-")
}
