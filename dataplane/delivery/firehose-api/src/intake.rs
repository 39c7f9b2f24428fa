//! The interface to the storage for the records of producers.

use std::future::Future;
use std::pin::Pin;

use bytes::Bytes;
use model::Attempt;
use resource_catalog::DeliveryStream;

/// The id that PutRecord returns for a record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordId(pub String);

/// Why a record was not stored.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PutError {
    /// A temporary condition: the client can retry.
    #[error("{0}")]
    Unavailable(String),
    /// The encryption key is unavailable.
    #[error("{0}")]
    Key(String),
    /// An internal error. The client does not see the text.
    #[error("{0}")]
    Failed(String),
}

/// The result for each record, in the order of the records.
pub type PutResults<'a> =
    Pin<Box<dyn Future<Output = Vec<Result<RecordId, PutError>>> + Send + 'a>>;

/// Stores the records of producers.
pub trait Intake: Send + Sync {
    /// Completes when every record is durable or has failed. Records that another attempt has stored get the same ids.
    fn put<'a>(
        &'a self,
        stream: &'a DeliveryStream,
        records: Vec<Bytes>,
        attempt: Option<Attempt>,
    ) -> PutResults<'a>;
}
