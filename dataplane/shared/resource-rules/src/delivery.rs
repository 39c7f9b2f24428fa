//! The parsed spec of a delivery stream: every default is applied, and every choice is an enum.
//!
//! Code that runs a delivery stream reads [`DeliverySettings`], and the Firehose API takes its defaults from here, so
//! each default is defined in one place. The hashes ([`SettingsHashes`]) are computed from the spec itself.

mod bucket;
mod catalog;
mod conversion;
mod destination;
mod function;
mod hashes;
mod processing;
mod server;

use std::time::Duration;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use model::{UnixMillis, limits};
use resources::delivery_stream::{
    Backup, BackupMode, Buffering, Compaction, DeliveryStreamSpec, Destination, DirectPut,
    MirrorSource, Source, StartingPosition, StreamSource,
};
use resources::pods::AwsCredentials;

pub use bucket::{
    AzureBlobContainer, AzureCredentials, Bucket, GcsBucket, ObjectLayout, S3Bucket, TlsSettings,
};
pub use catalog::{IcebergCatalogSettings, RestCatalogSettings};
pub use conversion::{
    FormatConversionSettings, GlueTableSettings, SchemaSettings, conversion_settings,
};
pub use destination::{
    CopySettings, DestinationSettings, HttpEndpointSettings, IcebergRoutingSettings,
    IcebergSettings, IcebergStoreSettings, IcebergTableSettings, ObjectStoreSettings,
    RedshiftDatabase, RedshiftSettings, SearchAuthentication, SearchEngine, SearchSettings,
    SnowflakeLoading, SnowflakeRow, SnowflakeSettings, SplunkSettings, StreamSettings,
    TableErrorPrefix, partitions_max,
};
pub use function::{BatchRules, FunctionSettings, function_arn};
pub use hashes::{
    SettingsHashes, destination_version, destination_version_hash, iceberg_snapshots_hash,
};
pub use processing::{
    Deaggregator, ProcessingSettings, TransformCalls, TransformFunction, TransformSettings,
};
pub use server::DestinationServer;

/// The settings of a delivery stream.
#[derive(Clone, Debug, PartialEq)]
pub struct DeliverySettings {
    pub source: SourceSettings,
    pub mirror: Option<MirrorSettings>,
    pub processing: ProcessingSettings,
    pub destination: DestinationSettings,
    pub batch: BatchSettings,
    /// How long a batch is retried before its records count as refused. [`Duration::MAX`] for
    /// other streams, which accept every record eventually. Uploads of objects are always retried without end.
    pub retry_duration: Duration,
    pub backup: Option<BackupSettings>,
    pub compaction: Option<CompactionSettings>,
}

/// The source of records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SourceSettings {
    /// Producers write the records. A Stream that belongs to the delivery stream stores them until
    /// they are delivered.
    DirectPut { shard_count: u32, retention_hours: u32 },
    /// A Stream in the same namespace.
    Stream { name: String, start: StartingPoint },
}

/// A stream at another endpoint, whose records are stored like those of producers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MirrorSettings {
    pub stream: String,
    pub region: String,
    pub endpoint: Option<String>,
    pub credentials: Option<AwsCredentials>,
    pub tls: TlsSettings,
    pub start: StartingPoint,
}

/// The position at which reading starts in a shard that was never read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StartingPoint {
    /// The creation time of the delivery stream. For a mirror, the time of its first run.
    Latest,
    Oldest,
    At(UnixMillis),
}

/// A batch is delivered when it reaches this size, or when its first record has waited this long.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BatchSettings {
    /// The size before compression.
    pub size_mib: u32,
    pub interval: Duration,
}

/// The bucket for refused records.
#[derive(Clone, Debug, PartialEq)]
pub struct BackupSettings {
    pub bucket: Bucket,
    pub layout: ObjectLayout,
    /// The limits of objects with copies of all records, as received. If `None`: there are no copies.
    pub copies: Option<BatchSettings>,
}

/// The settings for merging small objects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CompactionSettings {
    pub target_size_mib: u32,
    /// The interval between two searches for small objects.
    pub interval: Duration,
    /// The minimum age of objects that are merged.
    pub age_min: Duration,
}

impl DeliverySettings {
    /// The settings of a spec, with defaults. `None` if the spec lacks a required choice or makes
    /// two exclusive ones; [`validate_delivery_stream`](crate::validate_delivery_stream) reports
    /// which.
    #[must_use]
    pub fn of(spec: &DeliveryStreamSpec) -> Option<DeliverySettings> {
        Some(DeliverySettings {
            source: SourceSettings::of(spec),
            mirror: spec.source.as_ref().and_then(|it| it.mirror.clone()).map(MirrorSettings::of),
            processing: ProcessingSettings::of(spec)?,
            destination: DestinationSettings::of(spec)?,
            batch: BatchSettings::of(spec),
            retry_duration: retry_duration(spec),
            backup: backup(spec),
            compaction: CompactionSettings::of(spec),
        })
    }
}

