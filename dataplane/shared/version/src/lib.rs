//! The version and the commit of a build. Only programs depend on this crate, because each commit compiles it again.

/// The text for `--version`, such as `1.2.3 (commit 0123abcd)`.
pub const WITH_COMMIT: &str =
    concat!(env!("CARGO_PKG_VERSION"), " (commit ", env!("BUILT_COMMIT"), ")");
