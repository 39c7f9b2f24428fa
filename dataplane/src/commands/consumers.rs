//! `leat get consumers`: the lag of KCL applications and fan-out consumers.

use consumer_lag::{ConsumerLag, ConsumerType, Lag, StreamLag};
use futures_util::{StreamExt, stream};
use kinesis_client::{CallError, Client};
use serde::Deserialize;
use serde_json::json;

use super::output::{Row, counted, note, printable, table};

const CALLS_MAX: usize = 4;

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct NamePage {
    names: Vec<String>,
    next_token: Option<String>,
}

/// A table with a row for each stream of each consumer. `None` without consumers.
pub(super) async fn list(
    client: &Client,
    consumer_type: ConsumerType,
) -> Result<Option<String>, CallError> {
    let measure = async |name: String| {
        (client.call::<ConsumerLag>("GetConsumerLag", &json!({"Name": name})).await, name)
    };
    let mut lags =
        stream::iter(names(client, consumer_type).await?).map(measure).buffered(CALLS_MAX);
    let mut rows = Vec::new();
    while let Some((lag, name)) = lags.next().await {
        if lag.as_ref().is_err_and(|error| error.is("ResourceNotFoundException")) {
            continue;
        }
        let ConsumerLag { streams, error_message } = lag?;
        rows.extend(streams.into_iter().map(|it| {
            row([&name, &it.stream_name, &it.worker_count.to_string()], it.lag, it.error_message)
        }));
        rows.extend(error_message.map(|error| row([&name, "-", "-"], None, Some(error))));
    }
    let title = match consumer_type {
        ConsumerType::Kcl => "KCL APPLICATION",
        ConsumerType::FanOut => "FAN-OUT CONSUMER",
    };
    Ok((!rows.is_empty())
        .then(|| table(&[title, "STREAM", "WORKERS", "LAG", "UNREAD", "NOTE"], &rows)))
}

/// A table with the shards of one consumer.
pub(super) async fn shards(client: &Client, name: &str) -> Result<String, CallError> {
    let lag: ConsumerLag =
        client.call("GetConsumerLag", &json!({"Name": name, "WithShards": true})).await?;
    let mut rows = Vec::new();
    for StreamLag { stream_name, shard_count, shards, .. } in lag.streams {
        if shards.len() < shard_count {
            note(&format!(
                "showing the {} of {shard_count} shards of {stream_name} with the largest lag",
                shards.len()
            ));
        }
        rows.extend(shards.into_iter().map(|it| {
            row(
                [&stream_name, &it.shard_id, it.worker.as_deref().unwrap_or("-")],
                it.lag,
                it.error_message,
            )
        }));
    }
    rows.extend(lag.error_message.map(|error| row(["-"; 3], None, Some(error))));
    Ok(table(&["STREAM", "SHARD", "WORKER", "LAG", "UNREAD", "NOTE"], &rows))
}

async fn names(client: &Client, consumer_type: ConsumerType) -> Result<Vec<String>, CallError> {
    let (mut names, mut token) = (Vec::new(), None);
    loop {
        let page: NamePage = client
            .call("ListConsumers", &json!({"Type": consumer_type, "NextToken": token}))
            .await?;
        names.extend(page.names);
        token = page.next_token;
        if token.is_none() {
            return Ok(names);
        }
    }
}

fn row(first: [&str; 3], lag: Option<Lag>, error: Option<String>) -> Row {
    let expired = lag
        .filter(|lag| 0 < lag.expired_records)
        .map(|lag| format!("{} expired unread", counted(lag.expired_records, "record")));
    let rest = [
        lag.map(|lag| age(lag.seconds)),
        lag.map(|lag| lag.records.to_string()),
        expired.into_iter().chain(error).reduce(|a, b| format!("{a}; {b}")),
    ];
    let cells = first.into_iter().chain(rest.iter().map(|cell| cell.as_deref().unwrap_or("-")));
    cells.map(|cell| printable(cell.as_bytes())).collect()
}

fn age(seconds: u64) -> String {
    match seconds {
        0..120 => format!("{seconds}s"),
        120..7_200 => format!("{}m", seconds / 60),
        _ => format!("{}h", seconds / 3_600),
    }
}
