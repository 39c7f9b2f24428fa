//! The settings for all connections to destinations: those of [`http_client::egress`], and the servers that may get the
//! identity of the process.

use std::sync::OnceLock;

pub use http_client::egress::{EgressError, client_builder};
pub(crate) use http_client::egress::{
    authorities, check_metadata, store_options, uses_metadata, with_proxy,
};
use resource_rules::bindings::Bindings;

static IDENTITY_URLS: OnceLock<Vec<String>> = OnceLock::new();

/// Reads the settings from the environment, at the start of a server.
///
/// # Errors
/// A variable is invalid.
pub fn configure(bindings: &Bindings) -> Result<(), EgressError> {
    IDENTITY_URLS.get_or_init(|| bindings.identity_urls());
    http_client::egress::configure()
}

/// The servers outside AWS that may get the identity of the process.
pub(crate) fn identity_urls() -> &'static [String] {
    IDENTITY_URLS.get().map_or(&[], Vec::as_slice)
}
