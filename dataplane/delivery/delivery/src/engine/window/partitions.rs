//! The objects of a window, one series for each partition.

use std::collections::BTreeMap;
use std::sync::Arc;

use columnar::RefusedCode;
use delivery_core::objects::PartitionKeys;
use processing::{FailureCode, Item};

use crate::columns::ColumnConverter;
use crate::engine::objects::{
    FillError, FullObject, ObjectContent, ObjectOutput, ObjectSeries, PushError, WindowId,
};

#[derive(Default)]
pub(super) struct Partitions {
    /// Converts records to columns; `None` if records are not converted.
    pub(super) converter: Option<Arc<ColumnConverter>>,
    series: BTreeMap<PartitionKeys, ObjectSeries>,
}

/// The size at which an object is complete, and the largest number of partitions.
#[derive(Clone, Copy)]
pub(super) struct ObjectLimits {
    pub(super) buffer_bytes: usize,
    pub(super) partitions_max: Option<usize>,
}

/// Why a record is not in an object.
pub(super) type Rejection = (FailureCode, String);

/// As in AWS, partition keys from a function are ignored without dynamic partitioning.
pub(super) fn keys(
    item: &Item,
    from_query: processing::PartitionKeys,
    partitions_max: Option<usize>,
) -> PartitionKeys {
    if partitions_max.is_none() {
        return PartitionKeys::default();
    }
    let from_lambda = item.metadata.as_ref().map(|it| it.partition_keys.clone());
    PartitionKeys { from_query, from_lambda: from_lambda.unwrap_or_default() }
}

impl Partitions {
    /// Adds a record to the object of its partition. Returns the object if it is full now, and whether the
    /// record was accepted.
    pub(super) fn push(
        &mut self,
        to: &ObjectOutput,
        limits: ObjectLimits,
        window: WindowId,
        keys: &PartitionKeys,
        item: &Item,
    ) -> Result<(Option<FullObject>, Result<(), Rejection>), FillError> {
        if !self.series.contains_key(keys) {
            if limits.partitions_max.is_some_and(|max| max <= self.series.len()) {
                let message = "the limit of active partitions is reached".to_owned();
                return Ok((None, Err((FailureCode::PartitionsExceeded, message))));
            }
            self.series.insert(keys.clone(), ObjectSeries::default());
        }
        let Some(series) = self.series.get_mut(keys) else { return Ok((None, Ok(()))) };
        let converter = self.converter.as_ref().map(|of| &of.converter);
        let data = (&item.record.data[..], item.record.origin.arrival);
        let pushed = series.push(to, ObjectContent::Records(converter), window, keys, data)?;
        let full = series.end_if_full(to, limits.buffer_bytes)?;
        let accepted = pushed.map_err(|error| match error {
            PushError::Key(error) => {
                // The other records of the partition have no valid key either.
                self.series.remove(keys);
                (FailureCode::MetadataExtraction, error.to_string())
            }
            PushError::Columns(refused) => {
                let code = match refused.code {
                    RefusedCode::ParseError => FailureCode::ConversionParse,
                    RefusedCode::MalformedData | RefusedCode::NoColumn => {
                        FailureCode::ConversionMalformed
                    }
                };
                (code, refused.message)
            }
        });
        Ok((full, accepted))
    }

    /// The series of records without partition keys, if there were any.
    pub(super) fn unpartitioned(&mut self) -> Option<&mut ObjectSeries> {
        self.series.get_mut(&PartitionKeys::default())
    }

    /// Removes and returns all series, so that the caller can complete their last objects.
    pub(super) fn take(&mut self) -> impl Iterator<Item = ObjectSeries> + use<> {
        std::mem::take(&mut self.series).into_values()
    }

    pub(super) fn series(&self) -> impl Iterator<Item = &ObjectSeries> {
        self.series.values()
    }
}

#[cfg(test)]
mod tests;
