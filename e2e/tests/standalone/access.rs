//! The statements of docs/security.md about `leat standalone`.

use std::sync::Barrier;
use std::thread;

use e2e::cluster::leat::AccessKey;
use e2e::raw_http::{exchange, signed_head};
use e2e::{Leat, Start, python};

use crate::clients::succeeds;
use crate::video::{leat_with, script, video_stream};

#[test]
fn every_operation_refuses_strangers_and_other_accounts() {
    let directory = tempfile::tempdir().unwrap();
    let credentials = directory.path().join("credentials");
    let keys = "[owner]\naws_access_key_id = owner\naws_secret_access_key = secret\ncolour = red\n\
                [partner]\naws_access_key_id = partner\naws_secret_access_key = secret\n\
                AWS_ACCOUNT_ID = 111122223333\n";
    std::fs::write(&credentials, keys).unwrap();
    let start = Start::on(&directory.path().join("data"));
    let start = start.with(&["--credentials-file", credentials.to_str().unwrap()]);
    let leat = Leat::start(&start).unwrap();
    succeeds(python("platform/permissions.py").arg("standalone").arg(leat.endpoint()));
    succeeds(python("platform/assume_role.py").arg(leat.endpoint()));
    assert!(leat.log().contains("credentials: line 4: setting ignored"), "{}", leat.log());
    // Signatures protect this server, so any page may call it.
    assert!(
        list_streams(&leat, "site.example", Some("https://site.example")).contains("origin: *")
    );
}

/// The server may hash such bodies together.
#[test]
fn among_large_requests_at_the_same_time_only_the_changed_ones_are_refused() {
    const REQUESTS: usize = 40;
    let directory = tempfile::tempdir().unwrap();
    let credentials = directory.path().join("credentials");
    std::fs::write(
        &credentials,
        "[owner]\naws_access_key_id = owner\naws_secret_access_key = secret\n",
    )
    .unwrap();
    let start = Start::on(&directory.path().join("data"));
    let leat =
        Leat::start(&start.with(&["--credentials-file", credentials.to_str().unwrap()])).unwrap();
    let (address, key) =
        (leat.address(), AccessKey { id: "owner".into(), secret: "secret".into() });
    let barrier = Barrier::new(REQUESTS);
    let call = |number: usize| {
        let mut body = format!("{{{}}}", " ".repeat(300_000 + 1_001 * number)).into_bytes();
        let head = signed_head(address, &key, "ListStreams", &body);
        let is_changed = number.is_multiple_of(3);
        if is_changed {
            body[1 + 8_000 * number] = b'\n';
        }
        barrier.wait();
        let (_, response) = exchange(address, head.as_bytes(), &body).unwrap();
        let want = if is_changed { "InvalidSignatureException" } else { "StreamNames" };
        assert!(response.contains(want), "request {number}: {response}");
    };
    thread::scope(|scope| {
        for number in 0..REQUESTS {
            scope.spawn(move || call(number));
        }
    });
}

/// Returns the whole response.
fn list_streams(leat: &Leat, host: &str, origin: Option<&str>) -> String {
    let origin = origin.map(|origin| format!("origin: {origin}\r\n")).unwrap_or_default();
    let request = format!(
        "POST / HTTP/1.1\r\nhost: {host}\r\n{origin}x-amz-target: Kinesis_20131202.ListStreams\r\n\
         content-type: application/x-amz-json-1.1\r\nx-amz-date: 20260101T000000Z\r\nauthorization: AWS4-HMAC-SHA256 \
         Credential=any/20260101/us-east-1/kinesis/aws4_request, SignedHeaders=host, Signature=00\r\n\
         content-length: 2\r\nconnection: close\r\n\r\n{{}}"
    );
    leat.raw(&request).unwrap()
}

#[test]
fn a_server_without_keys_refuses_the_pages_of_other_sites() {
    let directory = tempfile::tempdir().unwrap();
    let start = Start::on(directory.path()).with(&["--video-endpoint", "http://video.example:80"]);
    let leat = Leat::start(&start).unwrap();
    let is_served =
        |leat: &Leat, host: &str, origin| list_streams(leat, host, origin).contains("StreamNames");
    assert!(is_served(&leat, leat.address(), None) && is_served(&leat, "video.example", None));
    assert!(is_served(&leat, "localhost:4567", Some("http://localhost:3000")));
    for (host, origin) in [("localhost", Some("https://dev.example")), ("dev.example:4567", None)] {
        let response = list_streams(&leat, host, origin);
        assert!(
            response.starts_with("HTTP/1.1 403") && response.contains("--allow-host dev.example"),
            "{response}"
        );
    }
    for request in
        ["OPTIONS /", "GET /metrics", "POST /putMedia", "GET /signaling/viewer", "GET /hls/v1/x"]
    {
        let headers = "host: localhost\r\norigin: https://dev.example\r\nconnection: close";
        let response = leat.raw(&format!("{request} HTTP/1.1\r\n{headers}\r\n\r\n")).unwrap();
        assert!(
            response.contains("is not local") && !response.contains("access-control"),
            "{response}"
        );
    }
    assert_eq!(leat.stop().unwrap().matches("is not local").count(), 1);

    let leat = Leat::start(&start.with(&["--allow-host", "dev.example"])).unwrap();
    assert!(is_served(&leat, "dev.example:4567", Some("https://dev.example:8443")));
    assert!(!is_served(&leat, "localhost", Some("https://site.example")));
}

#[test]
fn the_url_of_a_session_gives_only_its_own_fragments() {
    let directory = tempfile::tempdir().unwrap();
    let leat =
        leat_with(directory.path(), &video_stream("gate", "retentionHours: 1, lowLatency: {}"));
    succeeds(&mut script("video/video_session_range.py", &leat));
}

#[test]
fn a_crash_of_the_decoder_costs_one_image() {
    let directory = tempfile::tempdir().unwrap();
    let start =
        Start::on(directory.path()).with_environment(&[("AWS_SECRET_ACCESS_KEY", "for buckets")]);
    let leat = Leat::start(&start).unwrap();
    succeeds(script("video/video_decoder_crash.py", &leat).arg(leat.pid().to_string()));
    assert!(leat.log().contains("the decoder's process has crashed"), "{}", leat.log());
}
