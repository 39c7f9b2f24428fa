//! The error for invalid items and expressions.

/// The message of a `ValidationException`.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct ItemError(pub String);

impl ItemError {
    pub fn new(message: impl Into<String>) -> ItemError {
        ItemError(message.into())
    }

    /// # Errors
    /// The message, unless the rule holds.
    pub fn unless(holds: bool, message: impl std::fmt::Display) -> Result<(), ItemError> {
        if holds { Ok(()) } else { Err(ItemError(message.to_string())) }
    }
}
