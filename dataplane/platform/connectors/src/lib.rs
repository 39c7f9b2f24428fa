//! Connects deliveries, SQL applications and detectors to the services that their resources name.
//!
//! ```text
//!  Environment ─► Secrets                        credentials, read again for each use
//!              ─► Bindings                       the servers and credentials for the names of AWS
//!              ─► Stores ─► Store                buckets of S3, Google Cloud Storage and Azure
//!              ─► Streams                        the streams of Leat itself
//!  Function                                      a Lambda function or a webhook
//!  Preprocessor, Transformer, OutputFunction     the messages that such a function gets
//!  HttpService, http, aws                        other servers, with TLS settings and signatures
//! ```

pub mod aws;
mod backoff;
mod buckets;
pub mod egress;
mod environment;
mod function;
pub mod http;
mod http_service;
mod output_function;
mod preprocessor;
mod result_id;
mod secrets;
mod setup_error;
mod store;
mod streams;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
pub mod text;
mod transformer;

pub use backoff::Backoff;
pub use buckets::{ObjectStores, Stores};
pub use environment::Environment;
pub use function::{CallFailure, CallPermit, FailureCause, Function};
pub use http_service::{HttpFailure, HttpReply, HttpService};
pub use output_function::OutputFunction;
pub use preprocessor::{Preprocessed, Preprocessor};
pub use result_id::{as_result_id, result_id};
pub use secrets::{MissingSecret, Secrets};
pub use setup_error::SetupError;
pub use store::{
    MARK, ObjectMetadata, Opening, Putting, Store, StoreError, path as object_path, put_options,
};
pub use streams::{StreamError, StreamPuts, StreamRecord, Streams, records_per_request};
pub use transformer::Transformer;
