//! Connects the tiered storage of streams to object stores.

use connectors::ObjectStores;
use prometheus_client::registry::Registry;
use resources::tiered_storage::TieredStorage;
use shard_manager::Tiers;
use tier::{Limits, Metrics, Tiering};

use crate::budgets::Budgets;

pub(crate) fn start(
    stores: ObjectStores,
    default: Option<TieredStorage>,
    budgets: Budgets,
    registry: &mut Registry,
) -> Tiers {
    let tiering = Tiering::new(Limits::within(budgets.tier << 20), Metrics::register(registry));
    Tiers::new(tiering, default, Box::new(move |bucket| stores.open_for_own_data(bucket)))
}
