//! Compares the rows of a stream with the expected ones.

use std::collections::BTreeMap;
use std::fmt::Write;

use serde_yaml::Value;

use super::{ExpectedError, ExpectedStream, Found, Order};
use crate::relation::Relation;
use crate::rows::{Rows, Scalar, scalar};
use crate::time::timestamp_text;
use crate::types::Type;

const ROWTIME: &str = "@rowtime";
/// The largest relative difference of floating-point numbers.
const TOLERANCE: f64 = 1e-9;

type ExpectedRow = BTreeMap<String, Value>;

/// A row that was found: its time, and a value for each column.
struct FoundRow {
    time: i64,
    values: Vec<(String, Type, Scalar)>,
}

/// Returns a text that shows both sides, or an empty one if they are equal.
pub(super) fn rows<'a>(
    relation: &Relation,
    batches: impl Iterator<Item = &'a Rows>,
    expected: &ExpectedStream,
) -> String {
    let row = |rows: &Rows, row: usize| FoundRow {
        time: rows.times.value(row),
        values: relation
            .columns
            .iter()
            .zip(&rows.columns)
            .filter(|(it, _)| !it.is_hidden || relation.retractions(rows).is_none())
            .map(|(it, values)| (it.name.clone(), it.kind.clone(), scalar(values, row)))
            .collect(),
    };
    let found: Vec<FoundRow> = match final_rows(relation, batches) {
        Ok(rows) => rows.into_iter().map(|(rows, at)| row(rows, at)).collect(),
        Err(difference) => return difference,
    };
    let pairs = match expected.order {
        Order::Exact => in_order(&expected.rows, &found),
        Order::Any => best_match(&expected.rows, &found),
    };
    let is_equal =
        pairs.iter().all(|(left, right, equal)| *equal && left.is_some() && right.is_some());
    if is_equal {
        return String::new();
    }
    let shown = |row: Option<&ExpectedRow>| match row {
        None => "(no row)".to_owned(),
        Some(row) => {
            let value = |(name, value): (&String, &Value)| {
                let text = match value {
                    Value::Null => "NULL".to_owned(),
                    Value::String(text) => text.clone(),
                    value => serde_yaml::to_string(value).unwrap_or_default().trim().to_owned(),
                };
                format!("{name}={text}")
            };
            row.iter().map(value).collect::<Vec<String>>().join(" ")
        }
    };
    let lines: Vec<(String, String, bool)> = pairs
        .into_iter()
        .map(|(left, right, is_equal)| {
            // Only what is compared is shown.
            let names: Vec<&String> = left.map(|row| row.keys().collect()).unwrap_or_default();
            let right = right.map_or_else(|| "(no row)".to_owned(), |row| row.show(&names));
            (shown(left), right, is_equal)
        })
        .collect();
    let width = lines.iter().map(|(left, ..)| left.chars().count()).max().unwrap_or(0).max(8);
    let order = if expected.order == Order::Any { ", in any order" } else { "" };
    let mut out = format!("{}{order}\n    {:width$}    found\n", relation.name, "expected");
    for (left, right, is_equal) in lines {
        let mark = if is_equal { ' ' } else { '!' };
        let _ = writeln!(out, "  {mark} {left:width$}    {right}");
    }
    out
}

/// The positions of the rows that were not retracted. The error shows a retraction without its row.
pub(super) fn final_rows<'a>(
    relation: &Relation,
    batches: impl Iterator<Item = &'a Rows>,
) -> Result<Vec<(&'a Rows, usize)>, String> {
    let values = |(rows, at): (&Rows, usize)| {
        let mut texts = rows.texts(relation, at);
        texts.pop();
        texts
    };
    let mut found = Vec::new();
    for (rows, at) in batches.flat_map(|rows| (0..rows.len()).map(move |at| (rows, at))) {
        if relation.retractions(rows).is_none_or(|flags| !flags.value(at)) {
            found.push((rows, at));
            continue;
        }
        let retracted = values((rows, at));
        let old = found.iter().position(|row| values(*row) == retracted);
        found.remove(old.ok_or_else(|| {
            format!("{}: {retracted:?} is retracted, but does not exist\n", relation.name)
        })?);
    }
    Ok(found)
}

type Pair<'a> = (Option<&'a ExpectedRow>, Option<&'a FoundRow>, bool);

fn in_order<'a>(expected: &'a [ExpectedRow], found: &'a [FoundRow]) -> Vec<Pair<'a>> {
    let count = expected.len().max(found.len());
    let pair = |at: usize| {
        let (left, right) = (expected.get(at), found.get(at));
        let is_equal = matches!((left, right), (Some(left), Some(right)) if right.equals(left));
        (left, right, is_equal)
    };
    (0..count).map(pair).collect()
}

