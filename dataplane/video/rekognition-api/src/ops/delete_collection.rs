//! DeleteCollection. It needs no key, so it also deletes faces that cannot be decrypted.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Body, Permission};
use resource_catalog::FaceCollection;
use serde_json::{Value, json};

pub(super) use super::describe_collection::check;
use crate::service::{COLLECTIONS, RekognitionService};

pub(super) const PERMISSION: Permission = Permission::new("delete");

pub(super) async fn run(
    service: &RekognitionService,
    collection: Arc<FaceCollection>,
    (): (),
) -> Result<Body<Value>, ApiError> {
    let collection = service.newest(&collection).await?;
    let removed =
        service.options.collections.remove(collection.name.clone(), collection.version).await;
    removed.map_err(|error| COLLECTIONS.kind.not_changed(&error, service.identity()))?;
    Ok(Body(json!({"StatusCode": 200})))
}
