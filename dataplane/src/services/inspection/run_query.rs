//! RunQuery: one SQL query over streams. The response has lines of JSON until the query ends.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use analytics_runner::query::{ExportFormat, QuerySettings};
use analytics_runner::sql_process::Session;
use aws_protocol::validate::Violations;
use aws_protocol::{ApiError, ErrorCode, Timestamp};
use aws_service::{
    AdditionalPermission, MediaReply, Permission, ResourceTarget, ResourceType, invalid_argument,
};
use futures_util::stream;
use model::{StreamName, UnixMillis};
use serde::Deserialize;
use tokio::sync::mpsc;

use super::get_stream_columns::sample;
use super::{Call, InspectionService};
use crate::budgets::available_bytes;

const STREAMS_MAX: usize = 4;
/// The limit for the largest record of each shard together, because the server keeps that much in memory.
const RECORDS_KIB_MAX: usize = 64 << 10;
/// The queries of a process, and those of one user.
const QUERIES_MAX: usize = 4;
const USER_QUERIES_MAX: usize = 2;

/// The ARN of the user of each running query.
static USERS: Mutex<Vec<String>> = Mutex::new(Vec::new());

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Request {
    query: Option<String>,
    #[serde(default)]
    streams: Vec<String>,
    start_timestamp: Option<Timestamp>,
    end_timestamp: Option<Timestamp>,
    #[serde(default)]
    types: BTreeMap<String, String>,
    delimiter: Option<char>,
    export_format: Option<ExportFormat>,
}

/// A valid request.
pub(super) struct RunQuery {
    query: String,
    streams: Vec<StreamName>,
    from: UnixMillis,
    until: Option<UnixMillis>,
    types: BTreeMap<String, String>,
    delimiter: Option<char>,
    export: Option<ExportFormat>,
    user: String,
}

pub(super) const PERMISSION: Permission = Permission::new("get").on("records");

pub(super) fn check(call: &Call<'_>) -> Result<(ResourceTarget<()>, RunQuery), ApiError> {
    let Request {
        query,
        streams,
        start_timestamp,
        end_timestamp,
        types,
        delimiter,
        export_format: export,
    } = call.decode()?;
    let mut checks = Violations::new();
    let query = checks.required("query", query);
    checks.length("query", query.as_deref(), 1..=100 << 10);
    checks.range("types", Some(types.len() as u64), 0..=1_000);
    checks.finish()?;
    let parse = |name: &String| {
        name.parse::<StreamName>().map_err(|why| invalid_argument(format!("Streams: {why}")))
    };
    let streams = streams.iter().map(parse).collect::<Result<Vec<_>, _>>()?;
    let Some(first) = streams.first().filter(|_| streams.len() <= STREAMS_MAX) else {
        let what =
            format!("Streams must name the 1 to {STREAMS_MAX} streams that the query reads.");
        return Err(invalid_argument(what));
    };
    let reads = streams.iter().cloned().map(Some).map(AdditionalPermission::read_stream);
    let target = ResourceType::STREAM.existing(first.clone(), Some(())).requiring(reads);
    let now = call.service.clock.now();
    let from = start_timestamp.map_or(now, |start| start.0.min(now));
    let until = end_timestamp.map(|end| end.0.min(UnixMillis(now.0 + 1)));
    if until.is_some_and(|until| until < from) {
        return Err(invalid_argument("The end of the query is before its start."));
    }
    let user = call.caller().arn();
    Ok((
        target,
        RunQuery {
            query: query.unwrap_or_default(),
            streams,
            from,
            until,
            types,
            delimiter,
            export,
            user,
        },
    ))
}

pub(super) async fn run(
    service: &InspectionService,
    (): (),
    RunQuery { query, streams, from, until, types, delimiter, export, user }: RunQuery,
) -> Result<MediaReply, ApiError> {
    let mut kib = 0;
    for name in &streams {
        let missing = || ResourceType::STREAM.kind.not_found(name, &service.identity);
        let stream = service.streams.get(name).ok_or_else(missing)?;
        kib += stream.shards.shards().len() * stream.settings.record_kib_max as usize;
    }
    if RECORDS_KIB_MAX < kib {
        return Err(invalid_argument(format!(
            "A query on the server reads at most {} shards, and fewer if they take records above 1 MiB. Use `leat sql query`.",
            RECORDS_KIB_MAX >> 10
        )));
    }
    let slot = Slot::take(user)?;
    let mut sampled = Vec::new();
    for name in &streams {
        sampled.push(sample(service, name.clone(), delimiter).await?);
    }
    let settings = QuerySettings {
        text: query,
        streams: sampled,
        types,
        is_bounded: until.is_some(),
        now: service.clock.now().0.cast_signed(),
        memory_bytes: (available_bytes() / 8).clamp(128 << 20, 1 << 30),
    };
    let session = Session {
        settings,
        export,
        streams,
        from,
        until,
        catalog: Arc::clone(&service.streams),
        shards: service.shards.clone(),
        clock: Arc::clone(&service.clock),
    };
    let (lines, mut received) = mpsc::channel(1);
    let mut stopping = service.stopping.subscribe();
    tokio::spawn(async move {
        let _slot = slot;
        tokio::select! {
            () = session.run(lines) => {}
            _ = stopping.wait_for(|is_stopping| *is_stopping) => {}
        }
    });
    Ok(MediaReply {
        content_type: "application/x-ndjson",
        length: None,
        pieces: Box::pin(stream::poll_fn(move |context| received.poll_recv(context))),
    })
}

/// The place of a query among [`USERS`].
struct Slot(String);

impl Slot {
    fn take(user: String) -> Result<Slot, ApiError> {
        let mut users = USERS.lock().unwrap_or_else(PoisonError::into_inner);
        let refuse = |what| Err(ApiError::new(ErrorCode::LimitExceededException, what));
        if USER_QUERIES_MAX <= users.iter().filter(|known| **known == user).count() {
            return refuse(format!(
                "A user runs at most {USER_QUERIES_MAX} queries at a time. Stop one."
            ));
        }
        if QUERIES_MAX <= users.len() {
            return refuse(format!(
                "The server runs {QUERIES_MAX} queries already. Try again later."
            ));
        }
        users.push(user.clone());
        Ok(Slot(user))
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        let mut users = USERS.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(at) = users.iter().position(|known| *known == self.0) {
            users.swap_remove(at);
        }
    }
}
