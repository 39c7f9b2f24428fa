//! The parts that process and deliver the records of one delivery stream. All of its workers share them.

use std::sync::Arc;
use std::time::Duration;

use connectors::Transformer;
use model::{Offset, ShardId, StreamName};
use processing::Processor;
use resource_rules::delivery::TlsSettings;
use resources::pods::SecretRef;

use super::compaction::Compaction;
use super::metrics::{MirrorMetrics, StreamMetrics};
use super::objects::{ObjectOutput, WindowId};
use super::status::{ShardStatus, Status};
use super::trigger::Trigger;
use crate::columns::Columns;
use crate::context::Context;
use crate::destination::{Sink, TableLoader};

/// The name of the fork that has the positions of [`Pipeline::copies`].
pub(crate) const COPIES: &str = "copies";

pub(crate) struct Pipeline {
    pub(crate) context: Arc<Context>,
    pub(crate) name: StreamName,
    /// Differs from that of any earlier delivery stream of the same name.
    pub(crate) uid: u64,
    /// A hash of the settings that affect the content and the boundaries of objects. It is part of object names.
    pub(crate) settings_hash: u128,
    pub(crate) processor: Processor,
    pub(crate) transformer: Option<Transformer>,
    pub(crate) output: Output,
    pub(crate) server: Option<ServerSettings>,
    /// The output for documents about refused records; `None` when the backup is switched off.
    pub(crate) errors: Option<ObjectOutput>,
    /// The pipeline that copies all source records to the backup, if there is one. It has its own workers and
    /// positions, so that its objects can span many windows of the destination.
    pub(crate) copies: Option<Arc<Pipeline>>,
    /// The size at which an object or a batch is complete.
    pub(crate) buffer_bytes: usize,
    /// The time from the first record of a window to its end.
    pub(crate) interval: Duration,
    pub(crate) retry_for: Duration,
    /// The largest number of active partitions; `None` without dynamic partitioning.
    pub(crate) partitions_max: Option<usize>,
    pub(crate) metrics: StreamMetrics,
    pub(crate) status: Arc<Status>,
    pub(crate) compaction: Option<Compaction>,
    pub(crate) mirror: Option<Mirror>,
}

/// The stream of `source.mirror`.
pub(crate) struct Mirror {
    pub(crate) client: kinesis_client::Client,
    pub(crate) stream: String,
    pub(crate) start: kinesis_client::Start,
    /// The uid of the delivery stream.
    pub(crate) id: u64,
    pub(crate) metrics: MirrorMetrics,
}

/// The server of a destination that has one address, for the check at the start.
pub(crate) struct ServerSettings {
    pub(crate) url: String,
    pub(crate) tls: TlsSettings,
    pub(crate) secrets: Vec<SecretRef>,
}

/// The destination of processed records.
pub(crate) enum Output {
    /// Objects in a bucket, with columns if records are converted.
    Objects(ObjectOutput, Option<Columns>),
    /// Objects in a bucket, which are then loaded into a table.
    Tables(ObjectOutput, Arc<dyn TableLoader>),
    /// A service that accepts batches of records.
    Records(Arc<dyn Sink>),
    Function(Arc<Trigger>),
    /// Objects in the backup, with the source records as they are.
    Copies(ObjectOutput),
}

impl Output {
    pub(crate) fn objects(&self) -> Option<&ObjectOutput> {
        match self {
            Output::Objects(to, _) | Output::Tables(to, _) => Some(to),
            Output::Records(_) | Output::Function(_) | Output::Copies(_) => None,
        }
    }

    pub(crate) fn columns(&self) -> Option<&Columns> {
        match self {
            Output::Objects(_, columns) => columns.as_ref(),
            Output::Tables(..) | Output::Records(_) | Output::Function(_) | Output::Copies(_) => {
                None
            }
        }
    }

    pub(crate) fn sink(&self) -> Option<&Arc<dyn Sink>> {
        match self {
            Output::Records(sink) => Some(sink),
            Output::Objects(..) | Output::Tables(..) | Output::Function(_) | Output::Copies(_) => {
                None
            }
        }
    }
}

impl Pipeline {
    /// The id of the window that starts at `start`. `version` is the version of the delivery stream that began
    /// it.
    pub(crate) fn window_id(&self, version: u64, shard: ShardId, start: Offset) -> WindowId {
        WindowId { stream_uid: self.uid, settings_hash: self.settings_hash, version, shard, start }
    }

    pub(crate) fn shard_status(&self, shard: ShardId) -> Arc<ShardStatus> {
        self.status.shard(self.name.as_str(), shard)
    }

    pub(crate) fn report_expired(&self, shard: ShardId, expired: u64) {
        if expired == 0 {
            return;
        }
        self.metrics.expired.inc_by(expired);
        let fate = match self.output {
            Output::Copies(_) => "copied to the backup",
            _ => "delivered and are lost",
        };
        tracing::error!(delivery_stream = %self.name, %shard, "{expired} records expired before they were {fate}");
    }

    /// Sets the metrics for the age of the oldest record that is not delivered.
    pub(crate) fn update_freshness(&self) {
        let age = self.status.oldest().map(|oldest| self.context.clock.now().since(oldest));
        let seconds = age.map_or(0, |age| i64::try_from(age.as_secs()).unwrap_or(i64::MAX));
        self.metrics.delivery.freshness.set(seconds);
    }
}
