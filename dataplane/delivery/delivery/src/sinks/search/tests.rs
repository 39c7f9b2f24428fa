use connectors::testing::{
    Act, Received, Server, StoppedClock, TestSecrets, json_reply, raw_reply, reply,
};
use resources::delivery_stream::{
    DocumentIdFormat, IndexRotation, SearchCredentials, SearchDestination, SearchSigning,
};
use resources::pods::SecretRef;
use serde_json::{Value, json};

use super::*;
use crate::testing::{batch, outline};

fn to(server: &Server) -> SearchDestination {
    SearchDestination {
        endpoint: format!("{}/", server.url),
        index_name: "logs".into(),
        index_rotation: Some(IndexRotation::NoRotation),
        ..SearchDestination::default()
    }
}

fn sink(of: SearchDestination, secrets: &Arc<TestSecrets>, bytes_max: usize) -> SearchSink {
    let secrets = Arc::clone(secrets) as Arc<dyn Secrets>;
    let settings = SearchSettings::of(SearchEngine::OpenSearch, &of).unwrap();
    SearchSink::with_limits(settings, "arn", secrets, Arc::new(StoppedClock), (TIMEOUT, bytes_max))
}

/// The documents of a request, each with its action.
fn documents(request: &Received) -> Vec<(Value, Value)> {
    let lines: Vec<Value> =
        request.text().lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    lines.chunks(2).map(|pair| (pair[0].clone(), pair[1].clone())).collect()
}

/// Builds a reply in which `status` decides the result of each document.
fn bulk_reply(request: &Received, status: impl Fn(&Value) -> u16) -> Act {
    let items = documents(request).into_iter().map(|(action, document)| {
        let operation = action.as_object().unwrap().keys().next().unwrap().clone();
        let status = status(&document);
        let error = json!({"type": "some_exception", "reason": "why"});
        let outcome = match status {
            200..=299 => json!({ "status": status }),
            _ => json!({"status": status, "error": error}),
        };
        json!({ operation: outcome })
    });
    json_reply(200, &json!({"errors": true, "items": items.collect::<Vec<_>>()}))
}

/// Builds a reply in which the result of a document is the document's own member `status`.
fn reply_with_status(request: &Received) -> Act {
    bulk_reply(request, |document| document["status"].as_u64().map_or(201, |code| code as u16))
}

async fn check(data: &[&str], act: impl FnMut(&Received) -> Act + Send + 'static, want: &str) {
    let server = Server::start(act).await;
    let attempt = sink(to(&server), &Arc::default(), 1 << 20).deliver(&batch(data)).await;
    assert_eq!(outline(&attempt), want);
    assert_eq!(server.received().len(), 1);
}

#[tokio::test]
async fn each_record_has_its_own_outcome() {
    check(&["{}", "{\"a\":1}"], reply_with_status, "delivered").await;
    let data = ["{\"status\":400}", "{}", "{\"status\":429}", "text", "{\"status\":503}"];
    let want = "refused 0 400; refused 3 OS.MalformedData; again 2 429; again 4 503";
    check(&data, reply_with_status, want).await;
}

#[tokio::test]
async fn a_failed_request_is_retried_with_all_records() {
    let data = ["{}", "text", "{}"];
    let check = async |act: fn(&Received) -> Act, want: &str| {
        check(&data, act, &format!("refused 1 OS.MalformedData; {want}")).await;
    };
    check(|_| Act::Send(Vec::new()), "again 0 2 OS.ConnectionReset").await;
    check(|_| raw_reply(200, &["Content-Length: 9"], "{\"items"), "again 0 2 OS.ConnectionReset")
        .await;
    check(|_| reply(429, &["Retry-After: 2"], ""), "again 0 2 429; pause 2s").await;
    check(|_| reply(503, &[], "down"), "again 0 2 503").await;
    check(|_| reply(301, &["Location: /x"], ""), "again 0 2 301").await;
    check(|_| reply(200, &[], "{}"), "again 0 2 OS.ServiceException").await;
    check(
        |_| json_reply(200, &json!({"items": [{"index": {"status": 201}}]})),
        "again 0 2 OS.ResponseEntryCountMismatch",
    )
    .await;
}

#[tokio::test]
async fn a_silent_cluster_is_a_timeout() {
    let server = Server::start(|_| Act::Silence).await;
    let (secrets, clock) = (Arc::<TestSecrets>::default(), Arc::new(StoppedClock));
    let limits = (Duration::from_millis(100), 1 << 20);
    let settings = SearchSettings::of(SearchEngine::OpenSearch, &to(&server)).unwrap();
    let sink = SearchSink::with_limits(settings, "arn", secrets, clock, limits);
    assert_eq!(outline(&sink.deliver(&batch(&["{}"])).await), "again 0 OS.RequestTimeout");
}

