//! Selects records by patterns in the language of EventBridge.

mod matcher;
mod pattern;
mod search;
#[cfg(test)]
mod tests;

use model::DeliveryRecord;
use serde_json::value::{RawValue, to_raw_value};

use pattern::{Condition, DATA, PARTITION_KEY};

/// A record passes if it meets all conditions of any alternative.
#[derive(Debug)]
pub struct Filters(Vec<Vec<Condition>>);

impl Filters {
    /// # Errors
    /// The index of the first invalid pattern, and a message for people.
    pub fn parse(patterns: &[String]) -> Result<Filters, (usize, String)> {
        let mut alternatives = Vec::new();
        for (at, text) in patterns.iter().enumerate() {
            alternatives.extend(pattern::parse(text).map_err(|what| (at, what))?);
        }
        Ok(Filters(alternatives))
    }

    /// True if every record passes.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    #[must_use]
    pub fn pass(&self, record: &DeliveryRecord) -> bool {
        if self.is_empty() {
            return true;
        }
        let data = serde_json::from_slice::<&RawValue>(&record.data).ok();
        let key = to_raw_value(&String::from_utf8_lossy(&record.partition_key)).ok();
        self.0.iter().any(|all| {
            search::meets(all, PARTITION_KEY, key.as_deref()) && search::meets(all, DATA, data)
        })
    }
}
