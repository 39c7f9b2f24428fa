//! A client of RTSP 1.0 (RFC 2326).

mod client;
mod datagrams;
mod message;
mod session;

pub(crate) use session::{OpenError, Session};
