//! DeleteFaces.

use std::collections::BTreeSet;
use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Counted, shapes};
use aws_service::{Body, Permission};
use face_search::StoredFaces;
use resource_catalog::FaceCollection;
use serde_json::{Value, json};

use crate::service::{Call, CollectionTarget, RekognitionService, collection_target};
use crate::shapes::FACE_ID;

pub(super) const PERMISSION: Permission = Permission::new("delete").on("faces");

shapes! {
    Input {
        FaceIds: Vec<String>, Always, Counted(1..=4096, &FACE_ID);
    }
}

pub(super) fn check(call: &Call<'_>) -> Result<(CollectionTarget, BTreeSet<String>), ApiError> {
    Ok((collection_target(call)?, call.checked::<Input>()?.FaceIds.into_iter().flatten().collect()))
}

pub(super) async fn run(
    service: &RekognitionService,
    collection: Arc<FaceCollection>,
    ids: BTreeSet<String>,
) -> Result<Body<Value>, ApiError> {
    let known: BTreeSet<_> = service
        .newest_faces(&collection)
        .await?
        .gallery
        .faces
        .into_iter()
        .map(|(face, _)| face.id)
        .collect();
    let deleted = ids.clone();
    let delete = move |mut faces: StoredFaces| {
        faces.gallery.faces.retain(|(face, _)| !deleted.contains(&face.id));
        Ok(faces)
    };
    service.change_faces(&collection, delete).await?;
    let missing =
        ids.difference(&known).map(|id| json!({"FaceId": id, "Reasons": ["FACE_NOT_FOUND"]}));
    Ok(Body(
        json!({"DeletedFaces": &ids & &known, "UnsuccessfulFaceDeletions": Value::from_iter(missing)}),
    ))
}
