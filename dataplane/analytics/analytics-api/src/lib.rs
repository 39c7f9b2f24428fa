//! The API of Kinesis Data Analytics, by AWS's service models 2018-05-23 (version 2) and 2015-08-14 (version 1). Each
//! operation has its own file.
//!
//! An application is stored as the spec of the resource `AnalyticsApp`, so that the API and `kubectl apply` create the same
//! object.
//!
//! ```text
//!  request ─► shapes ─► constraints of the model ─► spec, members that only AWS uses
//!          ─► rules of the resource (resource-rules), the SQL engine ─► catalog ─► description
//! ```
//!
//! Both versions have the same operations. Where their members differ, requests can have those of either one, and responses
//! have those of both: clients ignore members that they do not know.

mod configuration;
mod description;
mod discovery;
mod enhanced_snapshot;
mod errors;
mod flink;
mod import;
mod input;
mod logging;
mod maintenance;
mod ops;
mod output;
mod parts;
mod reference;
mod schema;
mod service;
mod target;
mod texts;
mod unused;
mod uses;
mod vpc;

pub use discovery::{DiscoveredSchema, Sample, SampleSource, Samples};
pub use import::spec_of_description;
pub use ops::OPERATIONS;
pub use service::{
    AnalyticsOptions, AnalyticsService, ApplicationCheck, ApplicationError, DECLARATION,
    DECLARATION_V1, DashboardLink, FindStatus, FlinkState, SqlSnapshots,
};
pub use target::APPLICATIONS;
