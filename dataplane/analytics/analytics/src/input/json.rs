//! JSON records, with a path for each column.

use std::collections::BTreeMap;

use serde_json::value::RawValue;

use super::{InputColumn, Reading, RowResult, SchemaError, fitted, from_text, mismatch};
use crate::expression::quoted;
use crate::rows::Scalar;
use crate::types::Type;

/// The largest size of the values that the rows of a record repeat.
const ROWS_BYTES_MAX: usize = 64 << 20;
/// The size of a value in memory, without the characters of a text.
const VALUE_BYTES: usize = size_of::<Scalar>();

const QUOTES: [(&str, &str); 2] = [("[\"", "\"]"), ("['", "']")];

/// The paths of all columns, as a tree, so that each object is read once.
#[derive(Debug, Default)]
pub(super) struct Paths {
    /// Leads from a document to its rows.
    rows: Vec<Segment>,
    /// The paths that lead to one value.
    single: Tree,
    /// The array whose elements become rows, and the paths within its elements.
    elements: Option<(Vec<String>, Tree)>,
}

#[derive(Debug, Default)]
struct Tree {
    /// The columns that have the value itself.
    columns: Vec<usize>,
    members: BTreeMap<String, Tree>,
    items: BTreeMap<usize, Tree>,
}

#[derive(Debug)]
pub(crate) enum Segment {
    Member(String),
    Item(usize),
    /// `[0:]`
    All,
}

type Object<'a> = BTreeMap<String, &'a RawValue>;

impl Paths {
    pub(super) fn new(columns: &[InputColumn], row_path: &str) -> Result<Paths, SchemaError> {
        let rows = parse(row_path).ok_or_else(|| {
            SchemaError(format!("the row path {row_path:?} is not written like $.user.items"))
        })?;
        let mut paths = Paths { rows, ..Paths::default() };
        for (at, column) in columns.iter().enumerate() {
            let path = column.path.as_deref().unwrap_or_default();
            let refuse =
                |why: &str| SchemaError(format!("column {}, path {path:?}: {why}", column.name));
            let mut steps = parse(path).ok_or_else(|| {
                refuse("a path is written like $.user.name, $.items[0:] or $.items[0:].price")
            })?;
            // The whole array is one value.
            if matches!(steps.last(), Some(Segment::All)) {
                steps.pop();
            }
            let Some(all) = steps.iter().position(|step| matches!(step, Segment::All)) else {
                paths.single.add(steps, at);
                continue;
            };
            let rest = steps.split_off(all + 1);
            steps.pop();
            if rest.iter().any(|step| matches!(step, Segment::All)) {
                return Err(refuse("only one array can be unnested into rows"));
            }
            let array: Option<Vec<String>> = steps
                .into_iter()
                .map(|step| if let Segment::Member(name) = step { Some(name) } else { None })
                .collect();
            let array =
                array.ok_or_else(|| refuse("the path to the array cannot have an index"))?;
            let (known, tree) =
                paths.elements.get_or_insert_with(|| (array.clone(), Tree::default()));
            if *known != array {
                return Err(refuse("only one array can be unnested into rows"));
            }
            tree.add(rest, at);
        }
        Ok(paths)
    }

    /// Reads the documents of a record, which follow one another or are in an array.
    pub(super) fn read(
        &self,
        text: &str,
        reading: &Reading<'_>,
        receive: &mut dyn FnMut(RowResult),
    ) {
        let mut has_rows = false;
        let mut emit = |row| {
            has_rows = true;
            receive(row);
        };
        let mut has_documents = false;
        for document in serde_json::Deserializer::from_str(text).into_iter::<&RawValue>() {
            has_documents = true;
            let document = match document {
                Ok(document) => document,
                Err(error) => {
                    let has_rest = reading.is_exact && error.line() < text.lines().count();
                    let rest = if has_rest { ". Its later lines are skipped too" } else { "" };
                    emit(Err(format!("the record is not JSON: {error}{rest}")));
                    break;
                }
            };
            let mut found = Vec::new();
            if !rows_of(document, &self.rows, &mut found) {
                emit(Err("the record has nothing at the row path".to_owned()));
            }
            found.iter().for_each(|row| self.add_rows(row, reading, &mut emit));
        }
        // A table can be empty, and so can the array of rows in a record.
        let can_be_empty = reading.problems.is_some() || has_documents && !self.rows.is_empty();
        if !has_rows && !can_be_empty {
            receive(Err("the record is empty".to_owned()));
        }
    }

