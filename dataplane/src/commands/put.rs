//! `leat put`: writes the lines of a file to a stream.
//!
//! ```text
//!  array ─► lines ─► input (with csv, json, export and to_json) ─► queue ─► kinesis_client::StreamWriter
//!  └─────────────────── a thread that can block ───────────────────┘
//! ```

mod array;
mod csv;
mod export;
mod input;
mod json;
mod lines;
#[cfg(test)]
mod tests;
mod to_json;

use std::fs::File;
use std::io::{self, IsTerminal, Read};
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, anyhow};
use indicatif::{ProgressBar, ProgressStyle};
use kinesis_client::{Client, ClientArgs, NewRecord, Service, StreamWriter};
use tokio::sync::mpsc;

use super::output::{counted, note};
use input::{Input, InputArgs};

/// The chunks of records that wait for the writer.
const CHUNKS_MAX: usize = 2;

#[derive(Debug, clap::Args)]
pub(crate) struct PutArgs {
    /// The name of the stream.
    stream: String,
    /// The file. Default: standard input.
    file: Option<PathBuf>,
    #[command(flatten)]
    input: InputArgs,
    /// Create the stream with one shard, if it does not exist.
    #[arg(long)]
    create: bool,
    /// Give up when no record could be written for this time.
    #[arg(long, value_name = "SECONDS", default_value_t = 120)]
    retry_seconds: u64,
    #[command(flatten)]
    client: ClientArgs,
}

type Chunk = anyhow::Result<Vec<NewRecord>>;

pub(crate) async fn run(args: PutArgs) -> anyhow::Result<()> {
    let PutArgs { stream, file, .. } = &args;
    let file = file.as_deref().filter(|file| file.as_os_str() != "-");
    let name = file.map_or_else(|| "standard input".to_owned(), |file| file.display().to_string());
    let opened = file.map(File::open).transpose().with_context(|| format!("open {name}"))?;
    let progress = progress_bar(opened.as_ref())?;
    let source: Box<dyn Read + Send> = match opened {
        Some(file) => Box::new(file),
        None => Box::new(io::stdin()),
    };
    let client = Client::new(&args.client, Service::STREAMS)?;
    if args.create {
        client.create_missing_stream(stream, 1).await?;
    }
    let mut input = Input::new(progress.wrap_read(source), args.input.clone(), file);
    if let Some(path) = file.filter(|path| args.input.to_json && path.is_file()) {
        progress.set_message("finding the types of the columns");
        input.find_text_columns(Input::new(
            progress.wrap_read(File::open(path)?),
            args.input.clone(),
            file,
        ));
        progress.reset();
    }
    let chunks = read_in_background(input, name, progress.clone());
    let mut writer =
        StreamWriter::new(client.clone(), stream, Duration::from_secs(args.retry_seconds));
    let result = tokio::select! {
        written = write_all(chunks, &mut writer, &progress) => written,
        _ = tokio::signal::ctrl_c() => Err(anyhow!("interrupted")),
    };
    progress.finish_and_clear();
    note(&format!("wrote {} to {stream}", counted(writer.written(), "record")));
    if 0 < writer.repeated() {
        let records = counted(writer.repeated(), "record");
        note(&match client.is_leat() {
            true => format!(
                "sent {records} again, because a response was lost; docs/retries.md says when Leat stores them once"
            ),
            false => {
                format!("warning: a response was lost, so the stream may have {records} twice")
            }
        });
    }
    result.map_err(|error| match writer.first_unwritten() {
        Some(line) if let Some(last) = writer.last_sent_ahead() => anyhow!(
            "line {line}: {error:#}\nTo continue there, add --from-line {line}. The stream may then have lines {line} to \
             {last} twice."
        ),
        Some(line) if 0 < writer.written() => {
            anyhow!("line {line}: {error:#}\nTo continue there, add --from-line {line}.")
        }
        Some(line) => error.context(format!("line {line}")),
        None => error,
    })
}

/// The bar is visible only on a terminal, and not while the user types.
fn progress_bar(file: Option<&File>) -> anyhow::Result<ProgressBar> {
    let size = file.and_then(|file| file.metadata().ok()).filter(|it| it.is_file());
    let (bar, template) = match size {
        Some(size) => {
            (ProgressBar::new(size.len()), "{msg} {wide_bar} {bytes}/{total_bytes} {eta}")
        }
        None if file.is_none() && io::stdin().is_terminal() => (ProgressBar::hidden(), ""),
        None => (ProgressBar::new_spinner(), "{spinner} {msg} {bytes} {bytes_per_sec}"),
    };
    Ok(bar.with_style(ProgressStyle::with_template(template)?))
}

/// An error is the last chunk.
fn read_in_background(
    mut input: Input<impl Read + Send + 'static>,
    name: String,
    progress: ProgressBar,
) -> mpsc::Receiver<Chunk> {
    let (sender, chunks) = mpsc::channel(CHUNKS_MAX);
    std::thread::spawn(move || {
        loop {
            let mut records = Vec::new();
            let has_more = input.read_chunk(&mut records);
            input.take_notes().iter().for_each(|text| progress.suspend(|| note(text)));
            let is_received = sender.blocking_send(Ok(records)).is_ok();
            match has_more {
                Ok(true) if is_received => {}
                Ok(_) => return,
                Err(error) => return drop(sender.blocking_send(Err(anyhow!("{name}: {error:#}")))),
            }
        }
    });
    chunks
}

/// After an error in the input, the records before it are still written.
async fn write_all(
    mut chunks: mpsc::Receiver<Chunk>,
    writer: &mut StreamWriter,
    progress: &ProgressBar,
) -> anyhow::Result<()> {
    loop {
        let chunk = match writer.first_unwritten() {
            None => chunks.recv().await,
            Some(_) if writer.has_room() => chunks.try_recv().ok(),
            Some(_) => None,
        };
        match chunk {
            Some(Ok(records)) => records.into_iter().for_each(|record| writer.push(record)),
            Some(Err(error)) => {
                writer.flush().await?;
                return Err(error);
            }
            None if writer.first_unwritten().is_none() => return Ok(()),
            None => {
                writer.send_batch().await?;
                progress.set_message(counted(writer.written(), "record"));
            }
        }
    }
}
