//! The rules for alerts.

use jiff::tz::TimeZoneDatabase;
use resources::video_stream::{Alert, AlertSchedule, Detector, FaceResult};

use crate::validate::Refusals;

pub(super) fn check(alerts: &[Alert], detectors: &[Detector], refusals: &mut Refusals) {
    refusals.refuse_if(
        !alerts.is_empty() && detectors.is_empty(),
        "spec.alerts",
        "need at least one detector; set spec.detectors too",
    );
    let field = |at| format!("spec.alerts[{at}].name");
    refusals.unique(field, alerts.iter().map(|alert| alert.name.as_str()));
    for (at, alert) in alerts.iter().enumerate() {
        let path = format!("spec.alerts[{at}]");
        refusals.refuse_if(
            alert.stream.is_none() && alert.webhook.is_none() && alert.event != Some(true),
            &path,
            "has no receiver; set stream, webhook or event: true",
        );
        if let Some(stream) = &alert.stream {
            refusals.stream_name(&format!("{path}.stream.name"), &stream.name);
        }
        if !detectors.is_empty() {
            check_names(&path, alert, detectors, refusals);
            check_picture(&path, alert, detectors, refusals);
            check_faces(&path, alert, detectors, refusals);
        }
        alert.schedule.iter().for_each(|schedule| check_schedule(&path, schedule, refusals));
    }
}

/// Checks that the detectors, zones and lines of an alert exist.
fn check_names(path: &str, alert: &Alert, detectors: &[Detector], refusals: &mut Refusals) {
    let named = || detectors.iter().filter(|it| is_named(alert, it));
    let zones = named().flat_map(|it| it.zones.iter().flatten());
    let zones = zones.filter(|zone| zone.exclude != Some(true)).map(|zone| &zone.name);
    let lines = named().flat_map(|it| it.lines.iter().flatten()).map(|line| &line.name);
    let all = detectors.iter().map(|it| &it.name);
    let lists = [
        ("detectors", "detector of this video stream", &alert.detectors, all.collect()),
        ("zones", "zone of these detectors", &alert.zones, zones.collect()),
        ("lines", "line of these detectors", &alert.lines, lines.collect::<Vec<_>>()),
    ];
    for (field, kind, names, known) in lists {
        // Without a detector, each zone would be an error.
        if field != "detectors" && named().next().is_none() {
            continue;
        }
        for (at, name) in names.iter().flatten().enumerate() {
            if known.contains(&name) {
                continue;
            }
            let choice = known.iter().map(|it| it.as_str()).collect::<Vec<_>>().join(", ");
            let fix = if choice.is_empty() {
                "there is none".to_owned()
            } else {
                format!("use {choice}")
            };
            refusals.refuse(
                format!("{path}.{field}[{at}]"),
                format!("{name:?} is not a {kind}; {fix}"),
            );
        }
    }
}

fn check_picture(path: &str, alert: &Alert, detectors: &[Detector], refusals: &mut Refusals) {
    if alert.picture != Some(true) {
        return;
    }
    let field = format!("{path}.picture");
    refusals.refuse_if(
        alert.stream.is_none() && alert.webhook.is_none(),
        &field,
        "an event has no picture; set stream or webhook too",
    );
    let mut named = detectors.iter().filter(|it| is_named(alert, it));
    refusals.refuse_if(
        named.all(|it| it.audio.is_some()),
        &field,
        "no detector of this alert analyses pictures; remove it",
    );
}

fn check_faces(path: &str, alert: &Alert, detectors: &[Detector], refusals: &mut Refusals) {
    let named = || detectors.iter().filter(|it| is_named(alert, it));
    refusals.refuse_if(
        alert.faces.is_some() && named().all(|it| it.faces.is_none()),
        &format!("{path}.faces"),
        "no detector of this alert searches faces; set faces of a detector",
    );
    refusals.refuse_if(
        alert.names.is_some() && !alert.faces.iter().flatten().any(|it| *it == FaceResult::Known),
        &format!("{path}.names"),
        "is for known people; add Known to faces",
    );
    let has_face = |classes: &Vec<String>| classes.iter().any(|it| it == Detector::FACE);
    refusals.refuse_if(
        named().next().is_some()
            && named().all(Detector::follows_faces)
            && !alert.classes.iter().all(has_face),
        &format!("{path}.classes"),
        "the detectors of this alert report only the class face; remove classes",
    );
}

fn is_named(alert: &Alert, detector: &Detector) -> bool {
    alert.detectors.as_ref().is_none_or(|names| names.contains(&detector.name))
}

fn check_schedule(path: &str, schedule: &AlertSchedule, refusals: &mut Refusals) {
    let start = schedule.from.as_deref().unwrap_or("00:00");
    refusals.refuse_if(
        schedule.to.as_deref() == Some(start),
        &format!("{path}.schedule.to"),
        "is the same as schedule.from; set another time, or remove both",
    );
    if let Some(name) = &schedule.time_zone
        && TimeZoneDatabase::bundled().get(name).is_err()
    {
        let what = format!("{name:?} is not a time zone; write it as Europe/Berlin");
        refusals.refuse(format!("{path}.schedule.timeZone"), what);
    }
}
