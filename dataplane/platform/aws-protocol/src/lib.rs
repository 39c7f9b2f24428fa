//! The protocol that the AWS services of this family share.
//!
//! ```text
//!  method, path, headers ─► dispatch      ─► service, operation and encoding, or AWS's error
//!  request body          ─► codec::decode ─► a shape with optional members of the right types
//!                        ─► validate      ─► a valid request, or one error with all violations
//!  response or ApiError  ─► codec::encode, ApiError::body
//!  streaming response    ─► event_stream: one message for each event
//! ```
//!
//! The crate uses no sockets and no clock, and does not depend on any operation. Shapes are serde structs that are
//! independent of the encoding, also of blobs and timestamps ([`Blob`], [`Timestamp`]). A new encoding therefore only
//! needs a new branch in `codec`.

pub mod codec;
mod declaration;
pub mod dispatch;
mod error;
mod error_body;
pub mod event_stream;
pub mod query;
mod request_body;
mod request_id;
mod shape;
pub mod shapes;
pub mod validate;

pub use codec::Encoding;
pub use declaration::{Declaration, OperationPath};
pub use error::{ApiError, ErrorCode};
pub use request_body::RequestBody;
pub use request_id::RequestId;
pub use shape::{Blob, EMPTY_BLOB, Text, Timestamp, displayed};
