//! Prefixes of keys with expressions, as in `!{namespace:value}`. A prefix is parsed once, and evaluated for
//! each object.
//!
//! The operator accepts some prefixes that are refused here: prefixes with invalid patterns of times, prefixes
//! whose values would be too long, and prefixes with `.` or `..` between slashes.

use std::fmt;

use date_pattern::{DateTimeFormatter, Moment, PatternProblem};
use model::UnixMillis;

use super::id::{ObjectId, Seed};
use super::refused::ErrorOutputType;
use super::time::Zone;

/// AWS's maximum length of a prefix before its evaluation.
pub const PREFIX_CHARS_MAX: usize = 1_024;
/// AWS's maximum length of an evaluated prefix.
const VALUE_CHARS_MAX: usize = 512;

/// Appended to a prefix without a time, unless its expressions are partition keys.
const DEFAULT_TIME: &str = "!{timestamp:yyyy/MM/dd/HH/}";
const DEFAULT_ERROR_TIME: &str = "!{firehose:error-output-type}/!{timestamp:yyyy/MM/dd/HH/}";

/// A parsed prefix.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Template {
    parts: Vec<Part>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    Text(String),
    Time(DateTimeFormatter),
    RandomString,
    ErrorOutputType,
    Key { source: KeySource, name: String },
}

/// The source of partition keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeySource {
    /// The query of metadataExtraction.
    Query,
    /// The function or webhook of transform.
    Lambda,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("character {position}: {problem}")]
pub struct TemplateError {
    /// The position of the character, from 1.
    pub position: usize,
    pub problem: TemplateProblem,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TemplateProblem {
    #[error("the prefix is longer than {PREFIX_CHARS_MAX} characters; shorten it")]
    TooLong,
    #[error("more than {VALUE_CHARS_MAX} characters outside of expressions; shorten the prefix")]
    TextTooLong,
    #[error("the expression has no end; add a '}}'")]
    NoEnd,
    #[error(
        "!{{{inside}}} means nothing; use timestamp:FORMAT, firehose:random-string, \
         firehose:error-output-type, partitionKeyFromQuery:KEY or partitionKeyFromLambda:KEY"
    )]
    Unknown {
        /// The text between the braces.
        inside: String,
    },
    /// Many stores read this as another directory, and refuse the key.
    #[error("'.' or '..' is between slashes; remove it")]
    Dots,
    #[error("{0}")]
    Time(PatternProblem),
    #[error("error-output-type is for errorOutputPrefix; remove it")]
    ErrorOutputType,
    #[error("partition keys are not known of refused records; remove them")]
    PartitionKey,
    #[error("there are expressions but not !{{firehose:error-output-type}}; add it")]
    NoErrorOutputType,
}

/// The reason why a prefix has no value for an object.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    /// The record does not have the partition key, or the key is empty, which AWS forbids.
    #[error("partition key {name} from the {maker} is missing or empty")]
    NoPartitionKey { maker: KeySource, name: String },
    /// Object stores do not accept this character in a key.
    #[error("partition key {name} contains a control character")]
    ControlCharacter { name: String },
    /// Many stores read this as another directory, and refuse the key.
    #[error("prefix {prefix:?}: '.' or '..' is between slashes")]
    Dots { prefix: String },
    #[error("the evaluated prefix has more than {VALUE_CHARS_MAX} characters")]
    PrefixTooLong,
    #[error("the key has {bytes} bytes; at most 1024 are allowed")]
    KeyTooLong { bytes: usize },
}

impl fmt::Display for KeySource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            KeySource::Query => "query",
            KeySource::Lambda => "function",
        })
    }
}

/// The values for the expressions of a prefix.
#[derive(Clone, Copy, Debug)]
pub(super) struct Evaluation<'a> {
    pub(super) id: &'a ObjectId<'a>,
    pub(super) seed: Seed,
    pub(super) moment: &'a Moment,
    /// The type of refused records, if the object is about such records.
    pub(super) output: Option<ErrorOutputType>,
}

impl Template {
    /// Parses a prefix with any expressions.
    ///
    /// # Errors
    /// The first error, with its position and a solution.
    pub fn parse(text: &str) -> Result<Template, TemplateError> {
        Ok(Template { parts: parts(text)?.into_iter().map(|(_, part)| part).collect() })
    }

