//! Resources with tags, for operations that take the ARN of any kind.

use std::collections::BTreeMap;
use std::pin::Pin;

use aws_protocol::ApiError;

type Tags = BTreeMap<String, String>;

/// Changes tags, or refuses the result. It runs again after a conflict.
pub type ChangeTags<'a> = &'a (dyn Fn(&mut Tags) -> Result<(), ApiError> + Sync);

/// The future of [`Tagged::change_tags`].
pub type TagsChanged<'a> = Pin<Box<dyn Future<Output = Result<(), ApiError>> + Send + 'a>>;

/// A resource of the service `S`.
pub trait Tagged<S>: Send + Sync {
    fn tags(&self) -> &Tags;

    /// Changes the tags of the newest version of this resource, and stores it.
    fn change_tags<'a>(&'a self, service: &'a S, change: ChangeTags<'a>) -> TagsChanged<'a>;
}
