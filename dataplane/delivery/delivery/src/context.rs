//! The services and limits that all delivery streams of a process share.

use std::sync::Arc;

use connectors::{Environment, Secrets, Stores, Streams};
use model::Clock;
use resource_rules::bindings::Bindings;

use crate::engine::memory::Memory;
use crate::engine::metrics::Metrics;
use crate::engine::status::Statuses;

pub struct Context {
    pub clock: Arc<dyn Clock>,
    pub secrets: Arc<dyn Secrets>,
    pub bindings: Arc<Bindings>,
    pub stores: Arc<dyn Stores>,
    pub streams: Arc<dyn Streams>,
    /// Returns a number between 0 and 1, which spreads retries over time.
    pub random: fn() -> f64,
    /// The memory budget for records that were read and are not delivered.
    pub memory: Arc<Memory>,
    pub metrics: Metrics,
    pub statuses: Statuses,
    /// The region in ARNs.
    pub region: String,
    /// The account in ARNs.
    pub account: String,
}

impl Context {
    /// The services that code needs to connect to others.
    #[must_use]
    pub fn environment(&self) -> Environment {
        Environment {
            clock: Arc::clone(&self.clock),
            secrets: Arc::clone(&self.secrets),
            bindings: Arc::clone(&self.bindings),
            stores: Arc::clone(&self.stores),
            streams: Arc::clone(&self.streams),
            random: self.random,
        }
    }
}
