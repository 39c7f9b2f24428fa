//! The bucket of a video stream's warm storage.

use resources::DeletionPolicy;
use resources::pods::SecretRef;
use resources::tiered_storage::TieredStorage;
use resources::video_stream::WarmStorage;

use crate::bindings::{BindingError, Bindings};
use crate::bucket_location::BucketLocation;
use crate::delivery::{AzureCredentials, Bucket};
use crate::tiered_storage::no_bucket;
use crate::validate::SpecError;

/// Returns the bucket that the video stream names, or else the default bucket of tiered storage.
///
/// # Errors
/// Neither names one.
pub fn location(
    own: &WarmStorage,
    default: Option<&TieredStorage>,
) -> Result<BucketLocation, SpecError> {
    let default = || BucketLocation::of(default?.bucket_fields());
    BucketLocation::of(own.bucket_fields())
        .or_else(default)
        .ok_or_else(|| no_bucket("spec.warmStorage"))
}

/// True if the fragments in the bucket go with their video stream.
#[must_use]
pub fn erases_objects(own: &WarmStorage, default: Option<&TieredStorage>) -> bool {
    let of_default = default.filter(|_| BucketLocation::of(own.bucket_fields()).is_none());
    let policy = own.deletion_policy.or(of_default.and_then(|it| it.deletion_policy));
    policy != Some(DeletionPolicy::Retain) && location(own, default).is_ok()
}

/// Returns the Secrets with which a gateway reads a bucket, beginning with the credentials. Returns `None` if the bucket has no
/// credentials: the identity of a gateway is not for the buckets of users.
///
/// # Errors
/// The bindings do not allow the bucket.
pub fn gateway_secrets(
    bucket: &Bucket,
    bindings: &Bindings,
) -> Result<Option<Vec<SecretRef>>, BindingError> {
    Ok(match bucket {
        Bucket::S3(s3) => {
            let s3 = bindings.bucket(s3)?;
            s3.credentials.map(|it| {
                let key = [it.access_key_id_ref, it.secret_access_key_ref];
                key.into_iter().chain(it.session_token_ref).chain(s3.tls.authorities).collect()
            })
        }
        Bucket::Gcs(gcs) => gcs.service_account.clone().map(|it| vec![it]),
        Bucket::AzureBlob(azure) => azure
            .credentials
            .clone()
            .map(|(AzureCredentials::AccountKey(it) | AzureCredentials::SasToken(it))| vec![it]),
        Bucket::Directory(_) => None,
    })
}

/// Checks the rules that hold only on Kubernetes.
pub(crate) fn admit(
    own: &WarmStorage,
    default: Option<&TieredStorage>,
    bindings: &Bindings,
) -> Result<(), SpecError> {
    let bucket = location(own, default)?.bucket;
    // The pod reports a missing binding, because a refusal would leave it running with the binding that was withdrawn.
    let Ok(None) = gateway_secrets(&bucket, bindings) else { return Ok(()) };
    let (field, what) = match bucket {
        _ if BucketLocation::of(own.bucket_fields()).is_none() => (
            "",
            "the default bucket has no credentials, which the gateways need; name a bucket with credentials",
        ),
        Bucket::S3(_) => (".s3.credentials", "set an access key for the bucket"),
        Bucket::Gcs(_) => (".gcs.serviceAccountRef", "set a key for the bucket"),
        Bucket::AzureBlob(_) => (".azureBlob.accountKeyRef", "set this or sasTokenRef"),
        Bucket::Directory(_) => (".directory", "is for leat standalone; use a bucket"),
    };
    Err(SpecError { field: format!("spec.warmStorage{field}").into(), what: what.to_owned() })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused_field(own: &str, default: Option<&str>) -> Option<String> {
        let default = default.map(|it| serde_yaml::from_str(it).unwrap());
        let own = serde_yaml::from_str(own).unwrap();
        Some(admit(&own, default.as_ref(), &Bindings::default()).err()?.field.to_string())
    }

    #[test]
    fn objects_stay_by_their_own_policy_or_by_that_of_their_default_bucket() {
        let retaining = Some("{s3: {bucket: all}, deletionPolicy: Retain}");
        for (own, default, erases) in [
            ("{s3: {bucket: own}}", retaining, true),
            ("{s3: {bucket: own}, deletionPolicy: Retain}", None, false),
            ("{}", Some("{s3: {bucket: all}}"), true),
            ("{}", retaining, false),
            ("{deletionPolicy: Delete}", retaining, true),
            ("{}", None, false),
        ] {
            let default = default.map(|it| serde_yaml::from_str(it).unwrap());
            assert_eq!(
                erases_objects(&serde_yaml::from_str(own).unwrap(), default.as_ref()),
                erases,
                "{own}"
            );
        }
    }

    #[test]
    fn gateways_need_credentials_for_each_kind_of_bucket() {
        let gcs = "{gcs: {bucket: all, serviceAccountRef: {name: a, key: b}}}";
        for (own, default, field) in [
            (gcs, None, None),
            ("{}", Some(gcs), None),
            (
                "{azureBlob: {account: abc, container: abc, sasTokenRef: {name: a, key: b}}}",
                None,
                None,
            ),
            ("{}", None, Some("")),
            ("{}", Some("{s3: {bucket: all}}"), Some("")),
            ("{s3: {bucket: own}}", Some(gcs), Some(".s3.credentials")),
            ("{gcs: {bucket: own}}", None, Some(".gcs.serviceAccountRef")),
            ("{azureBlob: {account: abc, container: abc}}", None, Some(".azureBlob.accountKeyRef")),
            ("{directory: {path: a}}", None, Some(".directory")),
        ] {
            let field = field.map(|it| format!("spec.warmStorage{it}"));
            assert_eq!(refused_field(own, default), field, "{own}");
        }
    }
}
