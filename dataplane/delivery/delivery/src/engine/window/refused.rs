//! The documents about a window's refused records, which go to the backup.

use std::collections::BTreeMap;

use delivery_core::objects::{ErrorOutputType, KeyError, PartitionKeys, Refusal, RefusedRecord};
use model::UnixMillis;
use processing::Failed;
use resource_rules::delivery::TableErrorPrefix;

use crate::destination::Sink;
use crate::engine::objects::{
    FillError, FullObject, ObjectContent, ObjectOutput, ObjectSeries, PushError, WindowId,
};
use crate::engine::retry::Undelivered;

/// A document about a refused record.
pub(super) struct Document {
    pub(super) output: ErrorOutputType,
    pub(super) prefix: Option<TableErrorPrefix>,
    pub(super) line: Vec<u8>,
    /// The record's arrival time.
    pub(super) arrival: UnixMillis,
}

impl Document {
    /// Describes a record whose processing failed.
    pub(super) fn of_failed(failed: &Failed, refusal: Refusal<'_>, now: UnixMillis) -> Document {
        let Failed { raw, origin, code, message, attempts, .. } = failed;
        let about = RefusedRecord {
            data: raw,
            origin,
            error_code: code.as_str(),
            error_message: message,
            attempts: *attempts,
            ended: now,
            refusal,
        };
        let (output, arrival) = (ErrorOutputType::from(*code), origin.arrival);
        Document { output, prefix: None, line: about.line(), arrival }
    }

    /// Describes a record that the destination did not accept.
    pub(super) fn of_undelivered(undelivered: &Undelivered, sink: &dyn Sink) -> Document {
        let Undelivered { record, failure, attempts, last_attempt } = undelivered;
        let about = RefusedRecord {
            data: &record.data,
            origin: &record.origin,
            error_code: &failure.code,
            error_message: &failure.message,
            attempts: *attempts,
            ended: *last_attempt,
            refusal: Refusal::HttpEndpoint,
        };
        Document {
            output: sink.error_output_type(),
            prefix: sink.error_prefix(failure).cloned(),
            line: sink.document(record, failure, about),
            arrival: record.origin.arrival,
        }
    }
}

/// Objects of documents, by error type and by the prefix of their table.
#[derive(Default)]
pub(super) struct RefusedObjects(
    BTreeMap<(ErrorOutputType, Option<TableErrorPrefix>), ObjectSeries>,
);

impl RefusedObjects {
    /// Adds a document. Returns its object if that is full now. `first_number` is the number of the first object
    /// of a new series.
    pub(super) fn push(
        &mut self,
        to: &ObjectOutput,
        window: WindowId,
        document: Document,
        first_number: impl FnOnce() -> u32,
        buffer_bytes: usize,
    ) -> Result<Result<Option<FullObject>, KeyError>, FillError> {
        let Document { output, prefix, line, arrival } = document;
        let series = self.0.entry((output, prefix.clone()));
        let series = series.or_insert_with(|| ObjectSeries::starting_at(first_number()));
        let (none, content) =
            (PartitionKeys::default(), ObjectContent::Refused(output, prefix.as_ref()));
        match series.push(to, content, window, &none, (&line, arrival))? {
            Err(PushError::Key(error)) => Ok(Err(error)),
            Err(PushError::Columns(_)) | Ok(()) => Ok(Ok(series.end_if_full(to, buffer_bytes)?)),
        }
    }

    /// Completes all objects that have documents.
    pub(super) fn end(&mut self, to: &ObjectOutput) -> Result<Vec<FullObject>, FillError> {
        let ended = self.0.values_mut().map(|series| series.end(to));
        let ended = ended.collect::<Result<Vec<_>, _>>()?;
        Ok(ended.into_iter().flatten().collect())
    }

    pub(super) fn series(&self) -> impl Iterator<Item = &ObjectSeries> {
        self.0.values()
    }
}

#[cfg(test)]
mod tests;
