//! `leat sql query`: runs a query over live streams, and prints its rows.

use std::collections::BTreeMap;
use std::time::Duration;

use analytics::{
    Application, Engine, Format, InputColumn, InputSchema, OutputFormat, RESULT, Record, Relation,
    discover_for_query, plan_query,
};
use anyhow::{Context, bail};
use base64_simd::STANDARD;
use kinesis_client::{Client, ClientArgs, DEFAULT_ENDPOINT};
use model::{Clock, SystemClock};
use serde_json::{Value, json};
use telemetry::LogFormat;

use super::print;
use crate::args::QueryArgs;

/// The pause between two reads of a shard, within AWS's limit of five a second.
const POLL_PAUSE: Duration = Duration::from_millis(250);
/// A row is shown this long after its record arrived, so that the rows of all shards are in order.
const DELAY_MS: i64 = 500;
/// The number of records that the columns are found from.
const SAMPLES: usize = 100;

/// A stream that the query reads.
struct Source {
    stream: String,
    schema: InputSchema,
    /// The iterators of the shards that have not ended.
    iterators: Vec<(String, String)>,
    /// Records that later ones of other shards can still precede, by their time.
    waiting: Vec<(i64, String, Vec<u8>)>,
}

/// Runs until Ctrl-C.
pub(crate) async fn run(args: &QueryArgs) -> anyhow::Result<()> {
    telemetry::start_logging(LogFormat::Text);
    let client = Client::new(&with_endpoint(&args.client), true)?;
    let explained = args.query.trim_start().split_once(char::is_whitespace);
    let explained = explained.filter(|(word, _)| word.eq_ignore_ascii_case("EXPLAIN"));
    let query = explained.map_or(&*args.query, |(_, query)| query);
    let mut sources = Vec::new();
    let mut relations = Vec::new();
    for stream in streams_of(&client, query).await? {
        // Before the columns are found, so that the first records of an empty stream are shown too.
        let iterators = iterators(&client, &stream, args.from_oldest).await?;
        let (schema, relation) = schema(&client, &stream, query).await?;
        relations.push(relation);
        sources.push(Source { stream, schema, iterators, waiting: Vec::new() });
    }
    if sources.is_empty() {
        bail!("the query names no existing stream; `aws kinesis list-streams` shows them");
    }
    let now = i64::try_from(SystemClock.now().0)?;
    let planned = plan_query(query, relations, now);
    let planned = planned.map_err(|error| {
        let mut names =
            sources.iter().map(|source| (&source.stream, format!("\"{}\"", source.stream)));
        let unquoted =
            names.find(|(name, quoted)| name.contains(['-', '.']) && !query.contains(quoted));
        let hint = unquoted
            .map(|(_, quoted)| format!("\nWrite the name of the stream in quotes: {quoted}"));
        anyhow::anyhow!(error.explain(query) + &hint.unwrap_or_default())
    })?;
    if args.explain || explained.is_some() {
        print(planned.to_string().trim_end());
        return Ok(());
    }
    tokio::select! {
        ended = read(&client, &planned, sources) => ended,
        stopped = tokio::signal::ctrl_c() => Ok(stopped?),
    }
}

/// The options with the endpoint of the variables that AWS's clients read, unless the command line has one.
fn with_endpoint(args: &ClientArgs) -> ClientArgs {
    let mut args = args.clone();
    let variables = ["AWS_ENDPOINT_URL_KINESIS", "AWS_ENDPOINT_URL"];
    let url = variables.iter().find_map(|name| std::env::var(name).ok());
    if let Some(url) = url.filter(|_| args.endpoint == DEFAULT_ENDPOINT) {
        args.endpoint = url;
    }
    args
}

