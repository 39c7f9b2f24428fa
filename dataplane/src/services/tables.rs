//! Reads the objects of reference tables.

use anyhow::{Context, ensure};
use bytes::Bytes;
use connectors::Stores;
use object_store::ObjectStoreExt;
use object_store::path::Path;
use resource_rules::delivery::Bucket;
use resources::analytics_app::ReferenceDataSource;

/// The largest object of a reference table, as on AWS.
const TABLE_BYTES_MAX: u64 = 1 << 30;

/// Reads the object of a reference table.
pub(crate) async fn object(
    stores: &dyn Stores,
    source: &ReferenceDataSource,
) -> anyhow::Result<Bytes> {
    let location = Bucket::of_location(source.s3.as_ref(), source.directory.as_ref());
    let (bucket, key) = location.context("it has no location")?;
    let objects = stores.open(&bucket).objects().await?;
    let found = objects.get(&Path::parse(key)?).await?;
    let size = found.meta.size;
    ensure!(
        size <= TABLE_BYTES_MAX,
        "the object {key} has {size} bytes, and at most 1 GiB is allowed"
    );
    Ok(found.bytes().await?)
}
