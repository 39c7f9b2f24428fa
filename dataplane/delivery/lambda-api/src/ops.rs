//! The operations.

mod create_mapping;
mod delete_mapping;
mod get_mapping;
mod list_mappings;
mod list_tags;
mod tag_resource;
mod untag_resource;
mod update_mapping;

use aws_protocol::{ApiError, Declaration, Encoding, ErrorCode};
use aws_service::{
    Authorizer, Identity, Refresh, Request, RunningOperation, Service, not_served, operations,
};
use http::StatusCode;

use crate::service::LambdaService;

/// The protocol of Lambda.
pub static DECLARATION: Declaration = Declaration {
    encodings: &[Encoding::RestJson],
    statuses: &[
        (ErrorCode::AccessDeniedException, StatusCode::FORBIDDEN),
        (ErrorCode::ResourceNotFoundException, StatusCode::NOT_FOUND),
    ],
    ..Declaration::rest_json("lambda", PATHS)
};

operations! {
    LambdaService signed "lambda"
    CreateEventSourceMapping => create_mapping at POST "/2015-03-31/event-source-mappings" ACCEPTED,
    DeleteEventSourceMapping => delete_mapping at DELETE "/2015-03-31/event-source-mappings/:UUID" ACCEPTED,
    GetEventSourceMapping => get_mapping at GET "/2015-03-31/event-source-mappings/:UUID",
    ListEventSourceMappings => list_mappings at GET "/2015-03-31/event-source-mappings",
    ListTags => list_tags at GET "/2017-03-31/tags/:Resource",
    TagResource => tag_resource at POST "/2017-03-31/tags/:Resource" NO_CONTENT,
    UntagResource => untag_resource at DELETE "/2017-03-31/tags/:Resource" NO_CONTENT,
    UpdateEventSourceMapping => update_mapping at PUT "/2015-03-31/event-source-mappings/:UUID" ACCEPTED,
}

impl Service for LambdaService {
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

    fn unknown_operation(&self, path: &str) -> ApiError {
        not_served("Lambda", path, OPERATIONS)
    }

    fn refresh(&self) -> Refresh<'_> {
        self.options.catalog.refresh()
    }
}
