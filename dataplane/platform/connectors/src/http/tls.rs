//! TLS for protocols other than HTTP. It trusts the same authorities as the HTTP client.

use std::sync::Arc;

use resource_rules::delivery::TlsSettings;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};

use super::TransferError;
use crate::egress;
use crate::secrets::Secrets;

/// Returns the TLS configuration. It reads the trusted authorities from the Secret.
///
/// # Errors
/// The Secret is missing, or has no valid certificates.
pub fn client_config(
    tls: &TlsSettings,
    secrets: &dyn Secrets,
) -> Result<ClientConfig, TransferError> {
    let provider = tls_provider::get();
    let verifier: Arc<dyn ServerCertVerifier> = if tls.insecure_skip_verify {
        Arc::new(AnyCertificateVerifier(provider.signature_verification_algorithms))
    } else {
        let roots = Arc::new(roots(tls, secrets)?);
        WebPkiServerVerifier::builder_with_provider(roots, Arc::clone(&provider))
            .build()
            .map_err(|error| invalid(&error))?
    };
    let builder = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .map_err(|error| invalid(&error))?;
    let builder = builder.dangerous().with_custom_certificate_verifier(verifier);
    Ok(builder.with_no_client_auth())
}

fn roots(tls: &TlsSettings, secrets: &dyn Secrets) -> Result<RootCertStore, TransferError> {
    let mut roots = RootCertStore::empty();
    let Some(of) = &tls.authorities else {
        // The system may trust certificates that rustls cannot parse.
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        roots.add_parsable_certificates(egress::authorities().iter().cloned());
        return Ok(roots);
    };
    for certificate in CertificateDer::pem_slice_iter(&secrets.get(of)?) {
        let certificate = certificate.map_err(|error| invalid(&error))?;
        roots.add(certificate).map_err(|error| invalid(&error))?;
    }
    Ok(roots)
}

fn invalid(error: &impl ToString) -> TransferError {
    TransferError::Authorities(error.to_string())
}

/// Accepts a certificate of any issuer. The server still has to prove that it owns the key.
#[derive(Debug)]
struct AnyCertificateVerifier(WebPkiSupportedAlgorithms);

impl ServerCertVerifier for AnyCertificateVerifier {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signed, &self.0)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, certificate, signed, &self.0)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_schemes()
    }
}
