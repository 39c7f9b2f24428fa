//! The ways to a model: a child process that all its users share, or a model server. All errors are messages for people.

mod models;
mod server;

pub use models::{Models, SharedModel};
pub use server::ServerConnection;
