//! The current uploads of a window.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use connectors::ObjectMetadata;
use tokio::task::{JoinError, JoinSet};

use crate::engine::compaction::Mark;
use crate::engine::metrics::DeliveryMetrics;
use crate::engine::objects::FullObject;
use crate::engine::pipeline::Pipeline;
use crate::engine::retry;
use crate::engine::status::ShardStatus;

const UPLOADS_MAX: usize = 4;

#[derive(Default)]
pub(super) struct Uploads {
    tasks: JoinSet<()>,
    /// The total size of the objects that are being uploaded.
    bytes: Arc<AtomicUsize>,
}

impl Uploads {
    pub(super) fn bytes(&self) -> usize {
        self.bytes.load(Ordering::Relaxed)
    }

    /// Starts an upload. Waits first while too many others run, or while the memory share is used up.
    pub(super) async fn start(
        &mut self,
        pipeline: &Arc<Pipeline>,
        status: &Arc<ShardStatus>,
        object: FullObject,
        metrics: DeliveryMetrics,
        mark: Option<Mark>,
    ) -> Result<(), JoinError> {
        let FullObject { store, key, bytes, encoding, source_bytes, records } = object;
        let allowance = pipeline.context.memory.allowance();
        while !self.tasks.is_empty()
            && (UPLOADS_MAX <= self.tasks.len() || allowance < self.bytes() + bytes.len())
        {
            self.wait_for_one().await?;
        }
        let (pipeline, status) = (Arc::clone(pipeline), Arc::clone(status));
        let (in_flight, length) = (Arc::clone(&self.bytes), bytes.len());
        in_flight.fetch_add(length, Ordering::Relaxed);
        self.tasks.spawn(async move {
            let mark = mark.map(|mark| mark.to_string());
            let metadata = ObjectMetadata { mark: mark.as_deref(), encoding };
            retry::put(&pipeline.context, &status, &*store, (&key, metadata), bytes).await;
            metrics.bytes.inc_by(source_bytes as u64);
            metrics.records.inc_by(records);
            metrics.success.inc();
            in_flight.fetch_sub(length, Ordering::Relaxed);
        });
        Ok(())
    }

    /// Returns when all objects are in their buckets.
    pub(super) async fn finish(&mut self) -> Result<(), JoinError> {
        while !self.tasks.is_empty() {
            self.wait_for_one().await?;
        }
        Ok(())
    }

    async fn wait_for_one(&mut self) -> Result<(), JoinError> {
        self.tasks.join_next().await.unwrap_or(Ok(()))
    }
}
