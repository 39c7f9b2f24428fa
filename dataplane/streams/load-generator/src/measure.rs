//! Writes numbered [records](crate::record), measures throughput and latencies, and prints them.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::bail;
use base64_simd::STANDARD;
use hdrhistogram::Histogram;
use indicatif::{ProgressBar, ProgressStyle};
use kinesis_client::{CallError, Client, HashedBody, Service, Start, StreamReader};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::task::JoinSet;

use crate::args::{Args, Operation};
use crate::check;
use crate::record::fill_record;

/// The pause before records that failed are sent again.
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// The benchmark fails after more consecutive calls than this in which no record succeeds.
const FAILED_ATTEMPTS_MAX: u32 = 100;

/// The measurements, as `--json` prints them.
#[derive(Debug, Serialize)]
struct Outcome {
    records: u64,
    record_bytes: u32,
    connections: u32,
    operation: &'static str,
    batch: u32,
    seconds: f64,
    records_per_second: f64,
    megabytes_per_second: f64,
    put_records_milliseconds: Percentiles,
    retried_records: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    check: Option<check::CheckResult>,
}

#[derive(Debug, Serialize)]
struct Percentiles {
    p50: f64,
    p90: f64,
    p99: f64,
    p99_9: f64,
    max: f64,
}

/// Runs the benchmark and prints the measurements. Fails if `--check` finds missing or duplicate records.
pub(crate) async fn run(args: Args) -> anyhow::Result<()> {
    let client = connect(&args)?;
    if args.create {
        client.create_stream(&args.stream, args.shards).await?;
    }
    let measured = measure(&client, &args).await;
    if args.create && !args.keep {
        client.call::<Value>("DeleteStream", &json!({"StreamName": args.stream})).await?;
    }
    let outcome = measured?;
    print(&outcome, args.json)?;
    match &outcome.check {
        Some(result) if !result.is_exactly_once() => {
            bail!("the records read back differ from the written ones")
        }
        _ => Ok(()),
    }
}

fn connect(args: &Args) -> anyhow::Result<Client> {
    Ok(Client::new(&args.client, Service::STREAMS)?.signing_body(!args.unsigned_body))
}

async fn measure(client: &Client, args: &Args) -> anyhow::Result<Outcome> {
    let reader = match args.check {
        true => Some(StreamReader::start(client, &args.stream, Start::Now).await?),
        false => None,
    };
    let progress = progress(args.records, "writing");
    let next = Arc::new(AtomicU64::new(0));
    let started = Instant::now();
    let mut connections = JoinSet::new();
    for number in 0..args.connections {
        let connection = Connection {
            client: connect(args)?,
            stream: args.stream.clone(),
            next: Arc::clone(&next),
            records: args.records,
            size: args.size as usize,
            operation: args.operation(),
            batch: u64::from(args.records_per_call()),
            repeated_first: args.repeat.then_some(u64::from(number * args.records_per_call())),
            last_request: None,
            schedule: args.rate.map(|rate| Schedule { started, rate }),
            progress: progress.clone(),
        };
        connections.spawn(connection.run());
    }
    let mut latencies = Histogram::<u64>::new(3)?;
    let mut retried_records = 0;
    while let Some(totals) = connections.join_next().await {
        let totals = totals??;
        latencies.add(&totals.latencies)?;
        retried_records += totals.retried;
    }
    let seconds = started.elapsed().as_secs_f64();
    progress.finish_and_clear();
    let check = match reader {
        None => None,
        Some(reader) => {
            let progress = self::progress(args.records, "reading back");
            let result = check::read_back(reader, args.records, &progress).await?;
            progress.finish_and_clear();
            Some(result)
        }
    };
    let millis = |quantile: f64| latencies.value_at_quantile(quantile) as f64 / 1_000.0;
    Ok(Outcome {
        records: args.records,
        record_bytes: args.size,
        connections: args.connections,
        operation: args.operation().name(),
        batch: args.records_per_call(),
        seconds,
        records_per_second: args.records as f64 / seconds,
        megabytes_per_second: args.records as f64 * f64::from(args.size) / seconds / 1e6,
        put_records_milliseconds: Percentiles {
            p50: millis(0.5),
            p90: millis(0.9),
            p99: millis(0.99),
            p99_9: millis(0.999),
            max: latencies.max() as f64 / 1_000.0,
        },
        retried_records,
        check,
    })
}

fn progress(records: u64, what: &'static str) -> ProgressBar {
    let style = ProgressStyle::with_template("{msg} {wide_bar} {pos}/{len} {per_sec} {eta}");
    let bar = ProgressBar::new(records).with_message(what);
    match style {
        Ok(style) => bar.with_style(style),
        Err(_) => bar,
    }
}

fn print(outcome: &Outcome, as_json: bool) -> anyhow::Result<()> {
    use std::io::Write;
    let mut out = std::io::stdout().lock();
    if as_json {
        writeln!(out, "{}", serde_json::to_string_pretty(outcome)?)?;
        return Ok(());
    }
    let Percentiles { p50, p90, p99, p99_9, max } = outcome.put_records_milliseconds;
    writeln!(
        out,
        "{} records of {} bytes in {:.2} s: {:.0} records/s, {:.1} MB/s\n\
         {} of {}, {} connections: p50 {p50:.2} ms, p90 {p90:.2}, p99 {p99:.2}, p99.9 {p99_9:.2}, max {max:.2}\n\
         {} records were sent again after an error",
        outcome.records,
        outcome.record_bytes,
        outcome.seconds,
        outcome.records_per_second,
        outcome.megabytes_per_second,
        outcome.operation,
        outcome.batch,
        outcome.connections,
        outcome.retried_records,
    )?;
    if let Some(result) = &outcome.check {
        writeln!(out, "{result}")?;
    }
    Ok(())
}

