use resources::pods::SecretRef;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MissingSecret {
    #[error("there is no entry {} in Secret {}{}: create it", .0.key, .0.name, if .0.is_bound { " of the bindings" } else { "" })]
    Entry(SecretRef),
    #[error("Secret {0} belongs to the bindings, so resources cannot use it: name another Secret")]
    Reserved(String),
}

/// Looks up entries of Secrets.
pub trait Secrets: Send + Sync {
    /// The current content of an entry.
    ///
    /// # Errors
    /// The Secret or the entry does not exist.
    fn get(&self, of: &SecretRef) -> Result<Vec<u8>, MissingSecret>;
}
