//! A client of RTSP 1.0 (RFC 2326).

mod authentication;
mod challenge;
mod client;
mod datagrams;
#[cfg(feature = "fuzz")]
pub(crate) mod fuzz;
mod keep_alive;
mod message;
mod session;
mod urls;

pub(crate) use session::{OpenError, Session};
