//! The options of tables and of `SET`. Each has its effect, is refused, or is noted because it cannot change a result.

use super::avro::schema_of;
use crate::error::SqlError;
use crate::expression::Fault;
use crate::expression::flink::calendar::find_zone;
use crate::flink_format::FormatOptions;
use crate::output::OutputFormat;
use crate::sql::TableOption;
use crate::sql::flink::{Script, Table};
use crate::zone::Zone;

/// A shard without records for this long does not hold back the others.
const IDLE_MILLIS: i64 = 5_000;

/// The options of the connectors for clients of AWS and for tuning. Flink does not check their names either.
const PREFIXES_WITHOUT_EFFECT: [&str; 4] = ["aws.", "scan.", "source.", "sink."];
/// Options of the formats for types that are not supported, or for the choice of a parser.
const KEYS_WITHOUT_EFFECT: [&str; 7] = [
    "avro.codec",
    "avro.timestamp_mapping.legacy",
    "json.map-null-key.mode",
    "json.map-null-key.literal",
    "json.decode.json-parser.enabled",
    "property-version",
    "raw.endianness",
];

/// Settings that change results in Flink, with the values that they have here.
const FIXED_SETTINGS: [(&str, &[&str]); 6] = [
    ("execution.runtime-mode", &["streaming"]),
    ("table.exec.legacy-cast-behaviour", &["disabled"]),
    ("table.exec.emit.early-fire.enabled", &["false"]),
    ("table.exec.emit.late-fire.enabled", &["false"]),
    ("table.exec.emit.allow-lateness", &["0", "0 ms", "0 s"]),
    ("table.sql-dialect", &["default"]),
];

/// The settings for all tables.
#[derive(Clone)]
pub(super) struct Settings {
    pub(super) idle_millis: i64,
    pub(super) silence_millis: Option<i64>,
    /// True to cut and pad the texts of results to the lengths of their columns.
    pub(super) fits_texts: bool,
    pub(super) ttl_millis: Option<i64>,
    /// `None` for UTC.
    pub(super) zone: Option<Zone>,
}

/// The options after `WITH`.
pub(super) struct TableOptions<'a> {
    pub(super) connector: Option<&'a TableOption>,
    /// The name or the ARN of the stream.
    pub(super) stream: &'a str,
    pub(super) delivery_stream: Option<&'a str>,
    pub(super) from_oldest: bool,
    pub(super) idle_millis: Option<i64>,
    pub(super) format: OutputFormat,
    /// True for `debezium-json`.
    pub(super) is_changelog: bool,
    pub(super) of_format: FormatOptions,
    /// Stands between the values of a partition key.
    pub(super) key_delimiter: &'a str,
    /// True if all records have the same partition key.
    pub(super) has_fixed_key: bool,
}

impl Settings {
    pub(super) fn new(script: &Script, notes: &mut Vec<String>) -> Result<Settings, SqlError> {
        let mut settings = Settings {
            idle_millis: IDLE_MILLIS,
            silence_millis: None,
            fits_texts: false,
            ttl_millis: None,
            zone: None,
        };
        let mut ignored = Vec::new();
        for option in &script.settings {
            match option.key.as_str() {
                "table.exec.source.idle-timeout" => settings.idle_millis = millis(option)?,
                "table.local-time-zone" => settings.zone = zone(option)?,
                "table.exec.state.ttl" => {
                    settings.ttl_millis = Some(millis(option)?).filter(|millis| 0 < *millis)
                }
                "leat.watermark.follow-clock-after" => {
                    settings.silence_millis = Some(millis(option)?).filter(|millis| 0 < *millis);
                }
                "table.exec.sink.type-length-enforcer" => {
                    settings.fits_texts = choice(option, &["IGNORE", "TRIM_PAD"])? == 1;
                }
                key if key.starts_with("leat.") => return Err(unknown(option)),
                key => match FIXED_SETTINGS.iter().find(|(known, _)| *known == key) {
                    Some((_, values)) => drop(choice(option, values)?),
                    None => ignored.push(key),
                },
            }
        }
        notes.extend(note("SET", &ignored));
        Ok(settings)
    }
}

