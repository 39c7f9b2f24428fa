//! The fast way to read the usual JSON record: one object with one row. It is read once, directly into the columns.
//!
//! All other records, and all with an error, are left to [`super::json`], which defines the result.

use json_scanner::Scanner;

use super::builder::{BuiltValues, ColumnBuilder};
use super::json::{Segment, parse};
use super::{InputColumn, Reading};
use crate::rows::Scalar;
use crate::time;
use crate::types::Type;

/// The paths of the columns. They name only members, and none leads through another one.
#[derive(Debug, Default)]
pub(super) struct ObjectPaths {
    members: Vec<Member>,
    /// The number of members on all levels.
    count: usize,
    /// True for each column whose texts are checked, but not copied.
    pub(super) skipped: Vec<bool>,
}

#[derive(Debug)]
struct Member {
    /// The name in quotes, and a colon.
    text: String,
    number: usize,
    column: Option<usize>,
    members: Vec<Member>,
}

/// Reads the records of one batch.
pub(super) struct ObjectReader<'a> {
    paths: &'a ObjectPaths,
    reading: &'a Reading<'a>,
    /// The number of the current record, from 1, and that of the last one with each member.
    record: usize,
    last_records: Vec<usize>,
    scratch: String,
}

impl ObjectPaths {
    /// Returns `None` if the paths need the general reader.
    pub(super) fn new(columns: &[InputColumn]) -> Option<ObjectPaths> {
        let mut paths =
            ObjectPaths { skipped: vec![false; columns.len()], ..ObjectPaths::default() };
        for (column, InputColumn { path, .. }) in columns.iter().enumerate() {
            let (mut members, steps) = (&mut paths.members, parse(path.as_deref()?)?);
            let last = steps.len().checked_sub(1)?;
            for (depth, step) in steps.into_iter().enumerate() {
                let Segment::Member(name) = step else { return None };
                let text = format!("{}:", serde_json::Value::from(name));
                let column = (depth == last).then_some(column);
                let at = match members.iter().position(|member| member.text == text) {
                    Some(at) if column.is_none() && members[at].column.is_none() => at,
                    None if !text.contains('\\') => {
                        members.push(Member {
                            text,
                            number: paths.count,
                            column,
                            members: Vec::new(),
                        });
                        paths.count += 1;
                        members.len() - 1
                    }
                    _ => return None,
                };
                members = &mut members[at].members;
            }
        }
        Some(paths)
    }

    pub(super) fn reader<'a>(&'a self, reading: &'a Reading<'a>) -> ObjectReader<'a> {
        ObjectReader {
            paths: self,
            reading,
            record: 0,
            last_records: vec![0; self.count],
            scratch: String::new(),
        }
    }
}