/// A connection that writes records.
struct Connection {
    client: Client,
    stream: String,
    /// The next record's number, shared by all connections.
    next: Arc<AtomicU64>,
    records: u64,
    size: usize,
    operation: Operation,
    batch: u64,
    /// The number of the first record of every request, with `--repeat`.
    repeated_first: Option<u64>,
    /// The numbers of its records, and its body.
    last_request: Option<(Vec<u64>, HashedBody)>,
    /// `None` to write as fast as the endpoint accepts records.
    schedule: Option<Schedule>,
    progress: ProgressBar,
}

/// The schedule for a constant rate of records per second.
#[derive(Clone, Copy)]
struct Schedule {
    started: Instant,
    rate: u64,
}

impl Schedule {
    /// The time at which to send this record.
    fn due(self, number: u64) -> Instant {
        self.started + Duration::from_secs_f64(number as f64 / self.rate as f64)
    }
}

/// The measurements of one connection.
struct ConnectionTotals {
    /// The latencies of the calls in microseconds.
    latencies: Histogram<u64>,
    retried: u64,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct PutReply {
    failed_record_count: u64,
    records: Vec<PutReplyRecord>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct PutReplyRecord {
    error_code: Option<String>,
}

impl Connection {
    async fn run(mut self) -> anyhow::Result<ConnectionTotals> {
        let mut totals = ConnectionTotals { latencies: Histogram::new(3)?, retried: 0 };
        loop {
            let first = self.next.fetch_add(self.batch, Ordering::Relaxed);
            if self.records <= first {
                return Ok(totals);
            }
            let count = self.batch.min(self.records - first);
            let mut due = Instant::now();
            if let Some(schedule) = self.schedule {
                due = schedule.due(first);
                tokio::time::sleep_until(due.into()).await;
            }
            let first = self.repeated_first.unwrap_or(first);
            self.put((first..first + count).collect(), due, &mut totals).await?;
            self.progress.inc(count);
        }
    }

    /// Writes the records of these numbers, which were due at `due`. Retries the records that fail.
    async fn put(
        &mut self,
        mut numbers: Vec<u64>,
        due: Instant,
        totals: &mut ConnectionTotals,
    ) -> anyhow::Result<()> {
        let mut failed_attempts = 0;
        let mut delay = due.elapsed();
        loop {
            let body = self.body(&numbers);
            // As the SDKs do, so that Leat keeps a receipt.
            let mut invocation = kinesis_client::Invocation::random();
            let (started, headers) = (Instant::now(), invocation.next_attempt());
            let result = self.client.send_hashed(self.operation.name(), &headers, body).await;
            let micros = u64::try_from((delay + started.elapsed()).as_micros())?;
            delay = Duration::ZERO;
            totals.latencies.record(micros.max(1))?;
            let before = numbers.len();
            let why = match result {
                Ok(_) if self.operation == Operation::PutRecord => return Ok(()),
                // The client often shares its processors with the server, so it decodes no more than it needs.
                Ok(reply) if reply.starts_with(b"{\"FailedRecordCount\":0,") => {
                    return Ok(());
                }
                Ok(reply) => {
                    let reply: PutReply = serde_json::from_slice(&reply)?;
                    if reply.failed_record_count == 0 {
                        return Ok(());
                    }
                    let mut outcomes = reply.records.iter();
                    let failed = |_: &u64| outcomes.next().is_none_or(|o| o.error_code.is_some());
                    numbers.retain(failed);
                    format!("{} records failed", numbers.len())
                }
                Err(error) if error.is("InvalidSignatureException") => {
                    bail!("{error} Check the secret, and leave out --unsigned-body.")
                }
                Err(error @ CallError::Refused { .. }) => error.to_string(),
                Err(error) => return Err(error.into()),
            };
            failed_attempts = if numbers.len() < before { 0 } else { failed_attempts + 1 };
            if FAILED_ATTEMPTS_MAX < failed_attempts {
                bail!("{} keeps failing: {why}", self.operation.name());
            }
            totals.retried += numbers.len() as u64;
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }

    fn body(&mut self, numbers: &[u64]) -> HashedBody {
        let last = self.last_request.take().filter(|(last, _)| last == numbers);
        let request = last
            .unwrap_or_else(|| (numbers.to_vec(), self.client.hash(self.encode(numbers).into())));
        self.last_request.insert(request).1.clone()
    }

    fn encode(&self, numbers: &[u64]) -> Vec<u8> {
        let record_bytes =
            STANDARD.encoded_length(self.size) + "{'PartitionKey':'','Data':''},".len() + 20;
        let (mut before, end): (&[u8], &[u8]) = match self.operation {
            Operation::PutRecord => (b",", b"}"),
            Operation::PutRecords => (b",\"Records\":[{", b"}]}"),
        };
        let mut body = format!("{{\"StreamName\":{}", Value::from(&*self.stream)).into_bytes();
        body.reserve(numbers.len() * record_bytes);
        let mut record = vec![0; self.size];
        for number in numbers {
            body.extend_from_slice(before);
            body.extend_from_slice(b"\"PartitionKey\":\"");
            serde_json::to_writer(&mut body, number).expect("a number has a JSON form");
            body.extend_from_slice(b"\",\"Data\":\"");
            fill_record(*number, &mut record);
            STANDARD.encode_append(&record, &mut body);
            body.push(b'"');
            before = b"},{";
        }
        body.extend_from_slice(end);
        body
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_are_due_evenly() {
        let schedule = Schedule { started: Instant::now(), rate: 2_000 };
        assert_eq!(schedule.due(0), schedule.started);
        assert_eq!(schedule.due(3_000), schedule.started + Duration::from_millis(1_500));
    }
}
