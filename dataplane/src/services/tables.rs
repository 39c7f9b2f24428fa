//! Reads the objects of reference tables.

use anyhow::ensure;
use bytes::Bytes;
use connectors::Stores;
use object_store::ObjectStoreExt;
use object_store::path::Path;
use resource_rules::delivery::{Bucket, S3Bucket};
use resources::analytics_app::S3Location;

/// The largest object of a reference table, as on AWS.
const TABLE_BYTES_MAX: u64 = 1 << 30;

/// Reads the object of a reference table.
pub(crate) async fn object(stores: &dyn Stores, location: &S3Location) -> anyhow::Result<Bytes> {
    let bucket = Bucket::S3(S3Bucket::from(location));
    let objects = stores.open(&bucket).objects().await?;
    let key = location.prefix.as_deref().unwrap_or_default();
    let found = objects.get(&Path::parse(key)?).await?;
    let size = found.meta.size;
    ensure!(
        size <= TABLE_BYTES_MAX,
        "the object {key} has {size} bytes, and at most 1 GiB is allowed"
    );
    Ok(found.bytes().await?)
}
