//! The protocol and the operations of the service.

use std::time::Duration;

use aws_protocol::{ApiError, Encoding, ErrorCode};
use aws_service::{
    Authorizer, Declaration, Identity, Refresh, Request, RunningOperation, Service, not_served,
    operations,
};

use crate::service::TableService;

mod create_table;
mod delete_item;
mod delete_table;
mod describe_continuous_backups;
mod describe_table;
mod describe_time_to_live;
mod get_item;
mod list_tables;
mod list_tags_of_resource;
mod put_item;
mod query;
mod scan;
mod tag_resource;
mod untag_resource;
mod update_continuous_backups;
mod update_item;
mod update_table;
mod update_time_to_live;

pub static DECLARATION: Declaration = Declaration {
    encodings: &[Encoding::Json10],
    error_prefix: "com.amazonaws.dynamodb.v20120810#",
    paths: PATHS,
    unavailable: ErrorCode::ServiceUnavailable,
    ..Declaration::json("dynamodb", "DynamoDB_20120810")
};

operations! {
    TableService signed "dynamodb"
    CreateTable => create_table,
    DeleteItem => delete_item,
    DeleteTable => delete_table,
    DescribeContinuousBackups => describe_continuous_backups,
    DescribeTable => describe_table,
    DescribeTimeToLive => describe_time_to_live,
    GetItem => get_item,
    ListTables => list_tables,
    ListTagsOfResource => list_tags_of_resource,
    PutItem => put_item,
    Query => query,
    Scan => scan,
    TagResource => tag_resource,
    UntagResource => untag_resource,
    UpdateContinuousBackups => update_continuous_backups,
    UpdateItem => update_item,
    UpdateTable => update_table,
    UpdateTimeToLive => update_time_to_live,
}

impl Service for TableService {
    fn declaration(&self) -> &'static Declaration {
        &DECLARATION
    }

    fn identity(&self) -> &Identity {
        &self.options.identity
    }

    fn authorizer(&self) -> Option<&dyn Authorizer> {
        Some(&*self.options.authorizer)
    }

    fn start<'a>(&'a self, request: Request<'a>) -> Option<RunningOperation<'a>> {
        start(self, request)
    }

    fn refresh(&self) -> Refresh<'_> {
        self.options.catalog.refresh()
    }

    fn unknown_operation(&self, operation: &str) -> ApiError {
        not_served("DynamoDB", operation, OPERATIONS)
    }

    fn completed(&self, operation: &'static str, took: Duration, error: Option<&ApiError>) {
        self.options.runtime.count(operation, took, error);
    }
}