/// Finds the largest number of pairs of equal rows. A row can be equal to several expected ones, because these may have
/// only some of the columns.
fn best_match<'a>(expected: &'a [ExpectedRow], found: &'a [FoundRow]) -> Vec<Pair<'a>> {
    let mut partner: Vec<Option<usize>> = vec![None; found.len()];
    for at in 0..expected.len() {
        let mut is_tried = vec![false; found.len()];
        find_partner(at, expected, found, &mut partner, &mut is_tried);
    }
    let mut pairs: Vec<Pair<'a>> = Vec::new();
    let mut others = (0..found.len()).filter(|row| partner[*row].is_none());
    for (at, row) in expected.iter().enumerate() {
        match partner.iter().position(|partner| *partner == Some(at)) {
            Some(equal) => pairs.push((Some(row), Some(&found[equal]), true)),
            None => pairs.push((Some(row), others.next().map(|other| &found[other]), false)),
        }
    }
    pairs.extend(others.map(|other| (None, Some(&found[other]), false)));
    pairs
}

fn find_partner(
    at: usize,
    expected: &[ExpectedRow],
    found: &[FoundRow],
    partner: &mut [Option<usize>],
    is_tried: &mut [bool],
) -> bool {
    for (row, candidate) in found.iter().enumerate() {
        if is_tried[row] || !candidate.equals(&expected[at]) {
            continue;
        }
        is_tried[row] = true;
        let is_free = match partner[row] {
            None => true,
            Some(other) => find_partner(other, expected, found, partner, is_tried),
        };
        if is_free {
            partner[row] = Some(at);
            return true;
        }
    }
    false
}

impl FoundRow {
    fn equals(&self, expected: &ExpectedRow) -> bool {
        expected.iter().all(|(name, wanted)| {
            if name == ROWTIME {
                return *wanted == Value::String(timestamp_text(self.time));
            }
            let found = self.values.iter().find(|(known, ..)| known == name);
            found.is_some_and(|(_, kind, value)| is_equal(value, kind, wanted))
        })
    }

    fn show(&self, names: &[&String]) -> String {
        let values = self.values.iter().map(|(name, kind, value)| {
            (name.as_str(), crate::expression::convert::shown(value, kind))
        });
        let all = std::iter::once((ROWTIME, timestamp_text(self.time))).chain(values);
        let position = |name: &str| names.iter().position(|wanted| *wanted == name);
        let mut parts: Vec<_> =
            all.filter(|(name, _)| names.is_empty() || position(name).is_some()).collect();
        // In the order of the expected row beside it.
        parts.sort_by_key(|(name, _)| position(name));
        parts.iter().map(|(name, text)| format!("{name}={text}")).collect::<Vec<_>>().join(" ")
    }
}

fn is_equal(value: &Scalar, kind: &Type, wanted: &Value) -> bool {
    match (value, wanted) {
        (Scalar::Null, wanted) => wanted.is_null(),
        (Scalar::Boolean(value), Value::Bool(wanted)) => value == wanted,
        (Scalar::Double(value), Value::Number(wanted)) => {
            wanted.as_f64().is_some_and(|wanted| (value - wanted).abs() <= TOLERANCE * wanted.abs())
        }
        (Scalar::Long(value), Value::Number(wanted)) => wanted.as_i64() == Some(*value),
        (Scalar::Decimal(_), Value::Number(wanted)) => {
            let text = crate::expression::convert::shown(value, kind);
            text.parse().ok() == wanted.as_f64()
        }
        (value, Value::String(wanted)) => crate::expression::convert::shown(value, kind) == *wanted,
        _ => false,
    }
}

/// Compares the error rows, whose order is free.
pub(super) fn errors(found: &Found, expected: &[ExpectedError]) -> String {
    let refused = found.refused.iter().map(|(record, why)| {
        (ExpectedError { record: Some(*record), ..ExpectedError::default() }, why)
    });
    let failed = found.errors.iter().map(|error| {
        let (pump, rowtime) = (error.pump.clone(), timestamp_text(error.rowtime));
        let late = error.late.as_ref().map(|row| String::from_utf8_lossy(row).into_owned());
        let (pump, rowtime) = (Some(pump), Some(rowtime));
        (ExpectedError { record: None, pump, rowtime, late }, &error.message)
    });
    let mut open = expected.to_vec();
    let mut out = String::new();
    let show = |error: &ExpectedError| {
        let record = error.record.map(|record| format!("record {record}"));
        let pump = error.pump.as_ref().map(|pump| format!("pump {pump}"));
        let time = error.rowtime.as_ref().map(|time| format!("row of {time}"));
        let late = error.late.as_ref().map(|row| format!("late row {row}"));
        [record, pump, time, late].into_iter().flatten().collect::<Vec<String>>().join(", ")
    };
    for (error, why) in refused.chain(failed) {
        let is_same = |wanted: &ExpectedError| {
            let fits = |wanted: &Option<String>, found: &Option<String>| {
                wanted.is_none() || wanted == found
            };
            wanted.record == error.record
                && fits(&wanted.pump, &error.pump)
                && fits(&wanted.rowtime, &error.rowtime)
                && fits(&wanted.late, &error.late)
        };
        match open.iter().position(is_same) {
            Some(at) => drop(open.swap_remove(at)),
            None => {
                let _ = writeln!(out, "  ! not expected: error for {}: {why}", show(&error));
            }
        }
    }
    for missing in open {
        let _ = writeln!(out, "  ! missing: an error for {}", show(&missing));
    }
    if out.is_empty() { out } else { format!("errors\n{out}") }
}
