//! The settings of the clients of reqwest and object_store. Every such client must be built with this crate:
//!
//! - reqwest panics unless the process has a default provider of cryptography.
//! - By default, reqwest builds no client on a machine without certificate authorities, not even for plain HTTP.

pub mod egress;

use std::sync::{Arc, OnceLock};

use reqwest::ClientBuilder;

/// What reqwest needs to know about this machine.
#[derive(Clone, Copy)]
pub struct SystemTls {
    pub has_no_authorities: bool,
}

/// Installs the provider of cryptography, and looks for the machine's certificate authorities once.
pub fn prepare() -> SystemTls {
    static SYSTEM: OnceLock<SystemTls> = OnceLock::new();
    *SYSTEM.get_or_init(|| {
        // The only error is that the provider is installed already.
        let _ = Arc::unwrap_or_clone(tls_provider::get()).install_default();
        SystemTls { has_no_authorities: rustls_native_certs::load_native_certs().certs.is_empty() }
    })
}

/// A builder that trusts the machine's certificate authorities, if the machine has any.
pub fn builder() -> ClientBuilder {
    match prepare().has_no_authorities {
        true => ClientBuilder::new().tls_certs_only([]),
        false => ClientBuilder::new(),
    }
}
