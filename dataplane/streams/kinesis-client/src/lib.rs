//! The client of Leat's own commands, for any endpoint of Kinesis.
//!
//! ```text
//!  ClientArgs, AWS's variables and profiles ─► Client ─► StreamWriter    writes records in order
//!                                                     ─► StreamReader    follows all shards of a stream
//! ```

mod client;
mod error;
mod profile;
mod reader;
mod retry;
mod settings;
mod tls;
mod writer;

pub use client::{Client, HashedBody};
pub use error::CallError;
pub use reader::{Record, Start, StreamReader};
pub use settings::{ClientArgs, LOCAL_ENDPOINT, Service};
pub use writer::{NewRecord, StreamWriter};
