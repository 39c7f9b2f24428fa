//! The operations. Each has its own file with its shapes, checks and implementation.

mod create_delivery_stream;
mod delete_delivery_stream;
mod describe_delivery_stream;
mod list_delivery_streams;
mod list_tags_for_delivery_stream;
mod put_record;
mod put_record_batch;
mod start_delivery_stream_encryption;
mod stop_delivery_stream_encryption;
mod tag_delivery_stream;
mod untag_delivery_stream;
mod update_destination;

mod tags;

use aws_protocol::shapes::{Checks, Rule, Shape};
use aws_protocol::{ApiError, Declaration};
use aws_service::{
    Authorizer, Identity, Refresh, Request, RunningOperation, Service, invalid_argument, operations,
};
use model::StreamName;
use serde::Serialize;

use crate::service::{DECLARATION, FirehoseService};
use crate::texts::NAME;
pub(crate) use create_delivery_stream::Request as CreateRequest;

operations! {
    FirehoseService signed "firehose"
    CreateDeliveryStream => create_delivery_stream,
    DeleteDeliveryStream => delete_delivery_stream,
    DescribeDeliveryStream => describe_delivery_stream,
    ListDeliveryStreams => list_delivery_streams,
    ListTagsForDeliveryStream => list_tags_for_delivery_stream,
    PutRecord => put_record,
    PutRecordBatch => put_record_batch,
    StartDeliveryStreamEncryption => start_delivery_stream_encryption,
    StopDeliveryStreamEncryption => stop_delivery_stream_encryption,
    TagDeliveryStream => tag_delivery_stream,
    UntagDeliveryStream => untag_delivery_stream,
    UpdateDestination => update_destination,
}

impl Service for FirehoseService {
    fn declaration(&self) -> &'static Declaration {
        &DECLARATION
    }

    fn identity(&self) -> &Identity {
        &self.options.identity
    }

    fn authorizer(&self) -> Option<&dyn Authorizer> {
        self.options.authorizer.as_deref()
    }

    fn start<'a>(&'a self, request: Request<'a>) -> Option<RunningOperation<'a>> {
        start(self, request)
    }

    fn refresh(&self) -> Refresh<'_> {
        self.options.catalog.refresh()
    }
}

/// The output shape of operations that return nothing.
#[derive(Serialize)]
struct Empty {}

/// Checks the model's constraints on a request, and returns the name of the delivery stream.
fn checked_name(request: &impl Shape, name: Option<&String>) -> Result<StreamName, ApiError> {
    let mut checks = Checks::of_configuration();
    request.check(&mut checks, "");
    checks.finish()?;
    parse_name(name)
}

fn parse_name(name: Option<&String>) -> Result<StreamName, ApiError> {
    let name = name.and_then(|name| name.parse().ok());
    name.ok_or_else(|| invalid_argument("DeliveryStreamName is required."))
}

/// Checks the name of a request whose shape is borrowed from its body.
fn check_name(checks: &mut Checks, name: Option<&String>) {
    checks.violations.required("deliveryStreamName", name);
    if let Some(name) = name {
        NAME.check(checks, "deliveryStreamName", name);
    }
}
