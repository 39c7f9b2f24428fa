//! `leat sql query`: runs a query over live streams, and prints its rows.

use std::collections::BTreeMap;
use std::time::Duration;

use analytics::{OutputFormat, Record};
use analytics_runner::query::{Query, QueryError, QueryInput};
use anyhow::{anyhow, bail};
use bytes::Bytes;
use kinesis_client::{Client, Service, Start, StreamReader};
use model::{Clock, SystemClock};
use serde_json::{Value, json};
use telemetry::LogFormat;

use crate::args::QueryArgs;
use crate::commands::output::print;

/// The pause between two reads of a shard, within AWS's limit of five a second.
const POLL_PAUSE: Duration = Duration::from_millis(250);
/// A row is shown this long after its record arrived, so that the rows of all shards are in order.
const DELAY_MS: i64 = 500;
/// The limits for records that wait until other shards have reached their time.
const WAITING_RECORDS_MAX: usize = 1_000_000;
const WAITING_BYTES_MAX: usize = 512 << 20;
/// The number of records that the columns are found from.
const SAMPLES: usize = 100;

/// A stream that the query reads.
struct Source {
    stream: String,
    reader: StreamReader,
    /// Records that later ones of other shards can still precede, by their time.
    waiting: Vec<(i64, String, Bytes)>,
}

/// Runs until Ctrl-C.
pub(crate) async fn run(args: &QueryArgs) -> anyhow::Result<()> {
    telemetry::start_logging(LogFormat::Text);
    let client = Client::new(&args.client, Service::STREAMS)?;
    let start = if args.from_oldest { Start::Oldest } else { Start::Now };
    let explained = args.query.trim_start().split_once(char::is_whitespace);
    let explained = explained.filter(|(word, _)| word.eq_ignore_ascii_case("EXPLAIN"));
    let query = explained.map_or(&*args.query, |(_, query)| query);
    let (mut sources, mut inputs) = (Vec::new(), Vec::new());
    for stream in streams_of(&client, query).await? {
        // Before the columns are found, so that the first records of an empty stream are shown too.
        let reader = StreamReader::start(&client, &stream, start).await?;
        let input = QueryInput::discover(&stream, &samples(&client, &stream).await?);
        inputs.push(input.map_err(anyhow::Error::msg)?);
        sources.push(Source { stream, reader, waiting: Vec::new() });
    }
    if sources.is_empty() {
        bail!("the query names no existing stream; `leat get streams` lists the streams");
    }
    let now = i64::try_from(SystemClock.now().0)?;
    let planned = Query::new(query, &inputs, now).map_err(|error| match error {
        QueryError::Sql(error) => anyhow!(error.explain(query)),
        QueryError::Other(message) => anyhow!(message),
    })?;
    if args.explain || explained.is_some() {
        print(planned.plan.to_string().trim_end());
        return Ok(());
    }
    tokio::select! {
        ended = read(planned, sources) => ended,
        stopped = tokio::signal::ctrl_c() => Ok(stopped?),
    }
}

/// The existing streams whose names occur in the query.
async fn streams_of(client: &Client, query: &str) -> anyhow::Result<Vec<String>> {
    let is_inner = |c: char| c.is_alphanumeric() || "_.-".contains(c);
    let words: Vec<String> =
        query.split(|c| !is_inner(c)).map(|word| word.to_lowercase()).collect();
    let mut found = Vec::new();
    let mut after = json!({});
    loop {
        let page: Value = client.call("ListStreams", &after).await?;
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

/// Waits until the stream has records, from which its columns can be found.
async fn samples(client: &Client, stream: &str) -> anyhow::Result<Vec<String>> {
    let mut is_waiting = false;
    loop {
        let samples = newest_records(client, stream).await?;
        if !samples.is_empty() {
            return Ok(samples);
        }
        if !is_waiting {
            tracing::info!("waiting for the first records of {stream}");
            is_waiting = true;
        }
        tokio::time::sleep(POLL_PAUSE).await;
    }
}

/// Records of the last minute, or else of the last hour, the last day or any time.
async fn newest_records(client: &Client, stream: &str) -> anyhow::Result<Vec<String>> {
    let ago = |seconds| Start::At(SystemClock.now().saturating_sub(Duration::from_secs(seconds)));
    for start in [ago(60), ago(3600), ago(86_400), Start::Oldest] {
        let mut reader = StreamReader::start(client, stream, start).await?;
        let mut samples = Vec::new();
        for of_shard in
            reader.read_each_shard().await?.chunk_by(|one, next| one.shard == next.shard)
        {
            let newest = of_shard.iter().rev().take(SAMPLES);
            samples.extend(newest.filter_map(|it| String::from_utf8(it.data.to_vec()).ok()));
        }
        if !samples.is_empty() {
            return Ok(samples);
        }
    }
    Ok(Vec::new())
}

/// Reads all streams, and prints the rows of the query.
async fn read(mut query: Query, mut sources: Vec<Source>) -> anyhow::Result<()> {
    let (mut reached, mut has_warned) = (i64::MIN, false);
    loop {
        let mut bound = i64::try_from(SystemClock.now().0)? - DELAY_MS;
        for source in &mut sources {
            let mut last_of_shard = BTreeMap::new();
            for record in source.reader.read_each_shard().await? {
                let time: i64 = record.arrival.0.try_into()?;
                last_of_shard.insert(record.shard.clone(), time);
                source.waiting.push((time, record.shard, record.data));
            }
            // The next page of a shard can have records from the time of its last one on.
            if !source.reader.has_caught_up() {
                bound = bound.min(last_of_shard.into_values().min().unwrap_or(reached));
            }
        }
        let waiting = || sources.iter().flat_map(|source| &source.waiting);
        if WAITING_RECORDS_MAX < waiting().count()
            || WAITING_BYTES_MAX < waiting().map(|(.., data)| data.len()).sum()
        {
            bound = waiting().map(|(time, ..)| time + 1).fold(bound, i64::max);
            if !std::mem::replace(&mut has_warned, true) {
                tracing::warn!(
                    "some shards are far behind others, so their older records get a later ROWTIME"
                );
            }
        }
        let bound = bound.max(reached);
        for (at, source) in sources.iter_mut().enumerate() {
            let mut ready: Vec<(i64, String, Bytes)> =
                source.waiting.extract_if(.., |(time, ..)| *time < bound).collect();
            ready.sort_by_key(|(time, ..)| *time);
            let records = ready.iter().map(|(time, shard, data)| {
                let time = reached.max(*time);
                Record { time, arrived: time, shard, data, ..Record::default() }
            });
            for error in query.push(at, &records.collect::<Vec<_>>()) {
                tracing::warn!("skipped a record of {}: {error}", source.stream);
            }
        }
        let (results, errors) = query.advance(bound).map_err(anyhow::Error::msg)?;
        for rows in &results {
            for row in 0..rows.len() {
                let text = query.result.record(rows, row, OutputFormat::Json);
                print(&String::from_utf8_lossy(&text));
            }
        }
        errors.iter().for_each(|error| tracing::warn!("a row failed: {error}"));
        reached = bound;
        tokio::time::sleep(POLL_PAUSE).await;
    }
}
