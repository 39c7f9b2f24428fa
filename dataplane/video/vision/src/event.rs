//! Turns tracks into events: objects that appear, enter and leave zones, cross lines, and disappear.

use std::collections::BTreeMap;

use resources::video_stream::{Line, Zone};

use crate::faces::{Verdict, has_face};
use crate::geometry::{Polygon, Position, Segment};
use crate::object::{Stay, TrackedObject};
use crate::track::Track;

/// How far an object must be beyond the border of a zone or a line, in percent of the picture. Otherwise an object that stands
/// on it would enter and leave with each picture.
const BORDER: f64 = 1.0;

/// Something that happened to an object.
#[derive(Clone, Debug, PartialEq)]
pub struct Event {
    pub event_type: EventType,
    pub object: TrackedObject,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum EventType {
    /// The object is seen for the first time: in any zone, if there are zones.
    Appeared,
    Entered {
        zone: String,
    },
    Left {
        zone: String,
    },
    Crossed {
        line: String,
        direction: Crossing,
    },
    /// The search for the face of the object has a first result, or another one.
    Identified,
    /// The object is not seen any more.
    Ended,
}

/// The direction in which an object crosses a line, as seen from the line's start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Crossing {
    LeftToRight,
    RightToLeft,
}

/// Finds the events of one detector.
#[derive(Debug)]
pub(crate) struct Events {
    zones: Vec<(String, Polygon)>,
    lines: Vec<(String, Segment)>,
    cooldown_ms: i64,
    searches_faces: bool,
    /// The times of the last events.
    last: BTreeMap<(EventType, String, Vec<String>), i64>,
    visits: BTreeMap<u64, Visit>,
}

/// What is known about a tracked object. The vectors have an entry for each zone and line.
#[derive(Clone, Debug, Default)]
struct Visit {
    has_appeared: bool,
    zones: Vec<Option<InZone>>,
    lines: Vec<AtLine>,
    /// Crossed lines and left zones. They wait until the object is confirmed.
    moves: Vec<EventType>,
    /// The last reported one.
    verdict: Option<Verdict>,
}

impl Visit {
    /// Returns true if the object has a result that was not reported yet.
    fn is_identified(&mut self, object: &TrackedObject) -> bool {
        let Some(verdict) = object.verdict.as_ref().filter(|_| self.has_appeared) else {
            return false;
        };
        self.verdict
            .replace(verdict.clone())
            .is_none_or(|before| before.result() != verdict.result())
    }
}

#[derive(Clone, Copy, Debug)]
struct InZone {
    since_ms: i64,
    is_reported: bool,
}

#[derive(Clone, Copy, Debug, Default)]
struct AtLine {
    /// The last place that was clearly on one side.
    place: Option<(Crossing, Position)>,
    crossed_ms: Option<i64>,
}

