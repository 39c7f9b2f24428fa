//! Calls the REST API of an application's JobManager.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context, ensure};
use flink_client::AppCertificate;
use http::{Method, Request, StatusCode, header};
use http_body_util::{BodyExt, Limited};
use hyper::body::Bytes;
use operator_core::{
    FlinkLoad, FlinkObserved, JobObserved, JobRequest, SnapshotProgress, flink_job_id,
};
use resource_rules::names;
use resources::AnalyticsApp;
use serde_json::{Value, json};

use crate::flink_keys::certificate;

const RESPONSE_MAX: Duration = Duration::from_secs(5);
/// Enough for the description of a job with thousands of tasks.
const RESPONSE_BYTES_MAX: usize = 16 << 20;
/// The length of messages about failures. Flink's are whole stack traces.
const MESSAGE_CHARS_MAX: usize = 500;

/// The number of operators whose load is read.
const VERTICES_MAX: usize = 50;
/// The number of metrics in a request, which limits the length of its path.
const METRICS_MAX: usize = 25;
/// What Kinesis sources report for each shard.
const BEHIND: &str = ".millisBehindLatest";
const RECORDS: &str = "umRecordsOutPerSecond";

/// The shards that the tasks of a job read, by the names of their streams.
pub(crate) type SourceShards = BTreeMap<String, BTreeSet<String>>;

/// The job of a JobManager.
pub(crate) struct Job {
    /// The name of the JobManager's Service.
    pub(crate) host: String,
    pub(crate) id: String,
    certificate: AppCertificate,
}

impl Job {
    /// The job of the current run of an application, which has this Secret.
    pub(crate) fn of(app: &AnalyticsApp, secret: Option<&Value>) -> Option<Job> {
        let host = format!("{}.{}.svc", names::flink_set(app), app.metadata.namespace.as_ref()?);
        Some(Job { host, id: flink_job_id(app)?, certificate: certificate(secret)? })
    }

    /// The state of the job and of the snapshot with this trigger. Without a job if the JobManager does not answer.
    pub(crate) async fn observe(&self, trigger: Option<&str>, pods: u32) -> FlinkObserved {
        let job = match self.job().await {
            Ok(job) => Some(job),
            Err(error) => {
                tracing::debug!(host = self.host, "the JobManager does not answer: {error:#}");
                None
            }
        };
        let snapshot = match trigger.filter(|_| job.is_some()) {
            Some(trigger) => self.snapshot(trigger).await.unwrap_or(SnapshotProgress::InProgress),
            None => SnapshotProgress::Unknown,
        };
        FlinkObserved { pods, job, snapshot, ..FlinkObserved::default() }
    }

    async fn job(&self) -> anyhow::Result<JobObserved> {
        // The description of a job is an error if its program has failed, but the overview has its state.
        let (status, jobs) = self.call(Method::GET, "/jobs/overview", None).await?;
        ensure!(status.is_success(), "/jobs/overview: {status}: {jobs}");
        let mut jobs = jobs["jobs"].as_array().into_iter().flatten();
        let Some(job) = jobs.find(|job| job["jid"] == *self.id) else {
            return Ok(JobObserved::default());
        };
        let tasks = |state: &str| job["tasks"][state].as_u64().unwrap_or_default();
        let running = tasks("running") + tasks("finished");
        let path = format!("/jobs/{}", self.id);
        let (_, checkpoints) = self.call(Method::GET, &format!("{path}/checkpoints"), None).await?;
        let completed = &checkpoints["latest"]["completed"]["external_path"];
        let restored = &checkpoints["latest"]["restored"]["external_path"];
        let (_, failures) = self.call(Method::GET, &format!("{path}/exceptions"), None).await?;
        let entries = &failures["exceptionHistory"]["entries"];
        let newest = &entries[0]["stacktrace"];
        let failure = newest.as_str().or_else(|| failures["root-exception"].as_str());
        Ok(JobObserved {
            state: job["state"].as_str().unwrap_or_default().to_owned(),
            is_every_task_running: 0 < running && running == tasks("total"),
            checkpoint: completed.as_str().map(str::to_owned),
            restored: restored.as_str().map(str::to_owned),
            failure: failure.map(shorten),
            failures: entries.as_array().map_or(0, Vec::len).try_into().unwrap_or(u32::MAX),
        })
    }