    /// Parses the prefix of objects. If the prefix contains no time, `yyyy/MM/dd/HH/` is appended. As in AWS, a
    /// prefix whose only expressions are partition keys remains as it is.
    ///
    /// # Errors
    /// See [`parse`](Template::parse). Expressions that are only for refused records are errors, too.
    pub fn of_objects(prefix: &str) -> Result<Template, TemplateError> {
        let parts = parts(prefix)?;
        let problem = TemplateProblem::ErrorOutputType;
        refuse(&parts, problem, |part| matches!(part, Part::ErrorOutputType))?;
        let has = |is_wanted: fn(&Part) -> bool| parts.iter().any(|(_, part)| is_wanted(part));
        let has_time = has(|part| matches!(part, Part::Time(_)));
        let has_only_keys = has(|part| matches!(part, Part::Key { .. }))
            && !has(|part| matches!(part, Part::Time(_) | Part::RandomString));
        Template::with(parts, if has_time || has_only_keys { "" } else { DEFAULT_TIME })
    }

    /// Parses the prefix of refused records. If the prefix has no expressions, the error type and the time are
    /// appended. `fallback` replaces a missing prefix. It is the prefix of objects if this has no expressions.
    ///
    /// # Errors
    /// See [`parse`](Template::parse). Expressions without a value for refused records are errors, too.
    pub fn of_errors(prefix: Option<&str>, fallback: &str) -> Result<Template, TemplateError> {
        let parts = parts(prefix.unwrap_or(fallback))?;
        let problem = TemplateProblem::PartitionKey;
        refuse(&parts, problem, |part| matches!(part, Part::Key { .. }))?;
        if parts.iter().all(|(_, part)| matches!(part, Part::Text(_))) {
            return Template::with(parts, DEFAULT_ERROR_TIME);
        }
        if !parts.iter().any(|(_, part)| matches!(part, Part::ErrorOutputType)) {
            return Err(TemplateError { position: 1, problem: TemplateProblem::NoErrorOutputType });
        }
        Template::with(parts, "")
    }

    /// Parses the prefix for the refused records of one table, whose expressions need not include the error type.
    ///
    /// # Errors
    /// See [`of_errors`](Template::of_errors).
    pub fn of_table_errors(prefix: &str) -> Result<Template, TemplateError> {
        match Template::of_errors(Some(prefix), "") {
            Err(TemplateError { problem: TemplateProblem::NoErrorOutputType, .. }) => {
                Template::parse(prefix)
            }
            parsed => parsed,
        }
    }

    fn with(before: Vec<(usize, Part)>, after: &str) -> Result<Template, TemplateError> {
        let parts = before.into_iter().chain(parts(after)?).map(|(_, part)| part).collect();
        Ok(Template { parts })
    }

    #[must_use]
    pub fn has_expressions(&self) -> bool {
        self.parts.iter().any(|part| !matches!(part, Part::Text(_)))
    }

    /// Returns the partition keys that the prefix uses.
    pub fn partition_keys(&self) -> impl Iterator<Item = (KeySource, &str)> {
        self.parts.iter().filter_map(|part| match part {
            Part::Key { source, name } => Some((*source, name.as_str())),
            _ => None,
        })
    }

    /// Returns the prefix of an object whose oldest record arrived at `arrival`. `output` is the type of refused
    /// records.
    ///
    /// # Errors
    /// There is no valid key for these records, so they have to be refused.
    pub fn evaluate(
        &self,
        id: &ObjectId<'_>,
        arrival: UnixMillis,
        zone: &Zone,
        output: Option<ErrorOutputType>,
    ) -> Result<String, KeyError> {
        let purpose = output.map_or("", ErrorOutputType::name);
        let moment = zone.moment(arrival);
        self.value(&Evaluation { id, seed: Seed::of(id, purpose), moment: &moment, output })
    }

    pub(super) fn value(&self, of: &Evaluation<'_>) -> Result<String, KeyError> {
        let mut prefix = String::new();
        let mut random_strings = 0;
        for part in &self.parts {
            match part {
                Part::Text(text) => prefix.push_str(text),
                Part::Time(pattern) => pattern.write(of.moment, &mut prefix),
                Part::RandomString => {
                    prefix.push_str(&of.seed.random_string(random_strings));
                    random_strings += 1;
                }
                Part::ErrorOutputType => {
                    prefix.push_str(of.output.map_or("", ErrorOutputType::name));
                }
                Part::Key { source, name } => prefix.push_str(partition_key(of.id, *source, name)?),
            }
            if prefix.chars().nth(VALUE_CHARS_MAX).is_some() {
                return Err(KeyError::PrefixTooLong);
            }
        }
        if prefix.split('/').any(is_dots) {
            return Err(KeyError::Dots { prefix });
        }
        Ok(prefix)
    }
}

