//! DescribeAccountSettings.

use aws_protocol::ApiError;
use aws_service::{Body, Permission};
use serde::Deserialize;

use crate::account::Output;
use crate::service::StreamsService;
use crate::target::{AllStreams, Call};

#[derive(Debug, Default, Deserialize)]
pub(crate) struct Request {}

pub(crate) const PERMISSION: Permission = Permission::new("list");

pub(crate) fn check(call: &Call<'_>) -> Result<(AllStreams, ()), ApiError> {
    let Request {} = call.decode()?;
    Ok((AllStreams, ()))
}

pub(crate) async fn run(service: &StreamsService, _: (), _: ()) -> Result<Body<Output>, ApiError> {
    Ok(Body(Output::of(&service.options.catalog.account(), service.now())))
}