fn seconds(given: Option<u32>, default: u32) -> Duration {
    Duration::from_secs(given.unwrap_or(default).into())
}

impl SourceSettings {
    /// The source of a spec, even if other parts of it are invalid.
    #[must_use]
    pub fn of(spec: &DeliveryStreamSpec) -> SourceSettings {
        let Source { stream, direct_put, .. } = spec.source.clone().unwrap_or_default();
        if let Some(StreamSource { name, starting_position, starting_timestamp }) = stream {
            let start = StartingPoint::of(starting_position, starting_timestamp.as_deref());
            return SourceSettings::Stream { name, start };
        }
        let DirectPut { shard_count, retention_period_hours, .. } = direct_put.unwrap_or_default();
        SourceSettings::DirectPut {
            shard_count: shard_count.unwrap_or(1),
            retention_hours: retention_period_hours.unwrap_or(limits::RETENTION_HOURS_MIN),
        }
    }
}

impl MirrorSettings {
    fn of(spec: MirrorSource) -> MirrorSettings {
        MirrorSettings {
            start: StartingPoint::of(spec.starting_position, spec.starting_timestamp.as_deref()),
            tls: spec.tls.as_ref().into(),
            stream: spec.stream_name,
            region: spec.region,
            endpoint: spec.endpoint,
            credentials: spec.credentials,
        }
    }
}

impl StartingPoint {
    fn of(position: Option<StartingPosition>, timestamp: Option<&str>) -> StartingPoint {
        match position.unwrap_or_default() {
            StartingPosition::Latest => StartingPoint::Latest,
            StartingPosition::TrimHorizon => StartingPoint::Oldest,
            StartingPosition::AtTimestamp => {
                StartingPoint::At(millis(timestamp.unwrap_or_default()))
            }
        }
    }
}

/// The milliseconds of a validated time. Times before 1970 count as 1970, because no record is
/// older.
fn millis(text: &str) -> UnixMillis {
    let time = serde_json::from_value::<Time>(text.into());
    let millis = time.map_or(0, |time| time.0.as_millisecond());
    UnixMillis(u64::try_from(millis).unwrap_or(0))
}

impl BatchSettings {
    /// The batch settings of a spec, even if other parts of it are invalid.
    #[must_use]
    pub fn of(spec: &DeliveryStreamSpec) -> BatchSettings {
        let Buffering { size_mib, interval_seconds } = spec.buffering.clone().unwrap_or_default();
        let Destination { snowflake, splunk, .. } = &spec.destination;
        let is_large = snowflake.is_some() || spec.format_conversion.is_some();
        let interval_default = match () {
            () if splunk.is_some() => 60,
            () if snowflake.is_some() => 0,
            () => 300,
        };
        BatchSettings {
            size_mib: size_mib.unwrap_or(if is_large { 128 } else { 5 }),
            interval: seconds(interval_seconds, interval_default),
        }
    }
}

/// See [`DeliverySettings::retry_duration`].
#[must_use]
pub fn retry_duration(spec: &DeliveryStreamSpec) -> Duration {
    let Destination { stream, kafka, redshift, .. } = &spec.destination;
    if stream.is_some() || kafka.is_some() {
        return Duration::MAX;
    }
    seconds(spec.retry_duration_seconds, if redshift.is_some() { 3600 } else { 300 })
}

fn backup(spec: &DeliveryStreamSpec) -> Option<BackupSettings> {
    let backup @ Backup { mode, s3, directory, buffering } = spec.backup.as_ref()?;
    let copies = match mode.unwrap_or_default() {
        BackupMode::Disabled => return None,
        BackupMode::FailedOnly => None,
        BackupMode::AllRecords => {
            Some(buffering.map_or(BatchSettings::of(spec), |it| BatchSettings {
                size_mib: it.size_mib,
                interval: Duration::from_secs(it.interval_seconds.into()),
            }))
        }
    };
    let directory = directory.as_ref().map(|it| Bucket::Directory(it.path.clone()));
    let bucket = s3.as_ref().map(|s3| Bucket::S3(s3.into())).or(directory)?;
    Some(BackupSettings { bucket, layout: backup.objects()?.1.into(), copies })
}

impl CompactionSettings {
    /// The compaction settings of a spec, even if other parts of it are invalid; `None` if objects
    /// are not merged.
    #[must_use]
    pub fn of(spec: &DeliveryStreamSpec) -> Option<CompactionSettings> {
        let Compaction { enabled, target_size_mib, interval_seconds, age_seconds_min } =
            spec.compaction.as_ref()?;
        enabled.unwrap_or(true).then(|| CompactionSettings {
            target_size_mib: target_size_mib.unwrap_or(512),
            interval: seconds(*interval_seconds, 3600),
            age_min: seconds(*age_seconds_min, 900),
        })
    }
}
