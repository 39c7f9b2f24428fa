//! `leat tail`: prints the records of a stream.

use std::io::IsTerminal;

use anyhow::Context;
use base64_simd::STANDARD;
use jiff::Timestamp;
use kinesis_client::{Client, ClientArgs, Record, Service, Start, StreamReader};
use processing::{UserRecord, user_records, with_readable_letters};
use serde::Serialize;

use super::output::{counted, note, pipe_closed, printable, write};
use super::start::start_option;

/// Decompressed records are printed in parts of about this size.
const BUFFER_BYTES: usize = 1 << 20;

#[derive(Debug, clap::Args)]
pub(crate) struct TailArgs {
    /// The name of the stream.
    stream: String,
    /// Where to begin: now, oldest, an age such as 10m or 2h, or a time such as 2026-03-01T09:00:00Z.
    /// Default: now; with --no-follow, oldest.
    #[arg(long, value_name = "START", value_parser = start_option)]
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
    /// Decompress gzip, zlib and Zstandard, split messages of CloudWatch Logs, and show escaped letters of JSON.
    /// Default: only on a terminal, without --json.
    #[arg(long)]
    decode: bool,
    /// Do not decode records, also on a terminal.
    #[arg(long, conflicts_with = "decode")]
    raw: bool,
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
    let mut undecoded = 0;
    let result = tokio::select! {
        ended = follow(args, &mut undecoded) => ended.with_context(|| format!("read stream {}", args.stream)),
        () = pipe_closed() => Ok(()),
    };
    if 0 < undecoded {
        note(&format!("warning: {} could not be decoded", counted(undecoded, "record")));
    }
    result
}

async fn follow(args: &TailArgs, undecoded: &mut u64) -> anyhow::Result<()> {
    let start = args.from.unwrap_or(if args.no_follow { Start::Oldest } else { Start::Now });
    let client = Client::new(&args.client, Service::STREAMS)?;
    let mut reader = StreamReader::start(&client, &args.stream, start).await?.retrying_forever();
    let is_terminal = std::io::stdout().is_terminal();
    if is_terminal && args.from.is_none() && !args.no_follow {
        note("waiting for new records; --from oldest shows the earlier ones, too");
    }
    let decodes = args.decode || is_terminal && !args.raw && !args.json;
    let mut left = args.count.unwrap_or(usize::MAX);
    while 0 < left && !(args.no_follow && reader.has_caught_up()) {
        let mut lines = Vec::new();
        let stored = reader.read().await?.into_iter().flat_map(deaggregate);
        for record in
            stored.flat_map(|it| if decodes { decode(it, undecoded) } else { vec![it] }).take(left)
        {
            let json = args.json.then(|| to_json(&record)).transpose()?;
            let line = json.as_deref().unwrap_or(&record.data);
            let line = line.strip_suffix(b"\n").unwrap_or(line);
            match is_terminal {
                true => lines.extend(printable(line).as_bytes()),
                false => lines.extend(line),
            }
            lines.push(b'\n');
            left -= 1;
            if BUFFER_BYTES <= lines.len() {
                write(&std::mem::take(&mut lines));
            }
        }
        write(&lines);
    }
    Ok(())
}

/// Splits a record of the Kinesis Producer Library into the records of its user.
fn deaggregate(record: Record) -> Vec<Record> {
    let parts = user_records(record.partition_key.clone().into(), record.data.clone());
    let of_user = |part: UserRecord| Record {
        partition_key: String::from_utf8_lossy(&part.partition_key).into_owned(),
        data: part.data,
        ..record.clone()
    };
    parts.into_iter().map(of_user).collect()
}

/// A record that cannot be decoded stays as it is.
fn decode(record: Record, undecoded: &mut u64) -> Vec<Record> {
    let parts = processing::decode(&record.data).unwrap_or_else(|error| {
        *undecoded += 1;
        if undecoded.is_power_of_two() {
            note(&format!(
                "warning: printing a record as it is stored ({undecoded} so far). {error}"
            ));
        }
        vec![record.data.clone()]
    });
    let readable = parts.iter().map(|data| with_readable_letters(data).into_owned());
    readable.map(|data| Record { data: data.into(), ..record.clone() }).collect()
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