    fn add_rows(
        &self,
        document: &RawValue,
        reading: &Reading<'_>,
        emit: &mut dyn FnMut(RowResult),
    ) {
        if !document.get().starts_with('{') {
            emit(Err("the record is not a JSON object".to_owned()));
            return;
        }
        let mut values = vec![Scalar::Null; reading.columns.len()];
        if let Err(error) = self.single.read(document, reading, &mut values) {
            emit(Err(error));
            return;
        }
        let Some((path, tree)) = &self.elements else {
            emit(Ok(values));
            return;
        };
        let array = path.iter().try_fold(document, |value, name| {
            serde_json::from_str::<Object<'_>>(value.get()).ok()?.get(name).copied()
        });
        let items =
            array.and_then(|array| serde_json::from_str::<Vec<&RawValue>>(array.get()).ok());
        // Converters from XML write a single element without its array.
        let items = items.unwrap_or_else(|| Vec::from_iter(array.filter(|_| reading.is_exact)));
        if items.is_empty() {
            emit(Ok(values));
            return;
        }
        let size = values.iter().map(|value| VALUE_BYTES + value.heap_bytes());
        if ROWS_BYTES_MAX < items.len() * size.sum::<usize>() {
            let count = items.len();
            emit(Err(format!("{count} rows would repeat more than 64 MiB of the record")));
            return;
        }
        let read = |item: &&RawValue| {
            let mut row = values.clone();
            tree.read(item, reading, &mut row).map(|()| row)
        };
        let mut read: Vec<RowResult> = items.iter().map(read).collect();
        // If no element has a value, there is one row, as for an empty array.
        if !reading.is_exact && read.iter().all(|row| row.as_ref() == Ok(&values)) {
            read.truncate(1);
        }
        read.into_iter().for_each(emit);
    }
}

/// Adds the rows to which the path leads. Each element of an array is a row, or has some. Returns false if the path leads
/// nowhere.
fn rows_of<'a>(value: &'a RawValue, path: &[Segment], found: &mut Vec<&'a RawValue>) -> bool {
    let items = serde_json::from_str::<Vec<&RawValue>>(value.get());
    let mut all = |items: Vec<&'a RawValue>, path: &[Segment]| {
        let count = items.len();
        let leads = items.into_iter().filter(|item| rows_of(item, path, found)).count();
        count == 0 || 0 < leads
    };
    match (path, items) {
        ([], Ok(items)) => {
            found.extend(items);
            true
        }
        ([], Err(_)) => {
            found.push(value);
            true
        }
        ([Segment::Item(at), rest @ ..], Ok(items)) => {
            items.get(*at).is_some_and(|item| rows_of(item, rest, found))
        }
        ([Segment::All, rest @ ..], Ok(items)) => all(items, rest),
        (path, Ok(items)) => all(items, path),
        ([Segment::Member(name), rest @ ..], Err(_)) => {
            let object = serde_json::from_str::<Object<'_>>(value.get()).unwrap_or_default();
            object.get(name).is_some_and(|member| rows_of(member, rest, found))
        }
        (_, Err(_)) => false,
    }
}

impl Tree {
    fn add(&mut self, steps: Vec<Segment>, column: usize) {
        let tree = steps.into_iter().fold(self, |tree, step| match step {
            Segment::Member(name) => tree.members.entry(name).or_default(),
            Segment::Item(at) => tree.items.entry(at).or_default(),
            Segment::All => tree,
        });
        tree.columns.push(column);
    }

