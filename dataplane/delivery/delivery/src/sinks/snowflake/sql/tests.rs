use std::cell::Cell;
use std::time::Duration;

use connectors::testing::{Act, Received, Server, StoppedClock, TestSecrets, json_reply, reply};
use resources::delivery_stream::{SnowflakeDestination, SnowflakeSql};
use serde_json::{Value, json};

use super::*;
use crate::sinks::snowflake::key::PLAIN;
use crate::testing::identity;
use crate::testing::{batch, outline};

/// An account with one table, whose column `A` accepts numbers. `first` can override the response.
fn account(
    first: impl Fn(&Received) -> Option<Act> + Send + 'static,
) -> impl FnMut(&Received) -> Act + Send + 'static {
    move |request| first(request).unwrap_or_else(|| act(request))
}

fn act(request: &Received) -> Act {
    if request.target.starts_with("/session/v1/login-request?") {
        return json_reply(200, &json!({"success": true, "data": {"token": "t"}}));
    }
    if request.header("authorization") != Some("Snowflake Token=\"t\"") {
        return json_reply(401, &json!({"success": false, "code": "390104"}));
    }
    let body = request.json();
    if body["describeOnly"] == true {
        let columns = json!([{"name": "A", "type": "fixed", "precision": 38, "scale": 0}]);
        return json_reply(200, &json!({"success": true, "data": {"rowtype": columns}}));
    }
    match rows(&body).iter().find(|row| row["A"].is_string()) {
        Some(row) => {
            let message = format!("{} is no number", row["A"]);
            let error = json!({"success": false, "code": "100038", "message": message});
            json_reply(200, &error)
        }
        None => json_reply(200, &json!({"success": true, "data": {"rowset": [["1"]]}})),
    }
}

fn rows(body: &Value) -> Vec<Value> {
    let bound = body["bindings"]["1"]["value"].as_str().unwrap_or("[]");
    serde_json::from_str(bound).unwrap()
}

fn sink(server: &Server) -> Sql {
    let secrets = Arc::<TestSecrets>::default();
    let of = SnowflakeDestination {
        account_url: server.url.clone(),
        user: "loader".into(),
        private_key_ref: secrets.set("key", PLAIN),
        role: Some("r".into()),
        database: "d".into(),
        schema: "s".into(),
        table: "t".into(),
        sql: Some(SnowflakeSql { warehouse: Some("w".into()) }),
        ..SnowflakeDestination::default()
    };
    let settings = SnowflakeSettings::of(&of).unwrap();
    let rows = Rows::new(settings.row.clone(), identity(None));
    Sql::new(Arc::new(settings), rows, secrets, Arc::new(StoppedClock))
}

async fn check(
    data: &[&str],
    first: impl Fn(&Received) -> Option<Act> + Send + 'static,
    want: &str,
) -> Server {
    let server = Server::start(account(first)).await;
    let attempt = sink(&server).attempt(&batch(data)).await;
    assert_eq!(outline(&attempt), want);
    server
}

#[tokio::test]
async fn rows_are_inserted_in_a_session() {
    let data = ["{\"a\":1}", "no", "{\"A\":2}", "{\"b\":3}"];
    let want = "refused 3 Snowflake.ExtraColumns; refused 1 Snowflake.InvalidInput";
    let server = check(&data, |_| None, want).await;
    let [login, describe, insert] = &server.received()[..] else { panic!() };
    let query = "?databaseName=d&schemaName=s&warehouse=w&roleName=r&requestId=";
    let path = format!("/session/v1/login-request{query}");
    assert!(login.target.starts_with(&path), "{}", login.target);
    let login = &login.json()["data"];
    assert_eq!(
        (&login["AUTHENTICATOR"], &login["LOGIN_NAME"]),
        (&json!("SNOWFLAKE_JWT"), &json!("loader"))
    );
    assert_eq!(login["TOKEN"].as_str().unwrap().split('.').count(), 3);
    assert_eq!(describe.json()["sqlText"], "SELECT * FROM \"D\".\"S\".\"T\"");
    assert_eq!(rows(&insert.json()), [json!({"A": 1}), json!({"A": 2})]);
    assert_ne!(describe.target, insert.target);
}

#[tokio::test]
async fn invalid_rows_are_found_and_refused() {
    let data = ["{\"a\":0}", "{\"a\":\"x\"}", "{\"a\":2}", "{\"a\":3}", "{\"a\":\"y\"}"];
    let server = check(&data, |_| None, "refused 1 4 Snowflake.InvalidValue").await;
    let good: Vec<Value> = server.received()[2..]
        .iter()
        .map(|request| rows(&request.json()))
        .filter(|rows| rows.iter().all(|row| row["A"].is_number()))
        .flatten()
        .collect();
    assert_eq!(good, [json!({"A": 0}), json!({"A": 2}), json!({"A": 3})]);
}

#[tokio::test]
async fn the_result_of_a_long_statement_is_polled() {
    let (started, polls) = (Instant::now(), Cell::new(0));
    let server = check(
        &["{\"a\":1}"],
        move |request| {
            let later = json!({"code": "333334", "data": {"getResultUrl": "/queries/7/result"}});
            if request.target.starts_with("/queries/7/result") {
                polls.set(polls.get() + 1);
                let done = json!({"success": true});
                return Some(json_reply(200, if polls.get() < 3 { &later } else { &done }));
            }
            let is_insert = request.text().contains("INSERT");
            is_insert.then(|| json_reply(200, &later))
        },
        "delivered",
    )
    .await;
    assert_eq!(server.received().len(), 6);
    // The pauses grow to 100, 200 and 400 ms, even if the server responds at once.
    assert!(Duration::from_millis(700) <= started.elapsed(), "{:?}", started.elapsed());
}

#[tokio::test]
async fn an_expired_session_is_replaced_once() {
    let server = Server::start(account(|_| None)).await;
    let sink = sink(&server);
    *sink.client.session.lock().await = Some("Snowflake Token=\"old\"".parse().unwrap());
    assert_eq!(outline(&sink.attempt(&batch(&["{\"a\":1}"])).await), "delivered");
    let targets: Vec<String> = server.received().into_iter().map(|it| it.target).collect();
    assert_eq!(targets.iter().filter(|it| it.starts_with("/session")).count(), 1);
    check(
        &["{}"],
        |request| {
            let over = json!({"success": false, "code": "390112"});
            request.target.starts_with("/queries").then(|| json_reply(200, &over))
        },
        "again 0 Snowflake.AccessDenied",
    )
    .await;
}

#[tokio::test]
async fn errors_that_no_record_caused_are_retried() {
    let busy = |request: &Received| {
        let is_insert = request.text().contains("INSERT");
        is_insert.then(|| reply(503, &["Retry-After: 9"], "busy"))
    };
    let data = ["{\"a\":0}", "no", "{\"a\":2}"];
    let want = "refused 1 Snowflake.InvalidInput; again 0 2 Snowflake.ServiceBusy; pause 9s";
    check(&data, busy, want).await;
    let unknown = |request: &Received| {
        let missing = json!({"success": false, "code": "002003", "message": "no table"});
        request.text().contains("describeOnly").then(|| json_reply(200, &missing))
    };
    check(&data, unknown, "again 0 1 2 Snowflake.NotFound").await;
    let refused = json!({"success": false, "code": "390144", "message": "JWT token is invalid."});
    let no_login = move |request: &Received| {
        request.target.starts_with("/session").then(|| json_reply(200, &refused))
    };
    check(&data, no_login, "again 0 1 2 Snowflake.AccessDenied").await;
}
