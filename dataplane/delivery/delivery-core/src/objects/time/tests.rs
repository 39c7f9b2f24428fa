//! `java.txt` contains the results of Java 17 for these patterns, in the locale en_US. Each line with a zone and
//! an instant is followed by lines with a pattern and the result, separated by a tab.

use date_pattern::DateTimeFormatter;
use proptest::prelude::*;

use super::*;

fn format(pattern: &DateTimeFormatter, zone: &Zone, millis: u64) -> String {
    let mut out = String::new();
    pattern.write(&zone.moment(UnixMillis(millis)), &mut out);
    out
}

#[test]
fn times_are_written_as_java_does() {
    let (mut zone, mut millis) = (Zone::UTC, 0);
    let mut compared = 0;
    for line in include_str!("java.txt").lines() {
        if let Some(head) = line.strip_prefix("= ") {
            let (name, at) = head.split_once(' ').unwrap();
            (zone, millis) = (Zone::named(name).unwrap(), at.parse().unwrap());
            continue;
        }
        let (text, want) = line.split_once('\t').unwrap();
        let pattern = DateTimeFormatter::parse_strictly(text);
        let got = pattern.map_or("refused".to_owned(), |it| format(&it, &zone, millis));
        assert_eq!(got, want, "{text} of {millis}");
        compared += 1;
    }
    assert_eq!(compared, 255);
}

#[test]
fn the_last_year_is_9999() {
    let pattern = DateTimeFormatter::parse_strictly("yyyy").unwrap();
    assert_eq!(format(&pattern, &Zone::UTC, u64::MAX), "9999");
    let pattern = DateTimeFormatter::parse_strictly("YYYY-'w'ww W D VV").unwrap();
    format(&pattern, &Zone::named("Pacific/Kiritimati").unwrap(), u64::MAX);
}

#[test]
fn zones_are_from_the_time_zone_database() {
    for name in ["UTC", "Asia/Tokyo", "America/Argentina/Ushuaia", "US/Pacific", "Asia/Calcutta"] {
        assert!(Zone::named(name).is_some(), "{name}");
    }
    for name in ["", "Mars/Olympus", "../etc/passwd", "+02:00"] {
        assert!(Zone::named(name).is_none(), "{name}");
    }
}

proptest! {
    #[test]
    fn any_pattern_is_parsed_or_refused(text in "\\PC{0,40}", millis: u64) {
        if let Ok(pattern) = DateTimeFormatter::parse_strictly(&text) {
            format(&pattern, &Zone::UTC, millis);
        }
    }

    #[test]
    fn the_text_depends_only_on_the_instant(
        text in "[uyYMLQqEecGadDwWHkKhmsnNASVzOXxZ '/\\[\\-]{0,20}", millis: u64,
    ) {
        let zone = Zone::named("Europe/Berlin").unwrap();
        let first = DateTimeFormatter::parse_strictly(&text).map(|pattern| format(&pattern, &zone, millis));
        let again = DateTimeFormatter::parse_strictly(&text).map(|pattern| format(&pattern, &zone, millis));
        prop_assert_eq!(first, again);
    }
}
