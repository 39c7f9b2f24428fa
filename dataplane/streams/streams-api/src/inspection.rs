//! Leat's own operations on streams, for the console. They have the protocol of Kinesis Data Streams with another target
//! prefix. Each needs the permission of the AWS operation that it resembles.

use std::time::Duration;

use aws_protocol::{ApiError, Declaration, ErrorCode};
use aws_service::{Authorizer, Identity, Refresh, Request, RunningOperation, Service, operations};

use crate::resource::account_of_request;
use crate::search::Search;
use crate::service::StreamsService;

mod get_recent_shard_iterator;
mod get_record_counts;
mod get_stream_sizes;
mod search_records;

/// Visits the types of the replies, from which those of the console are generated.
pub fn visit_replies(visitor: &mut impl ts_rs::TypeVisitor) {
    visitor.visit::<get_record_counts::Output>();
    visitor.visit::<get_stream_sizes::StreamSizes>();
    visitor.visit::<search_records::Output<'static>>();
}

/// The protocol of [`InspectionService`].
pub static INSPECTION: Declaration = Declaration {
    unavailable: ErrorCode::ServiceUnavailable,
    has_resource_policies: true,
    account_of_request,
    ..Declaration::json("kinesis", "LeatStreams_v1")
};

operations! {
    StreamsService signed "kinesis"
    GetRecentShardIterator as GetShardIterator => get_recent_shard_iterator,
    GetRecordCounts as ListShards => get_record_counts,
    GetStreamSizes as DescribeStreamSummary => get_stream_sizes,
    SearchRecords as GetRecords => search_records,
}

/// Leat's own operations on the streams of one account.
pub struct InspectionService(StreamsService);

impl InspectionService {
    /// The caller provides `search`, because this crate knows nothing about the content of records.
    #[must_use]
    pub fn new(mut streams: StreamsService, search: Search) -> InspectionService {
        streams.search = Some(search);
        InspectionService(streams)
    }
}

impl Service for InspectionService {
    fn declaration(&self) -> &'static Declaration {
        &INSPECTION
    }

    fn identity(&self) -> &Identity {
        self.0.identity()
    }

    fn authorizer(&self) -> Option<&dyn Authorizer> {
        self.0.authorizer()
    }

    fn start<'a>(&'a self, request: Request<'a>) -> Option<RunningOperation<'a>> {
        start(&self.0, request)
    }

    fn refresh(&self) -> Refresh<'_> {
        self.0.refresh()
    }

    fn completed(&self, operation: &'static str, took: Duration, error: Option<&ApiError>) {
        self.0.completed(operation, took, error);
    }
}
