use object_store::ObjectStore;
use resources::pods::AwsCredentials;

use super::*;
use crate::store::put_options;
use crate::testing::{Server, TestSecrets, reply};

fn with_key(secrets: &TestSecrets, bucket: S3Bucket) -> S3Bucket {
    let credentials = AwsCredentials {
        access_key_id_ref: secrets.set("id", "AKIDEXAMPLE\n"),
        secret_access_key_ref: secrets.set("secret", "wJalrXUtnFEMI"),
        session_token_ref: None,
    };
    S3Bucket { credentials: Some(credentials), ..bucket }
}

#[test]
fn the_host_depends_on_the_region_the_name_and_the_path_style() {
    let check = |name: &str, endpoint: Option<&str>, region, is_path_style, want: (&str, bool)| {
        let secrets = TestSecrets::default();
        let bucket = S3Bucket { force_path_style: is_path_style, ..S3Bucket::new(name) };
        let bucket = with_key(&secrets, bucket);
        let builder = builder(&bucket, endpoint.map(str::to_owned), region, &secrets).unwrap();
        let get = |key| builder.get_config_value(&key).unwrap_or_default();
        let is_virtual = get(AmazonS3ConfigKey::VirtualHostedStyleRequest) == "true";
        assert_eq!((&*get(AmazonS3ConfigKey::S3Endpoint), is_virtual), want, "{bucket:?}");
        assert_eq!(get(AmazonS3ConfigKey::Region), region);
        assert_eq!(get(AmazonS3ConfigKey::Token), "");
    };
    let (west, beijing) = ("eu-west-1", "cn-north-1");
    check("lake", None, west, None, ("", true));
    check("lake", None, west, Some(true), ("", false));
    check("my.lake", None, west, None, ("", false));
    check("lake", None, beijing, None, ("https://lake.s3.cn-north-1.amazonaws.com.cn", true));
    check("lake", None, beijing, Some(true), ("https://s3.cn-north-1.amazonaws.com.cn", false));
    let minio = Some("http://minio:9000/");
    check("lake", minio, west, None, ("http://minio:9000/", false));
    check("lake", minio, west, Some(false), ("http://lake.minio:9000", true));
    check("lake", Some("https://lake.oss"), west, Some(false), ("https://lake.oss", true));
    // A host name is required for a bucket in the host.
    let address = Some("http://10.0.0.1:9000");
    check("lake", address, west, Some(false), ("http://10.0.0.1:9000", false));
}

#[tokio::test]
async fn uploads_have_a_checksum_and_are_signed_for_the_region() {
    let etag = ["ETag: \"1\""];
    for (own, want) in [(None, "us-east-1"), (Some("eu-west-1"), "eu-west-1")] {
        let server = Server::scripted(vec![reply(200, &etag, "")]).await;
        let secrets = TestSecrets::default();
        let bucket = S3Bucket {
            region: own.map(str::to_owned),
            endpoint: Some(server.url.clone()),
            ..S3Bucket::new("lake")
        };
        let bucket = with_key(&secrets, bucket);
        let region = region(&bucket, "eu-south-1").unwrap();
        let store =
            open(&bucket, &region, &secrets, RetryConfig::default(), Acl::None).await.unwrap();
        let put = store.put_opts(&"a".into(), "body".into(), put_options(None)).await;
        put.unwrap();
        let received = server.received();
        assert_eq!(received[0].target, "/lake/a");
        let checksum = received[0].header("x-amz-checksum-sha256");
        assert_eq!(checksum, Some("Iw2DWNyOiJC0xY3utikS7i8gNXrpKlzIYbmOaP4xrLU="));
        let signature = received[0].header("authorization").unwrap();
        assert!(signature.contains(&format!("/{want}/s3/aws4_request")), "{signature}");
    }
}
