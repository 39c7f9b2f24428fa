//! Builds container images from files of this machine, without a registry, a daemon or a base image.
//!
//! [`leat`] is the recipe of Leat's image for releases, the `Dockerfile` and the tests.

mod archive;
pub mod leat;
mod system;

pub use archive::{Config, Entry, NON_ROOT, build, hex, tag_of, unpack};
pub use system::with_libraries;
