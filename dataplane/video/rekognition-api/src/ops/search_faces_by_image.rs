//! SearchFacesByImage: the faces that resemble the largest one in a photo.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, shapes};
use aws_service::{Body, Permission};
use resource_catalog::FaceCollection;
use serde_json::{Value, json};
use vision::rekognition;

use crate::errors::{faces_error, invalid};
use crate::photos::Selection;
use crate::service::{Call, CollectionTarget, RekognitionService, collection_target, face_matches};
use crate::shapes::{Image, MODEL_VERSION, QUALITY_FILTER, SearchInput, file};

pub(super) const PERMISSION: Permission = Permission::new("get").on("faces");

shapes! {
    Input {
        Image: Image, Always, Nested;
        QualityFilter: String, Never, QUALITY_FILTER;
    }
}

pub(super) struct Search {
    photo: (Vec<u8>, Selection),
    limits: SearchInput,
}

pub(super) fn check(call: &Call<'_>) -> Result<(CollectionTarget, Search), ApiError> {
    let (target, input) = (collection_target(call)?, call.checked::<Input>()?);
    let selection = Selection {
        count_max: 1,
        needs_quality: input.QualityFilter.is_some_and(|it| it != "NONE"),
    };
    Ok((target, Search { photo: (file(input.Image)?, selection), limits: call.checked()? }))
}

pub(super) async fn run(
    service: &RekognitionService,
    collection: Arc<FaceCollection>,
    Search { photo, limits }: Search,
) -> Result<Body<Value>, ApiError> {
    let analysed = service.analyse(&collection, photo).await?;
    let faces = service.faces(&collection)?.for_models(&analysed.models);
    let gallery = faces.map_err(|error| faces_error(&collection, &error))?.gallery;
    let largest =
        analysed.faces.iter().find_map(|(face, vector)| Some((&face.found, vector.as_ref()?)));
    let (face, vector) = largest.ok_or_else(|| {
        invalid("There are no faces in the image, or none that passes QualityFilter.")
    })?;
    Ok(Body(json!({
        "SearchedFaceBoundingBox": rekognition::bounding_box(face.bounds),
        "SearchedFaceConfidence": face.confidence_percent as f32,
        "FaceMatches": face_matches(&gallery, vector, &limits, None),
        "FaceModelVersion": MODEL_VERSION,
    })))
}
