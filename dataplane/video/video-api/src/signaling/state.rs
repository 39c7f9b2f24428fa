//! The signaling channels of an account.

use std::sync::Arc;

use aws_service::{Changes, ResourceKind};
use resource_catalog::ChannelCatalog;

use super::connector::ChannelConnector;
use super::turn::TurnServer;

/// The name of a signaling channel in error messages.
pub(crate) const SIGNALING_CHANNEL: ResourceKind = ResourceKind("Signaling channel");

/// The parts of signaling.
pub struct SignalingOptions {
    pub channels: Arc<ChannelCatalog>,
    pub connector: Arc<dyn ChannelConnector>,
    /// `None` if clients reach each other without one.
    pub turn: Option<Arc<TurnServer>>,
}

pub(crate) struct Signaling {
    pub(crate) options: SignalingOptions,
    pub(crate) changes: Changes,
}

impl Signaling {
    pub(crate) fn new(options: SignalingOptions) -> Signaling {
        Signaling { options, changes: Changes::new(SIGNALING_CHANNEL) }
    }
}