/// The existing streams whose names occur in the query.
async fn streams_of(client: &Client, query: &str) -> anyhow::Result<Vec<String>> {
    let is_inner = |c: char| c.is_alphanumeric() || "_.-".contains(c);
    let words: Vec<String> =
        query.split(|c| !is_inner(c)).map(|word| word.to_lowercase()).collect();
    let mut found = Vec::new();
    let mut after = json!({});
    loop {
        let page = client.call("ListStreams", &after).await?;
        let names = page["StreamNames"].as_array().into_iter().flatten().filter_map(Value::as_str);
        let names: Vec<&str> = names.collect();
        // `clicks.page` is a column of `clicks`.
        let is_named = |name: &&&str| {
            let name = name.to_lowercase();
            words.iter().any(|word| *word == name || word.starts_with(&format!("{name}.")))
        };
        found.extend(names.iter().filter(is_named).map(|name| (*name).to_owned()));
        match names.last().filter(|_| page["HasMoreStreams"] == true) {
            Some(last) => after = json!({ "ExclusiveStartStreamName": last }),
            None => return Ok(found),
        }
    }
}

/// Finds the columns of a stream from its records.
async fn schema(
    client: &Client,
    stream: &str,
    query: &str,
) -> anyhow::Result<(InputSchema, Relation)> {
    let mut is_waiting = false;
    let samples = loop {
        let samples = newest_records(client, stream).await?;
        if !samples.is_empty() {
            break samples;
        }
        if !is_waiting {
            tracing::info!("waiting for the first records of {stream}");
            is_waiting = true;
        }
        tokio::time::sleep(POLL_PAUSE).await;
    };
    let samples: Vec<&str> = samples.iter().map(String::as_str).collect();
    // A few records in another format do not matter.
    let found = discover_for_query(&samples).or_else(|| {
        let is_json = |text: &&str| serde_json::from_str::<Value>(text).is_ok();
        discover_for_query(&samples.iter().copied().filter(is_json).collect::<Vec<&str>>())
    });
    let (format, columns): (Format, Vec<InputColumn>) =
        found.with_context(|| format!("the records of {stream} are neither JSON nor CSV"))?;
    let schema = InputSchema::new(format, columns)?;
    let name = match query.contains(&format!("\"{stream}\"")) {
        true => stream.to_owned(),
        false => stream.to_uppercase(),
    };
    let relation = schema.stream(&name);
    Ok((schema, relation))
}

/// Records of the last minute, or else of the last hour, the last day or any time.
async fn newest_records(client: &Client, stream: &str) -> anyhow::Result<Vec<String>> {
    let now = SystemClock.now().0 / 1000;
    for seconds in [60, 3600, 86_400, now] {
        let mut samples = Vec::new();
        for (shard, _) in iterators(client, stream, true).await? {
            let request = json!({"StreamName": stream, "ShardId": shard, "ShardIteratorType": "AT_TIMESTAMP",
                "Timestamp": now - seconds});
            let found = client.call("GetShardIterator", &request).await?;
            let request = json!({"ShardIterator": found["ShardIterator"]});
            let reply = client.call("GetRecords", &request).await?;
            let records = reply["Records"].as_array().into_iter().flatten();
            let newest = records.rev().take(SAMPLES);
            samples.extend(newest.filter_map(|record| String::from_utf8(data(record)?).ok()));
        }
        if !samples.is_empty() {
            return Ok(samples);
        }
    }
    Ok(Vec::new())
}

/// The iterators of all shards, by their ids.
async fn iterators(
    client: &Client,
    stream: &str,
    from_oldest: bool,
) -> anyhow::Result<Vec<(String, String)>> {
    let kind = if from_oldest { "TRIM_HORIZON" } else { "LATEST" };
    let shards = client.call("ListShards", &json!({ "StreamName": stream })).await?;
    let mut iterators = Vec::new();
    for shard in shards["Shards"].as_array().into_iter().flatten() {
        let id = shard["ShardId"].as_str().unwrap_or_default();
        let request = json!({"StreamName": stream, "ShardId": id, "ShardIteratorType": kind});
        let reply = client.call("GetShardIterator", &request).await?;
        let iterator = reply["ShardIterator"].as_str().unwrap_or_default();
        iterators.push((id.to_owned(), iterator.to_owned()));
    }
    Ok(iterators)
}

