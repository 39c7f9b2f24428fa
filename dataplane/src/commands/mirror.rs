//! `leat mirror`: copies a stream from one endpoint of Kinesis to another.

use std::fs::{File, TryLockError};
use std::io::{self, ErrorKind, IsTerminal};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, anyhow, bail, ensure};
use connectors::StreamRecord;
use futures_util::FutureExt;
use indicatif::ProgressBar;
use kinesis_client::mirror::{self, Progress, State, Target};
use kinesis_client::{Client, ClientArgs, NewRecord, Service, Start, StreamWriter};
use model::StreamName;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use storage::crashsafe;
use tokio::task::block_in_place;

use super::output::{counted, note};
use super::start::start_option;
use crate::{budgets, host};

/// The time to write the records that were read, after a signal.
const STOP_MAX: Duration = Duration::from_secs(20);
/// The interval between lines about the lag, without a terminal.
const REPORT_INTERVAL: Duration = Duration::from_secs(10);

#[derive(Debug, clap::Args)]
pub(crate) struct MirrorArgs {
    /// The name of the stream to read.
    source: StreamName,
    /// The name of the stream to write. Default: the same name.
    target: Option<StreamName>,
    /// The endpoint of the stream to read, as in https://kinesis.eu-west-1.amazonaws.com.
    #[arg(long, value_name = "URL")]
    source_endpoint: String,
    /// The profile for the stream to read. Default: AWS_PROFILE, or "default".
    #[arg(long, value_name = "NAME")]
    source_profile: Option<String>,
    /// The region of the stream to read. Default: that in the endpoint of AWS, AWS_REGION, or that of the profile.
    #[arg(long, value_name = "REGION")]
    source_region: Option<String>,
    /// Where the first run begins: oldest, now, an age such as 10m, or a time such as 2026-03-01T09:00:00Z.
    #[arg(long, value_name = "START", value_parser = start_option, default_value = "oldest")]
    from: Start,
    /// The file with the positions, from which a later run continues. Default: SOURCE-to-TARGET.mirror.json.
    #[arg(long, value_name = "FILE")]
    state: Option<PathBuf>,
    /// Exit after the newest record, instead of waiting for more.
    #[arg(long)]
    no_follow: bool,
    /// Create the stream to write with the source's number of shards, if it does not exist.
    #[arg(long)]
    create: bool,
    #[command(flatten)]
    client: ClientArgs,
}

/// The content of the file with the positions.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct StateFile {
    /// The name and the creation time of the stream that has the copies.
    target: (String, Value),
    source: State,
    /// See [`mirror::Options::id`]. The files of earlier versions have none.
    #[serde(default = "rand::random")]
    id: u64,
}

struct TargetStream {
    writer: StreamWriter,
    /// As in [`StateFile`].
    identity: (String, Value),
    id: u64,
    file: PathBuf,
}

pub(crate) async fn run(args: &MirrorArgs) -> anyhow::Result<()> {
    let stop = host::stop_signal()?.shared();
    let name = args.target.as_ref().unwrap_or(&args.source).as_str();
    let default = || format!("{}-to-{name}.mirror.json", args.source).into();
    let file = args.state.clone().unwrap_or_else(default);
    let _lock = lock(&file)?;
    let source_args = ClientArgs {
        endpoint: Some(args.source_endpoint.clone()),
        profile: args.source_profile.clone(),
        region: args.source_region.clone(),
        ..ClientArgs::default()
    };
    let source = Client::new(&source_args, Service::STREAMS)?;
    let progress = Progress::default();
    let copying = async {
        let mut target = open_target(args, &source, name, file.clone()).await?;
        let stored = read_state(args, &target)?;
        target.id = stored.as_ref().map_or(target.id, |it| it.id);
        let options = mirror::Options {
            stream: args.source.as_str(),
            start: args.from,
            state: stored.map(|it| it.source),
            id: target.id,
            memory_bytes: budgets::available_bytes() / 2,
            follows: !args.no_follow,
            retries_forever: true,
            progress: &progress,
        };
        mirror::run(&source, options, &mut target, stop.clone()).await
    };
    let result = tokio::select! {
        copied = Box::pin(copying) => copied,
        never = report(&progress) => never,
        () = stop.clone().then(|()| tokio::time::sleep(STOP_MAX)) => {
            Err(anyhow!("stopped without a response; the next run may repeat records"))
        }
    };
    if result.is_ok() || 0 < progress.records() {
        note(&format!("{}; {} has the positions", summary(&progress), file.display()));
    }
    result?;
    ensure!(progress.gaps() == 0, "the source may have lost records before they were copied");
    Ok(())
}

