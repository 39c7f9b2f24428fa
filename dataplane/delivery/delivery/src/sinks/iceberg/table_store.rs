//! Access to the buckets of tables.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;
use connectors::{
    Environment, MissingSecret, ObjectMetadata, ObjectStores, Secrets, Store, StoreError, Stores,
    aws, object_path,
};
use model::guid::guid_of;
use object_store::ObjectStoreExt;
use resource_rules::delivery::{Bucket, IcebergStoreSettings, S3Bucket};
use resources::pods::{AwsCredentials, SecretRef};

use super::TableDeliveryError;
use crate::catalogs::iceberg::LoadedTable;
use crate::quick_retry;

const BUCKETS_MAX: usize = 100;

/// Opens the buckets of tables, with credentials from the configuration or from the catalog.
pub(super) struct TableStores {
    of: Option<IcebergStoreSettings>,
    environment: Environment,
    /// Buckets that are opened with credentials from the configuration, by name.
    opened: Mutex<HashMap<String, Arc<dyn Store>>>,
}

/// The bucket that contains the files of one table.
pub(super) struct TableStore {
    bucket: String,
    store: Arc<dyn Store>,
}

/// Credentials from a catalog, by the names of their properties.
struct CatalogCredentials(BTreeMap<String, String>);

impl Secrets for CatalogCredentials {
    fn get(&self, of: &SecretRef) -> Result<Vec<u8>, MissingSecret> {
        let found = self.0.get(&of.key).map(|text| text.clone().into_bytes());
        found.ok_or_else(|| MissingSecret::Entry(of.clone()))
    }
}

impl TableStores {
    pub(super) fn new(of: Option<IcebergStoreSettings>, environment: Environment) -> TableStores {
        TableStores { of, environment, opened: Mutex::default() }
    }

    pub(super) fn of(&self, loaded: &LoadedTable) -> Result<TableStore, TableDeliveryError> {
        let (bucket, _) = split(&loaded.metadata.location)?;
        let bucket = bucket.to_owned();
        let Some(of) = &self.of else {
            return Ok(TableStore {
                store: open_with_catalog_credentials(&bucket, &loaded.config, &self.environment),
                bucket,
            });
        };
        let mut opened = self.opened.lock().unwrap_or_else(PoisonError::into_inner);
        if BUCKETS_MAX <= opened.len() {
            opened.clear();
        }
        let store = opened.entry(bucket.clone()).or_insert_with(|| {
            let IcebergStoreSettings { region, endpoint, credentials } = of.clone();
            let s3 = S3Bucket { region, endpoint, credentials, ..S3Bucket::new(&bucket) };
            self.environment.stores.open(&Bucket::S3(s3))
        });
        Ok(TableStore { store: Arc::clone(store), bucket })
    }
}

const KEY_ID: &str = "s3.access-key-id";
const SECRET: &str = "s3.secret-access-key";
const TOKEN: &str = "s3.session-token";

/// Opens the bucket with the catalog's credentials. If the catalog returns none, those of the binding or of the
/// pod are used.
fn open_with_catalog_credentials(
    bucket: &str,
    config: &BTreeMap<String, String>,
    own: &Environment,
) -> Arc<dyn Store> {
    let mut s3 = s3_bucket(bucket, config);
    // The catalog may know the server of a binding by another name, or name no server.
    let bound = own.bindings.bucket(&S3Bucket::new(bucket)).ok().and_then(|it| it.endpoint);
    if s3.credentials.is_none() {
        s3.endpoint = bound.or(s3.endpoint);
        return own.stores.open(&Bucket::S3(s3));
    }
    s3.endpoint = s3.endpoint.or(bound);
    let secrets = Arc::new(CatalogCredentials(config.clone()));
    ObjectStores::new(secrets, aws::DEFAULT_REGION).open(&Bucket::S3(s3))
}

fn s3_bucket(bucket: &str, config: &BTreeMap<String, String>) -> S3Bucket {
    let get = |name: &str| config.get(name).cloned();
    let entry = |key: &str| SecretRef::new("of the catalog", key);
    let has_keys = config.contains_key(KEY_ID) && config.contains_key(SECRET);
    let credentials = has_keys.then(|| AwsCredentials {
        access_key_id_ref: entry(KEY_ID),
        secret_access_key_ref: entry(SECRET),
        session_token_ref: config.contains_key(TOKEN).then(|| entry(TOKEN)),
    });
    S3Bucket {
        region: get("s3.region").or_else(|| get("client.region")),
        endpoint: get("s3.endpoint"),
        force_path_style: get("s3.path-style-access").map(|text| text == "true"),
        credentials,
        ..S3Bucket::new(bucket)
    }
}

