//! The reasons why a function or a transformation cannot be used.

/// An invalid configuration. The owner of the resource has to change it.
#[derive(Debug, thiserror::Error)]
pub enum SetupError {
    /// In the settings for processing.
    #[error(transparent)]
    Processing(#[from] processing::SetupError),
    #[error(transparent)]
    Binding(#[from] resource_rules::bindings::BindingError),
    /// In one field.
    #[error("{field} {what}")]
    Wrong { field: &'static str, what: &'static str },
}
