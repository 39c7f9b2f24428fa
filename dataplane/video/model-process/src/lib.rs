//! Runs an ONNX model in a child process, with ONNX Runtime.
//!
//! Models come from users and from the internet, and the runtime is a large library in C++. So each model has its own process,
//! which has no credentials, cannot open files or sockets, and has limits on memory and time. The server trusts none of its output.
//!
//! ```text
//!  server: ModelProcess ── settings, model ──► `leat infer`: serve
//!                       ◄── signature ──
//!                       ── inputs ──►
//!                       ◄── outputs ──
//! ```
//!
//! All functions block their thread.

mod child;
mod message;
mod process;

pub use child::serve;
pub use message::Settings;
pub use process::{COMMAND, ModelError, ModelProcess};
