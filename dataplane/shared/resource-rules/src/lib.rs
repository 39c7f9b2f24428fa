//! Rules for the custom resources that the operator and the data plane share: validation, defaults,
//! and the names of objects. All functions are pure: no client, no clock, no file.

mod admission;
mod application;
pub mod bindings;
mod bucket_location;
pub mod deletion;
pub mod delivery;
mod hidden_streams;
pub mod identity;
mod manifest;
pub mod names;
mod references;
pub mod status_size;
pub mod tiered_storage;
mod topology;
mod validate;
mod video;
pub mod warm_storage;

pub use admission::{Admission, Installation};
pub use application::{
    application_version, application_version_hash, pending_restore, requested_version,
    restore_of_run, versioned_spec, with_version,
};
pub use bucket_location::BucketLocation;
pub use hidden_streams::{media_stream_spec, source_stream_spec, table_stream_spec};
pub use manifest::{Manifest, ManifestError, parse_manifests};
pub use references::{config_map_names, is_reserved_secret, secret_entries, secret_names};
pub use topology::{
    Topology, TopologyError, decode_boundaries, encode_boundaries, stream_uid, uid,
};
pub use validate::{
    SHARDS_MAX, SpecError, ValidMode, ValidStream, check_restore_from, delivery_settings,
    fixed_in_delivery_stream, is_count_of, retention_hours_range, spec_schema, validate,
    validate_analytics_app, validate_analytics_snapshot, validate_by_schema,
    validate_delivery_stream, validate_face_collection, validate_lease_table,
    validate_video_stream,
};
pub use video::{missing_identities, unsupported_video_fields};
