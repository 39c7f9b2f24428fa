//! The keys of objects. A key is the evaluated prefix, followed by
//! `<stream>-<version>-<yyyy>-<MM>-<dd>-<HH>-<mm>-<ss>-<uuid><extension>`.

use conversion_settings::FileFormat;
use date_pattern::Moment;
use model::UnixMillis;
use resource_rules::delivery::{ObjectLayout, TableErrorPrefix};
use resources::delivery_stream::ObjectCompression;

use super::id::{ObjectId, Seed};
use super::refused::ErrorOutputType;
use super::template::{Evaluation, KeyError, Template, TemplateError};
use super::time::{Zone, local_time};

/// The maximum length of keys in S3, Google Cloud Storage and Azure.
pub const KEY_BYTES_MAX: usize = 1_024;

/// Names the objects of one version of a delivery stream in one bucket.
#[derive(Clone, Debug)]
pub struct Naming {
    stream: String,
    /// The current version. If an earlier version began a window, the names of its objects contain that version.
    version: u64,
    zone: Zone,
    /// The prefix if it has no expressions, otherwise an empty text. The keys of manifests begin with it.
    plain_prefix: String,
    folder: String,
    prefix: Template,
    error_prefix: Template,
    extension: String,
    compression: ObjectCompression,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NamingError {
    #[error("invalid prefix")]
    Prefix(#[source] TemplateError),
    #[error("invalid errorOutputPrefix")]
    ErrorOutputPrefix(#[source] TemplateError),
    #[error("errorOutputPrefix is required where prefix has expressions; set it")]
    NoErrorOutputPrefix,
    #[error("customTimeZone {name} is unknown; use a name such as Europe/Berlin")]
    UnknownTimeZone { name: String },
}

impl Naming {
    /// `stream` is the name of the delivery stream, `version` is the number of its configuration from 1, and
    /// `format` is the format of column files.
    ///
    /// # Errors
    /// The configuration is invalid.
    pub fn new(
        stream: &str,
        version: u64,
        layout: &ObjectLayout,
        format: Option<&FileFormat>,
    ) -> Result<Naming, NamingError> {
        let ObjectLayout { prefix, time_zone, file_extension, compression, .. } = layout;
        let error_output_prefix = layout.error_output_prefix.as_deref();
        let has_expressions =
            Template::parse(prefix).map_err(NamingError::Prefix)?.has_expressions();
        if has_expressions && error_output_prefix.is_none() {
            return Err(NamingError::NoErrorOutputPrefix);
        }
        let plain_prefix = if has_expressions { "" } else { prefix };
        let zone = Zone::named(time_zone)
            .ok_or_else(|| NamingError::UnknownTimeZone { name: time_zone.clone() })?;
        let extension = format.map_or(compression_extension(*compression), FileFormat::extension);
        Ok(Naming {
            stream: stream.to_owned(),
            version,
            zone,
            plain_prefix: plain_prefix.to_owned(),
            folder: folder(prefix).to_owned(),
            prefix: Template::of_objects(prefix).map_err(NamingError::Prefix)?,
            error_prefix: Template::of_errors(error_output_prefix, plain_prefix)
                .map_err(NamingError::ErrorOutputPrefix)?,
            extension: file_extension.as_deref().unwrap_or(extension).to_owned(),
            compression: *compression,
        })
    }

    /// Returns the key of an object whose oldest record arrived at `arrival`.
    ///
    /// # Errors
    /// There is no valid key for these records, so they have to be refused.
    pub fn key(&self, id: &ObjectId<'_>, arrival: UnixMillis) -> Result<String, KeyError> {
        self.records_key(id, arrival, "")
    }

    /// Returns the key of an object with copies of source records. This key differs from the key of the
    /// processed records, which may be in the same folder.
    ///
    /// # Errors
    /// There is no valid key for these records.
    pub fn copies_key(&self, id: &ObjectId<'_>, arrival: UnixMillis) -> Result<String, KeyError> {
        self.records_key(id, arrival, "copies")
    }

    fn records_key(
        &self,
        id: &ObjectId<'_>,
        arrival: UnixMillis,
        purpose: &str,
    ) -> Result<String, KeyError> {
        let moment = self.zone.moment(arrival);
        let seed = Seed::of(id, purpose);
        let prefix = self.prefix.value(&Evaluation { id, seed, moment: &moment, output: None })?;
        self.complete(prefix, id.version, &moment, seed, &self.extension)
    }

    /// Returns the key of an object with documents about refused records. The oldest of these records arrived at
    /// `arrival`.
    ///
    /// # Errors
    /// There is no valid key for these records.
    pub fn error_key(
        &self,
        id: &ObjectId<'_>,
        arrival: UnixMillis,
        output: ErrorOutputType,
        table: Option<&TableErrorPrefix>,
    ) -> Result<String, KeyError> {
        let moment = self.zone.moment(arrival);
        let (template, purpose, below) = match table {
            None => (None, "", ""),
            Some(TableErrorPrefix::Appended(text)) => (None, "", text.as_str()),
            // Two prefixes can have the same value, so each gets its own names. The sink has validated the text.
            Some(TableErrorPrefix::Replacing(text)) => {
                (Template::of_table_errors(text).ok(), text.as_str(), "")
            }
        };
        let seed = Seed::of(id, &[output.name(), purpose].concat());
        let of = Evaluation { id, seed, moment: &moment, output: Some(output) };
        let prefix = template.as_ref().unwrap_or(&self.error_prefix).value(&of)? + below;
        let extension = compression_extension(self.compression);
        self.complete(prefix, id.version, &moment, seed, extension)
    }

    /// Returns the key of a manifest for Redshift. Manifests are in `manifests/`, or in `errors/manifests/` if
    /// their objects could not be loaded.
    ///
    /// # Errors
    /// There is no valid key.
    pub fn manifest_key(
        &self,
        id: &ObjectId<'_>,
        arrival: UnixMillis,
        purpose: ManifestUse,
    ) -> Result<String, KeyError> {
        let moment = self.zone.moment(arrival);
        let folder = match purpose {
            ManifestUse::Load => "manifests/",
            ManifestUse::Failed => "errors/manifests/",
        };
        let local = local_time(&moment).strftime("%Y/%m/%d/%H/");
        let prefix = format!("{}{folder}{local}", self.plain_prefix);
        self.complete(prefix, id.version, &moment, Seed::of(id, folder), "")
    }

    /// Returns the common folder of all objects: the prefix up to the last slash before its first expression.
    #[must_use]
    pub fn folder(&self) -> &str {
        &self.folder
    }

    /// Returns the compression of objects. Column files have their own.
    #[must_use]
    pub fn compression(&self) -> ObjectCompression {
        self.compression
    }

    /// Parses the key of an object with records. Returns `None` for keys that the current configuration does not
    /// write.
    #[must_use]
    pub fn parse<'a>(&self, key: &'a str) -> Option<ParsedKey<'a>> {
        let folder_bytes = key.rfind('/').map_or(0, |at| at + 1);
        let (folder, name) = key.split_at(folder_bytes);
        let name = name.strip_suffix(self.extension.as_str())?;
        let extension = &key[key.len() - self.extension.len()..];
        let (before, uuid) = name.split_at_checked(name.len().checked_sub(UUID_CHARS)?)?;
        let rest = before.strip_prefix(self.stream.as_str())?.strip_prefix('-')?;
        let moment = rest.strip_prefix(&format!("{}-", self.version))?.strip_suffix('-')?;
        let has_shape = is_shaped(moment, MOMENT_SHAPE) && is_shaped(uuid, UUID_SHAPE);
        let before = &key[..folder_bytes + before.len()];
        has_shape.then_some(ParsedKey { folder, before, extension })
    }

    fn complete(
        &self,
        mut key: String,
        version: u64,
        moment: &Moment,
        seed: Seed,
        extension: &str,
    ) -> Result<String, KeyError> {
        let (stream, uuid) = (&self.stream, seed.uuid());
        let local = local_time(moment).strftime("%Y-%m-%d-%H-%M-%S");
        key.push_str(&format!("{stream}-{version}-{local}-{uuid}{extension}"));
        let bytes = key.len();
        if bytes <= KEY_BYTES_MAX { Ok(key) } else { Err(KeyError::KeyTooLong { bytes }) }
    }
}

/// The parts of an object's key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ParsedKey<'a> {
    /// The key up to its last slash.
    pub folder: &'a str,
    /// The key up to the UUID.
    before: &'a str,
    extension: &'a str,
}