impl<'a> TableOptions<'a> {
    pub(super) fn new(table: &'a Table, notes: &mut Vec<String>) -> Result<Self, SqlError> {
        let mut options = TableOptions {
            connector: None,
            stream: "",
            delivery_stream: None,
            from_oldest: false,
            idle_millis: None,
            format: OutputFormat::Json,
            is_changelog: false,
            of_format: FormatOptions::default(),
            key_delimiter: "|",
            has_fixed_key: false,
        };
        let mut ignored = Vec::new();
        // The format decides which of the others count.
        let is_format = |option: &&TableOption| ["format", "value.format"].contains(&&*option.key);
        let (formats, others): (Vec<_>, Vec<_>) = table.options.iter().partition(is_format);
        for option in formats {
            let chosen = choice(option, &["json", "csv", "debezium-json", "raw", "avro"])?;
            options.format = if chosen == 1 { OutputFormat::Csv } else { OutputFormat::Json };
            (options.is_changelog, options.of_format.is_raw) = (chosen == 2, chosen == 3);
            options.of_format.avro = (chosen == 4).then(|| schema_of(table)).transpose()?;
        }
        let has_connector = others.iter().any(|option| option.key == "connector");
        let own_prefix = match options.format {
            _ if options.of_format.is_raw => "raw.",
            _ if options.of_format.avro.is_some() => "avro.",
            OutputFormat::Json => "json.",
            OutputFormat::Csv => "csv.",
        };
        for option in others {
            let key = option.key.strip_prefix("value.").unwrap_or(&option.key);
            let key = key.strip_prefix("debezium-").filter(|_| options.is_changelog).unwrap_or(key);
            // Without a connector, the output in the resource chooses the format.
            let is_own = key.starts_with(own_prefix) || !has_connector;
            let mut unused = FormatOptions::default();
            let of_format = if is_own { &mut options.of_format } else { &mut unused };
            let is_of_format = set_format_option(of_format, key, option)?;
            if is_of_format && is_own || options.set(option)? {
                continue;
            }
            let has_prefix = PREFIXES_WITHOUT_EFFECT.iter().any(|prefix| key.starts_with(prefix));
            if !is_of_format && !has_prefix && !KEYS_WITHOUT_EFFECT.contains(&key) {
                // The error for another connector says more.
                if table
                    .options
                    .iter()
                    .all(|it| it.key != "connector" || is_known_connector(&it.value))
                {
                    return Err(unknown(option));
                }
            }
            ignored.push(option.key.as_str());
        }
        notes.extend(note(&format!("the table {}", table.name.text), &ignored));
        Ok(options)
    }

    /// Returns false if the option is none of the connectors' that have an effect.
    fn set(&mut self, option: &'a TableOption) -> Result<bool, SqlError> {
        match option.key.as_str() {
            "connector" => self.connector = Some(option),
            "stream" | "stream.arn" => self.stream = &option.value,
            "delivery-stream" => self.delivery_stream = Some(&option.value),
            "scan.stream.initpos" | "source.init.position" => {
                self.from_oldest = choice(option, &["LATEST", "TRIM_HORIZON"])? == 1;
            }
            // The old consumer's word for off.
            "scan.shard.idle.interval" if option.value == "-1" => self.idle_millis = Some(0),
            "scan.watermark.idle-timeout" | "scan.shard.idle.interval" => {
                self.idle_millis = Some(millis(option)?);
            }
            "sink.partitioner" => self.has_fixed_key = choice(option, &["random", "fixed"])? == 1,
            "sink.partitioner-field-delimiter" => self.key_delimiter = &option.value,
            _ => return Ok(false),
        }
        Ok(true)
    }
}

fn is_known_connector(name: &str) -> bool {
    name.starts_with("kinesis") || name == "firehose"
}

