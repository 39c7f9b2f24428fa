//! Bindings: the administrator's rules for what the names of AWS mean in this installation.
//!
//! A binding gives a name its server and its credentials. Leat always takes both together, so the credentials of a
//! binding reach only the address of this binding. Bindings are applied when a connection is opened, and never change a
//! resource.

mod form;
mod parse;
mod pattern;
mod resolve;
#[cfg(test)]
mod tests;

pub use form::Bindings;
pub use parse::{ClusterBindings, parse_file, parse_json};
pub use resolve::BindingError;

/// The environment variable with the bindings as JSON: all of them for the operator and the gateways, and those of
/// one namespace for the pods of resources.
pub const VARIABLE: &str = "LEAT_BINDINGS";