    async fn snapshot(&self, trigger: &str) -> anyhow::Result<SnapshotProgress> {
        let path = format!("/jobs/{}/savepoints/{trigger}", self.id);
        let (status, snapshot) = self.call(Method::GET, &path, None).await?;
        if status == StatusCode::NOT_FOUND {
            return Ok(SnapshotProgress::Unknown);
        }
        ensure!(status.is_success(), "{path}: {status}: {snapshot}");
        let operation = &snapshot["operation"];
        Ok(match (snapshot["status"]["id"].as_str(), operation["location"].as_str()) {
            (Some("COMPLETED"), Some(location)) => SnapshotProgress::Completed(location.to_owned()),
            (Some("COMPLETED"), None) => {
                let trace = operation["failure-cause"]["stack-trace"].as_str();
                SnapshotProgress::Failed(shorten(trace.unwrap_or("Flink gives no reason")))
            }
            _ => SnapshotProgress::InProgress,
        })
    }

    pub(crate) async fn send(&self, request: &JobRequest) -> anyhow::Result<()> {
        let (path, body) = match request {
            JobRequest::TakeSnapshot { snapshot, directory } => {
                let mut body = json!({"triggerId": snapshot.trigger});
                if let Some(directory) = directory {
                    let field =
                        if snapshot.stops_job { "targetDirectory" } else { "target-directory" };
                    body[field] = directory.as_str().into();
                }
                if snapshot.stops_job {
                    // Windows stay open and continue in the next run.
                    body["drain"] = false.into();
                    (format!("/jobs/{}/stop", self.id), body)
                } else {
                    body["cancel-job"] = false.into();
                    (format!("/jobs/{}/savepoints", self.id), body)
                }
            }
            JobRequest::DeleteSnapshot(location) => {
                ("/savepoint-disposal".to_owned(), json!({"savepoint-path": location}))
            }
        };
        let (status, answer) = self.call(Method::POST, &path, Some(&body)).await?;
        ensure!(status.is_success(), "{path}: {status}: {answer}");
        Ok(())
    }

    /// The load of the job, and the streams that it reads with the number of shards that each task reports. Flink collects
    /// metrics when they are asked for, so the first answers have none.
    pub(crate) async fn load(&self) -> anyhow::Result<(FlinkLoad, SourceShards)> {
        let (status, job) = self.call(Method::GET, &format!("/jobs/{}", self.id), None).await?;
        ensure!(status.is_success(), "/jobs/{}: {status}: {job}", self.id);
        let has_inputs = |id: &Value| {
            let mut nodes = job["plan"]["nodes"].as_array().into_iter().flatten();
            nodes.any(|node| node["id"] == *id && node["inputs"].is_array())
        };
        let (mut load, mut streams) = (FlinkLoad::default(), SourceShards::new());
        for vertex in job["vertices"].as_array().into_iter().flatten().take(VERTICES_MAX) {
            let id = vertex["id"].as_str().unwrap_or_default();
            let path = format!("/jobs/{}/vertices/{id}/subtasks/metrics", self.id);
            if has_inputs(&vertex["id"]) {
                let values = self.metrics(&path, &["busyTimeMsPerSecond".to_owned()]).await?;
                let busy = values.iter().map(|(_, most, _)| most / 1000.0).reduce(f64::max);
                load.busy = busy.into_iter().chain(load.busy).reduce(f64::max);
                continue;
            }
            let (_, all) = self.call(Method::GET, &path, None).await?;
            let names = all.as_array().into_iter().flatten().filter_map(|it| it["id"].as_str());
            let names = names.filter(|name| name.ends_with(BEHIND) || name.ends_with(RECORDS));
            let names: Vec<String> = names.map(str::to_owned).collect();
            let mut records: f64 = 0.0;
            for (name, most, sum) in self.metrics(&path, &names).await? {
                if name.ends_with(RECORDS) {
                    // The operators of a chain count the same records.
                    records = records.max(sum);
                } else if 0.0 <= most {
                    load.behind_ms = load.behind_ms.max(Some(most as u64));
                    if let Some((stream, shard)) = stream_and_shard(&name) {
                        streams.entry(stream).or_default().insert(shard);
                    }
                }
            }
            load.records += records;
        }
        Ok((load, streams))
    }

