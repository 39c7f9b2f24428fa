//! Decides whether an append to another node is sent again.
//!
//! An append whose outcome is unknown is *in doubt*. It is sent again under the same key, and the shard's receipts keep it
//! from being stored twice. Each send names an offset that the shard had reached before the first one. A shard that has
//! forgotten later receipts refuses, so neither a resend nor a delayed first send can become a duplicate.

use std::ops::ControlFlow::{self, Break, Continue};
use std::sync::Arc;
use std::time::Duration;

use model::{NumberRange, Offset, Positions, RequestKey, RequestPart};
use planted::{Bug, is_planted};
use wire::Deduplication;

use crate::error::{AppendError, Unavailable};
use crate::handle::Appended;

const RESEND_PAUSE: Duration = Duration::from_millis(50);

type Answer = Result<Appended, AppendError>;

pub(super) struct Resends {
    part: RequestPart,
    numbers: Vec<NumberRange>,
    may_be_open: bool,
    /// True if the caller has given no key, and so knows no receipts.
    is_own_key: bool,
    /// True if the call only asks for receipts, and has no effect.
    is_lookup: bool,
    /// `None` if the append must not be sent again.
    since: Option<Offset>,
    was_refused: bool,
    /// The reason why the outcome of a send is unknown.
    doubt: Option<Arc<str>>,
}

impl Resends {
    /// `known_end` is any offset that the shard has reached.
    pub(super) fn new(
        Deduplication { part, numbers, may_be_open, .. }: Deduplication,
        record_count: u32,
        known_end: Offset,
        random: fn() -> u64,
    ) -> Resends {
        let own_part = || RequestPart {
            key: RequestKey(u128::from(random()) << 64 | u128::from(random())),
            positions: (0..Positions::LIMIT.min(record_count as usize)).collect(),
        };
        let is_lookup = record_count == 0;
        Resends {
            is_own_key: part.is_none(),
            part: part.unwrap_or_else(own_part),
            numbers,
            may_be_open,
            is_lookup,
            since: (!is_lookup).then_some(known_end),
            was_refused: false,
            doubt: None,
        }
    }

    pub(super) fn next_send(&self) -> Deduplication {
        let mut part = self.part;
        if self.doubt.is_some() && is_planted(Bug::ResendUnknown) {
            part.key.0 ^= 1;
        }
        Deduplication {
            part: Some(part),
            numbers: self.numbers.clone(),
            since: self.since,
            may_be_open: self.may_be_open,
            is_resend: self.doubt.is_some(),
        }
    }

    /// Returns the result of the append, or the pause before the next send.
    pub(super) fn on_answer(&mut self, answer: Answer) -> ControlFlow<Answer, Duration> {
        let Err(error) = answer else { return Break(answer) };
        let is_in_doubt = self.doubt.is_some();
        match error {
            AppendError::Duplicate(receipts) => Break(match receipts[..] {
                [only]
                    if only.positions == self.part.positions
                        && !self.is_lookup
                        && (is_in_doubt || self.is_own_key) =>
                {
                    Ok(Appended { first: only.first, timestamp: only.timestamp })
                }
                _ => Err(AppendError::Duplicate(receipts)),
            }),
            // The shard refuses an earlier send for the same reason.
            AppendError::Closed | AppendError::Replayed(_) => Break(Err(error)),
            AppendError::ReceiptsForgotten(_) if is_in_doubt => Break(Err(self.give_up())),
            // A shard that forgets faster than a call takes must still get the records.
            AppendError::ReceiptsForgotten(end) if self.since.is_some() => {
                self.since = (!self.was_refused).then_some(end);
                self.was_refused = true;
                Continue(Duration::ZERO)
            }
            // A refusal does not settle an earlier send, which may still be on its way.
            AppendError::Throttled(pause) if is_in_doubt => Continue(pause),
            _ if is_in_doubt => Continue(RESEND_PAUSE),
            AppendError::Unknown(why) if self.since.is_some() || self.is_lookup => {
                self.doubt = Some(why);
                Continue(Duration::ZERO)
            }
            error => Break(Err(error)),
        }
    }

    /// The error when there is no time for the next send.
    pub(super) fn give_up(&self) -> AppendError {
        match &self.doubt {
            Some(why) => AppendError::Unknown(Arc::clone(why)),
            None => {
                Unavailable::Unreachable("the shard's node did not reply in time".into()).into()
            }
        }
    }
}
