//! Delivery streams in a catalog.

use std::collections::BTreeMap;
use std::fmt;

use catalog::{Entries, Store};
use model::guid::{guid, guid_of};
use model::{StreamName, StreamUid, UnixMillis};
use resource_rules::delivery::{DeliverySettings, SettingsHashes, destination_version};
use resource_rules::identity::Identified;
use resource_rules::{SpecError, delivery_settings, fixed_in_delivery_stream, names};
use resources::delivery_stream::DeliveryStreamSpec;
use serde::{Deserialize, Serialize};

use crate::aws_only;
use crate::file::stored;
use crate::kind::{CatalogResource, Header, LocalResource, millis};

/// The longest name of a delivery stream. It is half as long as the longest name of a stream.
pub const NAME_CHARS_MAX: usize = 64;

const SECRET_SUFFIX: &str = "-delivery";

/// A delivery stream: its spec and its state.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DeliveryStream {
    /// The name, unique among delivery streams.
    pub name: StreamName,
    /// The id of the delivery stream. A DirectPut delivery stream shares it with the stream that stores its
    /// producers' records.
    pub uid: StreamUid,
    /// Increases with each stored change.
    pub version: u64,
    #[serde(rename = "created_ms")]
    pub created: UnixMillis,
    /// The time of the last change, if there was one.
    #[serde(rename = "updated_ms")]
    pub updated: Option<UnixMillis>,
    pub phase: DeliveryPhase,
    /// The desired configuration, which `resource-rules` has validated.
    pub spec: DeliveryStreamSpec,
    /// AWS's VersionId: 1 at first, and incremented by each change of the destination.
    pub destination_version: u64,
    /// The secrets that callers passed in API calls, by their key in the Secret
    /// [`secret_name`](Self::secret_name).
    pub secrets: BTreeMap<String, String>,
    /// Settings that callers of the AWS API passed and that have no effect in Leat (roles, CloudWatch log
    /// groups). They are stored as JSON by their path in the call, so that the API can return them.
    pub aws_only: BTreeMap<String, String>,
}

/// The state of a delivery stream, as in AWS's DeliveryStreamStatus.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DeliveryPhase {
    /// The stream for the producers' records is being created.
    Creating,
    Active,
    Deleting,
}

impl fmt::Debug for DeliveryStream {
    /// Omits the secrets.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DeliveryStream")
            .field("name", &self.name)
            .field("uid", &self.uid)
            .field("version", &self.version)
            .field("phase", &self.phase)
            .field("spec", &self.spec)
            .finish_non_exhaustive()
    }
}

impl DeliveryStream {
    /// A delivery stream with an empty spec, which is not stored yet.
    #[must_use]
    pub fn new(name: StreamName, uid: StreamUid, created: UnixMillis) -> DeliveryStream {
        DeliveryStream {
            name,
            uid,
            version: 0,
            created,
            updated: None,
            phase: DeliveryPhase::Creating,
            spec: DeliveryStreamSpec::default(),
            destination_version: 1,
            secrets: BTreeMap::new(),
            aws_only: BTreeMap::new(),
        }
    }

    /// The name of the Secret that contains the secrets from API calls.
    #[must_use]
    pub fn secret_name(name: &StreamName) -> String {
        format!("{}{SECRET_SUFFIX}", names::resource_name(name.as_str()))
    }

    /// The name of the delivery stream as a consumer of shards.
    #[must_use]
    pub fn consumer_name(&self) -> String {
        names::delivery_consumer(self.uid.0)
    }

    /// The settings of the spec, with defaults applied.
    ///
    /// # Errors
    /// A required choice in the spec is missing, or the spec is ambiguous.
    pub fn settings(&self) -> Result<DeliverySettings, Vec<SpecError>> {
        delivery_settings(&self.spec)
    }

    /// Hashes of the settings that are part of object names and of the positions in destinations.
    #[must_use]
    pub fn settings_hashes(&self) -> SettingsHashes {
        SettingsHashes::of(self.uid.0, &self.spec)
    }

    /// The name of the stream that the delivery stream reads; `None` when producers write directly.
    #[must_use]
    pub fn source(&self) -> Option<StreamName> {
        let source = self.spec.source.as_ref()?.stream.as_ref()?;
        source.name.parse().ok()
    }

    /// The id in Lambda's API, if the destination is a function. Clients store it, so it must never change.
    #[must_use]
    pub fn mapping_uuid(&self) -> String {
        guid(guid_of(&self.uid.0.to_be_bytes()))
    }

    /// The name or the ARN of this function. One that has only a URL takes the name of the delivery stream.
    #[must_use]
    pub fn function_name(&self) -> &str {
        let function = self.spec.destination.function.as_ref();
        function.and_then(|it| it.function_arn.as_deref()).unwrap_or(self.name.as_str())
    }

    /// True while the calls of this function are paused.
    #[must_use]
    pub fn is_disabled(&self) -> bool {
        self.spec.destination.function.as_ref().is_some_and(|it| it.enabled == Some(false))
    }

    /// True when producers write directly to the delivery stream.
    #[must_use]
    pub fn is_direct_put(&self) -> bool {
        self.spec.source.as_ref().is_none_or(|source| source.stream.is_none())
    }
}

