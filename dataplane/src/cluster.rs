//! What gateways and pods need from the cluster.

pub(crate) mod connect;
pub(crate) mod gateway_peers;
pub(crate) mod route;
pub(crate) mod secrets;
