//! CreateCollection. The collection has the default models.

use aws_protocol::shapes::{Anything, shapes};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Body, Permission, ResourceTarget};
use catalog::ChangeError;
use model::StreamName;
use resource_catalog::FaceCollection;
use resources::face_collection::FaceCollectionSpec;
use serde_json::{Value, json};

use crate::service::{COLLECTIONS, Call, RekognitionService, collection_name};
use crate::shapes::{COLLECTION_ID, MODEL_VERSION, Tags};
use crate::tags::add_tags;

pub(super) const PERMISSION: Permission = Permission::new("create");

/// Each gateway has all collections in its memory.
const COLLECTIONS_MAX: usize = 100;

shapes! {
    Input {
        CollectionId: String, Always, COLLECTION_ID;
        Tags: Tags, Never, Anything;
    }
}

pub(super) fn check(
    call: &Call<'_>,
) -> Result<(ResourceTarget<StreamName>, FaceCollectionSpec), ApiError> {
    let (input, mut spec) = (call.checked::<Input>()?, FaceCollectionSpec::default());
    add_tags(&mut spec.tags, input.Tags.as_ref())?;
    Ok((COLLECTIONS.creating(collection_name(input.CollectionId.as_deref())?), spec))
}

pub(super) async fn run(
    service: &RekognitionService,
    name: StreamName,
    spec: FaceCollectionSpec,
) -> Result<Body<Value>, ApiError> {
    let (catalog, identity) = (&service.options.collections, service.identity());
    if catalog.list(None, COLLECTIONS_MAX).len() == COLLECTIONS_MAX {
        let message = format!("An account has at most {COLLECTIONS_MAX} collections.");
        return Err(ApiError::new(ErrorCode::ServiceQuotaExceededException, message));
    }
    let arn = COLLECTIONS.arn(identity, &name);
    let created = catalog.create(FaceCollection {
        name,
        version: 0,
        created: service.options.clock.now(),
        spec,
        faces: None,
    });
    match created.await {
        Ok(_) => Ok(Body(
            json!({"StatusCode": 200, "CollectionArn": arn, "FaceModelVersion": MODEL_VERSION}),
        )),
        Err(ChangeError::Exists(name)) => Err(ApiError::new(
            ErrorCode::ResourceAlreadyExistsException,
            format!("Collection {name} already exists."),
        )),
        Err(error) => Err(COLLECTIONS.kind.not_changed(&error, identity)),
    }
}
