//! `SESSION` of Flink SQL: windows that end when a key has no rows for some time.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;

use arrow_array::cast::AsArray;
use arrow_array::types::Int64Type;
use arrow_array::{Array, ArrayRef, Int64Array};
use serde::{Deserialize, Serialize};

use super::groups::{Group, GroupResults, GroupRows, Grouping};
use super::in_order::LateRows;
use super::keys::Keys;
use super::{Operator, Output, ValidParts};
use crate::aggregate::AggregateCall;
use crate::expression::Expression;
use crate::rows::Rows;
use crate::state::{Key, KeyedState, StatePart, StateResult, StateStorage, StateValue, Timers};

#[derive(Clone, Debug)]
pub(crate) struct SessionSettings {
    pub(crate) time: Expression,
    pub(crate) gap: i64,
    /// The keys that have sessions of their own.
    pub(crate) partition: Vec<Expression>,
    /// The keys of the groups. The start, the end and the last millisecond of the session follow them in the results.
    pub(crate) keys: Vec<Expression>,
    pub(crate) calls: Vec<AggregateCall>,
    pub(crate) late: LateRows,
}

pub(crate) struct Sessions {
    settings: SessionSettings,
    partition: Keys,
    grouping: Grouping,
    open: OpenSessions,
}

struct OpenSessions {
    /// The sessions of each key, the earliest first.
    sessions: KeyedState<Vec<Session>>,
    /// Each key has a timer that is not after the end of its first session.
    ends: Timers,
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct Session {
    start: i64,
    /// The time of the last row and the gap.
    end: i64,
    /// Boxed, because most places in the nodes of these small maps stay empty.
    groups: BTreeMap<Key, Box<Group>>,
    /// The size of the groups.
    memory_bytes: usize,
}

impl StateValue for Session {
    fn heap_bytes(&self) -> usize {
        /// The smallest node of a tree.
        const GROUPS_BYTES: usize = 700;
        GROUPS_BYTES + self.memory_bytes
    }
}

/// The rows of sessions that ended.
struct SessionResults<'a> {
    groups: GroupResults<'a>,
    starts: Vec<i64>,
    /// The number of keys.
    width: usize,
}

impl Sessions {
    pub(crate) fn new(settings: &SessionSettings, storage: &StateStorage) -> Sessions {
        Sessions {
            partition: Keys::new(&settings.partition),
            grouping: Grouping::new(&settings.keys, &settings.calls),
            settings: settings.clone(),
            open: OpenSessions {
                sessions: KeyedState::new(storage.appender()),
                ends: Timers::new(storage),
            },
        }
    }
}

impl Session {
    fn update(&mut self, key: Key, grouping: &Grouping, change: impl FnOnce(&mut Group)) {
        let group = match self.groups.entry(key) {
            Entry::Occupied(group) => {
                self.memory_bytes -= group.get().heap_bytes();
                group.into_mut()
            }
            Entry::Vacant(missing) => {
                self.memory_bytes += 2 * size_of::<(Key, Box<Group>)>()
                    + size_of::<Group>()
                    + missing.key().heap_bytes();
                missing.insert(Box::new(grouping.group()))
            }
        };
        change(group);
        self.memory_bytes += group.heap_bytes();
    }

    /// Joins two sessions.
    fn join(mut self, later: Session, grouping: &Grouping) -> Session {
        self.end = later.end;
        for (key, later) in later.groups {
            let is_new = !self.groups.contains_key(&key);
            self.update(key, grouping, |group| {
                if is_new { *group = *later } else { grouping.merge(group, &later) }
            });
        }
        self
    }
}

