//! The decisions on AnalyticsApps, for each runtime.

pub(crate) mod flink;
pub(crate) mod sql;
