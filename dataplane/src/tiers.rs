//! Connects the tiered storage of streams, and the warm storage of video streams, to object stores.

use std::sync::Arc;

use connectors::ObjectStores;
use model::Clock;
use prometheus_client::registry::Registry;
use resources::tiered_storage::TieredStorage;
use shard_manager::Tiers;
use tier::{Limits, Metrics, Tiering};
use video_store::Buckets;

use crate::budgets::Budgets;

pub(crate) fn start(
    stores: ObjectStores,
    default: Option<TieredStorage>,
    budgets: Budgets,
    clock: Arc<dyn Clock>,
    registry: &mut Registry,
) -> Tiers {
    Tiers::new(
        tiering(budgets, registry),
        default,
        Box::new(move |bucket| stores.open_for_own_data(bucket)),
        clock,
    )
}

pub(crate) fn tiering(budgets: Budgets, registry: &mut Registry) -> Arc<Tiering> {
    Tiering::new(Limits::within(budgets.tier << 20), Metrics::register(registry))
}

pub(crate) fn warm_buckets(stores: ObjectStores, default: Option<TieredStorage>) -> Arc<Buckets> {
    Buckets::new(
        default,
        Box::new(move |bucket| Box::pin(std::future::ready(Ok(stores.open_for_own_data(&bucket))))),
    )
}
