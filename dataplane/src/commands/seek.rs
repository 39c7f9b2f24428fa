//! `leat seek`: moves a stopped KCL application to a time.

use anyhow::{Context, ensure};
use consumer_lag::{ConsumerLag, StreamLag};
use kinesis_client::{Client, ClientArgs, Service, Start};
use model::StreamName;
use serde::Deserialize;
use serde_json::{Number, json};

use super::output::{confirm, note, print, table};
use super::start::start_option;

#[derive(Debug, clap::Args)]
pub(crate) struct SeekArgs {
    /// The name of the application's lease table, as `leat get consumers` shows it.
    application: String,
    /// Where the application continues: now, oldest, an age such as 10m, or a time such as 2026-03-01T09:00:00Z.
    #[arg(long, value_name = "TIME", value_parser = start_option)]
    to: Start,
    /// One of the application's streams; or its only stream, if Leat cannot find that.
    #[arg(long)]
    stream: Option<StreamName>,
    /// Show the effect, and change nothing.
    #[arg(long)]
    dry_run: bool,
    /// Do not ask for a confirmation.
    #[arg(short, long)]
    yes: bool,
    #[command(flatten)]
    client: ClientArgs,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct SeekEffect {
    timestamp: Number,
    before: ConsumerLag,
    after: ConsumerLag,
}

pub(crate) async fn run(args: &SeekArgs) -> anyhow::Result<()> {
    let (client, name) = (Client::new(&args.client, Service::LEAT_RESOURCES)?, &args.application);
    ensure!(
        !name.contains('/'),
        "only KCL applications can move; a fan-out consumer chooses its position when it subscribes"
    );
    let seek = async |time: Option<Number>, is_dry_run: bool| {
        let request = json!({"Name": name, "StreamName": args.stream, "Timestamp": time, "DryRun": is_dry_run});
        client
            .call::<SeekEffect>("SeekConsumer", &request)
            .await
            .with_context(|| format!("move {name}"))
    };
    let time = match args.to {
        Start::Now => None,
        Start::Oldest => Some(0.into()),
        Start::At(time) => Number::from_f64(time.0 as f64 / 1_000.0),
    };
    let SeekEffect { timestamp, before, after } = seek(time, true).await?;
    let rows = before
        .streams
        .iter()
        .zip(&after.streams)
        .map(|(before, after)| vec![before.stream_name.clone(), unread(before), unread(after)]);
    print(&table(&["STREAM", "UNREAD NOW", "UNREAD AFTERWARDS"], &Vec::from_iter(rows)));
    if args.dry_run {
        return Ok(());
    }
    if !args.yes {
        confirm(
            &format!("This replaces the checkpoints of {name}."),
            "Move it?",
            "nothing was changed",
        )?;
    }
    note("checking for up to 10 seconds that no worker runs");
    // Records that have arrived since the dry run are not skipped.
    seek(Some(timestamp), false).await?;
    print(&format!("consumer/{name} moved"));
    Ok(())
}

fn unread(stream: &StreamLag) -> String {
    let complete = stream.lag.filter(|_| stream.error_message.is_none());
    complete.map_or("unknown".to_owned(), |lag| lag.records.to_string())
}