#[tokio::test]
async fn a_request_asks_only_for_the_fields_that_are_used() {
    let server = Server::start(reply_with_status).await;
    let of = SearchDestination { index_rotation: None, ..to(&server) };
    let sink = sink(of, &Arc::default(), 1 << 20);
    let batch = batch(&["{\"a\":1}\n"]);
    assert_eq!(outline(&sink.deliver(&batch).await), "delivered");
    assert_eq!(outline(&sink.deliver(&batch).await), "delivered");
    let [first, second] = &server.received()[..] else { panic!() };
    assert_eq!(first.target, "/_bulk?filter_path=errors,items.*.status,items.*.error");
    assert_eq!(first.header("content-type"), Some("application/x-ndjson"));
    let address = sink.document_address(&batch.records[0], None);
    assert_eq!(address.index, "logs-2026-01-01");
    let action = json!({"index": {"_index": address.index, "_id": address.id.unwrap()}});
    assert_eq!(documents(first), [(action, json!({"a": 1}))]);
    assert_eq!(second.body, first.body);
}

#[tokio::test]
async fn data_streams_receive_create_operations() {
    let server = Server::start(|request| {
        let item = |(action, document): (Value, Value)| match action.get("create") {
            Some(_) if document["old"] == true => json!({"create": {"status": 409}}),
            Some(_) => json!({"create": {"status": 201}}),
            None => json!({"index": {"status": 400, "error": {"reason":
                "only write ops with an op_type of create are allowed in data streams"}}}),
        };
        let items: Vec<Value> = documents(request).into_iter().map(item).collect();
        json_reply(200, &json!({ "items": items }))
    })
    .await;
    let sink = sink(to(&server), &Arc::default(), 1 << 20);
    let batch = batch(&["{}", "{\"old\":true}"]);
    assert_eq!(outline(&sink.deliver(&batch).await), "delivered");
    assert_eq!(server.received().len(), 2);
    // The sink now uses `create` from the beginning.
    assert_eq!(outline(&sink.deliver(&batch).await), "delivered");
    assert_eq!(server.received().len(), 3);
}

#[tokio::test]
async fn requests_that_are_too_large_are_split() {
    let limit = 300;
    let server = Server::start(move |request| match request.body.len() {
        0..=300 => reply_with_status(request),
        _ => reply(413, &[], "too large"),
    })
    .await;
    let sink = sink(to(&server), &Arc::default(), 1 << 20);
    let large = format!("{{\"a\":\"{}\"}}", "x".repeat(limit));
    let data = ["{}", "{}", "{}", "{}", "{}", large.as_str(), "{\"status\":400}", "{}"];
    let attempt = sink.deliver(&batch(&data)).await;
    assert_eq!(outline(&attempt), "refused 6 400; refused 5 413");
    let sent: usize = server
        .received()
        .iter()
        .filter(|one| one.body.len() <= limit)
        .map(|one| documents(one).len())
        .sum();
    assert_eq!(sent, 7);
    // The next batch is split from the beginning.
    let before = server.received().len();
    assert_eq!(outline(&sink.deliver(&batch(&["{}"; 8])).await), "delivered");
    assert!(server.received()[before..].iter().all(|one| one.body.len() <= limit));
}

#[tokio::test]
async fn a_failed_request_ends_the_attempt() {
    let mut count = 0;
    let server = Server::start(move |request| {
        count += 1;
        if count == 2 { reply(503, &["Retry-After: 1"], "") } else { reply_with_status(request) }
    })
    .await;
    let sink = sink(to(&server), &Arc::default(), 1);
    let attempt = sink.deliver(&batch(&["{}"; 4])).await;
    assert_eq!(outline(&attempt), "again 1 2 3 503; pause 1s");
    assert_eq!(server.received().len(), 2);
}

#[tokio::test]
async fn a_request_is_split_when_its_reply_is_too_large() {
    let server = Server::start(|request| match documents(request).len() {
        1 => reply_with_status(request),
        _ => reply(200, &[], vec![b'x'; response::BODY_BYTES_MAX + 1]),
    })
    .await;
    let sink = sink(to(&server), &Arc::default(), 1 << 20);
    assert_eq!(outline(&sink.deliver(&batch(&["{}"; 3])).await), "delivered");
}

