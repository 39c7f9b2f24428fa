//! Hashes of settings whose change has consequences. Each hash is stored outside the process, so a
//! new release must compute the same hash for the same spec. A golden test checks that.
//!
//! The hashes are computed from the spec as the user wrote it, so writing out a default counts as a
//! change. `None` is written as `null`, and fields are in the order of their declaration.

use std::collections::{BTreeMap, BTreeSet};

use resources::DeliveryStream;
use resources::delivery_stream::{Backup, DeliveryStreamSpec, IcebergDestination, Source};
use serde::Serialize;
use sha2::{Digest, Sha256};

use crate::names;

/// The hashes of a delivery stream's settings, by purpose.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SettingsHashes {
    /// Part of object names and batch ids. A batch that is delivered again after a crash overwrites
    /// the first attempt, as long as the settings that affect objects are the same.
    pub object_names: u128,
    /// The same for the objects with copies of all records.
    pub copy_names: u128,
    /// Part of the names of Snowpipe Streaming channels, which store how far a shard was loaded.
    /// The hash covers the identity of the delivery stream and all settings that decide which
    /// records a shard yields. It is also part of the producer id of the stream destination.
    pub snowflake_channels: u128,
    /// Stored in Iceberg snapshots together with the positions of the records that a table has.
    /// Records are skipped as duplicates only if the routing has the same hash. 0 for other
    /// destinations.
    pub iceberg_snapshots: u64,
}

impl SettingsHashes {
    /// The hashes of the delivery stream with this uid.
    #[must_use]
    pub fn of(uid: u64, spec: &DeliveryStreamSpec) -> SettingsHashes {
        let processing = hash(&spec.processing);
        let iceberg = spec.destination.iceberg.as_ref();
        let object_names = object_names(spec);
        let copy_size = spec.backup.as_ref().and_then(|it| Some(it.buffering?.size_mib));
        SettingsHashes {
            object_names,
            copy_names: copy_size.map_or(object_names, |size| object_names ^ hash(&size)),
            snowflake_channels: hash(&(uid, source_of_shards(spec), &spec.processing)),
            iceberg_snapshots: iceberg.map_or(0, |it| iceberg_snapshots_hash(it, processing)),
        }
    }
}

/// The source without its mirror, which does not change the stored records.
fn source_of_shards(spec: &DeliveryStreamSpec) -> Option<Source> {
    let source = spec.source.clone()?;
    let has_mirror = source.mirror.is_some();
    Some(Source { mirror: None, ..source }).filter(|rest| !has_mirror || *rest != Source::default())
}

fn object_names(spec: &DeliveryStreamSpec) -> u128 {
    let size_mib = spec.buffering.as_ref().and_then(|buffering| buffering.size_mib);
    let redshift = spec.destination.redshift.as_ref().map(|redshift| redshift.s3.compression);
    let backup = spec.backup.as_ref().and_then(Backup::objects);
    let compressions = [
        spec.destination.objects().and_then(|(_, objects)| objects.compression),
        redshift.flatten(),
        backup.and_then(|(_, objects)| objects.compression),
    ];
    let DeliveryStreamSpec { processing, dynamic_partitioning, format_conversion, .. } = spec;
    hash(&(size_mib, processing, dynamic_partitioning, format_conversion, compressions))
}

/// See [`SettingsHashes::iceberg_snapshots`]. `processing` is the hash of the processing settings, which can change the
/// routing.
#[must_use]
pub fn iceberg_snapshots_hash(iceberg: &IcebergDestination, processing: u128) -> u64 {
    let tables = iceberg.tables.iter().flatten();
    let tables: BTreeSet<_> = tables.map(|table| (&table.database, &table.table)).collect();
    hash(&(&iceberg.routing, tables, iceberg.append_only, processing)) as u64
}

/// The first 16 bytes of the SHA-256 of the settings as JSON.
fn hash(settings: &impl Serialize) -> u128 {
    let json = serde_json::to_vec(settings).expect("settings were read from JSON");
    let hash = Sha256::digest(json);
    hash[..16].iter().fold(0, |number, byte| (number << 8) | u128::from(*byte))
}

/// The hash in `status.destinationDigest`. When it changes, AWS's VersionId increases. It covers
/// the delivery settings, but not the pods and not the storage of producers' records.
#[must_use]
pub fn destination_version_hash(spec: &DeliveryStreamSpec) -> String {
    let versioned = DeliveryStreamSpec {
        tags: BTreeMap::new(),
        pool: None,
        replicas: None,
        pods: None,
        storage: None,
        encryption: None,
        delivery_stream_name: None,
        source: spec
            .source
            .clone()
            .map(|it| Source { direct_put: None, ..it })
            .filter(|it| *it != Source::default()),
        ..spec.clone()
    };
    names::hash(&serde_json::to_string(&versioned).unwrap_or_default())
}

/// AWS's VersionId of a delivery stream. It includes a change of the spec that the operator has not
/// processed yet.
#[must_use]
pub fn destination_version(stream: &DeliveryStream) -> u64 {
    let status = stream.status.as_ref();
    match status.and_then(|status| Some((status.destination_version?, &status.destination_digest)))
    {
        Some((version, Some(hash))) if *hash == destination_version_hash(&stream.spec) => version,
        Some((version, _)) => version + 1,
        None => 1,
    }
}
