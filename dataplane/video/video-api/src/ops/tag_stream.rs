//! TagStream. It adds tags and replaces the values of existing keys.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, shapes};
use aws_service::{Body, Permission};
use resource_catalog::VideoStream;
use serde_json::{Value, json};

use super::tags::{self, Tags};
use super::{check_request, reference};
use crate::service::VideoService;
use crate::target::{Call, VideoTarget};
use crate::texts::{ARN, NAME};

shapes! {
    Request {
        StreamName: String, Never, NAME;
        StreamARN: String, Never, ARN;
        Tags: Tags, Always, Anything;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update").on("tags");

pub(crate) fn check(call: &Call<'_>) -> Result<(VideoTarget, Tags), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let added = request.Tags.clone().unwrap_or_default();
    tags::check(&added)?;
    Ok((reference(call, request.StreamName.as_ref(), request.StreamARN.as_ref())?, added))
}

pub(crate) async fn run(
    service: &VideoService,
    stream: Arc<VideoStream>,
    added: Tags,
) -> Result<Body<Value>, ApiError> {
    tags::add(service, &stream.name, &added).await?;
    Ok(Body(json!({})))
}
