//! DescribeCollection.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Body, Permission};
use resource_catalog::FaceCollection;
use serde_json::{Value, json};

use crate::service::{COLLECTIONS, Call, CollectionTarget, RekognitionService, collection_target};
use crate::shapes::MODEL_VERSION;

pub(super) const PERMISSION: Permission = Permission::new("get");

pub(super) fn check(call: &Call<'_>) -> Result<(CollectionTarget, ()), ApiError> {
    Ok((collection_target(call)?, ()))
}

pub(super) async fn run(
    service: &RekognitionService,
    collection: Arc<FaceCollection>,
    (): (),
) -> Result<Body<Value>, ApiError> {
    let collection = service.newest(&collection).await?;
    Ok(Body(json!({
        "CollectionARN": COLLECTIONS.arn(service.identity(), &collection.name),
        "CreationTimestamp": collection.created.0 as f64 / 1000.0,
        "FaceCount": collection.faces.as_ref().map_or(0, |faces| faces.count),
        "FaceModelVersion": MODEL_VERSION,
        "UserCount": 0,
    })))
}