impl TableStore {
    pub(super) async fn check(&self) -> Result<(), StoreError> {
        self.store.check().await
    }

    pub(super) async fn put(&self, location: &str, bytes: Bytes) -> Result<(), TableDeliveryError> {
        let key = self.key(location)?;
        let put = || self.store.put(key, bytes.clone(), ObjectMetadata::default());
        let seed = guid_of(key.as_bytes()) as i64;
        Ok(quick_retry::retry(seed, put, StoreError::may_pass).await?)
    }

    pub(super) async fn get(
        &self,
        location: &str,
        bytes_max: usize,
    ) -> Result<Bytes, TableDeliveryError> {
        let objects = self.store.objects().await?;
        let failed = |source| StoreError::Store { bucket: self.bucket.clone(), source };
        let got = objects.get(&object_path(self.key(location)?)).await.map_err(failed)?;
        if (bytes_max as u64) < got.meta.size {
            let what = format!("{location} has {} bytes, which is too much", got.meta.size);
            return Err(TableDeliveryError::Location(what));
        }
        Ok(got.bytes().await.map_err(failed)?)
    }

    fn key<'a>(&self, location: &'a str) -> Result<&'a str, TableDeliveryError> {
        let (bucket, key) = split(location)?;
        if bucket != self.bucket {
            let what = format!("{location} is in another bucket than the table, {}", self.bucket);
            return Err(TableDeliveryError::Location(what));
        }
        // The path in the table's metadata has to be identical to the object's path.
        if object_path(key).as_ref() != key {
            let what = format!("{location} has characters that this version does not write");
            return Err(TableDeliveryError::Location(what));
        }
        Ok(key)
    }
}

/// Splits `s3://bucket/key` into the bucket and the key.
fn split(location: &str) -> Result<(&str, &str), TableDeliveryError> {
    let schemes = ["s3://", "s3a://", "s3n://"];
    let rest = schemes.iter().find_map(|scheme| location.strip_prefix(scheme));
    let parts = rest.and_then(|rest| rest.split_once('/')).filter(|(bucket, _)| !bucket.is_empty());
    parts.ok_or_else(|| {
        TableDeliveryError::Location(format!("{location} is not in S3: tables have to be in S3"))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_come_from_the_catalog() {
        let config =
            [("s3.endpoint", "http://s3"), ("client.region", "eu"), (KEY_ID, "id"), (SECRET, "x")];
        let config =
            BTreeMap::from(config.map(|(name, value)| (name.to_owned(), value.to_owned())));
        let s3 = s3_bucket("lake", &config);
        assert_eq!((s3.endpoint.as_deref(), s3.region.as_deref()), (Some("http://s3"), Some("eu")));
        let credentials = s3.credentials.unwrap();
        let secrets = CatalogCredentials(config);
        assert_eq!(secrets.get(&credentials.secret_access_key_ref).unwrap(), b"x");
        assert_eq!(credentials.session_token_ref, None);
        assert_eq!(s3_bucket("lake", &BTreeMap::new()).credentials, None);
    }

    #[test]
    fn files_are_in_the_bucket_of_their_table() {
        let check = |location: &str, want: &str| {
            let secrets = Arc::new(CatalogCredentials(BTreeMap::new()));
            let stores = ObjectStores::new(secrets, aws::DEFAULT_REGION);
            let store = TableStore {
                bucket: "lake".to_owned(),
                store: stores.open(&Bucket::S3(S3Bucket::new("lake"))),
            };
            let found = store.key(location).map_or_else(|error| error.to_string(), str::to_owned);
            assert_eq!(found, want);
        };
        check("s3://lake/a/b.avro", "a/b.avro");
        check("s3a://lake/a", "a");
        check("s3://sea/a", "s3://sea/a is in another bucket than the table, lake");
        check("gs://lake/a", "gs://lake/a is not in S3: tables have to be in S3");
        check("s3:///a", "s3:///a is not in S3: tables have to be in S3");
        check("s3://lake/a//b", "s3://lake/a//b has characters that this version does not write");
    }
}