impl ObjectReader<'_> {
    /// Adds a row to builders that have `rows` rows. Returns false, and adds nothing, if the record is unusual.
    pub(super) fn read(&mut self, text: &str, builders: &mut [ColumnBuilder], rows: usize) -> bool {
        self.record += 1;
        let mut scanner = Scanner::new(text);
        let is_read = self.object(&mut scanner, &self.paths.members, builders).is_some()
            && scanner.peek().is_none();
        match is_read {
            true => builders
                .iter_mut()
                .filter(|it| it.len() == rows)
                .for_each(|it| it.push(Scalar::Null)),
            false => builders.iter_mut().for_each(|builder| builder.truncate(rows)),
        }
        is_read
    }

    fn object(
        &mut self,
        scanner: &mut Scanner<'_>,
        members: &[Member],
        builders: &mut [ColumnBuilder],
    ) -> Option<()> {
        (scanner.peek() == Some(b'{')).then_some(())?;
        scanner.enter().ok()?;
        let (mut is_first, mut next) = (true, 0);
        while scanner.next_part(b'}', std::mem::take(&mut is_first)).ok()? {
            scanner.peek();
            // Most records have their members in the order of the columns.
            let at = match members
                .get(next)
                .is_some_and(|member| scanner.take_text(member.text.as_bytes()))
            {
                true => next,
                false => {
                    let name = scanner.string(&mut self.scratch).ok()?;
                    let is_named = |member: &Member| member.text[1..member.text.len() - 2] == *name;
                    let found = members.iter().position(is_named);
                    scanner.take(b':').then_some(())?;
                    let Some(at) = found else {
                        scanner.skip(&mut self.scratch).ok()?;
                        continue;
                    };
                    at
                }
            };
            next = at + 1;
            let member = &members[at];
            let is_repeated = std::mem::replace(&mut self.last_records[member.number], self.record)
                == self.record;
            (!is_repeated).then_some(())?;
            match (member.column, scanner.peek()?) {
                (_, b'n') => scanner.literal("null").ok()?,
                (Some(column), b'"')
                    if self.paths.skipped[column]
                        && matches!(self.reading.columns[column].kind, Type::Varchar(_)) =>
                {
                    scanner.string(&mut self.scratch).ok()?;
                    builders[column].push_bytes(&[]);
                }
                (Some(column), _) => self.value(scanner, column, &mut builders[column])?,
                (None, _) => self.object(scanner, &member.members, builders)?,
            }
        }
        Some(())
    }

    fn value(
        &mut self,
        scanner: &mut Scanner<'_>,
        column: usize,
        builder: &mut ColumnBuilder,
    ) -> Option<()> {
        let start = scanner.position();
        match (&self.reading.columns[column].kind, &mut builder.values) {
            (Type::BigInt, BuiltValues::Longs(values)) => {
                values.extend(scanner.take_integer::<i64>())
            }
            (Type::Integer, BuiltValues::Longs(values)) => {
                values.extend(scanner.take_integer::<i32>().map(i64::from))
            }
            (Type::Double, BuiltValues::Doubles(values)) => values.extend(scanner.take_double()),
            (Type::Boolean, BuiltValues::Booleans(values)) => values.extend(scanner.take_boolean()),
            (Type::Varchar(length), BuiltValues::Bytes(bytes, offsets)) => {
                offsets.extend(scanner.take_plain_string(bytes).then_some(bytes.len() as i64));
                // A text has at most as many characters as bytes.
                (scanner.position() - start <= *length as usize + 2).then_some(())?;
            }
            (Type::Timestamp, BuiltValues::Longs(values)) => {
                let text = scanner.string(&mut self.scratch).ok()?;
                values.push(
                    time::parse_timestamp(text.as_bytes())
                        .or_else(|| time::parse(text).filter(|_| text.contains('-')))?,
                );
            }
            _ => {}
        }
        if scanner.position() == start {
            scanner.skip(&mut self.scratch).ok()?;
            let text = str::from_utf8(scanner.text_from(start)).ok()?;
            builder.push(self.reading.json_value(text, column).ok()?);
        }
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::sample::select;

    use crate::input::{Format, InputColumn, InputSchema, Record};

    const TYPES: [&str; 11] = [
        "BIGINT",
        "INTEGER",
        "TINYINT",
        "DOUBLE",
        "REAL",
        "DECIMAL(5,2)",
        "BOOLEAN",
        "VARCHAR(3)",
        "CHAR(3)",
        "TIMESTAMP",
        "DATE",
    ];
    const VALUES: [&str; 24] = [
        "1",
        "-0",
        "300",
        "3000000000",
        "1.5",
        "1.005",
        "1e2",
        "01",
        "true",
        "null",
        "nul",
        r#""""#,
        r#""äöü""#,
        r#""abcd""#,
        r#""a\n""#,
        r#""7""#,
        r#""\ud800""#,
        r#""2024-02-29 23:59:59.999""#,
        r#""2023-02-29 00:00:00""#,
        r#""2024-01-01T01:02:03Z""#,
        r#""2024-01-01""#,
        "[1]",
        r#"{"c": 2}"#,
        r#"{"d":1,"c":"x"}"#,
    ];

    fn record() -> impl Strategy<Value = String> {
        let names = select(&[r#""a":"#, r#""b":"#, r#" "a" : "#, r#""\u0061":"#, r#""x":"#][..]);
        let member =
            (names, select(&VALUES[..])).prop_map(|(name, value)| format!("{name}{value}"));
        let end = select(&["}", "}", "}", "}\n", ",}", "}{}", ""][..]);
        (proptest::collection::vec(member, 0..4), end)
            .prop_map(|(members, end)| format!("{{{}{end}", members.join(",")))
    }

    proptest! {
        #[test]
        fn rows_and_errors_are_those_of_the_general_reader(
            kinds in [select(&TYPES[..]), select(&TYPES[..])],
            records in proptest::collection::vec(record(), 1..30),
        ) {
            let column = |(path, kind): (&str, &str)| InputColumn { name: path.into(), kind: kind.parse().unwrap(), path: Some(path.into()) };
            let columns = ["$.a", "$.b.c"].into_iter().zip(kinds).map(column).collect();
            let mut schema = InputSchema::new(Format::Json, columns).unwrap();
            let records: Vec<Record<'_>> = records.iter().map(|it| Record { data: it.as_bytes(), ..Record::default() }).collect();
            let (fast, fast_errors) = schema.read(&records);
            prop_assert!(schema.objects.take().is_some());
            let (general, errors) = schema.read(&records);
            prop_assert_eq!((fast.columns, fast_errors), (general.columns, errors));
        }
    }
}
