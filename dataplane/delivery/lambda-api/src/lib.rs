//! The event source mappings of AWS Lambda, by its service model 2015-03-31. Each operation has its own file.
//!
//! A mapping is a delivery stream whose destination is a function, so the API and `kubectl apply` create the same object.

mod description;
mod ops;
mod service;
mod settings;
mod source;
mod tags;

pub use ops::DECLARATION;
pub use service::LambdaService;
