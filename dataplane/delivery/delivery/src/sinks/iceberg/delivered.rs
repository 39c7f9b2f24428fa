//! The ranges of a shard's records that are in a table.
//!
//! Each shard of a delivery stream has a property in the table. The commit that adds rows also sets the
//! property, so both are stored or neither. The summary of a snapshot could not replace it: snapshots expire,
//! snapshots of other writers do not repeat the summary, and a catalog may return only the latest one.
//!
//! Records are identified by their positions, not by their batch, because batches may have other boundaries
//! after a crash.

use model::Origin;
use serde::{Deserialize, Serialize};

use crate::sinks::position::RecordPosition;

/// Ranges of a shard's records that are in the table, the oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct DeliveredRanges(Vec<DeliveredRange>);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct DeliveredRange {
    #[serde(with = "text")]
    from: RecordPosition,
    #[serde(with = "text")]
    to: RecordPosition,
    /// The id of the schema that decided which records were refused.
    schema: i32,
    /// A hash of the settings that select the table of a record. Within a range there may be records of other
    /// tables.
    #[serde(default, rename = "routes")]
    routing_hash: u64,
}

impl DeliveredRanges {
    pub(super) fn property(delivery_stream: u64, origin: &Origin) -> String {
        format!("leat.delivered.{delivery_stream:016x}.{}", origin.shard)
    }

    /// Parses the property. A missing property means that no records were delivered.
    pub(super) fn parse(text: Option<&str>) -> Result<DeliveredRanges, serde_json::Error> {
        text.map_or(Ok(DeliveredRanges::default()), serde_json::from_str)
    }

    pub(super) fn text(&self) -> String {
        serde_json::to_string(self).expect("numbers and texts are JSON")
    }

    /// Returns the schema that was current when a record was added or refused; `None` if the record was neither,
    /// with these routing settings.
    pub(super) fn schema_of(&self, position: RecordPosition, routing_hash: u64) -> Option<i32> {
        let holds = |part: &&DeliveredRange| {
            part.from <= position && position <= part.to && part.routing_hash == routing_hash
        };
        self.0.iter().rev().find(holds).map(|part| part.schema)
    }

    /// True when a later record is in the table.
    pub(super) fn is_overtaken(&self, position: RecordPosition) -> bool {
        self.0.iter().any(|part| position < part.from)
    }

    /// Adds a range, and removes ranges that end before `since`: their records will not be read again.
    pub(super) fn with(
        &self,
        (from, to): (RecordPosition, RecordPosition),
        (schema, routing_hash): (i32, u64),
        since: Option<RecordPosition>,
    ) -> DeliveredRanges {
        let needed = self.0.iter().filter(|part| since <= Some(part.to)).cloned();
        DeliveredRanges(needed.chain([DeliveredRange { from, to, schema, routing_hash }]).collect())
    }
}

mod text {
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    use crate::sinks::position::RecordPosition;

    pub(super) fn serialize<S: Serializer>(
        position: &RecordPosition,
        to: S,
    ) -> Result<S::Ok, S::Error> {
        to.collect_str(position)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        from: D,
    ) -> Result<RecordPosition, D::Error> {
        String::deserialize(from)?.parse().map_err(D::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use connectors::testing::record;

    use super::*;

    fn position(offset: u64) -> RecordPosition {
        RecordPosition::from(&record(offset, "").origin)
    }

    #[test]
    fn ranges_are_stored_while_their_records_may_be_read_again() {
        let delivered = DeliveredRanges::default();
        let delivered = delivered.with((position(3), position(5)), (0, 7), None);
        let delivered = delivered.with((position(8), position(9)), (1, 7), Some(position(3)));
        let delivered = DeliveredRanges::parse(Some(&delivered.text())).unwrap();
        let found: Vec<_> = (2..=10).map(|at| delivered.schema_of(position(at), 7)).collect();
        let none = None;
        let want = [none, Some(0), Some(0), Some(0), none, none, Some(1), Some(1), none];
        assert_eq!(found, want);
        let overtaken: Vec<_> =
            (1..=10).filter(|at| delivered.is_overtaken(position(*at))).collect();
        assert_eq!(overtaken, [1, 2, 3, 4, 5, 6, 7]);
        let later = delivered.with((position(12), position(12)), (1, 7), Some(position(6)));
        assert_eq!(later.schema_of(position(4), 7), None);
        assert_eq!(later.schema_of(position(8), 7), Some(1));
        // With other routing settings, other records of the range may have been selected for the table.
        assert_eq!(later.schema_of(position(8), 8), None);
    }

    #[test]
    fn an_invalid_property_is_an_error() {
        assert_eq!(DeliveredRanges::parse(None).unwrap(), DeliveredRanges::default());
        for text in ["", "{}", r#"[{"from":"1","to":"2","schema":0}]"#] {
            assert!(DeliveredRanges::parse(Some(text)).is_err(), "{text}");
        }
    }
}
