//! Authentication by AWS Signature Version 4, and resource policies.
//!
//! The crate does no I/O: callers pass the parts of the request and the time. Verification has two steps, so that a
//! server can refuse a request by its headers before it reads the body:
//!
//! ```text
//!  SignedRequest::parse(parts)            finds the signature and its access key
//!  SignedRequest::check_service(name)     checks that it was signed for this service
//!  Authenticator::recognize(..)           checks that the access key is known
//!  Authenticator::authenticate(.., body)  verifies the signature and returns the user
//! ```
//!
//! A [`SessionToken`] replaces the signature in URLs that browsers and players open.
//!
//! A stream can have a [`Policy`] that allows or denies operations to a caller.

mod canonical;
mod credentials;
mod credentials_file;
mod error;
mod ini;
mod policy;
mod session;
mod sigv4;
mod temporary;
mod time;
mod user;

pub use credentials::{AccessKey, Authenticator, Credential, CredentialStore};
pub use credentials_file::{CredentialsFile, CredentialsFileError};
pub use error::AuthError;
pub use ini::{IniLine, ini_lines};
pub use policy::{Caller, Policy, PolicyDecision, PolicyError};
pub use session::SessionToken;
pub use sigv4::{RequestParts, SignedRequest, Signer, body_sha256, chunks_sha256};
pub use temporary::{KeySource, SESSION_TOKEN_BYTES_MAX, SigningKey, TemporaryKey};
pub use time::timestamp;
pub use user::{ClusterUser, User};
