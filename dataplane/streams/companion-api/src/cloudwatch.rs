//! CloudWatch, in its three protocols.

use std::sync::Arc;

use aws_protocol::{ApiError, Encoding};
use aws_service::{
    Authorizer, Declaration, Identity, Request, RunningOperation, Service, not_served, operations,
};

use crate::client_metrics::ClientMetrics;

mod put_metric_data;

pub static CLOUDWATCH: Declaration = Declaration {
    encodings: &[Encoding::Query, Encoding::Json10, Encoding::RpcCbor],
    xml_namespace: "http://monitoring.amazonaws.com/doc/2010-08-01/",
    paths: PATHS,
    ..Declaration::json("monitoring", "GraniteServiceVersion20100801")
};

operations! {
    CloudWatchService signed "cloudwatch"
    PutMetricData => put_metric_data,
}

pub struct CloudWatchService {
    pub identity: Identity,
    pub metrics: ClientMetrics,
    pub authorizer: Arc<dyn Authorizer>,
}

impl Service for CloudWatchService {
    fn declaration(&self) -> &'static Declaration {
        &CLOUDWATCH
    }

    fn identity(&self) -> &Identity {
        &self.identity
    }

    fn authorizer(&self) -> Option<&dyn Authorizer> {
        Some(&*self.authorizer)
    }

    fn start<'a>(&'a self, request: Request<'a>) -> Option<RunningOperation<'a>> {
        start(self, request)
    }

    fn unknown_operation(&self, operation: &str) -> ApiError {
        not_served("CloudWatch", operation, OPERATIONS)
    }
}