/// Returns false if the key is none of the formats' that have an effect.
fn set_format_option(
    options: &mut FormatOptions,
    key: &str,
    option: &TableOption,
) -> Result<bool, SqlError> {
    let flag = || Ok::<_, SqlError>(choice(option, &["false", "true"])? == 1);
    match key {
        "json.ignore-parse-errors" | "csv.ignore-parse-errors" => options.ignores_errors = flag()?,
        "json.fail-on-missing-field" => options.needs_all_members = flag()?,
        "json.timestamp-format.standard" => {
            options.has_iso_times = choice(option, &["SQL", "ISO-8601"])? == 1;
        }
        "json.encode.decimal-as-plain-number" => options.has_exponents = Some(!flag()?),
        "json.encode.ignore-null-fields" => options.omits_nulls = flag()?,
        "csv.field-delimiter" => options.csv.column_delimiter = delimiter(option)?,
        "csv.quote-character" => options.csv.quote = Some(character(option)?),
        "csv.disable-quote-character" if flag()? => options.csv.quote = None,
        "csv.disable-quote-character" => {}
        "csv.escape-character" => options.csv.escape = Some(character(option)?),
        "csv.allow-comments" => options.csv.has_comments = flag()?,
        "csv.array-element-delimiter" => options.member_delimiter = character(option)?.to_string(),
        "csv.null-literal" => options.null_literal = Some(option.value.clone()),
        "csv.write-bigdecimal-in-scientific-notation" => options.has_exponents = Some(flag()?),
        "avro.encoding" => drop(choice(option, &["binary"])?),
        "raw.charset" => drop(choice(option, &["UTF-8"])?),
        _ => return Ok(false),
    }
    if options.ignores_errors && options.needs_all_members {
        let message = "json.fail-on-missing-field and json.ignore-parse-errors cannot both be true";
        return Err(SqlError::new(message).at(option.span));
    }
    Ok(true)
}

fn note(owner: &str, keys: &[&str]) -> Option<String> {
    let verb = if keys.len() == 1 { "has" } else { "have" };
    (!keys.is_empty()).then(|| format!("{owner}: {} {verb} no effect in Leat", keys.join(", ")))
}

fn unknown(option: &TableOption) -> SqlError {
    SqlError::new(format!("there is no option {}", option.key))
        .at(option.span)
        .hint("Correct its name, or remove it. The documentation of Flink SQL lists the options")
}

/// The position of the option's value among these, in any case.
fn choice(option: &TableOption, values: &[&str]) -> Result<usize, SqlError> {
    values.iter().position(|it| it.eq_ignore_ascii_case(option.value.trim())).ok_or_else(|| {
        SqlError::new(format!("{} = '{}' is not supported", option.key, option.value))
            .at(option.span)
            .hint(format!("Write {}", values.join(" or ")))
    })
}

fn zone(option: &TableOption) -> Result<Option<Zone>, SqlError> {
    if choice(option, &["UTC", "GMT", "default"]).is_ok() {
        return Ok(None);
    }
    let refuse = |Fault(why)| SqlError::new(format!("{}: {why}", option.key)).at(option.span);
    find_zone(option.value.trim()).map(Some).map_err(refuse)
}

fn character(option: &TableOption) -> Result<char, SqlError> {
    let refuse = |_| SqlError::new(format!("{} needs one character", option.key)).at(option.span);
    option.value.parse().map_err(refuse)
}

/// A delimiter can be written as in Java: `\t` or `\u0001`.
fn delimiter(option: &TableOption) -> Result<String, SqlError> {
    let unescaped = serde_json::from_str(&format!("\"{}\"", option.value));
    let text = unescaped.unwrap_or_else(|_| option.value.clone());
    if text.is_empty() { character(option).map(String::from) } else { Ok(text) }
}

/// Reads a duration such as `5 s`.
fn millis(option: &TableOption) -> Result<i64, SqlError> {
    let text = option.value.trim();
    let digits = text.bytes().take_while(u8::is_ascii_digit).count();
    let (number, unit) = text.split_at(digits);
    let factor = match unit.trim().to_lowercase().as_str() {
        "ms" | "milli" | "millis" | "millisecond" | "milliseconds" | "" => 1,
        "s" | "sec" | "secs" | "second" | "seconds" => 1_000,
        "m" | "min" | "minute" | "minutes" => 60_000,
        "h" | "hour" | "hours" => 3_600_000,
        "d" | "day" | "days" => 86_400_000,
        _ => 0,
    };
    let millis = number.parse::<i64>().ok().and_then(|number| number.checked_mul(factor));
    millis.filter(|_| factor != 0).ok_or_else(|| {
        SqlError::new(format!("{} needs a duration, such as '5 s'", option.key)).at(option.span)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_have_units() {
        let millis = |value: &str| {
            let span = sqlparser::tokenizer::Span::empty();
            super::millis(&TableOption { key: "k".into(), value: value.into(), span }).ok()
        };
        let found = ["5 s", "500ms", "2 min", "7", "1 h", "", "5 x", "s"].map(millis);
        let want =
            [Some(5_000), Some(500), Some(120_000), Some(7), Some(3_600_000), None, None, None];
        assert_eq!(found, want);
    }
}
