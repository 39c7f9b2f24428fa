//! DescribeAccountSettings.

use aws_protocol::ApiError;
use aws_service::{Body, Permission, ResourceTarget, ResourceType};
use serde::Deserialize;

use crate::account::Output;
use crate::service::StreamsService;
use crate::target::Call;

#[derive(Debug, Default, Deserialize)]
pub(crate) struct Request {}

pub(crate) const PERMISSION: Permission = Permission::new("list");

pub(crate) fn check(call: &Call<'_>) -> Result<(ResourceTarget<()>, ()), ApiError> {
    let Request {} = call.decode()?;
    Ok((ResourceType::STREAM.all(), ()))
}

pub(crate) async fn run(service: &StreamsService, _: (), _: ()) -> Result<Body<Output>, ApiError> {
    Ok(Body(Output::of(&service.options.catalog.account(), service.now())))
}