    fn read(
        &self,
        value: &RawValue,
        reading: &Reading<'_>,
        values: &mut [Scalar],
    ) -> Result<(), String> {
        for column in &self.columns {
            values[*column] = reading.json_value(value.get(), *column)?;
        }
        let object = || serde_json::from_str::<Object<'_>>(value.get()).ok();
        match (!self.members.is_empty()).then(object) {
            Some(Some(object)) => {
                for (name, tree) in &self.members {
                    match object.get(name) {
                        Some(member) => tree.read(member, reading, values)?,
                        None if reading.flink.is_some_and(|it| it.options.needs_all_members) => {
                            return Err(format!("the member {name} is missing"));
                        }
                        None => {}
                    }
                }
            }
            Some(None)
                if reading.is_exact
                    && value
                        .get()
                        .strip_prefix('[')
                        .is_some_and(|it| it.trim_start().starts_with('{')) =>
            {
                return Err(format!(
                    "{} is an array, and earlier records had an object there",
                    quoted(value.get())
                ));
            }
            Some(None)
                if reading.flink.is_some()
                    && value.get() != "null"
                    && !reading.ignores_errors() =>
            {
                return Err(format!("{} is not an object, as a ROW needs", quoted(value.get())));
            }
            _ => {}
        }
        if !self.items.is_empty()
            && let Ok(array) = serde_json::from_str::<Vec<&RawValue>>(value.get())
        {
            for (at, tree) in &self.items {
                array.get(*at).map_or(Ok(()), |item| tree.read(item, reading, values))?;
            }
        }
        Ok(())
    }
}

/// Parses a path: members as `.name` or `['name']`, items as `[1]`, and `[0:]` for all items.
pub(crate) fn parse(path: &str) -> Option<Vec<Segment>> {
    let mut rest = path.strip_prefix('$')?;
    let mut steps = Vec::new();
    while !rest.is_empty() {
        if let Some(after) = rest.strip_prefix('.') {
            let end = after.find(['.', '[']).unwrap_or(after.len());
            let name = Some(&after[..end]).filter(|name| !name.is_empty())?;
            steps.push(Segment::Member(name.to_owned()));
            rest = &after[end..];
            continue;
        }
        let quoted =
            QUOTES.iter().find_map(|(open, close)| rest.strip_prefix(open)?.split_once(close));
        let (inner, after) = quoted.or_else(|| rest.strip_prefix('[')?.split_once(']'))?;
        rest = after;
        steps.push(match inner {
            name if quoted.is_some() => Segment::Member(name.to_owned()),
            "0:" => Segment::All,
            number => Segment::Item(number.parse().ok()?),
        });
    }
    Some(steps)
}

/// The part of a path that leads to a member. `None` if the name contains the ends of both kinds of quotes.
pub(crate) fn path_step(name: &str) -> Option<String> {
    if !name.is_empty() && !name.contains(['.', '[', '\'']) {
        return Some(format!(".{name}"));
    }
    let (open, close) = QUOTES.iter().find(|(_, close)| !name.contains(close))?;
    Some(format!("{open}{name}{close}"))
}

/// Converts a JSON value for a column, by the rules of AWS's input mapping.
pub(super) fn scalar(text: &str, column: &InputColumn) -> Result<Scalar, String> {
    let kind = &column.kind;
    let refused = || mismatch(column, text);
    match text.as_bytes().first() {
        Some(b'n') => Ok(Scalar::Null),
        Some(b't' | b'f') => {
            let value = text == "true";
            match kind {
                Type::Boolean => Ok(Scalar::Boolean(value)),
                Type::Binary(_) => Ok(Scalar::Bytes(vec![u8::from(value)])),
                kind if kind.is_text() => Ok(fitted(text, kind)),
                kind if kind.is_number() => from_text(if value { "1" } else { "0" }, column),
                _ => Err(refused()),
            }
        }
        Some(b'"') => {
            let text: String = serde_json::from_str(text).map_err(|_| refused())?;
            from_text(&text, column)
        }
        Some(b'{' | b'[') if kind.is_text() => Ok(fitted(text, kind)),
        Some(b'{' | b'[') | None => Err(refused()),
        Some(_) => match kind {
            Type::Boolean => text
                .parse()
                .map(|number: f64| Scalar::Boolean(number != 0.0))
                .map_err(|_| refused()),
            kind if kind.is_number() || kind.is_text() => from_text(text, column),
            _ => Err(refused()),
        },
    }
}