/// Splits a prefix into its parts. Each part has the position of its first character, from 1.
fn parts(text: &str) -> Result<Vec<(usize, Part)>, TemplateError> {
    if text.chars().nth(PREFIX_CHARS_MAX).is_some() {
        let problem = TemplateProblem::TooLong;
        return Err(TemplateError { position: PREFIX_CHARS_MAX + 1, problem });
    }
    let mut parts = Vec::new();
    let mut position = 1;
    let mut rest = text;
    while let Some((before, after)) = rest.split_once("!{") {
        push_text(&mut parts, position, before)?;
        position += before.chars().count();
        // Expressions cannot be nested.
        let end = after.find('}').filter(|end| !after[..*end].contains("!{"));
        let Some(end) = end else {
            return Err(TemplateError { position, problem: TemplateProblem::NoEnd });
        };
        let part = expression(&after[..end])
            .map_err(|(offset, problem)| TemplateError { position: position + offset, problem })?;
        parts.push((position, part));
        position += "!{}".len() + after[..end].chars().count();
        rest = &after[end + 1..];
    }
    push_text(&mut parts, position, rest)?;
    let text_chars = |(_, part): &(usize, Part)| match part {
        Part::Text(text) => text.chars().count(),
        _ => 0,
    };
    if VALUE_CHARS_MAX < parts.iter().map(text_chars).sum::<usize>() {
        return Err(TemplateError { position: 1, problem: TemplateProblem::TextTooLong });
    }
    Ok(parts)
}

fn push_text(
    parts: &mut Vec<(usize, Part)>,
    position: usize,
    text: &str,
) -> Result<(), TemplateError> {
    if text.is_empty() {
        return Ok(());
    }
    // The first and the last segment are not checked, because adjacent expressions may complete them.
    let mut whole: Vec<&str> = text.split('/').collect();
    whole.pop();
    let skipped = usize::from(!parts.is_empty()).min(whole.len());
    if whole[skipped..].iter().any(|part| is_dots(part)) {
        return Err(TemplateError { position, problem: TemplateProblem::Dots });
    }
    parts.push((position, Part::Text(text.to_owned())));
    Ok(())
}

fn is_dots(part: &str) -> bool {
    matches!(part, "." | "..")
}

/// Returns an error for the first part that `is_wrong`.
fn refuse(
    parts: &[(usize, Part)],
    problem: TemplateProblem,
    is_wrong: impl Fn(&Part) -> bool,
) -> Result<(), TemplateError> {
    match parts.iter().find(|(_, part)| is_wrong(part)) {
        Some((position, _)) => Err(TemplateError { position: *position, problem }),
        None => Ok(()),
    }
}

/// Parses the text between the braces. The position of an error is counted from the `!`.
fn expression(inside: &str) -> Result<Part, (usize, TemplateProblem)> {
    let (namespace, value) = inside.split_once(':').unwrap_or((inside, ""));
    let key = |source| Part::Key { source, name: value.to_owned() };
    match (namespace, value) {
        ("firehose", "random-string") => Ok(Part::RandomString),
        ("firehose", "error-output-type") => Ok(Part::ErrorOutputType),
        ("timestamp", pattern) if !pattern.is_empty() => {
            match DateTimeFormatter::parse_strictly(pattern) {
                Ok(pattern) => Ok(Part::Time(pattern)),
                Err(error) => {
                    let offset = "!{timestamp:".len() + error.position;
                    Err((offset, TemplateProblem::Time(error.problem)))
                }
            }
        }
        ("partitionKeyFromQuery", name) if !name.is_empty() => Ok(key(KeySource::Query)),
        ("partitionKeyFromLambda", name) if !name.is_empty() => Ok(key(KeySource::Lambda)),
        _ => Err((0, TemplateProblem::Unknown { inside: inside.to_owned() })),
    }
}

/// Returns a partition key, if it is valid in a prefix.
fn partition_key<'a>(
    id: &ObjectId<'a>,
    source: KeySource,
    name: &str,
) -> Result<&'a str, KeyError> {
    let keys = match source {
        KeySource::Query => &id.keys.from_query,
        KeySource::Lambda => &id.keys.from_lambda,
    };
    let Some(value) = keys.get(name).filter(|value| !value.is_empty()) else {
        return Err(KeyError::NoPartitionKey { maker: source, name: name.to_owned() });
    };
    if value.chars().nth(VALUE_CHARS_MAX).is_some() {
        return Err(KeyError::PrefixTooLong);
    }
    if value.chars().any(char::is_control) {
        return Err(KeyError::ControlCharacter { name: name.to_owned() });
    }
    Ok(value)
}

#[cfg(test)]
mod tests;
