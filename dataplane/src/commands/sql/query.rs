//! `leat sql query`: runs a query over live streams, and prints its rows.

use std::collections::BTreeMap;
use std::time::Duration;

use analytics::{
    Application, Engine, Format, InputColumn, InputSchema, OutputFormat, RESULT, Record, Relation,
    discover_for_query, plan_query,
};
use anyhow::{Context, bail};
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
/// The number of records that the columns are found from.
const SAMPLES: usize = 100;

/// A stream that the query reads.
struct Source {
    stream: String,
    schema: InputSchema,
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
    let mut sources = Vec::new();
    let mut relations = Vec::new();
    for stream in streams_of(&client, query).await? {
        // Before the columns are found, so that the first records of an empty stream are shown too.
        let reader = StreamReader::start(&client, &stream, start).await?;
        let (schema, relation) = schema(&client, &stream, query).await?;
        relations.push(relation);
        sources.push(Source { stream, schema, reader, waiting: Vec::new() });
    }
    if sources.is_empty() {
        bail!("the query names no existing stream; `leat get streams` shows them");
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
        ended = read(&planned, sources) => ended,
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
async fn read(planned: &Application, mut sources: Vec<Source>) -> anyhow::Result<()> {
    let mut engine = Engine::new(planned, &[], analytics::StateStorage::in_memory())
        .map_err(anyhow::Error::msg)?;
    let result = planned.streams().find(|stream| stream.name == RESULT);
    let result = result.context("the query has no result")?;
    let mut reached = i64::MIN;
    loop {
        let bound = i64::try_from(SystemClock.now().0)? - DELAY_MS;
        for (at, source) in sources.iter_mut().enumerate() {
            for record in source.reader.read_each_shard().await? {
                source.waiting.push((record.arrival.0.try_into()?, record.shard, record.data));
            }
            let ready: Vec<(i64, String, Bytes)> =
                source.waiting.extract_if(.., |(time, ..)| *time < bound).collect();
            let mut by_time: BTreeMap<i64, Vec<(String, Bytes)>> = BTreeMap::new();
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
