//! One document of a YAML file, whose errors name the field and its line.
//!
//! Resources are read from a [`Value`], as strictly as Kubernetes reads them. The lines of its fields are kept beside it.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;

use serde::de::{DeserializeOwned, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_path_to_error::Segment;
use serde_saphyr::budget::BudgetBreach;
use serde_saphyr::{Location, NonFiniteFloatPolicy, Spanned, UserMessageFormatter};
use serde_yaml::{Mapping, Value};

/// The limits of a file after its aliases have been replaced. Its own size says nothing about them.
const VALUES_MAX: usize = 250_000;
const TEXT_MIB_MAX: usize = 4;
const DEPTH_MAX: usize = 64;

pub(super) struct Document {
    pub(super) value: Value,
    lines: Lines,
}

/// The line of a value in the file, from 1, and those of its fields or items.
#[derive(Default)]
struct Lines {
    own: usize,
    /// That of its key, if it is a field.
    key: Option<usize>,
    /// Where the text of the value is.
    bytes: Range<usize>,
    inner: BTreeMap<String, Lines>,
}

/// An error, and its line in the file, from 1.
pub(super) struct Fault {
    pub(super) line: usize,
    pub(super) what: String,
}

/// Parses a file, and skips empty documents. What follows an error is not reliable.
pub(super) fn documents(yaml: &str) -> impl Iterator<Item = Result<Document, Fault>> {
    // Scalars follow the core schema of YAML 1.2, so `no` and `007` are texts.
    let options = serde_saphyr::options! {
        budget: serde_saphyr::budget! {
            max_nodes: VALUES_MAX,
            max_recorded_anchor_events: 2 * VALUES_MAX,
            max_aliases: VALUES_MAX,
            max_anchors: VALUES_MAX,
            max_documents: VALUES_MAX,
            max_total_scalar_bytes: TEXT_MIB_MAX << 20,
            max_recorded_anchor_bytes: TEXT_MIB_MAX << 20,
            max_depth: DEPTH_MAX,
            enforce_alias_anchor_ratio: false,
        },
        strict_booleans: true,
        leading_zero_numbers_as_strings: true,
        allow_numeric_underscores: false,
        lowercase_radix_prefixes_only: true,
        non_finite_float_policy: NonFiniteFloatPolicy::PassThrough,
        with_snippet: false,
    };
    let parsed = serde_saphyr::iter_from_str_with_options::<Spanned<Document>>(yaml, options);
    parsed.map(|parsed| {
        let mut document = Document::placed(parsed.map_err(|error| Fault::new(&error))?);
        restore_overflows(&mut document.value, &document.lines, yaml);
        Ok(document)
    })
}

/// For Kubernetes, a value like the commit `12e4567` is a text, because no number is that large. The parser reads infinity.
fn restore_overflows(value: &mut Value, lines: &Lines, yaml: &str) {
    let restore = |step: Option<&str>, value| {
        if let Some(lines) = step.and_then(|step| lines.inner.get(step)) {
            restore_overflows(value, lines, yaml);
        }
    };
    match value {
        Value::Mapping(fields) => fields.iter_mut().for_each(|(key, it)| restore(key.as_str(), it)),
        Value::Sequence(items) => {
            (0..).zip(items).for_each(|(at, it): (u32, _)| restore(Some(&at.to_string()), it));
        }
        Value::Number(number) if number.is_infinite() => {
            if let Some(text) = yaml.get(lines.bytes.clone()).filter(|it| it.contains(['e', 'E'])) {
                *value = text.into();
            }
        }
        _ => {}
    }
}

impl Fault {
    fn new(error: &serde_saphyr::Error) -> Fault {
        let at = error.location().unwrap_or(Location::UNKNOWN);
        let what = match error.budget_breach() {
            Some(BudgetBreach::Depth { .. }) => {
                format!("values are nested more than {DEPTH_MAX} levels deep")
            }
            Some(_) => format!(
                "the file has more than {VALUES_MAX} values or {TEXT_MIB_MAX} MiB of text, including all that its aliases repeat"
            ),
            None => {
                let position = format!(" at line {}, column {}", at.line(), at.column());
                error.render_with_formatter(&UserMessageFormatter).replacen(&position, "", 1)
            }
        };
        Fault { line: (at.line() as usize).max(1), what }
    }
}

impl Document {
    fn placed(Spanned { mut value, referenced, defined, .. }: Spanned<Document>) -> Document {
        let span = defined.span();
        let [start, length] =
            [span.byte_offset(), span.byte_len()].map(|it| it.unwrap_or(0) as usize);
        (value.lines.own, value.lines.bytes) = (referenced.line() as usize, start..start + length);
        value
    }

    pub(super) fn read<T: DeserializeOwned>(&self) -> Result<T, Fault> {
        serde_path_to_error::deserialize(&self.value).map_err(|error| {
            let mut path = Vec::from_iter(error.path());
            let lines = self.lines_at(path.iter().map(|step| match step {
                Segment::Seq { index } => index.to_string(),
                step => step.to_string(),
            }));
            let (mut line, mut what) = (lines.own, error.inner().to_string());
            let is_key = path.pop_if(|it| matches!(it, Segment::Unknown)).is_some();
            if let Some(found) = unquoted(&what) {
                let found = if is_key { "a key that is not a string" } else { found };
                what = format!("found {found}, expected a string: write it in quotes");
            } else if what.starts_with("unknown field") {
                line = lines.key.unwrap_or(line);
                path.pop_if(|it| what.starts_with(&format!("unknown field `{it}`")));
            }
            let field = String::from_iter(path.iter().map(|step| match step {
                Segment::Seq { .. } => step.to_string(),
                step => format!(".{step}"),
            }));
            let field = field.strip_prefix('.');
            Fault { line, what: field.map_or(what.clone(), |field| format!("{field}: {what}")) }
        })
    }

    /// Returns the line of a field, as in `spec.detectors[0].name`. If the field is not set, returns the line of the
    /// innermost field around it.
    pub(super) fn line_of(&self, field: &str) -> usize {
        let lines = self
            .lines_at(field.split(['.', '[']).map(|step| step.trim_end_matches(']').to_owned()));
        lines.key.unwrap_or(lines.own)
    }

    fn lines_at(&self, mut path: impl Iterator<Item = String>) -> &Lines {
        let mut lines = &self.lines;
        while let Some(inner) = path.next().and_then(|step| lines.inner.get(&step)) {
            lines = inner;
        }
        lines
    }
}

/// What an error has found, if it is a scalar in the place of a string.
fn unquoted(error: &str) -> Option<&'static str> {
    let found = error.strip_prefix("invalid type: ")?.strip_suffix(", expected a string")?;
    match found.split(' ').next()? {
        "unit" => Some("nothing"),
        "boolean" => Some("a boolean"),
        "integer" | "floating" => Some("a number"),
        _ => None,
    }
}

