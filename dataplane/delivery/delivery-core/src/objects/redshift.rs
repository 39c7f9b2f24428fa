//! Redshift's COPY: the statement, and the manifest that lists the objects to load.
//!
//! Names are quoted and texts are escaped here. The options of the resource are added to the statement
//! unchanged, so options are refused if they could end the statement or begin another one.

use std::fmt;

use resource_rules::delivery::{CopySettings, RedshiftSettings};
use resources::delivery_stream::ObjectCompression;
use serde::Serialize;

/// Redshift's maximum number of columns in a table.
const COLUMNS_MAX: usize = 1_600;
/// Redshift's maximum length of names.
const NAME_BYTES_MAX: usize = 127;
/// The parts are the database, the schema and the table.
const NAME_PARTS_MAX: usize = 3;

/// The credentials that Redshift uses for the bucket.
#[derive(Clone, Copy)]
pub enum CopyCredentials<'a> {
    /// A role of the cluster, or `default`.
    IamRole(&'a str),
    AccessKey {
        id: &'a str,
        secret: &'a str,
        /// The token of a temporary key.
        session_token: Option<&'a str>,
    },
    /// The options contain the credentials, or none are needed.
    InOptions,
}

impl fmt::Debug for CopyCredentials<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            CopyCredentials::IamRole(role) => f.debug_tuple("IamRole").field(role).finish(),
            CopyCredentials::AccessKey { id, .. } => {
                f.debug_struct("AccessKey").field("id", id).finish_non_exhaustive()
            }
            CopyCredentials::InOptions => f.write_str("InOptions"),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CopyError {
    #[error("dataTableName: {0}")]
    Table(NameProblem),
    #[error("dataTableColumns: {0}")]
    Columns(NameProblem),
    #[error("copyOptions: {0}")]
    Options(OptionsProblem),
    #[error("COPY does not read s3.compression; set UNCOMPRESSED, GZIP or ZSTD")]
    Compression,
    /// The text has characters that cannot be quoted reliably.
    #[error("{what} contains a backslash or a control character")]
    Text { what: &'static str },
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NameProblem {
    #[error(
        "{0:?} is not a valid name; use double quotes for names with characters other than \
         letters, digits and _"
    )]
    NotAName(String),
    #[error("a double quote is not closed; add one")]
    UnclosedQuote,
    #[error("{0:?} is longer than {NAME_BYTES_MAX} bytes; shorten it")]
    TooLong(String),
    #[error("more than three names separated by dots; write schema.table")]
    TooManyParts,
    #[error("more than {COLUMNS_MAX} columns; list fewer")]
    TooManyColumns,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OptionsProblem {
    /// The rest would begin another statement.
    #[error("a ';' is before the end; remove the text after it")]
    Semicolon,
    /// A comment would hide the rest of the statement.
    #[error("'--' or '/*' begins a comment; remove it")]
    Comment,
    #[error("a quote is not closed; add one")]
    UnclosedQuote,
    /// The character begins a text in dollar signs, or is not used by COPY.
    #[error("'{0}' is outside of quotes; put it into single quotes")]
    Character(char),
    /// The end of the text would depend on the release of Redshift.
    #[error("a backslash is before a quote; write the quote twice instead")]
    Backslash,
    #[error("{0} is not the compression of the objects; set s3.compression to it, or remove it")]
    Compression(&'static str),
}

/// Returns the statement that loads the objects in the manifest at `manifest_key`, without a semicolon.
///
/// # Errors
/// The configuration does not result in a valid COPY statement.
pub fn copy_command(
    redshift: &RedshiftSettings,
    manifest_key: &str,
    credentials: CopyCredentials<'_>,
) -> Result<String, CopyError> {
    let CopySettings { table, columns, options, region } = &redshift.copy;
    let table = names(table, '.').map_err(CopyError::Table)?;
    if NAME_PARTS_MAX < table.len() {
        return Err(CopyError::Table(NameProblem::TooManyParts));
    }
    let mut command = format!("COPY {}", table.join("."));
    if let Some(columns) = columns {
        let columns = names(columns, ',').map_err(CopyError::Columns)?;
        command.push_str(&format!(" ({})", columns.join(", ")));
    }
    let url = format!("s3://{}/{manifest_key}", redshift.bucket.name);
    command.push_str(&format!(" FROM {}", text("the key of the manifest", &url)?));
    push_credentials(credentials, &mut command)?;
    let options = Options::parse(options).map_err(CopyError::Options)?;
    push_compression(redshift.layout.compression, &options, &mut command)?;
    if let Some(region) = region
        && !options.has("REGION")
    {
        command.push_str(&format!(" REGION {}", text("the region", region)?));
    }
    if !options.has("MANIFEST") {
        command.push_str(" MANIFEST");
    }
    if !options.text.is_empty() {
        command.push_str(&format!(" {}", options.text));
    }
    Ok(command)
}

fn push_credentials(
    credentials: CopyCredentials<'_>,
    command: &mut String,
) -> Result<(), CopyError> {
    match credentials {
        CopyCredentials::IamRole("default") => command.push_str(" IAM_ROLE default"),
        CopyCredentials::IamRole(role) => {
            command.push_str(&format!(" IAM_ROLE {}", text("the role", role)?));
        }
        CopyCredentials::AccessKey { id, secret, session_token } => {
            let id = text("the access key id", id)?;
            let secret = text("the secret access key", secret)?;
            command.push_str(&format!(" ACCESS_KEY_ID {id} SECRET_ACCESS_KEY {secret}"));
            if let Some(token) = session_token {
                command.push_str(&format!(" SESSION_TOKEN {}", text("the session token", token)?));
            }
        }
        CopyCredentials::InOptions => {}
    }
    Ok(())
}

/// Adds the compression, unless the options contain it. Options with another compression are refused.
fn push_compression(
    compression: ObjectCompression,
    options: &Options<'_>,
    command: &mut String,
) -> Result<(), CopyError> {
    let wanted = match compression {
        ObjectCompression::Uncompressed => None,
        ObjectCompression::Gzip => Some("GZIP"),
        ObjectCompression::Zstd => Some("ZSTD"),
        _ => return Err(CopyError::Compression),
    };
    for word in ["GZIP", "ZSTD", "BZIP2", "LZOP"] {
        if options.has(word) && wanted != Some(word) {
            return Err(CopyError::Options(OptionsProblem::Compression(word)));
        }
    }
    if let Some(word) = wanted.filter(|word| !options.has(word)) {
        command.push_str(&format!(" {word}"));
    }
    Ok(())
}

/// True when the options of COPY contain credentials for the bucket.
#[must_use]
pub fn grants_access(copy_options: &str) -> bool {
    let words = ["IAM_ROLE", "CREDENTIALS", "ACCESS_KEY_ID"];
    Options::parse(copy_options).is_ok_and(|options| words.iter().any(|word| options.has(word)))
}

/// Returns a text in single quotes. The meaning of a backslash depends on the release of Redshift, so texts with
/// a backslash are refused.
fn text(what: &'static str, text: &str) -> Result<String, CopyError> {
    if text.chars().any(|char| char == '\\' || char.is_control()) {
        return Err(CopyError::Text { what });
    }
    Ok(format!("'{}'", text.replace('\'', "''")))
}

/// Returns the names of a list in double quotes. As in SQL, a name without quotes is converted to lower case.
fn names(list: &str, separator: char) -> Result<Vec<String>, NameProblem> {
    let mut names = Vec::new();
    let mut rest = list;
    loop {
        let (name, after) = name(rest.trim_start(), separator)?;
        if NAME_BYTES_MAX < name.len() {
            return Err(NameProblem::TooLong(name));
        }
        if names.len() == COLUMNS_MAX {
            return Err(NameProblem::TooManyColumns);
        }
        names.push(format!("\"{}\"", name.replace('"', "\"\"")));
        match after {
            Some(after) => rest = after,
            None => return Ok(names),
        }
    }
}

/// Returns the first name of a list, and the rest of the list after the separator.
fn name(list: &str, separator: char) -> Result<(String, Option<&str>), NameProblem> {
    let Some(mut rest) = list.strip_prefix('"') else {
        let (name, after) = match list.split_once(separator) {
            Some((name, after)) => (name.trim_end(), Some(after)),
            None => (list.trim_end(), None),
        };
        let is_inner = |char: char| char.is_alphanumeric() || matches!(char, '_' | '$');
        let begins = name.starts_with(|char: char| char.is_alphabetic() || char == '_');
        if !begins || !name.chars().all(is_inner) {
            return Err(NameProblem::NotAName(name.to_owned()));
        }
        return Ok((name.to_ascii_lowercase(), after));
    };
    let mut name = String::new();
    let after = loop {
        let (part, after) = rest.split_once('"').ok_or(NameProblem::UnclosedQuote)?;
        name.push_str(part);
        match after.strip_prefix('"') {
            Some(after) => {
                name.push('"');
                rest = after;
            }
            None => break after.trim_start(),
        }
    };
    if name.is_empty() || name.chars().any(char::is_control) {
        return Err(NameProblem::NotAName(name));
    }
    match after.strip_prefix(separator) {
        Some(after) => Ok((name, Some(after))),
        None if after.is_empty() => Ok((name, None)),
        None => Err(NameProblem::NotAName(after.to_owned())),
    }
}

/// The options of COPY. `words` contains the words outside of quotes, in upper case.
struct Options<'a> {
    text: &'a str,
    words: Vec<String>,
}

impl<'a> Options<'a> {
    fn parse(text: &'a str) -> Result<Options<'a>, OptionsProblem> {
        let text = text.trim().trim_end_matches(|char: char| char == ';' || char.is_whitespace());
        let mut words = Vec::new();
        let mut rest = text;
        while let Some(first) = rest.chars().next() {
            rest = match first {
                '\'' | '"' => after_quoted(&rest[1..], first)?,
                ';' => return Err(OptionsProblem::Semicolon),
                '-' if rest.starts_with("--") => return Err(OptionsProblem::Comment),
                '/' if rest.starts_with("/*") => return Err(OptionsProblem::Comment),
                '_' | 'a'..='z' | 'A'..='Z' | '0'..='9' => {
                    let is_outside = |char: char| !char.is_ascii_alphanumeric() && char != '_';
                    let end = rest.find(is_outside).unwrap_or(rest.len());
                    words.push(rest[..end].to_ascii_uppercase());
                    &rest[end..]
                }
                // These characters occur in column lists, numbers and region names.
                '(' | ')' | ',' | '.' | '=' | '-' | '+' | '/' | ':' => &rest[1..],
                space if space.is_ascii_whitespace() => &rest[1..],
                other => return Err(OptionsProblem::Character(other)),
            };
        }
        Ok(Options { text, words })
    }

    fn has(&self, word: &str) -> bool {
        self.words.iter().any(|own| own == word)
    }
}

/// Returns the rest after the closing quote. Two quotes are an escaped quote.
fn after_quoted(text: &str, quote: char) -> Result<&str, OptionsProblem> {
    let mut rest = text;
    loop {
        let (inside, after) = rest.split_once(quote).ok_or(OptionsProblem::UnclosedQuote)?;
        let backslashes = inside.chars().rev().take_while(|char| *char == '\\').count();
        if backslashes % 2 == 1 {
            return Err(OptionsProblem::Backslash);
        }
        match after.strip_prefix(quote) {
            Some(after) => rest = after,
            None => return Ok(after),
        }
    }
}

#[derive(Serialize)]
struct Manifest {
    entries: Vec<ManifestEntry>,
}

#[derive(Serialize)]
struct ManifestEntry {
    url: String,
    mandatory: bool,
}

/// Returns the manifest of objects in a bucket. The load fails if one of these objects is missing.
#[must_use]
pub fn manifest<'a>(bucket: &str, keys: impl IntoIterator<Item = &'a str>) -> Vec<u8> {
    let entry = |key: &str| ManifestEntry { url: format!("s3://{bucket}/{key}"), mandatory: true };
    let manifest = Manifest { entries: keys.into_iter().map(entry).collect() };
    serde_json::to_vec(&manifest).expect("texts are JSON")
}

#[cfg(test)]
mod tests;
