//! ListFaces. No operation returns vectors.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, Counted, Within, shapes};
use aws_service::{Body, Permission};
use resource_catalog::FaceCollection;
use serde_json::{Value, json};
use vision::rekognition;

use crate::errors::unsupported;
use crate::pages::page;
use crate::service::{Call, CollectionTarget, RekognitionService, collection_target};
use crate::shapes::{FACE_ID, MODEL_VERSION, TOKEN};

pub(super) const PERMISSION: Permission = Permission::new("list").on("faces");

shapes! {
    Input {
        NextToken: String, Never, TOKEN;
        MaxResults: i64, Never, Within(0..=4096);
        UserId: String, Never, Anything;
        FaceIds: Vec<String>, Never, Counted(1..=4096, &FACE_ID);
    }
}

pub(super) fn check(call: &Call<'_>) -> Result<(CollectionTarget, Input), ApiError> {
    let input: Input = call.checked()?;
    unsupported(&[(
        "UserId",
        input.UserId.is_some(),
        "give all faces of a person the same ExternalImageId",
    )])?;
    Ok((collection_target(call)?, input))
}

pub(super) async fn run(
    service: &RekognitionService,
    collection: Arc<FaceCollection>,
    input: Input,
) -> Result<Body<Value>, ApiError> {
    let mut faces = service.newest_faces(&collection).await?.gallery.faces;
    faces.retain(|(face, _)| input.FaceIds.as_ref().is_none_or(|ids| ids.contains(&face.id)));
    Ok(Body(page(
        faces,
        |(face, _)| &face.id,
        (input.NextToken.as_deref(), input.MaxResults),
        |page| json!({"Faces": Value::from_iter(page.iter().map(|(face, _)| rekognition::face(face))), "FaceModelVersion": MODEL_VERSION}),
    )))
}