    /// The largest value and the sum of metrics over all tasks, by name.
    async fn metrics(
        &self,
        path: &str,
        names: &[String],
    ) -> anyhow::Result<Vec<(String, f64, f64)>> {
        let mut values = Vec::new();
        for names in names.chunks(METRICS_MAX) {
            let names = names.iter().map(|name| escape(name)).collect::<Vec<String>>().join(",");
            let path = format!("{path}?get={names}&agg=max,sum");
            let (status, found) = self.call(Method::GET, &path, None).await?;
            ensure!(status.is_success(), "{path}: {status}: {found}");
            values.extend(found.as_array().into_iter().flatten().filter_map(|value| {
                let name = value["id"].as_str()?.to_owned();
                Some((name, value["max"].as_f64()?, value["sum"].as_f64()?))
            }));
        }
        Ok(values)
    }

    async fn call(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> anyhow::Result<(StatusCode, Value)> {
        let called = tokio::time::timeout(RESPONSE_MAX, self.call_now(method, path, body)).await;
        called.context("no response in time")?
    }

    async fn call_now(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> anyhow::Result<(StatusCode, Value)> {
        let body = body.map(ToString::to_string).unwrap_or_default();
        let request = Request::builder()
            .method(method)
            .uri(path)
            .header(header::CONTENT_TYPE, "application/json")
            .body(Bytes::from(body))?;
        let response = self.certificate.send(&self.host, request).await?;
        let status = response.status();
        let body = Limited::new(response.into_body(), RESPONSE_BYTES_MAX).collect().await;
        let body = body.map_err(anyhow::Error::from_boxed)?.to_bytes();
        Ok((status, serde_json::from_slice(&body).unwrap_or_default()))
    }
}

/// The stream and the shard in the name of a metric, as in `Source.stream.clicks.shardId.shardId-000000000001.x`.
fn stream_and_shard(metric: &str) -> Option<(String, String)> {
    let (_, rest) = metric.split_once(".stream.")?;
    let (stream, rest) = rest.split_once(".shardId.")?;
    Some((stream.to_owned(), rest.split('.').next()?.to_owned()))
}

/// Writes a text for the query of a URL.
fn escape(text: &str) -> String {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-._".contains(&byte);
    let escape = |byte: u8| {
        if plain(byte) { char::from(byte).to_string() } else { format!("%{byte:02X}") }
    };
    text.bytes().map(escape).collect()
}

/// The first line of a stack trace, and its last cause, which is the reason of a failure.
fn shorten(trace: &str) -> String {
    let mut lines = trace.lines().map(str::trim).filter(|line| !line.is_empty());
    let first = lines.next().unwrap_or_default();
    let cause = lines.rfind(|line| line.starts_with("Caused by: "));
    let message = match cause {
        Some(cause) => format!("{first}; {}", cause.trim_start_matches("Caused by: ")),
        None => first.to_owned(),
    };
    message.chars().take(MESSAGE_CHARS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_metrics_of_kinesis_sources_name_streams_and_shards() {
        for metric in [
            "Source__a.KinesisConsumer.stream.clicks.shardId.shardId-000000000001.millisBehindLatest",
            "Source__a_->_b.KinesisStreamSource.accountId.1.region.r.stream.clicks.shardId.shardId-000000000001.millisBehindLatest",
        ] {
            let wanted = ("clicks".to_owned(), "shardId-000000000001".to_owned());
            assert_eq!(stream_and_shard(metric), Some(wanted));
        }
        assert_eq!(escape("a_->_b.c"), "a_-%3E_b.c");
    }

    #[test]
    fn the_message_of_a_stack_trace_has_the_last_cause() {
        let trace = "java.lang.RuntimeException: one\n\tat a.B.c(D.java:1)\nCaused by: x.Y: two\n\tat e\nCaused by: \
                     java.lang.NullPointerException: three\n\t... 4 more\n";
        let want = "java.lang.RuntimeException: one; java.lang.NullPointerException: three";
        assert_eq!(shorten(trace), want);
        assert_eq!(shorten("\n"), "");
    }
}