impl OpenSessions {
    /// Adds a row to its session, which joins those that it connects. Returns false if that ended before `bound`.
    fn add(
        &mut self,
        key: &[u8],
        (start, end): (i64, i64),
        bound: i64,
        grouping: &Grouping,
        (rows, row): (&GroupRows, usize),
    ) -> StateResult<bool> {
        self.sessions.update(key, |value| {
            let mut sessions = value.take().unwrap_or_default();
            let connected = sessions.extract_if(.., |it| it.start <= end && start <= it.end);
            let session = connected.reduce(|one, later| one.join(later, grouping)).or_else(|| {
                (bound < end).then(|| {
                    self.ends.add(end, key);
                    Session { start, end, ..Session::default() }
                })
            });
            let is_in_time = session.is_some();
            if let Some(mut session) = session {
                (session.start, session.end) = (session.start.min(start), session.end.max(end));
                session.update(rows.keys.key(row).into(), grouping, |group| {
                    grouping.add(group, rows, row)
                });
                sessions.reserve_exact(1);
                sessions.insert(sessions.partition_point(|it| it.start < session.start), session);
            }
            *value = Some(sessions).filter(|sessions| !sessions.is_empty());
            is_in_time
        })
    }

    /// Adds the sessions that end until `bound` to the results.
    fn close(
        &mut self,
        bound: i64,
        results: &mut SessionResults<'_>,
        out: &mut dyn Output,
    ) -> StateResult {
        while let Some((time, key)) = self.ends.pop(bound)? {
            let ended = self.sessions.update(&key, |value| {
                let sessions = value.as_mut()?;
                let ended = (sessions[0].end == time).then(|| sessions.remove(0));
                match sessions.first() {
                    Some(next) => self.ends.add(next.end, &key),
                    None => *value = None,
                }
                ended
            })?;
            ended.map_or(Ok(()), |session| results.add(&session, out))?;
        }
        Ok(())
    }
}

impl<'a> SessionResults<'a> {
    fn new(grouping: &'a Grouping, settings: &SessionSettings) -> SessionResults<'a> {
        SessionResults {
            groups: GroupResults::new(grouping),
            starts: Vec::new(),
            width: settings.keys.len(),
        }
    }

    fn add(&mut self, session: &Session, out: &mut dyn Output) -> StateResult {
        for (key, group) in &session.groups {
            if self.groups.add(key, group, session.end - 1, out) {
                self.starts.push(session.start);
            }
            if self.groups.is_full() {
                self.flush(out)?;
            }
        }
        Ok(())
    }

    fn flush(&mut self, out: &mut dyn Output) -> StateResult {
        if self.groups.is_empty() {
            return Ok(());
        }
        let mut rows = self.groups.take();
        let starts = Int64Array::from(std::mem::take(&mut self.starts));
        let window = [starts, rows.times.unary(|last| last + 1), rows.times.clone()];
        rows.columns
            .splice(self.width..self.width, window.map(|column| Arc::new(column) as ArrayRef));
        out.push(rows)
    }
}

impl Operator for Sessions {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let Sessions { settings, partition, grouping, open } = self;
        let mut results = SessionResults::new(grouping, settings);
        let read = |rows: &Rows| {
            Ok((partition.encode(rows)?, grouping.read(rows)?, settings.time.array(rows)?))
        };
        let mut parts = ValidParts::new(rows);
        while let Some((rows, (partition, read, times))) = parts.next(out, read) {
            let times = times.as_primitive::<Int64Type>();
            for row in (0..rows.len()).filter(|row| times.is_valid(*row)) {
                let (bound, start) = (rows.times.value(row), times.value(row));
                open.close(bound, &mut results, out)?;
                let window = (start, start.saturating_add(settings.gap));
                if !open.add(partition.key(row), window, bound, grouping, (&read, row))? {
                    settings.late.report(&rows, row, bound, out);
                }
            }
        }
        results.flush(out)
    }

    fn advance(&mut self, _: usize, bound: i64, out: &mut dyn Output) -> StateResult<i64> {
        let mut results = SessionResults::new(&self.grouping, &self.settings);
        self.open.close(bound, &mut results, out)?;
        results.flush(out).map(|()| bound)
    }

    fn due(&self, _: i64) -> Option<i64> {
        self.open.ends.first_time()
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.open.sessions, &mut self.open.ends]
    }
}
