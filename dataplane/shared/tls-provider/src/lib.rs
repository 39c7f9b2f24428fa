//! The cryptography of all TLS connections.

use std::sync::Arc;

use rustls::crypto::CryptoProvider;

/// The algorithms of `ring`, which Leat also uses for stored data and signatures.
#[must_use]
#[expect(deprecated, reason = "`ring` has no post-quantum key exchange, and no peer demands one")]
pub fn get() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}
