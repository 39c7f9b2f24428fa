//! The operations of other AWS services that Kinesis clients call by default: GetCallerIdentity of STS, and PutMetricData
//! of CloudWatch.

mod client_metrics;
mod cloudwatch;
mod sts;

pub use client_metrics::ClientMetrics;
pub use cloudwatch::{CLOUDWATCH, CloudWatchService};
pub use sts::{STS, StsService};
