//! Clients of catalogs that describe tables.

pub(crate) mod glue;
pub(crate) mod iceberg;