impl<'de> Deserialize<'de> for Document {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Document, D::Error> {
        deserializer.deserialize_any(DocumentVisitor)
    }
}

struct DocumentVisitor;

fn scalar<E>(value: impl Into<Value>) -> Result<Document, E> {
    Ok(Document { value: value.into(), lines: Lines::default() })
}

impl<'de> Visitor<'de> for DocumentVisitor {
    type Value = Document;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a mapping, a sequence, a text or a number of up to 64 bits")
    }

    fn visit_unit<E>(self) -> Result<Document, E> {
        scalar(Value::Null)
    }

    fn visit_bool<E>(self, value: bool) -> Result<Document, E> {
        scalar(value)
    }

    fn visit_i64<E>(self, value: i64) -> Result<Document, E> {
        scalar(value)
    }

    fn visit_u64<E>(self, value: u64) -> Result<Document, E> {
        scalar(value)
    }

    fn visit_f64<E>(self, value: f64) -> Result<Document, E> {
        scalar(value)
    }

    fn visit_str<E>(self, value: &str) -> Result<Document, E> {
        scalar(value)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Document, A::Error> {
        let (mut values, mut lines) = (Vec::new(), Lines::default());
        while let Some(item) = items.next_element::<Spanned<Document>>()? {
            let item = Document::placed(item);
            lines.inner.insert(values.len().to_string(), item.lines);
            values.push(item.value);
        }
        Ok(Document { value: Value::Sequence(values), lines })
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<Document, A::Error> {
        let (mut values, mut lines) = (Mapping::new(), Lines::default());
        while let Some((key, field)) = fields.next_entry::<Spanned<Document>, _>()? {
            let (Document { value: key, lines: of_key }, mut field) =
                (Document::placed(key), Document::placed(field));
            field.lines.key = Some(of_key.own);
            lines.inner.extend(key.as_str().map(|key| (key.to_owned(), field.lines)));
            values.insert(key, field.value);
        }
        Ok(Document { value: Value::Mapping(values), lines })
    }
}
