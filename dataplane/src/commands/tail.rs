//! `leat tail`: prints the records of a stream.

use std::io::IsTerminal;

use anyhow::Context;
use base64_simd::STANDARD;
use jiff::{SignedDuration, Span, SpanRelativeTo, Timestamp};
use kinesis_client::{Client, ClientArgs, Record, Service, Start, StreamReader};
use model::{Clock, SystemClock, UnixMillis};
use serde::Serialize;

use super::output::{note, pipe_closed, printable, write};

#[derive(Debug, clap::Args)]
pub(crate) struct TailArgs {
    /// The name of the stream.
    stream: String,
    /// Where to begin: now, oldest, an age such as 10m or 2h, or a time such as 2026-03-01T09:00:00Z.
    /// Default: now; with --no-follow, oldest.
    #[arg(long, value_name = "START", value_parser = |text: &str| parse_start(text, SystemClock.now()))]
    from: Option<Start>,
    /// Exit after the newest record, instead of waiting for more.
    #[arg(long)]
    no_follow: bool,
    /// Exit after this number of records.
    #[arg(short = 'n', long, value_name = "COUNT")]
    count: Option<usize>,
    /// Print each record as a JSON object, with its shard, sequence number, time and partition key.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    client: ClientArgs,
}

/// A line of `--json`.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct JsonRecord<'a> {
    shard: &'a str,
    sequence_number: &'a str,
    time: String,
    partition_key: &'a str,
    #[serde(flatten)]
    content: Content<'a>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
enum Content<'a> {
    Data(&'a str),
    DataBase64(String),
}

pub(crate) async fn run(args: &TailArgs) -> anyhow::Result<()> {
    tokio::select! {
        ended = follow(args) => ended.with_context(|| format!("read stream {}", args.stream)),
        () = pipe_closed() => Ok(()),
    }
}

async fn follow(args: &TailArgs) -> anyhow::Result<()> {
    let start = args.from.unwrap_or(if args.no_follow { Start::Oldest } else { Start::Now });
    let client = Client::new(&args.client, Service::STREAMS)?;
    let mut reader = StreamReader::start(&client, &args.stream, start).await?.retrying_forever();
    let is_terminal = std::io::stdout().is_terminal();
    if is_terminal && args.from.is_none() && !args.no_follow {
        note("waiting for new records; --from oldest shows the earlier ones, too");
    }
    let mut left = args.count.unwrap_or(usize::MAX);
    while 0 < left && !(args.no_follow && reader.has_caught_up()) {
        let mut lines = Vec::new();
        for record in reader.read().await?.into_iter().flat_map(deaggregate).take(left) {
            let json = args.json.then(|| to_json(&record)).transpose()?;
            let line = json.as_deref().unwrap_or(&record.data);
            let line = line.strip_suffix(b"\n").unwrap_or(line);
            match is_terminal {
                true => lines.extend(printable(line).as_bytes()),
                false => lines.extend(line),
            }
            lines.push(b'\n');
            left -= 1;
        }
        write(&lines);
    }
    Ok(())
}

/// Splits a record of the Kinesis Producer Library into the records of its user.
fn deaggregate(record: Record) -> Vec<Record> {
    let Some(parts) = processing::deaggregate(&record.data) else { return vec![record] };
    let of_user = |part: processing::UserRecord| Record {
        partition_key: String::from_utf8_lossy(&part.partition_key).into_owned(),
        data: part.data,
        ..record.clone()
    };
    parts.into_iter().map(of_user).collect()
}

fn to_json(record: &Record) -> anyhow::Result<Vec<u8>> {
    Ok(serde_json::to_vec(&JsonRecord {
        shard: &record.shard,
        sequence_number: &record.sequence_number,
        time: format!("{:.3}", Timestamp::from_millisecond(record.arrival.0.try_into()?)?),
        partition_key: &record.partition_key,
        content: match str::from_utf8(&record.data) {
            Ok(text) => Content::Data(text),
            Err(_) => Content::DataBase64(STANDARD.encode_to_string(&record.data)),
        },
    })?)
}

fn parse_start(text: &str, now: UnixMillis) -> Result<Start, &'static str> {
    let age = || {
        let age = text.parse::<Span>().ok()?.to_duration(SpanRelativeTo::days_are_24_hours());
        age.ok().map(SignedDuration::unsigned_abs)
    };
    let time = || Some(text.parse::<Timestamp>().ok()?.as_millisecond().max(0).unsigned_abs());
    match &*text.to_lowercase() {
        "now" | "latest" => Ok(Start::Now),
        "oldest" | "trim_horizon" => Ok(Start::Oldest),
        _ => age().map(|age| now.saturating_sub(age)).or_else(|| time().map(UnixMillis)).map(Start::At).ok_or(
            "expected now, oldest, an age such as 10m, or a time with its zone, such as 2026-03-01T09:00:00Z",
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_start_is_a_word_an_age_or_a_time_with_its_zone() {
        let start = |text| parse_start(text, UnixMillis(100_000_000)).ok();
        let at = |millis| Some(Start::At(UnixMillis(millis)));
        assert_eq!(start("TRIM_HORIZON"), Some(Start::Oldest));
        assert_eq!(start("10m"), at(99_400_000));
        assert_eq!(start("1d ago"), at(13_600_000));
        assert_eq!(start("1970-01-01 02:00:01.5+01:00"), at(3_601_500));
        assert_eq!(start("1969-01-01T00:00:00Z"), at(0));
        for ambiguous in ["2026-03-01 09:00", "01/02/2026", "10", ""] {
            assert_eq!(start(ambiguous), None, "{ambiguous}");
        }
    }
}
