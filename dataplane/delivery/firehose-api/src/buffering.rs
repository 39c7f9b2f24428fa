//! Buffering hints: the size and the interval after which a batch is delivered.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, Checks, Rule, Within, member, shapes};
use resource_rules::delivery::BatchSettings;

use crate::draft::{DescribedStream, Draft, saturating_u32, whole_seconds};
use crate::errors::invalid_argument;

shapes! {
    /// [`HintLimits`] checks the members, because their limits differ by destination.
    BufferingHints {
        SizeInMBs: i64, Never, Anything;
        IntervalInSeconds: i64, Never, Anything;
    }
}

/// The largest size in MiB and the longest interval in seconds that a destination accepts.
pub(crate) struct HintLimits(pub(crate) i64, pub(crate) i64);

impl Rule<BufferingHints> for HintLimits {
    fn check(&self, checks: &mut Checks, path: &str, hints: &BufferingHints) {
        let HintLimits(mib_max, seconds_max) = *self;
        if let Some(mib) = &hints.SizeInMBs {
            Within(1..=mib_max).check(checks, &member(path, "SizeInMBs"), mib);
        }
        if let Some(seconds) = &hints.IntervalInSeconds {
            let path = member(path, "IntervalInSeconds");
            Within(0..=seconds_max).check(checks, &path, seconds);
        }
    }
}

impl BufferingHints {
    pub(crate) fn apply(given: Option<&BufferingHints>, draft: &mut Draft<'_>) {
        let Some(hints) = given else { return };
        let buffering = draft.spec().buffering.get_or_insert_default();
        if let Some(mib) = hints.SizeInMBs {
            buffering.size_mib = Some(saturating_u32(mib));
        }
        if let Some(seconds) = hints.IntervalInSeconds {
            buffering.interval_seconds = Some(saturating_u32(seconds));
        }
    }

    /// For destinations where AWS requires both hints or neither.
    pub(crate) fn check_both(given: Option<&BufferingHints>) -> Result<(), ApiError> {
        match given {
            Some(hints) if hints.SizeInMBs.is_some() != hints.IntervalInSeconds.is_some() => {
                Err(invalid_argument(
                    "BufferingHints must have both SizeInMBs and IntervalInSeconds, or neither.",
                ))
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn describe(described: &DescribedStream<'_>) -> Option<BufferingHints> {
        let BatchSettings { size_mib, interval } = BatchSettings::of(described.spec());
        Some(BufferingHints {
            SizeInMBs: Some(i64::from(size_mib)),
            IntervalInSeconds: Some(whole_seconds(interval)),
        })
    }

    /// AWS's defaults for a bucket without hints.
    pub(crate) fn bucket_defaults() -> BufferingHints {
        BufferingHints { SizeInMBs: Some(5), IntervalInSeconds: Some(300) }
    }
}
