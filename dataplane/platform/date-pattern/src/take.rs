//! Takes values from the start of a text.

/// Names of time zones, with their hours after UTC.
const ZONES: [(&str, i64); 13] = [
    ("UTC", 0),
    ("GMT", 0),
    ("Z", 0),
    ("CET", 1),
    ("CEST", 2),
    ("EST", -5),
    ("EDT", -4),
    ("CST", -6),
    ("CDT", -5),
    ("MST", -7),
    ("MDT", -6),
    ("PST", -8),
    ("PDT", -7),
];

/// Takes a number, and also returns how many digits it has.
pub(crate) fn take_number(rest: &mut &str, digits_max: usize) -> Option<(i64, usize)> {
    let digits = rest.bytes().take(digits_max).take_while(u8::is_ascii_digit).count();
    let number = rest[..digits].parse().ok()?;
    *rest = &rest[digits..];
    Some((number, digits))
}

/// Takes a name, whole or its first three letters, in any case, and returns its position.
pub(crate) fn take_name(rest: &mut &str, names: &[&str]) -> Option<i64> {
    let found = names.iter().zip(0..).find_map(|(name, at)| {
        let forms = [*name, &name[..name.len().min(3)]];
        let is_next = |form: &&str| {
            rest.get(..form.len()).is_some_and(|start| start.eq_ignore_ascii_case(form))
        };
        forms.into_iter().find(is_next).map(|form| (at, form.len()))
    });
    let (at, length) = found?;
    *rest = &rest[length..];
    Some(at)
}

/// Takes a name such as `UTC`, or `+01`, `+0100`, `+01:00` or `GMT+01:00`, and returns the difference to UTC.
pub(crate) fn take_zone(rest: &mut &str) -> Option<i64> {
    if let Some((name, hours)) = ZONES.iter().find(|(name, _)| rest.starts_with(name)) {
        *rest = &rest[name.len()..];
        if *name != "GMT" || !rest.starts_with(['+', '-']) {
            return Some(hours * 3_600_000);
        }
    }
    let sign = if rest.starts_with('-') { -1 } else { 1 };
    *rest = rest.strip_prefix(['+', '-'])?;
    let (hours, _) = take_number(rest, 2)?;
    *rest = rest.strip_prefix(':').unwrap_or(rest);
    let minutes = take_number(rest, 2).map_or(0, |(minutes, _)| minutes);
    Some(sign * (hours * 60 + minutes) * 60_000)
}
