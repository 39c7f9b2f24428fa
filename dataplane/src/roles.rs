//! The roles of a process.

#[cfg(feature = "kubernetes")]
pub(crate) mod gateway;
#[cfg(feature = "kubernetes")]
pub(crate) mod pod;
pub(crate) mod standalone;
#[cfg(feature = "kubernetes")]
pub(crate) mod stream;
