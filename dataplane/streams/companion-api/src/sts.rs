//! STS. The KPL and Terraform build ARNs from the account of their caller.

use aws_protocol::{ApiError, Encoding};
use aws_service::{
    Authorizer, Body, Declaration, Identity, IntoReply, Request, Run, RunningOperation, Service,
    not_served,
};
use serde_json::json;

const OPERATION: &str = "GetCallerIdentity";

pub static STS: Declaration = Declaration {
    encodings: &[Encoding::Query],
    xml_namespace: "https://sts.amazonaws.com/doc/2011-06-15/",
    ..Declaration::json("sts", "")
};

pub struct StsService(pub Identity);

impl Service for StsService {
    fn declaration(&self) -> &'static Declaration {
        &STS
    }

    fn identity(&self) -> &Identity {
        &self.0
    }

    fn authorizer(&self) -> Option<&dyn Authorizer> {
        None
    }

    /// As on AWS, a valid signature is enough.
    fn start<'a>(
        &'a self,
        Request { operation, encoding, caller, .. }: Request<'a>,
    ) -> Option<RunningOperation<'a>> {
        let result = json!({"UserId": caller.user, "Account": caller.account, "Arn": caller.arn()});
        let run: Run<'a> = Box::pin(async move { Ok(Body(result).into_reply(encoding)) });
        (operation == OPERATION).then(|| RunningOperation {
            operation: OPERATION,
            authorized: Box::pin(async { Ok(run) }),
        })
    }

    fn unknown_operation(&self, operation: &str) -> ApiError {
        not_served("STS", operation, &[OPERATION])
    }
}
