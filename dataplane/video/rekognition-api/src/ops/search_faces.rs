//! SearchFaces: the faces that resemble an enrolled one.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::shapes;
use aws_service::{Body, Permission};
use resource_catalog::FaceCollection;
use serde_json::{Value, json};

use crate::errors::invalid;
use crate::service::{Call, CollectionTarget, RekognitionService, collection_target, face_matches};
use crate::shapes::{FACE_ID, MODEL_VERSION, SearchInput};

pub(super) const PERMISSION: Permission = Permission::new("get").on("faces");

shapes! {
    Input {
        FaceId: String, Always, FACE_ID;
    }
}

pub(super) fn check(
    call: &Call<'_>,
) -> Result<(CollectionTarget, (String, SearchInput)), ApiError> {
    Ok((
        collection_target(call)?,
        (call.checked::<Input>()?.FaceId.unwrap_or_default(), call.checked()?),
    ))
}

pub(super) async fn run(
    service: &RekognitionService,
    collection: Arc<FaceCollection>,
    (id, search): (String, SearchInput),
) -> Result<Body<Value>, ApiError> {
    let gallery = service.newest_faces(&collection).await?.gallery;
    let found = gallery.faces.iter().find(|(face, _)| face.id == id);
    let (_, vector) =
        found.ok_or_else(|| invalid(format!("FaceId {id} is not in the collection.")))?;
    let matches = face_matches(&gallery, vector, &search, Some(&id));
    Ok(Body(
        json!({"SearchedFaceId": id, "FaceMatches": matches, "FaceModelVersion": MODEL_VERSION}),
    ))
}
