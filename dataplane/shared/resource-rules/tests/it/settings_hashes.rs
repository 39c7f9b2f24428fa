//! Checks that the hashes of settings are the same as in the first release. They are part of the
//! names of delivered objects, of Iceberg snapshots and of statuses, so a different hash would
//! deliver records again.

use resource_rules::delivery::{SettingsHashes, destination_version_hash};
use resource_rules::{Manifest, parse_manifests};

const SPECS: &str = include_str!("settings_hashes/specs.yaml");
/// Computed with the code of the first release, for a uid of 7.
const RELEASED: &str = include_str!("settings_hashes/released.txt");

#[test]
fn hashes_of_settings_are_those_of_the_first_release() {
    let mut released = RELEASED.lines();
    for manifest in parse_manifests(SPECS).unwrap() {
        let Manifest::DeliveryStream(stream) = &manifest else { panic!("{manifest:?}") };
        let hashes = SettingsHashes::of(7, &stream.spec);
        let line = format!(
            "{} version={} object_names={:032x} snowflake_channels={:032x} iceberg_snapshots={:016x}",
            manifest.name(),
            destination_version_hash(&stream.spec),
            hashes.object_names,
            hashes.snowflake_channels,
            hashes.iceberg_snapshots,
        );
        assert_eq!(released.next(), Some(line.as_str()));
    }
    assert_eq!(released.next(), None);
}
