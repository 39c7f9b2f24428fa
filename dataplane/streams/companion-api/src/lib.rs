//! The operations of other AWS services that Kinesis clients call by default: identities and temporary keys of STS, and
//! PutMetricData of CloudWatch.

mod client_metrics;
mod cloudwatch;
pub mod sts;

pub use client_metrics::ClientMetrics;
pub use cloudwatch::{CLOUDWATCH, CloudWatchService};