fn data(record: &Value) -> Option<Vec<u8>> {
    STANDARD.decode_to_vec(record["Data"].as_str()?).ok()
}

/// Reads all streams, and prints the rows of the query.
async fn read(
    client: &Client,
    planned: &Application,
    mut sources: Vec<Source>,
) -> anyhow::Result<()> {
    let mut engine = Engine::new(planned, &[], analytics::StateStorage::in_memory())
        .map_err(anyhow::Error::msg)?;
    let result = planned.streams().find(|stream| stream.name == RESULT);
    let result = result.context("the query has no result")?;
    let mut reached = i64::MIN;
    loop {
        let bound = i64::try_from(SystemClock.now().0)? - DELAY_MS;
        for (at, source) in sources.iter_mut().enumerate() {
            source.read(client).await?;
            let ready: Vec<(i64, String, Vec<u8>)> =
                source.waiting.extract_if(.., |(time, ..)| *time < bound).collect();
            let mut by_time: BTreeMap<i64, Vec<(String, Vec<u8>)>> = BTreeMap::new();
            for (time, shard, data) in ready {
                by_time.entry(time.max(reached)).or_default().push((shard, data));
            }
            let records = by_time.iter().flat_map(|(time, records)| {
                records.iter().map(|(shard, data)| Record {
                    time: *time,
                    arrived: *time,
                    shard,
                    data,
                    ..Record::default()
                })
            });
            let (rows, errors) = source.schema.read(&records.collect::<Vec<_>>());
            errors.iter().for_each(|(_, error)| {
                tracing::warn!("skipped a record of {}: {error}", source.stream)
            });
            engine.push(at, rows);
        }
        let mut progress = engine.advance(bound)?;
        for (name, rows) in &progress.all_rows()? {
            for row in (0..rows.len()).filter(|_| name == RESULT) {
                let text = result.record(rows, row, OutputFormat::Json);
                print(&String::from_utf8_lossy(&text));
            }
        }
        progress.errors.iter().for_each(|error| tracing::warn!("a row failed: {}", error.message));
        reached = bound;
        tokio::time::sleep(POLL_PAUSE).await;
    }
}

impl Source {
    async fn read(&mut self, client: &Client) -> anyhow::Result<()> {
        for (shard, iterator) in std::mem::take(&mut self.iterators) {
            let reply = client.call("GetRecords", &json!({ "ShardIterator": iterator })).await?;
            for record in reply["Records"].as_array().into_iter().flatten() {
                let seconds = record["ApproximateArrivalTimestamp"].as_f64().unwrap_or_default();
                #[expect(clippy::cast_possible_truncation, reason = "milliseconds fit")]
                let time = (seconds * 1_000.0).round() as i64;
                self.waiting.extend(data(record).map(|data| (time, shard.clone(), data)));
            }
            match reply["NextShardIterator"].as_str() {
                Some(next) => self.iterators.push((shard, next.to_owned())),
                // The shard was split or merged.
                None => {
                    let children = reply["ChildShards"].as_array().into_iter().flatten();
                    for child in children {
                        let id = child["ShardId"].as_str().unwrap_or_default();
                        let request = json!({"StreamName": self.stream, "ShardId": id, "ShardIteratorType": "TRIM_HORIZON"});
                        let reply = client.call("GetShardIterator", &request).await?;
                        let iterator = reply["ShardIterator"].as_str().unwrap_or_default();
                        if !self.iterators.iter().any(|(known, _)| known == id) {
                            self.iterators.push((id.to_owned(), iterator.to_owned()));
                        }
                    }
                }
            }
        }
        Ok(())
    }
}
