//! Low-latency HLS: playlists that wait for the next partial segment.

use std::time::Duration;

use http::StatusCode;
use tokio::time::Instant;
use video_store::Indexed;

use super::{DiscontinuityMode, PlayError, Player};

/// HLS lets a request for a playlist wait for this many target durations.
const WAITED_TARGETS: u64 = 3;
/// The number of fragments that a player can wait for, beyond the one that is arriving.
const SEQUENCES_AHEAD_MAX: u64 = 2;

impl Player {
    /// The complete fragments of a live playlist and the one that is arriving, once they have what the player waits for.
    pub(super) async fn awaited_entries(
        &self,
    ) -> Result<(Vec<Indexed>, Option<Indexed>), PlayError> {
        let deadline =
            Instant::now() + Duration::from_secs(WAITED_TARGETS * self.session.target_seconds);
        loop {
            let (media_end, index_end) =
                (self.store.media.progress().commit_end, self.store.known_end());
            // In this order, no fragment between them can be missing.
            let open = self.store.open_entry().await?;
            let (mut entries, _) = self.entries().await?;
            let open = open.zip(entries.last()).and_then(|(mut entry, newest)| {
                let follows = newest.entry.number < entry.number && entry.follow(&newest.entry);
                follows.then(|| Indexed { offset: newest.offset.advance(1), entry })
            });
            // hls.js stops if a playlist ends without the mark that the next fragment turns out to have.
            let may_be_marked = self.session.discontinuities == DiscontinuityMode::OnDiscontinuity;
            // Players without parts must get the last fragment of a producer nevertheless.
            let is_awaited = self.parameters.awaited_sequence.is_some()
                || entries.last().is_some_and(|it| self.is_recent(it));
            let can_stay_open = may_be_marked && is_awaited && 1 < entries.len();
            let open = open.or_else(|| {
                entries.pop_if(|it| can_stay_open && !it.entry.partial_segments.is_empty())
            });
            let next = entries.last().map_or(0, |newest| newest.offset.0) + 2;
            if self
                .parameters
                .awaited_sequence
                .is_some_and(|awaited| next + SEQUENCES_AHEAD_MAX < awaited)
            {
                return Err(PlayError::new(StatusCode::BAD_REQUEST, "_HLS_msn is too far ahead."));
            }
            let wait = deadline.saturating_duration_since(Instant::now());
            if wait.is_zero() || self.has_awaited(entries.last(), open.as_ref()) {
                return Ok((entries, open));
            }
            tokio::select! {
                () = self.store.media.wait_beyond(media_end, wait) => {}
                () = self.store.index.wait_beyond(index_end, wait) => {}
                () = self.service.stopped() => return Ok((entries, open)),
            }
            // A deleted video stream has nothing to wait for.
            if self.store.media.progress().commit_end == media_end
                && self.store.known_end() == index_end
            {
                return Ok((entries, open));
            }
        }
    }

    /// True if the first part of the next fragment is not overdue.
    fn is_recent(&self, Indexed { entry, .. }: &Indexed) -> bool {
        self.service.now().0
            < entry.server_ms + entry.length_ms + 1000 * self.session.target_seconds
    }

    fn has_awaited(&self, newest: Option<&Indexed>, open: Option<&Indexed>) -> bool {
        let Some(awaited) = self.parameters.awaited_sequence else { return true };
        let sequence = |indexed: &Indexed| indexed.offset.0 + 1;
        let has_part = |(open, part): (&Indexed, usize)| {
            sequence(open) == awaited && part < open.entry.partial_segments.len()
        };
        newest.is_some_and(|newest| awaited <= sequence(newest))
            || open.zip(self.parameters.awaited_part).is_some_and(has_part)
    }
}
