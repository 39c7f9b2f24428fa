//! The region and account that resources belong to.

use std::fmt::Display;

/// The region and account in the ARNs of a service's resources.
#[derive(Clone, Debug)]
pub struct Identity {
    /// Such as `us-east-1`.
    pub region: String,
    /// Twelve digits.
    pub account: String,
    /// True if the ARN of another account or region names no resource here. Otherwise, it only cannot change one.
    pub refuses_other_arns: bool,
}

impl Identity {
    #[must_use]
    pub fn new(region: &str, account: &str) -> Identity {
        Identity { region: region.into(), account: account.into(), refuses_other_arns: false }
    }

    /// The ARN of a resource, for example of service `kinesis` and resource `stream/clicks`.
    #[must_use]
    pub fn arn(&self, service: &str, resource: impl Display) -> String {
        format!("arn:aws:{service}:{}:{}:{resource}", self.region, self.account)
    }
}
