//! The rules for snapshots.

use resources::AnalyticsSnapshot;

use super::{Refusals, SpecError, bounds};

/// Validates a snapshot.
///
/// # Errors
/// All errors in the spec.
pub fn validate_analytics_snapshot(snapshot: &AnalyticsSnapshot) -> Result<(), Vec<SpecError>> {
    let (mut refusals, spec) = (Refusals::default(), &snapshot.spec);
    refusals.refuse_if(
        spec.snapshot_name.is_none() && 100 < snapshot.snapshot_name().len(),
        "metadata.name",
        "the AWS API allows at most 100 characters; shorten it, or set spec.snapshotName",
    );
    refusals.refuse_if(
        spec.application.is_some() == spec.import_from.is_some(),
        "spec",
        "set exactly one of application and importFrom",
    );
    bounds::check::<AnalyticsSnapshot>(spec, &mut refusals);
    refusals.into_result()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_needs_a_source() {
        let snapshot = AnalyticsSnapshot::new("old", Default::default());
        let errors = validate_analytics_snapshot(&snapshot).unwrap_err();
        assert_eq!(errors[0].to_string(), "spec: set exactly one of application and importFrom");
    }
}
