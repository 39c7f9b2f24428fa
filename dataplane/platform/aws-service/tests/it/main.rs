//! Tests with a small service that has one operation for each protocol: JSON 1.1 and REST-JSON.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod things;

use std::sync::atomic::Ordering;

use auth::Caller;
use aws_protocol::dispatch::{Dispatch, DispatchedCall, dispatch};
use aws_protocol::{Declaration, Encoding};
use aws_service::{Reply, Request};
use http::{HeaderMap, HeaderValue, Method};

use things::{DECLARATION, Things};

fn caller(user: &str) -> Caller {
    Caller {
        account: "000000000000".into(),
        user: user.into(),
        cluster_user: None,
        source_ip: [127, 0, 0, 1].into(),
        is_secure: true,
    }
}

const CREATE: (&str, Option<&str>) = ("/createThing", None);
const DESCRIBE: (&str, Option<&str>) = ("/", Some("Things_20260101.DescribeThing"));

/// Sends a request as a server does. Returns the status and the body of the response.
async fn send(
    things: &Things,
    user: &str,
    (path, target): (&str, Option<&'static str>),
    body: &str,
) -> (u16, String) {
    let services: &[&'static Declaration] = &[&DECLARATION];
    let mut headers = HeaderMap::new();
    if let Some(target) = target {
        headers.insert("x-amz-target", HeaderValue::from_static(target));
        headers.insert("content-type", HeaderValue::from_static("application/x-amz-json-1.1"));
    }
    let Dispatch::Call(call) = dispatch(services, &Method::POST, path, &headers) else {
        panic!("{path} is for no service");
    };
    let DispatchedCall { service, operation, encoding } = call;
    let caller = caller(user);
    let request = Request {
        operation,
        encoding,
        caller: &caller,
        body: &body.to_owned().into(),
        invocation: None,
        memory: None,
    };
    let (status, body) = match aws_service::call(things, request).await {
        Ok(Reply::Body(body)) => (200, body),
        Ok(Reply::Events(_) | Reply::Media(_)) => panic!("no operation returns events"),
        Err(error) => (service.status(error.code).as_u16(), error.body(encoding)),
    };
    (status, String::from_utf8(body.to_vec()).unwrap())
}

#[tokio::test]
async fn operations_of_both_protocols_are_called() {
    let things = Things::default();
    let created = send(&things, "owner", CREATE, r#"{"Name":"lamp"}"#).await;
    assert_eq!(created, (200, r#"{"ThingARN":"arn:aws:things:x:000000000000:thing/lamp"}"#.into()));
    let described = send(&things, "owner", DESCRIBE, r#"{"Name":"lamp"}"#).await;
    assert_eq!(described, (200, r#"{"Name":"lamp"}"#.into()));
}

#[tokio::test]
async fn errors_have_the_format_of_the_protocol_and_the_status_of_the_service() {
    let things = Things::default();
    let missing = send(&things, "owner", DESCRIBE, r#"{"Name":"lamp"}"#).await;
    let text = "Thing lamp under account 000000000000 not found.";
    let json = format!(r#"{{"__type":"ResourceNotFoundException","message":"{text}"}}"#);
    assert_eq!(missing, (404, json));
    let invalid = send(&things, "owner", CREATE, r#"{"Name":1}"#).await;
    let text = r#"{"Message":"NUMBER_VALUE can not be converted to a String"}"#;
    assert_eq!(invalid, (400, text.into()));
}

#[tokio::test]
async fn things_that_another_process_has_just_created_are_found() {
    let things = Things::default();
    let lamp = r#"{"Name":"lamp"}"#;
    *things.new_elsewhere.lock().unwrap() = Some(["lamp".parse().unwrap()].into());
    assert_eq!(send(&things, "owner", DESCRIBE, lamp).await, (200, lamp.into()));
    *things.new_elsewhere.lock().unwrap() = None;
    let (status, error) = send(&things, "owner", DESCRIBE, r#"{"Name":"other"}"#).await;
    assert!(status == 503 && error.contains("try again"), "{status} {error}");
}

#[tokio::test]
async fn an_operation_runs_once_and_only_with_permission() {
    let things = Things::default();
    let runs = || things.runs.load(Ordering::Relaxed);
    let (status, _) = send(&things, "guest", CREATE, r#"{"Name":"lamp"}"#).await;
    assert_eq!((status, runs()), (400, 0), "refused before it runs");
    let (status, _) = send(&things, "owner", CREATE, r#"{"Name":"lamp"}"#).await;
    assert_eq!((status, runs()), (200, 1));
    let asked = things.authorizer.asked.lock().unwrap().clone();
    assert_eq!(asked, ["guest create things lamp", "owner create things lamp"]);
}

#[tokio::test]
async fn unknown_operations_are_refused() {
    let target = ("/", Some("Things_20260101.EatThing"));
    let refused = send(&Things::default(), "owner", target, "").await;
    assert_eq!(refused, (400, r#"{"__type":"UnknownOperationException"}"#.into()));
    assert_eq!(things::OPERATIONS, ["CreateThing", "DescribeThing"]);
    assert_eq!(DECLARATION.encodings, [Encoding::Json], "no CBOR unless it is declared");
}