impl Events {
    /// `zones` has no excluded ones.
    pub(crate) fn new<'a>(
        zones: impl Iterator<Item = &'a Zone>,
        lines: &[Line],
        cooldown_seconds: u32,
        searches_faces: bool,
    ) -> Events {
        Events {
            zones: zones.map(|zone| (zone.name.clone(), Polygon::from(zone))).collect(),
            lines: lines.iter().map(|line| (line.name.clone(), Segment::from(line))).collect(),
            cooldown_ms: i64::from(cooldown_seconds) * 1000,
            searches_faces,
            last: BTreeMap::new(),
            visits: BTreeMap::new(),
        }
    }

    /// Returns the events of a picture, and all objects that are there. `now_ms` never decreases.
    pub(crate) fn find(
        &mut self,
        now_ms: i64,
        tracks: &[Track],
        ended: &[Track],
    ) -> (Vec<Event>, Vec<TrackedObject>) {
        self.last.retain(|_, last_ms| now_ms < *last_ms + self.cooldown_ms);
        let mut visits = std::mem::take(&mut self.visits);
        let (mut events, mut objects) = (Vec::new(), Vec::new());
        for track in tracks {
            let mut visit = visits.remove(&track.id).unwrap_or_default();
            // While an object is not seen, it stays where it was.
            let moves = match track.missed_ms {
                0 => self.locate(&mut visit, now_ms, track),
                _ => Vec::new(),
            };
            visit.moves.retain(|earlier| !moves.contains(earlier));
            visit.moves.extend(moves);
            if track.is_confirmed {
                let moves = std::mem::take(&mut visit.moves);
                let object = self.object(&visit, now_ms, track, false);
                let mut happened = self.happened(&mut visit, now_ms, &object, moves);
                happened.extend(visit.is_identified(&object).then_some(EventType::Identified));
                let event = |event_type| Event { event_type, object: object.clone() };
                events.extend(happened.into_iter().map(event));
                objects.push(object);
            }
            self.visits.insert(track.id, visit);
        }
        for track in ended {
            let mut visit = visits.remove(&track.id).unwrap_or_default();
            let object = self.object(&visit, now_ms, track, true);
            if visit.is_identified(&object) {
                events.push(Event { event_type: EventType::Identified, object: object.clone() });
            }
            // Alerts must not miss a person who has left before the search had a result.
            if object.verdict.is_some() {
                objects.push(object.clone());
            }
            if visit.has_appeared {
                events.push(Event { event_type: EventType::Ended, object });
            }
        }
        (events, objects)
    }

    /// True if the place is in a zone, or there are none.
    pub(crate) fn is_analysed(&self, place: Position) -> bool {
        self.zones.is_empty() || self.zones.iter().any(|(_, zone)| zone.contains(place))
    }

    /// True while the search for the face of a person needs more pictures.
    pub(crate) fn is_undecided(&self, track: &Track) -> bool {
        self.has_face(track) && self.verdict(track, false).is_none()
    }

    pub(crate) fn has_face(&self, track: &Track) -> bool {
        self.searches_faces && has_face(&track.object.class)
    }

    fn verdict(&self, track: &Track, has_ended: bool) -> Option<Verdict> {
        track.votes.verdict(track.seen_ms, has_ended).filter(|_| self.has_face(track))
    }

    /// Finds the zones in which an object is. Returns the lines that it has crossed and the zones that it has left since the
    /// previous picture.
    fn locate(&self, visit: &mut Visit, now_ms: i64, track: &Track) -> Vec<EventType> {
        let foot = track.object.bounds.foot();
        let mut moves = Vec::new();
        visit.lines.resize(self.lines.len(), AtLine::default());
        for ((name, line), state) in self.lines.iter().zip(&mut visit.lines) {
            let distance = line.distance_to_right(foot);
            if distance.abs() < BORDER {
                continue;
            }
            let direction =
                if 0.0 < distance { Crossing::LeftToRight } else { Crossing::RightToLeft };
            let before = state.place.replace((direction, foot));
            if before.is_some_and(|(side, from)| side != direction && line.is_crossed(from, foot)) {
                state.crossed_ms = Some(now_ms);
                moves.push(EventType::Crossed { line: name.clone(), direction });
            }
        }
        visit.zones.resize(self.zones.len(), None);
        for ((name, zone), state) in self.zones.iter().zip(&mut visit.zones) {
            if zone.contains(foot) {
                state.get_or_insert(InZone { since_ms: now_ms, is_reported: false });
            } else if BORDER <= zone.distance(foot)
                && state.take().is_some_and(|state| state.is_reported)
            {
                moves.push(EventType::Left { zone: name.clone() });
            }
        }
        moves
    }

    /// Returns the events that are due, in the order in which they are reported. An object that has to wait for the cooldown
    /// is reported after it, if it is still there.
    fn happened(
        &mut self,
        visit: &mut Visit,
        now_ms: i64,
        object: &TrackedObject,
        moves: Vec<EventType>,
    ) -> Vec<EventType> {
        let mut happened = Vec::new();
        let zones: Vec<String> = object.zones.iter().map(|stay| stay.name.clone()).collect();
        let is_analysed = self.zones.is_empty() || !zones.is_empty();
        if is_analysed && !visit.has_appeared {
            visit.has_appeared =
                self.try_start_cooldown(EventType::Appeared, object, zones, now_ms);
            happened.extend(visit.has_appeared.then_some(EventType::Appeared));
        }
        for at in 0..visit.zones.len() {
            let zone = self.zones[at].0.clone();
            let Some(state) = visit.zones[at].as_mut().filter(|it| !it.is_reported) else {
                continue;
            };
            let entered = EventType::Entered { zone };
            state.is_reported =
                self.try_start_cooldown(entered.clone(), object, Vec::new(), now_ms);
            happened.extend(state.is_reported.then_some(entered));
        }
        for event in moves {
            let is_end = matches!(event, EventType::Left { .. });
            if is_end || self.try_start_cooldown(event.clone(), object, Vec::new(), now_ms) {
                happened.push(event);
            }
        }
        happened
    }

    /// Returns false while the cooldown of such an event of the same class in the same zones lasts.
    fn try_start_cooldown(
        &mut self,
        event: EventType,
        object: &TrackedObject,
        zones: Vec<String>,
        now_ms: i64,
    ) -> bool {
        if self.cooldown_ms == 0 {
            return true;
        }
        let key = (event, object.class.clone(), zones);
        let is_due = !self.last.contains_key(&key);
        if is_due {
            self.last.insert(key, now_ms);
        }
        is_due
    }

    fn object(&self, visit: &Visit, now_ms: i64, track: &Track, has_ended: bool) -> TrackedObject {
        let stay = |name: &String, since_ms: i64| Stay {
            name: name.clone(),
            duration_ms: now_ms - since_ms,
        };
        let zones = self.zones.iter().zip(&visit.zones);
        let lines = self.lines.iter().zip(&visit.lines);
        TrackedObject {
            id: track.id,
            class: track.object.class.clone(),
            confidence_percent: track.object.confidence_percent,
            decibels: None,
            verdict: self.verdict(track, has_ended),
            bounds: track.object.bounds,
            speed: track.speed(),
            seen_ms: track.seen_ms,
            missed_ms: track.missed_ms,
            zones: zones
                .filter_map(|((name, _), state)| Some(stay(name, state.as_ref()?.since_ms)))
                .collect(),
            lines: lines
                .filter_map(|((name, _), state)| Some(stay(name, state.crossed_ms?)))
                .collect(),
        }
    }
}