#[tokio::test]
async fn changed_credentials_are_used() {
    let server = Server::start(|request| match request.header("authorization") {
        Some("ApiKey new") => reply_with_status(request),
        _ => reply(401, &[], "who?"),
    })
    .await;
    let secrets = Arc::<TestSecrets>::default();
    let api_key_ref = Some(SecretRef::new("s", "api-key"));
    let credentials = SearchCredentials { api_key_ref, ..SearchCredentials::default() };
    let of = SearchDestination {
        credentials: Some(credentials),
        document_id: Some(DocumentIdFormat::NoDocumentId),
        ..to(&server)
    };
    let sink = sink(of, &secrets, 1 << 20);
    let batch = batch(&["{}"]);
    assert_eq!(outline(&sink.deliver(&batch).await), "again 0 MissingSecret");
    secrets.set("api-key", "old");
    assert_eq!(outline(&sink.deliver(&batch).await), "again 0 401");
    secrets.set("api-key", "new");
    assert_eq!(outline(&sink.deliver(&batch).await), "delivered");
    assert_eq!(documents(&server.received()[1])[0].0, json!({"index": {"_index": "logs"}}));
}

#[tokio::test]
async fn documents_about_refused_records_have_other_names_for_serverless_collections() {
    for (serverless, want) in [(None, "esIndexName"), (Some(true), "osIndexName")] {
        let aws = SearchSigning { region: "eu-west-1".into(), serverless, credentials: None };
        let of = SearchDestination {
            endpoint: "https://search.example".into(),
            index_name: "logs".into(),
            credentials: Some(SearchCredentials { aws: Some(aws), ..SearchCredentials::default() }),
            ..SearchDestination::default()
        };
        let batch = batch(&["{}"]);
        let record = &batch.records[0];
        let about = RefusedRecord {
            data: &record.data,
            origin: &record.origin,
            error_code: "400",
            error_message: "why",
            attempts: 1,
            ended: StoppedClock.now(),
            refusal: Refusal::Stream,
        };
        let sink = sink(of, &Arc::default(), 1);
        let line = sink.document(record, &Failure::new("400", "why"), about);
        let document: Value = serde_json::from_slice(&line).unwrap();
        assert!(document[want].as_str().is_some_and(|it| it.starts_with("logs")), "{document}");
    }
}

#[tokio::test]
async fn an_invalid_address_is_reported() {
    let of = SearchDestination { endpoint: "http://".into(), ..SearchDestination::default() };
    let attempt = sink(of, &Arc::default(), 1).deliver(&batch(&["{}", "{}"])).await;
    assert_eq!(outline(&attempt), "again 0 1 OS.ConnectionFailed");
}

#[tokio::test]
async fn a_time_series_collection_gets_documents_without_ids() {
    fn refusal(_: &Received) -> Act {
        let error =
            json!({"reason": "Document ID is not supported in create/index operation request"});
        json_reply(200, &json!({"items": [{"index": {"status": 400, "error": error}}]}))
    }
    fn collection(request: &Received) -> Act {
        if request.text().contains("_id") { refusal(request) } else { reply_with_status(request) }
    }
    for (act, want) in
        [(collection as fn(&Received) -> Act, "delivered"), (refusal, "refused 0 400")]
    {
        let server = Server::start(act).await;
        let attempt = sink(to(&server), &Arc::default(), 1 << 20).deliver(&batch(&["{}"])).await;
        assert_eq!((&*outline(&attempt), server.received().len()), (want, 2));
    }
}

#[tokio::test]
async fn only_the_last_change_of_a_row_is_sent() {
    let items = json!([{"index": {"status": 429}}, {"delete": {"status": 404}}]);
    let server = Server::start(move |_: &Received| json_reply(200, &json!({"items": items}))).await;
    let of = SearchDestination {
        changelog: Some(resources::delivery_stream::ChangelogFormat::DebeziumJson),
        unique_keys: Some(vec!["k".into()]),
        ..to(&server)
    };
    let events = batch(&[
        r#"{"before":{"k":"a","n":1},"op":"d"}"#,
        r#"{"after":{"k":"b","n":1},"op":"c"}"#,
        r#"{"after":{"k":"a","n":2},"op":"c"}"#,
        r#"{"before":{"k":"b","n":1},"op":"d"}"#,
        r#"{"after":{"n":1},"op":"c"}"#,
        r#"{"k":"c"}"#,
    ]);
    let attempt = sink(of, &Arc::default(), 1 << 20).deliver(&events).await;
    assert_eq!(outline(&attempt), "refused 4 5 OS.MalformedData; again 2 429");
    let want = [
        r#"{"index":{"_index":"logs","_id":"a"}}"#,
        r#"{"k":"a","n":2}"#,
        r#"{"delete":{"_index":"logs","_id":"b"}}"#,
    ];
    assert_eq!(Vec::from_iter(server.received()[0].text().lines()), want);
}
