//! The rules for the buckets that keep records and fragments.

use resources::tiered_storage::{BucketFields, TieredStorage};

use super::{Refusals, bounds};
use crate::bucket_location::BucketLocation;

/// S3 allows keys of 1,024 bytes, and Leat adds up to 280.
const PREFIX_BYTES_MAX: usize = 700;

pub(crate) fn check_tiered_storage(path: &str, storage: &TieredStorage, refusals: &mut Refusals) {
    bounds::check_field("Stream", "tieredStorage", storage, path, refusals);
    let fields = storage.bucket_fields();
    let Some(location) = BucketLocation::of(fields) else { return };
    check_bucket_fields(path, fields, refusals);
    let kind = location.bucket.type_name();
    let is_name =
        location.bucket.name().chars().all(|it| it.is_ascii_alphanumeric() || "-_.".contains(it));
    let field = format!(
        "{path}.{kind}.{}",
        if fields.azure_blob.is_some() { "container" } else { "bucket" }
    );
    let what = "write only its name, as in leat-records; folders belong in prefix";
    refusals.refuse_if(!is_name && fields.directory.is_none(), &field, what);
    let field = format!("{path}.{kind}.prefix");
    let what = format!("is too long; use at most {PREFIX_BYTES_MAX} bytes");
    refusals.refuse_if(PREFIX_BYTES_MAX < location.prefix.len(), &field, &what);
    // Clients escape other keys, so that listings would not match them.
    let (folders, _) = location.prefix.rsplit_once('/').unwrap_or(("x", ""));
    let is_plain = folders.split('/').all(|part| !["", ".", ".."].contains(&part))
        && location.prefix.chars().all(|it| it.is_ascii_alphanumeric() || "/-_.=".contains(it));
    let what = "use letters, digits and - _ . =, with one / after each folder, as in leat/streams/";
    refusals.refuse_if(!is_plain, &field, what);
}

/// Without any of the fields, the default bucket applies.
pub(super) fn check_bucket_fields(path: &str, fields: BucketFields<'_>, refusals: &mut Refusals) {
    let choices = [
        ("s3", fields.s3.is_some()),
        ("gcs", fields.gcs.is_some()),
        ("azureBlob", fields.azure_blob.is_some()),
        ("directory", fields.directory.is_some()),
    ];
    if choices.iter().any(|(_, is_set)| *is_set) {
        refusals.exactly_one(path, &choices);
    }
    refusals.refuse_if(
        fields
            .azure_blob
            .is_some_and(|it| it.account_key_ref.is_some() && it.sas_token_ref.is_some()),
        &format!("{path}.azureBlob.sasTokenRef"),
        "set this or accountKeyRef, not both",
    );
}
