//! How the operator, the gateways and Flink's pods reach the parts of an application on Apache Flink.
//!
//! ```text
//!  bucket       its program, checkpoints and savepoints
//!  job_manager  the REST API of its JobManager, which admits only holders of the application's certificate
//! ```

mod bucket;
mod job_manager;

pub use bucket::Server;
pub use job_manager::AppCertificate;
