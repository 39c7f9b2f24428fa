//! The region and account that resources belong to.

use std::fmt::Display;

/// The region and account in the ARNs of a service's resources.
#[derive(Clone, Debug)]
pub struct Identity {
    /// Such as `us-east-1`.
    pub region: String,
    /// Twelve digits.
    pub account: String,
}

impl Identity {
    /// The ARN of a resource, for example of service `kinesis` and resource `stream/clicks`.
    #[must_use]
    pub fn arn(&self, service: &str, resource: impl Display) -> String {
        format!("arn:aws:{service}:{}:{}:{resource}", self.region, self.account)
    }
}