/// The file itself is replaced with each change, so it cannot have the lock.
fn lock(file: &Path) -> anyhow::Result<File> {
    let path = file.with_added_extension("lock");
    let lock = File::create(&path)
        .with_context(|| format!("create {}; --state sets another place", path.display()))?;
    match lock.try_lock() {
        Err(TryLockError::WouldBlock) => bail!("another mirror uses {}", file.display()),
        locked => Ok(locked.map(|()| lock)?),
    }
}

async fn open_target(
    args: &MirrorArgs,
    source: &Client,
    name: &str,
    file: PathBuf,
) -> anyhow::Result<TargetStream> {
    let client = Client::new(&args.client, Service::STREAMS)?;
    let describe = async |client: &Client, stream: &str| {
        let request = json!({"StreamName": stream});
        let reply = client.call::<Value>("DescribeStreamSummary", &request).await;
        let summary = reply.map(|mut it| it["StreamDescriptionSummary"].take());
        summary.with_context(|| format!("describe stream {stream} at {}", client.origin()))
    };
    let read = describe(source, args.source.as_str()).await?;
    if args.create {
        let count = read["OpenShardCount"].as_u64().and_then(|it| u32::try_from(it).ok());
        client.create_missing_stream(name, count.unwrap_or(1)).await?;
    }
    let written = describe(&client, name).await?;
    ensure!(
        source.origin() != client.origin() || read["StreamARN"] != written["StreamARN"],
        "the source is also the target, which would repeat records forever; set --endpoint, or name another stream"
    );
    let identity = (name.to_owned(), written["StreamCreationTimestamp"].clone());
    Ok(TargetStream {
        writer: StreamWriter::new(client, name, Duration::MAX),
        identity,
        id: rand::random(),
        file,
    })
}

fn read_state(args: &MirrorArgs, target: &TargetStream) -> anyhow::Result<Option<StateFile>> {
    let file = target.file.display();
    let bytes = match std::fs::read(&target.file) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        bytes => bytes.with_context(|| format!("read {file}"))?,
    };
    let stored: StateFile = serde_json::from_slice(&bytes)
        .with_context(|| format!("{file} has no positions of a mirror"))?;
    ensure!(
        stored.source.stream == args.source.as_str() && stored.target == target.identity,
        "{file} belongs to a mirror between other streams; set another --state, or delete the file to begin again"
    );
    note(&format!("continuing at the positions in {file}"));
    Ok(Some(stored))
}

impl Target for TargetStream {
    async fn put(&mut self, records: &[StreamRecord]) -> anyhow::Result<()> {
        for StreamRecord { partition_key, data, number } in records {
            let record = NewRecord { key: partition_key.clone(), data: data.to_vec(), number: 0 };
            self.writer.push_numbered(record, *number);
        }
        self.writer.flush().await.with_context(|| format!("write to stream {}", self.identity.0))
    }

    async fn save(&mut self, state: &State) -> anyhow::Result<()> {
        let content =
            StateFile { target: self.identity.clone(), source: state.clone(), id: self.id };
        let (bytes, file) = (serde_json::to_vec(&content)?, std::path::absolute(&self.file)?);
        block_in_place(|| crashsafe::write_file(&file, &bytes))
            .with_context(|| format!("write {}", file.display()))
    }
}

async fn report<T>(progress: &Progress) -> T {
    let bar = io::stderr().is_terminal().then(ProgressBar::new_spinner);
    loop {
        tokio::time::sleep(if bar.is_some() {
            Duration::from_millis(500)
        } else {
            REPORT_INTERVAL
        })
        .await;
        match &bar {
            Some(bar) => bar.set_message(summary(progress)),
            None => note(&summary(progress)),
        }
    }
}

fn summary(progress: &Progress) -> String {
    let lag = progress.lag().map_or_else(|| "unknown".into(), |it| format!("{}s", it.as_secs()));
    format!("copied {}, lag {lag}", counted(progress.records(), "record"))
}
