use resource_rules::delivery::DestinationSettings;
use serde_json::json;

use super::*;
use crate::testing::{Received, Server, TestSecrets, reply};
use crate::text::one_line;

/// Puts an object once for each status that the server returns. Returns the requests, and the last result.
async fn put(
    statuses: &[u16],
    bucket: impl FnOnce(&str, &TestSecrets) -> serde_json::Value,
) -> (Vec<Received>, Result<(), String>) {
    let etag = ["ETag: \"1\"", "Last-Modified: Fri, 27 Nov 2026 12:00:00 GMT"];
    let acts = statuses.iter().map(|status| reply(*status, &etag, "")).collect();
    let server = Server::scripted(acts).await;
    let secrets = TestSecrets::default();
    let spec = json!({"destination": bucket(&server.url, &secrets)});
    let settings = DestinationSettings::of(&serde_json::from_value(spec).expect("a spec"));
    let Some(DestinationSettings::ObjectStore(settings)) = settings else { panic!("no bucket") };
    let stores = ObjectStores::new(Arc::new(secrets), "us-east-1");
    let store = stores.open(&settings.bucket);
    let mut last = Ok(());
    for _ in statuses {
        let metadata = ObjectMetadata { mark: Some("mark"), encoding: Some("gzip") };
        last = store.put("a//b c/d", Bytes::from_static(b"body"), metadata).await;
    }
    (server.received(), last.map_err(|error| one_line(&error)))
}

fn authorizations(received: &[Received]) -> Vec<&str> {
    received.iter().map(|it| it.header("authorization").unwrap_or("none")).collect()
}

#[tokio::test]
async fn objects_in_s3_have_the_headers_of_aws() {
    let (received, last) = put(&[200], |url, secrets| {
        let credentials = json!({"accessKeyIdRef": secrets.set("id", "AKIDEXAMPLE"),
            "secretAccessKeyRef": secrets.set("secret", "wJalrXUtnFEMI")});
        json!({"s3": {"bucket": "lake", "endpoint": url, "credentials": credentials}})
    })
    .await;
    assert_eq!(last, Ok(()));
    let headers = ["content-encoding", "content-type", "x-amz-meta-leat"];
    assert_eq!(
        headers.map(|name| received[0].header(name)),
        [Some("gzip"), Some("application/octet-stream"), Some("mark")]
    );
}

#[tokio::test]
async fn an_account_key_signs_requests_to_azure() {
    let (received, last) = put(&[201], |url, secrets| {
        let key = secrets.set("key", "a2V5\n");
        json!({"azureBlob": {"account": "lake", "container": "logs", "endpoint": format!("{url}/lake/"),
            "accountKeyRef": key}})
    })
    .await;
    assert_eq!(last, Ok(()));
    assert_eq!(received[0].target, "/lake/logs/a/b%20c/d");
    assert!(authorizations(&received)[0].starts_with("SharedKey lake:"));
    assert_eq!(received[0].text(), "body");
    assert_eq!(received[0].header("x-ms-meta-leat"), Some("mark"));
}

#[tokio::test]
async fn a_shared_access_signature_is_part_of_the_url() {
    let (received, last) = put(&[201], |url, secrets| {
        let token = secrets.set("token", "?sv=2024-11-04&sp=cw&sig=a%2Bb%3D\n");
        json!({"azureBlob": {"account": "lake", "container": "logs", "endpoint": url,
            "sasTokenRef": token}})
    })
    .await;
    assert_eq!(last, Ok(()));
    assert_eq!(received[0].target, "/logs/a/b%20c/d?sv=2024-11-04&sp=cw&sig=a%2Bb%3D");
    assert_eq!(authorizations(&received), ["none"]);
}

#[tokio::test]
async fn the_pods_own_token_is_sent_to_no_custom_endpoint() {
    let (azure, last) = put(
        &[201],
        |url, _| json!({"azureBlob": {"account": "lake", "container": "logs", "endpoint": url}}),
    )
    .await;
    assert_eq!((authorizations(&azure), last), (vec!["none"], Ok(())));
    let (google, last) =
        put(&[200], |url, _| json!({"gcs": {"bucket": "logs", "endpoint": url}})).await;
    assert_eq!((authorizations(&google), last), (vec!["none"], Ok(())));
    assert_eq!(google[0].target, "/logs/a%2Fb%20c%2Fd");
    assert_eq!(google[0].header("x-goog-meta-leat"), Some("mark"));
    // Google would decompress the object for readers that do not accept this encoding.
    assert_eq!(google[0].header("content-encoding"), None);
}

#[tokio::test]
async fn the_client_makes_one_attempt_for_each_upload() {
    for (bucket, refused) in [("gcs", 503), ("gcs", 403), ("azureBlob", 500), ("azureBlob", 403)] {
        let (received, last) = put(&[refused, 201], |url, secrets| match bucket {
            "gcs" => json!({"gcs": {"bucket": "logs", "endpoint": url}}),
            _ => json!({"azureBlob": {"account": "lake", "container": "logs", "endpoint": url,
                    "accountKeyRef": secrets.set("key", "a2V5")}}),
        })
        .await;
        assert_eq!((received.len(), last), (2, Ok(())), "{bucket} {refused}");
    }
}

#[tokio::test]
async fn an_invalid_key_is_reported_without_its_content() {
    let (received, last) = put(&[200], |url, secrets| {
        let key = secrets.set("key", "no JSON");
        json!({"gcs": {"bucket": "logs", "endpoint": url, "serviceAccountRef": key}})
    })
    .await;
    assert_eq!(received.len(), 0);
    let error = last.unwrap_err();
    assert!(error.starts_with("bucket logs: ") && !error.contains("no JSON"), "{error}");
}

fn s3_at(server: &Server) -> Arc<dyn Store> {
    let secrets = TestSecrets::default();
    let key = secrets.set("key", "any");
    let credentials =
        serde_json::from_value(json!({"accessKeyIdRef": key, "secretAccessKeyRef": key})).ok();
    let bucket =
        S3Bucket { endpoint: Some(server.url.clone()), credentials, ..S3Bucket::new("lake") };
    ObjectStores::new(Arc::new(secrets), "us-east-1").open(&Bucket::S3(bucket))
}

#[tokio::test]
async fn the_owner_of_a_bucket_gets_full_control_after_a_refusal() {
    let server =
        Server::scripted([403, 200, 200].map(|status| reply(status, &["ETag: \"1\""], "")).into())
            .await;
    let store = s3_at(&server);
    for key in ["a", "b"] {
        store.put(key, Bytes::new(), ObjectMetadata::default()).await.unwrap();
    }
    let (received, owner) = (server.received(), Some("bucket-owner-full-control"));
    assert_eq!(
        Vec::from_iter(received.iter().map(|it| it.header("x-amz-acl"))),
        [None, owner, owner]
    );
    assert!(authorizations(&received)[1].contains("x-amz-acl"), "the header is signed");
}

#[tokio::test]
async fn a_check_accepts_a_key_that_may_only_write() {
    let replies = [
        (404, "NoSuchKey", true),
        (403, "AccessDenied", true),
        (404, "NoSuchBucket", false),
        (403, "SignatureDoesNotMatch", false),
    ];
    for (status, code, passes) in replies {
        let server = Server::scripted(vec![reply(
            status,
            &[],
            format!("<Error><Code>{code}</Code></Error>"),
        )])
        .await;
        assert_eq!(s3_at(&server).check().await.is_ok(), passes, "{code}");
    }
}
