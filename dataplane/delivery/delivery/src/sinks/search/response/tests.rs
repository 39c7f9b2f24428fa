use connectors::testing::NOW;
use expect_test::{Expect, expect};
use reqwest::header::{HeaderValue, RETRY_AFTER};

use super::*;

fn reply_of(status: u16, body: &str) -> Reply {
    Reply { status, body: body.into(), ..Reply::default() }
}

/// Formats an outcome, as in `done, again 429, refused 400`.
fn outline(outcome: BulkOutcome) -> String {
    let text = |what: &str, failure: Failure| format!("{what} {}", failure.code);
    let outcomes = match outcome {
        BulkOutcome::Items(outcomes) => outcomes,
        BulkOutcome::TooLarge(failure) => return text("all too large", failure),
        BulkOutcome::Retry(failure, pause) => {
            let pause = pause.map(|pause| format!(" in {}s", pause.as_secs()));
            return text("all again", failure) + &pause.unwrap_or_default();
        }
    };
    let outcomes = outcomes.into_iter().map(|outcome| match outcome {
        DocumentOutcome::Done => "done".to_owned(),
        DocumentOutcome::NeedsCreate => "needs create".to_owned(),
        DocumentOutcome::IdRefused(failure) => text("id refused", failure),
        DocumentOutcome::Retry(failure) => text("again", failure),
        DocumentOutcome::Refused(failure) => text("refused", failure),
    });
    outcomes.collect::<Vec<_>>().join(", ")
}

fn check(operation: Operation, items: &str, want: &str) {
    let sent = items.matches("\"status\"").count();
    let body = format!(r#"{{"errors":true,"items":[{items}]}}"#);
    let outcome = bulk_outcome(&reply_of(200, &body), operation, sent, NOW);
    assert_eq!(outline(outcome), want, "{items}");
}

#[test]
fn each_document_has_its_own_outcome() {
    let item = |status: u16, kind: &str| {
        format!(r#"{{"index":{{"status":{status},"error":{{"type":"{kind}","reason":"why"}}}}}}"#)
    };
    check(Operation::Index, "", "");
    check(Operation::Index, r#"{"index":{"status":201}}"#, "done");
    check(Operation::Index, r#"{"index":{"_id":"x","status":200,"result":"updated"}}"#, "done");
    for (status, want) in [
        (400, "refused 400"),
        (404, "again 404"),
        (405, "refused 405"),
        (409, "again 409"),
        (401, "again 401"),
        (403, "again 403"),
        (429, "again 429"),
        (500, "again 500"),
        (503, "again 503"),
    ] {
        check(Operation::Index, &item(status, "some_exception"), want);
    }
    for (kind, want) in [
        ("validation_exception", "again 400"),
        ("index_closed_exception", "again 400"),
        ("document_parsing_exception", "refused 400"),
        ("strict_dynamic_mapping_exception", "refused 400"),
    ] {
        check(Operation::Index, &item(400, kind), want);
    }
    for (reason, want) in [
        ("no write index is defined for alias [logs]. The write index may be", "again 400"),
        ("pipeline with id [geoip] does not exist", "again 400"),
        ("mapper [a] cannot be changed from type [long] to [text]", "refused 400"),
    ] {
        let item = item(400, "illegal_argument_exception").replace("why", reason);
        check(Operation::Index, &item, want);
    }
    let mixed = [item(429, "x"), r#"{"index":{"status":201}}"#.into(), item(400, "y")].join(",");
    check(Operation::Index, &mixed, "again 429, done, refused 400");
    check(Operation::Create, r#"{"create":{"status":201}}"#, "done");
    let conflict = item(409, "version_conflict_engine_exception").replace("index", "create");
    check(Operation::Create, &conflict, "done");
    // Elasticsearch before 5 returned only a text.
    check(Operation::Index, r#"{"index":{"status":400,"error":"why"}}"#, "refused 400");
}

#[test]
fn a_data_stream_asks_for_create() {
    let item = r#"{"index":{"status":400,"error":{"type":"illegal_argument_exception",
        "reason":"only write ops with an op_type of create are allowed in data streams"}}}"#;
    check(Operation::Index, item, "needs create");
    check(Operation::Create, &item.replace("\"index\"", "\"create\""), "refused 400");
}

#[test]
fn a_refusal_contains_the_servers_reason() {
    let check = |error: &str, want: Expect| {
        let body = format!(r#"{{"items":[{{"index":{{"status":400,"error":{error}}}}}]}}"#);
        let outcome = bulk_outcome(&reply_of(200, &body), Operation::Index, 1, NOW);
        let BulkOutcome::Items(outcomes) = outcome else { panic!("{outcome:?}") };
        let DocumentOutcome::Refused(failure) = &outcomes[0] else { panic!("{outcomes:?}") };
        want.assert_eq(&failure.message);
    };
    check(
        r#"{"type": "mapper_parsing_exception", "reason": "failed to parse field [n]"}"#,
        expect![[r#"{"reason":"failed to parse field [n]","type":"mapper_parsing_exception"}"#]],
    );
    let long = format!(r#"{{"reason":"{}"}}"#, "x".repeat(9_999));
    let body = format!(r#"{{"items":[{{"index":{{"status":400,"error":{long}}}}}]}}"#);
    let BulkOutcome::Items(outcomes) =
        bulk_outcome(&reply_of(200, &body), Operation::Index, 1, NOW)
    else {
        panic!()
    };
    let DocumentOutcome::Refused(failure) = &outcomes[0] else { panic!("{outcomes:?}") };
    assert_eq!(failure.message.len(), 1_027);
}

#[test]
fn a_failed_request_is_repeated_with_all_documents() {
    let check = |status: u16, body: &str, want: &str| {
        let outcome = bulk_outcome(&reply_of(status, body), Operation::Index, 2, NOW);
        assert_eq!(outline(outcome), want, "{status} {body}");
    };
    for status in [300, 307, 400, 401, 403, 404, 405, 429, 500, 502, 503, 504] {
        check(status, "<html>", &format!("all again {status}"));
    }
    check(413, "", "all too large 413");
    check(200, "", "all again OS.ServiceException");
    check(200, r#"{"items":[{"update":{"status":200}}]}"#, "all again OS.ServiceException");
    check(200, r#"{"items":[{"index":{"status":9999999}}]}"#, "all again OS.ServiceException");
    check(200, r#"{"items":[]}"#, "all again OS.ResponseEntryCountMismatch");
    let mut busy = reply_of(429, "");
    busy.headers.insert(RETRY_AFTER, HeaderValue::from_static("3"));
    assert_eq!(outline(bulk_outcome(&busy, Operation::Index, 2, NOW)), "all again 429 in 3s");
    let cut = Reply { is_cut: true, ..reply_of(200, "{") };
    let outcome = bulk_outcome(&cut, Operation::Index, 2, NOW);
    assert_eq!(outline(outcome), "all too large OS.ServiceException");
}