impl ParsedKey<'_> {
    /// Returns the same key with another UUID.
    #[must_use]
    pub fn renamed(&self, uuid: &str) -> String {
        [self.before, uuid, self.extension].concat()
    }
}

/// The shapes of times and UUIDs. `0` matches a digit, and `x` matches a hexadecimal digit.
const MOMENT_SHAPE: &[u8] = b"0000-00-00-00-00-00";
const UUID_SHAPE: &[u8] = b"xxxxxxxx-xxxx-8xxx-xxxx-xxxxxxxxxxxx";
const UUID_CHARS: usize = UUID_SHAPE.len();

fn is_shaped(text: &str, shape: &[u8]) -> bool {
    let is_like = |(byte, like): (u8, &u8)| match like {
        b'0' => byte.is_ascii_digit(),
        b'x' => byte.is_ascii_hexdigit(),
        like => byte == *like,
    };
    text.len() == shape.len() && text.bytes().zip(shape).all(is_like)
}

/// Returns the common folder of all keys with this prefix.
fn folder(prefix: &str) -> &str {
    let (fixed, _) = prefix.split_once("!{").unwrap_or((prefix, ""));
    &fixed[..fixed.rfind('/').map_or(0, |at| at + 1)]
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ManifestUse {
    /// A manifest for COPY.
    Load,
    /// A manifest for users, who can load the objects manually.
    Failed,
}

fn compression_extension(compression: ObjectCompression) -> &'static str {
    match compression {
        ObjectCompression::Uncompressed => "",
        ObjectCompression::Gzip => ".gz",
        ObjectCompression::Zip => ".zip",
        // Hadoop recognizes its codec by this extension.
        ObjectCompression::Snappy | ObjectCompression::HadoopSnappy => ".snappy",
        ObjectCompression::Zstd => ".zst",
    }
}

#[cfg(test)]
mod tests;
