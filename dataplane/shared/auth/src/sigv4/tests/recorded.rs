//! Requests that clients of Kinesis Video Streams sent: the C producer, and the AWS SDK for Java 1.

use crate::sigv4::{RequestParts, SignedRequest, body_sha256};
use crate::time::parse_timestamp;

fn check(head: &str, body: &[u8]) {
    let mut lines = head.split("\r\n").filter(|line| !line.is_empty());
    let target = lines.next().unwrap().split(' ').nth(1).unwrap();
    // Java sends the whole URL.
    let path = target.strip_prefix("http://").map_or(target, |url| &url[url.find('/').unwrap()..]);
    let headers: Vec<(String, &str)> = lines
        .map(|line| line.split_once(':').unwrap())
        .map(|(name, value)| (name.to_lowercase(), value.trim()))
        .collect();
    let headers: Vec<(&str, &str)> =
        headers.iter().map(|(name, value)| (name.as_str(), *value)).collect();
    let parts = RequestParts { method: "POST", path, query: "", headers: &headers };
    let request = SignedRequest::parse(parts).unwrap();
    request.check_service("kinesisvideo").unwrap();
    let (_, date) = headers.iter().find(|(name, _)| *name == "x-amz-date").unwrap();
    let at = parse_timestamp(date).unwrap();
    let verify = |secret: &str| match path.ends_with("/putMedia") {
        true => request.verify_stream(secret, at),
        false => request.verify(secret, body_sha256(body), at),
    };
    verify("secret").unwrap();
    assert!(verify("other").is_err());
}

#[test]
fn recorded_requests_of_video_clients_are_verified() {
    macro_rules! recorded {
        ($name:literal) => {
            include_str!(concat!("recorded/", $name))
        };
    }
    check(
        recorded!("c-sdk-describeStream.head"),
        recorded!("c-sdk-describeStream.body").as_bytes(),
    );
    check(recorded!("c-sdk-createStream.head"), recorded!("c-sdk-createStream.body").as_bytes());
    check(
        recorded!("c-sdk-getDataEndpoint.head"),
        recorded!("c-sdk-getDataEndpoint.body").as_bytes(),
    );
    check(recorded!("c-sdk-putMedia.head"), b"");
    check(recorded!("java-v1-putMedia.head"), b"");
    check(recorded!("java-v1-demo-putMedia.head"), b"");
}
