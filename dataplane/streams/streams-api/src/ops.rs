//! The operations. Each has its own file with its shapes, checks and implementation.

use std::time::Duration;

use aws_protocol::{ApiError, Declaration, ErrorCode};
use aws_service::{Authorizer, Identity, Refresh, Request, RunningOperation, Service, operations};

use crate::service::{DECLARATION, StreamsService};

mod add_tags_to_stream;
mod create_stream;
mod decrease_stream_retention_period;
mod delete_resource_policy;
mod delete_stream;
mod deregister_stream_consumer;
mod describe_account_settings;
mod describe_limits;
mod describe_stream;
mod describe_stream_consumer;
pub(crate) mod describe_stream_summary;
mod disable_enhanced_monitoring;
mod enable_enhanced_monitoring;
pub(crate) mod get_records;
mod get_resource_policy;
pub(crate) mod get_shard_iterator;
mod increase_stream_retention_period;
pub(crate) mod list_shards;
mod list_stream_consumers;
mod list_streams;
mod list_tags_for_resource;
mod list_tags_for_stream;
mod merge_shards;
mod put_record;
mod put_records;
mod put_resource_policy;
mod register_stream_consumer;
mod remove_tags_from_stream;
mod split_shard;
mod start_stream_encryption;
mod stop_stream_encryption;
mod subscribe_to_shard;
mod tag_resource;
mod untag_resource;
mod update_account_settings;
mod update_max_record_size;
mod update_shard_count;
mod update_stream_mode;
mod update_stream_record_distribution_strategy;
mod update_stream_warm_throughput;

mod paging;
mod reshard;
mod retention;
mod tags;

operations! {
    StreamsService signed "kinesis"
    AddTagsToStream => add_tags_to_stream,
    CreateStream => create_stream,
    DecreaseStreamRetentionPeriod => decrease_stream_retention_period,
    DeleteResourcePolicy => delete_resource_policy,
    DeleteStream => delete_stream,
    DeregisterStreamConsumer => deregister_stream_consumer,
    DescribeAccountSettings => describe_account_settings,
    DescribeLimits => describe_limits,
    DescribeStream => describe_stream,
    DescribeStreamConsumer => describe_stream_consumer,
    DescribeStreamSummary => describe_stream_summary,
    DisableEnhancedMonitoring => disable_enhanced_monitoring,
    EnableEnhancedMonitoring => enable_enhanced_monitoring,
    GetRecords => get_records,
    GetResourcePolicy => get_resource_policy,
    GetShardIterator => get_shard_iterator,
    IncreaseStreamRetentionPeriod => increase_stream_retention_period,
    ListShards => list_shards,
    ListStreamConsumers => list_stream_consumers,
    ListStreams => list_streams,
    ListTagsForResource => list_tags_for_resource,
    ListTagsForStream => list_tags_for_stream,
    MergeShards => merge_shards,
    PutRecord => put_record,
    PutRecords => put_records,
    PutResourcePolicy => put_resource_policy,
    RegisterStreamConsumer => register_stream_consumer,
    RemoveTagsFromStream => remove_tags_from_stream,
    SplitShard => split_shard,
    StartStreamEncryption => start_stream_encryption,
    StopStreamEncryption => stop_stream_encryption,
    SubscribeToShard => subscribe_to_shard,
    TagResource => tag_resource,
    UntagResource => untag_resource,
    UpdateAccountSettings => update_account_settings,
    UpdateMaxRecordSize => update_max_record_size,
    UpdateShardCount => update_shard_count,
    UpdateStreamMode => update_stream_mode,
    UpdateStreamRecordDistributionStrategy => update_stream_record_distribution_strategy,
    UpdateStreamWarmThroughput => update_stream_warm_throughput,
}

/// The names of all operations in policies.
fn actions() -> Vec<String> {
    OPERATIONS.iter().map(|name| format!("kinesis:{name}")).collect()
}

impl Service for StreamsService {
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

    fn unknown_operation(&self, operation: &str) -> ApiError {
        unknown_operation(operation)
    }

    fn completed(&self, operation: &'static str, took: Duration, error: Option<&ApiError>) {
        self.options.metrics.observe_call(operation, took, error);
    }

    fn stop(&self) {
        self.subscriptions.stop();
    }
}

fn unknown_operation(operation: &str) -> ApiError {
    let shown: String = operation.chars().take(64).collect();
    let message = match UNSUPPORTED.contains(&operation) {
        true => format!(
            "{shown} is not supported by this service: it has no channels and no queues. A DeliveryStream delivers to S3; consumers share a stream by SubscribeToShard or GetRecords."
        ),
        false => format!("Unknown operation {shown}"),
    };
    ApiError::new(ErrorCode::UnknownOperationException, message)
}

/// The operations of the service model that Leat does not support: those on channels and queues.
pub const UNSUPPORTED: [&str; 17] = [
    "AcknowledgeDeadLetterQueueRecords",
    "AcknowledgeQueueRecords",
    "CreateChannel",
    "CreateQueue",
    "DeleteChannel",
    "DeleteQueue",
    "DescribeChannel",
    "DescribeQueue",
    "ListChannels",
    "ListQueues",
    "ReceiveDeadLetterQueueRecords",
    "ReceiveQueueRecords",
    "RestoreDeadLetterQueueRecords",
    "UpdateChannel",
    "UpdateDeadLetterQueueRecordsVisibility",
    "UpdateQueue",
    "UpdateQueueRecordsVisibility",
];
