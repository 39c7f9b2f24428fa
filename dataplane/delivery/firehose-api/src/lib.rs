//! The API of Data Firehose, by AWS's service model 2015-08-04. Each operation has its own file.
//!
//! A delivery stream is stored as the spec of the resource `DeliveryStream`, so that the API and `kubectl apply` create
//! the same object. Shapes declare the members of AWS's requests and descriptions, with their constraints. Each
//! destination converts its shape to a part of the spec, and the spec to a description ([`destination`]).
//!
//! ```text
//!  request ─► shapes ─► constraints of the model ─► Draft: spec, secrets, members that only AWS uses
//!          ─► rules of the resource (resource-rules) ─► catalog
//!  catalog ─► DescribedStream ─► the same shapes, with AWS's defaults ─► settings as given ─► response
//! ```
//!
//! This crate does not handle sockets, signatures or the storage of records ([`Intake`]).

mod as_given;
mod buffering;
mod conversion;
mod destination;
mod draft;
mod errors;
mod import;
mod intake;
mod ops;
mod processing;
mod secrets;
mod service;
mod source;
mod sse;
mod target;
mod texts;

pub use import::spec_of_description;
pub use intake::{Intake, PutError, PutResults, RecordId};
pub use ops::OPERATIONS;
pub use service::{
    DECLARATION, DeliveryError, FirehoseOptions, FirehoseService, HasKey, StreamCheck,
};
