//! `java.txt` contains the results of Java 17 for these patterns, in the locale en_US. Each line with a zone and
//! an instant is followed by lines with a pattern and the result, separated by a tab.

use expect_test::expect;
use model::UnixMillis;
use proptest::prelude::*;

use super::super::time::Zone;
use super::*;

fn format(pattern: &Pattern, zone: &Zone, millis: u64) -> String {
    let mut out = String::new();
    pattern.format(&Moment::new(UnixMillis(millis), zone), &mut out);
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
        let pattern = Pattern::parse(text);
        let got = pattern.map_or("refused".to_owned(), |it| format(&it, &zone, millis));
        assert_eq!(got, want, "{text} of {millis}");
        compared += 1;
    }
    assert_eq!(compared, 255);
}

#[test]
fn errors_contain_the_position_and_a_solution() {
    let patterns = [
        "yyyyTHH",
        "yyyy/ddd",
        "cc",
        "HHH",
        "VVV",
        "OO",
        "yyyy zzzz",
        "F",
        "B",
        "v",
        "p",
        "g",
        "é#",
        "MM'T",
        "a]",
    ];
    let mut lines = String::new();
    for text in patterns {
        let PatternError { position, problem } = Pattern::parse(text).unwrap_err();
        lines.push_str(&format!("{text} => {position}: {problem}\n"));
    }
    expect![[r#"
        yyyyTHH => 4: 'T' is not a letter for times; put literal text into single quotes
        yyyy/ddd => 5: 3 times 'd'; it may occur at most twice in a row
        cc => 0: 2 times 'c'; it may occur 1, 3, 4 or 5 times in a row
        HHH => 0: 3 times 'H'; it may occur at most twice in a row
        VVV => 0: 3 times 'V'; it may occur 2 times in a row
        OO => 0: 2 times 'O'; it may occur 1 or 4 times in a row
        yyyy zzzz => 5: 'z' is not supported; write VV for the zone's name, or z for its abbreviation
        F => 0: 'F' is not supported; its meaning depends on the release of Java; write W for the week of the month
        B => 0: 'B' is not supported; write a for AM and PM
        v => 0: 'v' is not supported; write VV for the zone's name, or z for its abbreviation
        p => 0: 'p' is not supported; write a letter twice for a leading zero
        g => 0: 'g' is not supported; write D for the day of the year
        é# => 1: '#' is reserved; put it into single quotes
        MM'T => 2: the single quote is not closed; add one, or write '' for a quote
        a] => 1: ']' has no '[' before it; remove it or put it into single quotes
    "#]].assert_eq(&lines);
}

#[test]
fn the_last_year_is_9999() {
    let pattern = Pattern::parse("yyyy").unwrap();
    assert_eq!(format(&pattern, &Zone::UTC, u64::MAX), "9999");
    let pattern = Pattern::parse("YYYY-'w'ww W D VV").unwrap();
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
        if let Ok(pattern) = Pattern::parse(&text) {
            format(&pattern, &Zone::UTC, millis);
        }
    }

    #[test]
    fn the_text_depends_only_on_the_instant(
        text in "[uyYMLQqEecGadDwWHkKhmsnNASVzOXxZ '/\\[\\-]{0,20}", millis: u64,
    ) {
        let zone = Zone::named("Europe/Berlin").unwrap();
        let first = Pattern::parse(&text).map(|pattern| format(&pattern, &zone, millis));
        let again = Pattern::parse(&text).map(|pattern| format(&pattern, &zone, millis));
        prop_assert_eq!(first, again);
    }
}
