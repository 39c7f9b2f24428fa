use connectors::testing::NOW;
use expect_test::{Expect, expect};
use serde_json::json;

use super::*;

fn reply(status: u16, body: &str) -> Reply {
    Reply { status, body: body.into(), ..Reply::default() }
}

#[test]
fn replies_are_mapped_to_outcomes() {
    let check = |status, body: &str, want: &str| {
        let got = match appended(&reply(status, body), NOW) {
            AppendOutcome::Accepted(next) => format!("taken {next}"),
            AppendOutcome::Lost(failure) => format!("lost {}", failure.code),
            AppendOutcome::InvalidRecord(failure) => format!("invalid_record {}", failure.code),
            AppendOutcome::TemporaryError(error) => format!("not now {}", error.failure.code),
        };
        assert_eq!(got, want, "{status} {body}");
    };
    check(200, r#"{"next_continuation_token":"0_2"}"#, "taken 0_2");
    check(200, "{}", "not now Snowflake.ServiceException");
    check(200, "<html>", "not now Snowflake.ServiceException");
    let stale = r#"{"code":"STALE_CONTINUATION_TOKEN_SEQUENCER","message":"Please reopen"}"#;
    check(400, stale, "lost Snowflake.ChannelLost");
    check(409, r#"{"code":"ERR_CHANNEL_HAS_UNCOMMITTED_DATA"}"#, "lost Snowflake.ChannelLost");
    check(400, r#"{"code":"STALE_PIPE_CACHE"}"#, "lost Snowflake.ChannelLost");
    check(400, r#"{"error_code":"ERR_CHANNEL_MUST_BE_REOPENED"}"#, "lost Snowflake.ChannelLost");
    check(400, r#""ERR_CHANNEL_MUST_BE_REOPENED""#, "lost Snowflake.ChannelLost");
    for code in [
        "ERR_PIPE_DOES_NOT_EXIST_OR_NOT_AUTHORIZED",
        "ERR_TABLE_DOES_NOT_EXIST_NOT_AUTHORIZED",
        "ERR_GENERAL_EXCEPTION_RETRY_REQUEST",
        "ReceiverSaturated",
    ] {
        let want = "not now Snowflake.ServiceException";
        check(400, &json!({"error_code": code}).to_string(), want);
        check(400, &json!(code).to_string(), want);
    }
    check(400, r#""INVALID_ROWS""#, "invalid_record Snowflake.InvalidInput");
    check(404, "", "lost Snowflake.ChannelLost");
    check(400, r#"{"code":"INVALID_JSON"}"#, "invalid_record Snowflake.InvalidInput");
    check(400, r#"{"code":7}"#, "invalid_record Snowflake.InvalidInput");
    check(413, "", "invalid_record Snowflake.InvalidInput");
    check(401, "", "not now Snowflake.AccessDenied");
    check(403, "", "not now Snowflake.AccessDenied");
    check(429, "", "not now Snowflake.ServiceBusy");
    check(500, "", "not now Snowflake.ServiceException");
    check(302, "", "not now Snowflake.ServiceException");
}

#[test]
fn both_formats_of_a_status_are_accepted() {
    let body = json!({"channel_statuses": {"A": {
        "channel_status_code": "ACTIVE", "last_committed_offset_token": "7", "rows_inserted": 3,
        "rows_errors": 2, "last_error_offset_upper_bound": "6", "last_error_message": "no number",
        "last_error_timestamp": 0,
    }, "B": {"channel_status_code": "INVALID", "last_committed_offset_token": null,
        "rows_errors": null, "rows_error_count": 0}}});
    let status = |channel| status(&reply(200, &body.to_string()), channel, NOW).unwrap();
    let of = status("A").unwrap();
    assert_eq!((of.errors(), of.is_active()), (2, true));
    assert_eq!(of.committed.as_deref(), Some("7"));
    assert_eq!(of.error_bound.as_deref(), Some("6"));
    let of = status("B").unwrap();
    assert_eq!((of.errors(), of.is_active(), of.committed), (0, false, None));
    assert_eq!(status("C"), None);
    for (code, body) in [(503, "{}"), (200, "{}"), (200, "")] {
        assert!(super::status(&reply(code, body), "A", NOW).is_err());
    }
    let body = r#"{"next_continuation_token": "t", "channel_status": {"rows_error_count": 4}}"#;
    let opened = opened(&reply(200, body), NOW).unwrap();
    assert_eq!((&opened.continuation[..], opened.status.errors()), ("t", 4));
}

#[test]
fn a_channel_is_active_unless_it_reports_another_state() {
    let is_active = |code: Option<&str>| {
        let code = code.map(str::to_owned);
        ChannelStatus { code, ..ChannelStatus::default() }.is_active()
    };
    for code in [None, Some(""), Some("ACTIVE"), Some("Success"), Some("0")] {
        assert!(is_active(code), "{code:?}");
    }
    for code in ["ERR_CHANNEL_MUST_BE_REOPENED", "35"] {
        assert!(!is_active(Some(code)), "{code}");
    }
}

#[test]
fn a_text_may_be_plain_or_json() {
    let long = "x".repeat(TEXT_BYTES_MAX + 1);
    for (status, body, want) in [
        (200, "host.example\n", Some("host.example")),
        (200, "\"host.example\"", Some("host.example")),
        (200, r#"{"hostname": "host.example"}"#, Some("host.example")),
        (200, r#"{"token": "host.example"}"#, None),
        (200, "", None),
        (200, " ", None),
        (200, &long, None),
        (403, "host.example", None),
    ] {
        let got = text(&reply(status, body), "hostname", NOW);
        assert_eq!(got.ok().as_deref(), want, "{body}");
    }
}

#[test]
fn the_number_of_refused_rows_is_reported() {
    let check = |refused, sent, want: Expect| {
        let error = Some("no number".to_owned());
        let status = ChannelStatus { error, ..ChannelStatus::default() };
        want.assert_eq(&refused_rows(&status, refused, sent).message);
    };
    check(1, 1, expect!["Snowflake refused the row: no number"]);
    check(
        2,
        9,
        expect![
            "Snowflake refused 2 of 9 rows, stored the others, and does not report which rows were refused: no number"
        ],
    );
}
