//! Samples for DiscoverInputSchema.

use std::pin::Pin;

use model::StreamName;
use resources::analytics_app::{RecordSchema, S3Location};
use resources::delivery_stream::Transform;

/// Where samples are from.
#[derive(Clone, Debug, PartialEq)]
pub enum SampleSource {
    Stream {
        name: StreamName,
        /// True for the oldest records, false for the newest.
        from_oldest: bool,
    },
    /// The records that producers send to a delivery stream.
    DeliveryStream {
        name: StreamName,
        from_oldest: bool,
    },
    Object(Box<S3Location>),
}

/// A schema that fits the samples.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct DiscoveredSchema {
    pub schema: RecordSchema,
    /// The values of each row.
    pub rows: Vec<Vec<String>>,
}

/// The future of some records. The error is a message for people.
pub type Sample<'a> = Pin<Box<dyn Future<Output = Result<Vec<Vec<u8>>, String>> + Send + 'a>>;

/// Reads samples, and finds their schema.
pub trait Samples: Send + Sync {
    /// Reads some records. It waits for a limited time if there are none.
    fn read(&self, source: SampleSource) -> Sample<'_>;

    /// Passes records through a function, as the input of an application does.
    fn process(
        &self,
        records: Vec<Vec<u8>>,
        transform: Transform,
        source_arn: String,
    ) -> Sample<'_>;

    /// Finds a schema that fits these records.
    fn discover(&self, records: &[String]) -> Option<DiscoveredSchema>;
}
