//! The client of Leat's own commands and of mirrors, for any endpoint of Kinesis.
//!
//! ```text
//!  ClientArgs, AWS's variables and profiles ─┬► Client ─► StreamWriter    writes records in order
//!  a resource and its Secrets (JsonApi) ─────┘         ─► StreamReader    follows all shards of a stream
//!                                                          └► Mirror      copies its records to a target
//! ```

mod client;
mod credentials;
mod cursor;
mod direct;
mod error;
mod invocation;
pub mod mirror;
mod profile;
mod reader;
mod retry;
mod settings;
mod tls;
mod writer;

pub use client::{Client, HashedBody, STREAMS_API};
pub use cursor::{Record, Start};
pub use error::CallError;
pub use invocation::Invocation;
pub use reader::StreamReader;
pub use settings::{ClientArgs, LOCAL_ENDPOINT, Service};
pub use writer::{NewRecord, StreamWriter};
