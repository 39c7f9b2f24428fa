//! Lists the consumers of an account, and finds their positions.

use std::sync::Arc;

use aws_protocol::ApiError;
use catalog::{Catalog, Stream};
use model::{Clock, ConsumerName};
use resource_catalog::LeaseTable;
use serde::{Deserialize, Serialize};
use shard::Shards;
use streams_api::{SubscriberKey, SubscriberPositions};
use table_api::TableService;
use ts_rs::TS;

use crate::identify::{candidates, only_candidate};
use crate::lease::{KclLease, by_stream, is_of_kcl};
use crate::meter::LagMeter;
use crate::positions::{ReadPosition, ReadPositions, of_subscriber};
use crate::report::ConsumerLag;

/// The tag of a table that names the stream of its application.
pub(crate) const STREAM_TAG: &str = "leat.dev/stream";
pub(crate) const NO_LEASES: &str = "the table has no leases yet";

#[derive(Clone, Copy, Debug, Serialize, Deserialize, TS)]
#[serde(rename_all = "kebab-case")]
pub enum ConsumerType {
    Kcl,
    FanOut,
}

pub enum KnownConsumer {
    Kcl(Arc<LeaseTable>),
    FanOut(Arc<Stream>, ConsumerName),
}

pub struct AccountConsumers {
    /// Twelve digits.
    pub account: String,
    pub streams: Arc<dyn Catalog>,
    pub tables: TableService,
    pub subscribers: SubscriberPositions,
    pub shards: Shards,
    pub clock: Arc<dyn Clock>,
}

impl ConsumerType {
    pub const ALL: [ConsumerType; 2] = [ConsumerType::Kcl, ConsumerType::FanOut];

    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            ConsumerType::Kcl => "kcl",
            ConsumerType::FanOut => "fan-out",
        }
    }
}

impl AccountConsumers {
    #[must_use]
    pub fn list(&self, consumer_type: ConsumerType) -> Vec<KnownConsumer> {
        let registered = |stream: Arc<Stream>| {
            Vec::from_iter(
                stream
                    .consumers
                    .keys()
                    .map(|name| KnownConsumer::FanOut(Arc::clone(&stream), name.clone())),
            )
        };
        match consumer_type {
            ConsumerType::Kcl => {
                let tables = self.tables.catalog().list(None, usize::MAX).into_iter();
                tables.filter(|table| is_of_kcl(table)).map(KnownConsumer::Kcl).collect()
            }
            ConsumerType::FanOut => {
                self.streams.list(None, usize::MAX).into_iter().flat_map(registered).collect()
            }
        }
    }

    pub async fn lag(&self, consumer: &KnownConsumer) -> ConsumerLag {
        match consumer {
            KnownConsumer::Kcl(table) => match self.leases(table).await {
                Ok(leases) if leases.is_empty() => ConsumerLag::unknown(NO_LEASES.to_owned()),
                Ok(leases) => self.lag_of_leases(table, &leases).await,
                Err(error) => ConsumerLag::unknown(error.message),
            },
            KnownConsumer::FanOut(stream, name) => {
                let find = |shard| self.subscribers.get(&SubscriberKey::new(stream, name, shard)?);
                let lag =
                    self.meter().measure(stream, of_subscriber(stream.shards.shards(), find)).await;
                ConsumerLag { streams: vec![lag], error_message: None }
            }
        }
    }

    async fn lag_of_leases(&self, table: &LeaseTable, leases: &[KclLease]) -> ConsumerLag {
        let (meter, mut lag) = (self.meter(), ConsumerLag::default());
        for leases in by_stream(leases) {
            match self.stream_of(table, leases, &meter).await {
                Ok(stream) => {
                    lag.streams.push(meter.measure(&stream, lease_positions(&stream, leases)).await)
                }
                Err(reason) => lag.error_message = Some(reason),
            }
        }
        lag
    }

    /// In the order of their keys.
    pub(crate) async fn leases(&self, table: &LeaseTable) -> Result<Vec<KclLease>, ApiError> {
        let mut leases = self.tables.parse_items(table, KclLease::parse).await?;
        leases.sort_by(|a, b| a.key.cmp(&b.key));
        Ok(leases)
    }

    /// The stream of one group of [`by_stream`].
    pub(crate) async fn stream_of(
        &self,
        table: &LeaseTable,
        leases: &[KclLease],
        meter: &LagMeter<'_>,
    ) -> Result<Arc<Stream>, String> {
        let of_seek = || leases.iter().find_map(|lease| Some(lease.seek_stream.as_ref()?.as_str()));
        let name = match leases[0].key.stream() {
            Some(((account, name), _)) if account == self.account => Some(name),
            Some(_) => {
                return Err(format!(
                    "some leases are for a stream outside account {}",
                    self.account
                ));
            }
            None => table.spec.tags.get(STREAM_TAG).map(String::as_str).or_else(of_seek),
        };
        let Some(name) = name else {
            let found =
                candidates(&table.name, leases, self.streams.list(None, usize::MAX), meter).await;
            return only_candidate(&found, leases)
                .map_err(|doubt| format!("{doubt}; name it in the table's tag {STREAM_TAG}"));
        };
        let stream = name.parse().ok().and_then(|name| self.streams.get(&name));
        stream.ok_or_else(|| format!("stream {name} does not exist"))
    }

    /// False if one group of [`by_stream`] is known to be for another stream.
    pub(crate) async fn may_read(
        &self,
        stream: &Stream,
        table: &LeaseTable,
        leases: &[KclLease],
        meter: &LagMeter<'_>,
    ) -> bool {
        if leases[0].key.stream_id.is_some() || table.spec.tags.contains_key(STREAM_TAG) {
            return self
                .stream_of(table, leases, meter)
                .await
                .is_ok_and(|named| named.uid == stream.uid);
        }
        let found =
            candidates(&table.name, leases, self.streams.list(None, usize::MAX), meter).await;
        found.is_empty() || found.iter().any(|candidate| candidate.uid == stream.uid)
    }

    pub(crate) fn meter(&self) -> LagMeter<'_> {
        LagMeter::start(&self.shards, &*self.clock)
    }
}

pub(crate) fn lease_positions(stream: &Stream, leases: &[KclLease]) -> ReadPositions {
    let positions = leases.iter().map(|lease| {
        let position = stream
            .shards
            .get(lease.key.shard)
            .map_or(ReadPosition::Finished, |shard| lease.position(shard));
        (lease.key.shard, (position, lease.owner.clone()))
    });
    positions.collect()
}