/// A catalog of delivery streams, by name.
pub type DeliveryCatalog = dyn Entries<DeliveryStream>;

/// The catalog of a single process.
pub type LocalDeliveryCatalog = Store<DeliveryStream>;

stored!(DeliveryStream);

impl CatalogResource for resources::DeliveryStream {
    type Entry = DeliveryStream;
    const STORE: &'static str = "delivery-streams";

    fn id(&self) -> Option<u64> {
        self.first_id()
    }

    fn to_entry(&self, header: Header) -> Result<DeliveryStream, String> {
        let status = self.status.as_ref();
        Ok(DeliveryStream {
            updated: status.and_then(|status| status.destination_changed.as_ref()).map(millis),
            phase: match status.and_then(|status| status.phase.as_deref()) {
                _ if self.metadata.deletion_timestamp.is_some() => DeliveryPhase::Deleting,
                Some("ACTIVE") => DeliveryPhase::Active,
                _ => DeliveryPhase::Creating,
            },
            destination_version: destination_version(self),
            aws_only: aws_only::read(self),
            ..self.new_entry(header)
        })
    }

    fn with_spec_of(name: &str, entry: &DeliveryStream) -> Self {
        Self::new(name, entry.spec.clone())
    }

    fn write(&mut self, entry: &DeliveryStream) {
        self.spec.clone_from(&entry.spec);
        aws_only::write(self, &entry.aws_only);
    }

    fn aws_name(&self) -> String {
        self.delivery_stream_name().to_owned()
    }

    fn set_aws_name(&mut self, name: String) {
        self.spec.delivery_stream_name = Some(name);
    }

    fn is_deleting(entry: &DeliveryStream) -> bool {
        entry.phase == DeliveryPhase::Deleting
    }

    fn set_deleting(entry: &mut DeliveryStream) {
        entry.phase = DeliveryPhase::Deleting;
    }

    fn is_erased_by_operator(&self, _: &resource_rules::Installation) -> bool {
        self.spec.source.as_ref().is_some_and(|source| source.stream.is_some())
    }

    fn is_hidden(&self) -> bool {
        false
    }

    fn take_secrets(entry: &mut DeliveryStream) -> Option<(String, BTreeMap<String, String>)> {
        let secrets = std::mem::take(&mut entry.secrets);
        (!secrets.is_empty()).then(|| (DeliveryStream::secret_name(&entry.name), secrets))
    }
}

impl LocalResource for resources::DeliveryStream {
    fn new_entry(&self, Header { name, uid, version, created }: Header) -> DeliveryStream {
        DeliveryStream {
            version,
            spec: self.spec.clone(),
            ..DeliveryStream::new(name, uid, created)
        }
    }

    fn configure(&self, entry: &mut DeliveryStream, now: UnixMillis) -> Result<(), String> {
        let mut wanted = self.spec.clone();
        if wanted.tags.is_empty() {
            wanted.tags.clone_from(&entry.spec.tags);
        }
        if entry.spec == wanted {
            return Ok(());
        }
        if let Some(what) = fixed_in_delivery_stream(&entry.spec, &wanted) {
            return Err(what.to_string());
        }
        (entry.spec, entry.updated) = (wanted, Some(now));
        entry.destination_version += 1;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use catalog::ChangeError;

    use super::*;

    #[tokio::test]
    async fn delivery_streams_and_their_secrets_are_stored_in_private_files() {
        let directory = tempfile::tempdir().unwrap();
        let catalog = LocalDeliveryCatalog::open(directory.path()).unwrap();
        let created = DeliveryStream {
            name: "to-lake".parse().unwrap(),
            uid: StreamUid(7),
            version: 0,
            created: UnixMillis(1_700_000_000_000),
            updated: None,
            phase: DeliveryPhase::Creating,
            spec: serde_json::from_str::<DeliveryStreamSpec>(
                r#"{"destination": {"s3": {"bucket": "lake"}}, "buffering": {"sizeMiB": 5}}"#,
            )
            .unwrap(),
            destination_version: 1,
            secrets: BTreeMap::from([("hecToken".to_owned(), "s3cret".to_owned())]),
            aws_only: BTreeMap::from([("RoleARN".to_owned(), "\"arn\"".to_owned())]),
        };
        let stored = catalog.create(created.clone()).await.unwrap();
        assert!(matches!(catalog.create(created.clone()).await, Err(ChangeError::Exists(_))));
        assert!(matches!(catalog.replace(created).await, Err(ChangeError::Conflict(_))));
        let active = DeliveryStream { phase: DeliveryPhase::Active, ..(*stored).clone() };
        let active = catalog.replace(active).await.unwrap();

        let again = LocalDeliveryCatalog::open(directory.path()).unwrap();
        assert_eq!(again.get(&active.name), Some(active.clone()));
        let file = std::fs::metadata(directory.path().join("to-lake.json")).unwrap();
        assert_eq!(file.permissions().mode() & 0o077, 0);
        again.remove(active.name.clone(), active.version).await.unwrap();
        assert!(LocalDeliveryCatalog::open(directory.path()).unwrap().list(None, 9).is_empty());
    }
}
