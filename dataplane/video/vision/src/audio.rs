//! Finds loud sound and silence in the levels of sound. Each is an object while it lasts, so that alerts apply to it.

use resources::video_stream::AudioDetector;

use crate::event::{Event, EventType};
use crate::geometry::BoundingBox;
use crate::object::{Speed, TrackedObject};

const LOUD: &str = "loud";
const SILENCE: &str = "silence";
const SILENCE_SECONDS: u32 = 5;

#[derive(Debug)]
pub struct Audio {
    settings: AudioDetector,
    cooldown_ms: i64,
    /// The time of all levels so far.
    now_ms: i64,
    /// The current loud sound or silence, and whether it was reported.
    current: Option<(TrackedObject, bool)>,
    /// When loud sound and when silence may be reported again.
    paused_until_ms: [i64; 2],
}

impl Audio {
    pub(crate) fn new(settings: &AudioDetector, cooldown_seconds: u32) -> Audio {
        let cooldown_ms = 1000 * i64::from(cooldown_seconds);
        Audio {
            settings: settings.clone(),
            cooldown_ms,
            now_ms: 0,
            current: None,
            paused_until_ms: [0; 2],
        }
    }

    /// Takes the level of the `duration_ms` before `time_ms`, which is in milliseconds since 1970. Returns what has changed.
    pub fn follow(&mut self, time_ms: i64, duration_ms: i64, decibels: f64) -> Vec<Event> {
        let (silence, loud) = self.settings.decibels();
        let class = match decibels {
            _ if f64::from(loud) <= decibels => Some(LOUD),
            _ if decibels < f64::from(silence) => Some(SILENCE),
            _ => None,
        };
        let mut events = Vec::new();
        if let Some((object, true)) =
            self.current.take_if(|(object, _)| Some(&*object.class) != class)
        {
            events.push(Event { event_type: EventType::Ended, object });
        }
        self.now_ms += duration_ms;
        let Some(class) = class else { return events };
        let (object, is_reported) =
            self.current.get_or_insert_with(|| (object(time_ms, class), false));
        object.seen_ms += duration_ms;
        object.decibels = Some(decibels);
        let silence_ms = 1000 * i64::from(self.settings.silence_seconds.unwrap_or(SILENCE_SECONDS));
        let paused_until_ms = &mut self.paused_until_ms[usize::from(class == SILENCE)];
        if !*is_reported
            && (class == LOUD || silence_ms <= object.seen_ms)
            && *paused_until_ms <= self.now_ms
        {
            (*is_reported, *paused_until_ms) = (true, self.now_ms + self.cooldown_ms);
            events.push(Event { event_type: EventType::Appeared, object: object.clone() });
        }
        events
    }

    /// True if each level gets a record.
    #[must_use]
    pub fn reports_levels(&self) -> bool {
        self.settings.report_levels == Some(true)
    }

    pub(crate) fn objects(&self) -> &[TrackedObject] {
        match &self.current {
            Some((object, true)) => std::slice::from_ref(object),
            _ => &[],
        }
    }
}

fn object(time_ms: i64, class: &str) -> TrackedObject {
    TrackedObject {
        id: time_ms.unsigned_abs(),
        class: class.to_owned(),
        confidence_percent: None,
        decibels: None,
        bounds: BoundingBox { left: 0.0, top: 0.0, width: 0.0, height: 0.0 },
        speed: Speed::default(),
        seen_ms: 0,
        missed_ms: 0,
        zones: Vec::new(),
        lines: Vec::new(),
        verdict: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The events for a level in each second, each with its second.
    fn events(cooldown_seconds: u32, levels: &[f64]) -> Vec<String> {
        let settings = AudioDetector { silence_seconds: Some(3), ..AudioDetector::default() };
        let mut audio = Audio::new(&settings, cooldown_seconds);
        let mut found = Vec::new();
        for (second, level) in (1..).zip(levels) {
            for Event { event_type, object } in audio.follow(1000 * second, 1000, *level) {
                found.push(format!("{second} {event_type:?} {} {}", object.class, object.seen_ms));
            }
        }
        found
    }

    #[test]
    fn loud_sound_is_reported_at_once_and_silence_after_its_time() {
        let levels = [-40.0, -10.0, -15.0, -70.0, -70.0, -40.0, -70.0, -70.0, -70.0, -70.0, -5.0];
        let want = [
            "2 Appeared loud 1000",
            "4 Ended loud 2000",
            "9 Appeared silence 3000",
            "11 Ended silence 4000",
            "11 Appeared loud 1000",
        ];
        assert_eq!(events(0, &levels), want);
    }

    #[test]
    fn sound_during_the_cooldown_is_reported_only_if_it_outlasts_it() {
        let levels = [-10.0, -40.0, -10.0, -40.0, -10.0, -10.0];
        assert_eq!(
            events(5, &levels),
            ["1 Appeared loud 1000", "2 Ended loud 1000", "6 Appeared loud 2000"]
        );
    }
}
