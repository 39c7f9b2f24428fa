//! Decides who a tracked person is, from the faces in several pictures. Doubt never gives a name.

use std::collections::VecDeque;

use resources::video_stream::FaceResult;

use super::gallery::FaceMatch;

/// Only the last votes count, because a track can pass from one person to another.
const VOTES_MAX: usize = 8;
const KNOWN_VOTES_MIN: usize = 2;
const STRANGER_VOTES_MIN: usize = 3;
/// After this time without a decision, a person has no usable face.
const WAIT_MS: i64 = 3_000;
/// A face that resembles two people must resemble one of them more by this much, in percent.
const LEAD_MIN: f64 = 5.0;

/// What one picture says about a person.
#[derive(Clone, Debug, PartialEq)]
pub enum Vote {
    Name { name: String, similarity_percent: f64 },
    Nobody,
}

impl Vote {
    /// `None` if the matches leave doubt. The name of a face without one is its id.
    pub(super) fn of(matches: &[FaceMatch]) -> Option<Vote> {
        let Some(best) = matches.first() else { return Some(Vote::Nobody) };
        let name_of = |it: &FaceMatch| it.face.name.clone().unwrap_or_else(|| it.face.id.clone());
        let (name, similarity_percent) = (name_of(best), best.similarity_percent);
        let rival = matches.iter().find(|it| name_of(it) != name);
        let is_clear =
            rival.is_none_or(|it| it.similarity_percent + LEAD_MIN <= similarity_percent);
        is_clear.then_some(Vote::Name { name, similarity_percent })
    }
}

/// Who a person is.
#[derive(Clone, Debug, PartialEq)]
pub enum Verdict {
    /// With the mean similarity of the votes.
    Known {
        name: String,
        similarity_percent: f64,
    },
    Stranger,
    NoUsableFace,
}

impl Verdict {
    /// The result, and the name of a known person.
    #[must_use]
    pub fn result(&self) -> (FaceResult, Option<&str>) {
        match self {
            Verdict::Known { name, .. } => (FaceResult::Known, Some(name)),
            Verdict::Stranger => (FaceResult::Stranger, None),
            Verdict::NoUsableFace => (FaceResult::NoUsableFace, None),
        }
    }
}

/// The last votes of a track.
#[derive(Clone, Debug, Default)]
pub(crate) struct Votes(VecDeque<Vote>);

impl Votes {
    pub(crate) fn add(&mut self, vote: Option<Vote>) {
        self.0.extend(vote);
        // Somebody else has taken the place of the person.
        let kept = if self.last_for_nobody() == STRANGER_VOTES_MIN {
            STRANGER_VOTES_MIN
        } else {
            VOTES_MAX
        };
        self.0.drain(..self.0.len().saturating_sub(kept));
    }

    /// The number of votes for nobody since the last one for a name.
    fn last_for_nobody(&self) -> usize {
        self.0.iter().rev().take_while(|vote| **vote == Vote::Nobody).count()
    }

    /// `None` while more pictures are needed. `age_ms` is the time since the first picture of the track.
    pub(crate) fn verdict(&self, age_ms: i64, has_ended: bool) -> Option<Verdict> {
        let named = self.0.iter().filter_map(|vote| match vote {
            Vote::Name { name, similarity_percent } => Some((name, *similarity_percent)),
            Vote::Nobody => None,
        });
        let named: Vec<_> = named.collect();
        let nobody = self.0.len() - named.len();
        if KNOWN_VOTES_MIN <= named.len()
            && nobody < named.len()
            && self.last_for_nobody() < KNOWN_VOTES_MIN
            && named.iter().all(|it| it.0 == named[0].0)
        {
            let similarity_percent = named.iter().map(|it| it.1).sum::<f64>() / named.len() as f64;
            return Some(Verdict::Known { name: named[0].0.clone(), similarity_percent });
        }
        // A stranger who hurries past gives no more votes.
        let votes_min = if has_ended && named.is_empty() { 1 } else { STRANGER_VOTES_MIN };
        if votes_min <= nobody && named.len() <= nobody {
            return Some(Verdict::Stranger);
        }
        (has_ended || WAIT_MS <= age_ms).then_some(Verdict::NoUsableFace)
    }
}
