//! The first fragment of GetMedia.

use std::ops::ControlFlow;

use aws_protocol::ApiError;
use aws_service::invalid_argument;
use model::Offset;
use video_store::{FragmentNumber, FragmentStore, SelectorClock};

use crate::errors::read_error;

/// Where a consumer starts to read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Start {
    Newest,
    Oldest,
    /// After the fragment with this number.
    After(FragmentNumber),
    /// With the fragment that has media of this time, or the next one.
    At(SelectorClock, u64),
}

impl Start {
    /// Parses a fragment number that a consumer continues from.
    pub(crate) fn after(number: Option<&String>, member: &str) -> Result<Start, ApiError> {
        let number = number.and_then(|number| number.parse().ok());
        let invalid =
            || invalid_argument(format!("{member} is not a fragment number of this stream."));
        number.map(Start::After).ok_or_else(invalid)
    }

    /// The offset of the first entry to send.
    pub(crate) async fn find(self, store: &FragmentStore) -> Result<Offset, ApiError> {
        let found = match self {
            Start::Newest => {
                store.index.end_offset().await.map(|end| Offset(end.0.saturating_sub(1)))
            }
            Start::Oldest => store.index.start_offset().await,
            Start::After(number) => match store.find(number).await {
                Ok(Some(found)) => Ok(found.offset.advance(1)),
                // It has expired, as have those before it.
                Ok(None) => store.offset_before(SelectorClock::Server, number.millis).await,
                Err(error) => Err(error),
            },
            Start::At(clock, time_ms) => {
                let from =
                    store.offset_before(clock, time_ms).await.map_err(|it| read_error(&it))?;
                let mut found = None;
                let end = store.scan_times(from, (clock, time_ms..=u64::MAX), |indexed, _| {
                    let entry = &indexed.entry;
                    if time_ms < entry.start(clock) + entry.length_ms.max(1) {
                        found = Some(indexed.offset);
                        return ControlFlow::Break(());
                    }
                    ControlFlow::Continue(())
                });
                end.await.map(|end| found.unwrap_or(end))
            }
        };
        found.map_err(|error| read_error(&error))
    }
}
