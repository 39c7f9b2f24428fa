//! The files of Flink's pods: its configuration, the properties that the program reads, and the JARs to fetch.

use std::collections::BTreeMap;

use k8s_openapi::ByteString;
use node_config::FLINK_LOCAL_PORT;
use resource_rules::names;
use resources::analytics_app::{FlinkJar, LogLevel};
use serde_json::{Value, json};

use super::aws_names::aws_names;
use super::run::{ANY, job_id};
use super::{Cluster, JOB_MANAGER_MEMORY};
use crate::difference::quantity;

pub(super) const START: &str = "start.sh";
const START_SCRIPT: &str = include_str!("start.sh");
/// Flink limits the parallelism to this number for as long as the state exists.
const PARALLELISM_MAX: u32 = 720;
/// The names of settings since Flink 1.20, and before.
const RENAMED: [(&str, &str); 4] = [
    ("execution.checkpointing.dir", "state.checkpoints.dir"),
    ("execution.checkpointing.savepoint-dir", "state.savepoints.dir"),
    ("execution.checkpointing.incremental", "state.backend.incremental"),
    ("execution.checkpointing.data-inline-threshold", "state.storage.fs.memory-threshold"),
];

/// The start script writes the application's certificate there. The password protects nothing.
const KEY_STORE: &str = "/work/conf/pods";
const STORE_PASSWORD: &str = "changeit";
/// The second one is for a certificate that the user configures.
const CIPHERS: &str =
    "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";

/// Where pods unpack a program in Python.
pub(super) const PYTHON_DIR: &str = "/work/app/code";

/// All files, by name.
pub(super) fn files(cluster: &Cluster<'_>) -> BTreeMap<String, ByteString> {
    let mut files = vec![
        (START, START_SCRIPT.to_owned()),
        ("config.yaml", configuration(cluster)),
        ("log4j.properties", logging(cluster)),
        ("application_properties.json", properties(cluster).to_string()),
        ("files.json", downloads(cluster).to_string()),
    ];
    files.extend(cluster.run.flink.sql.clone().map(|sql| ("program.sql", sql)));
    files.extend(cluster.settings.endpoint_ca.clone().map(|ca| ("ca.crt", ca)));
    files.into_iter().map(|(name, text)| (name.to_owned(), ByteString(text.into_bytes()))).collect()
}

/// Flink's configuration file. Settings of the user replace the defaults, except those that `resource_rules` refuses.
fn configuration(cluster: &Cluster<'_>) -> String {
    let own = cluster.run.flink.configuration.clone().unwrap_or_default();
    let mut all = defaults(cluster);
    // Both names, because `pods.image` can have any version.
    for (name, old_name) in RENAMED {
        // The operator looks for state in its own directories.
        let of_user = own.get(name).or(own.get(old_name)).filter(|_| !name.ends_with("dir"));
        if let Some(value) = of_user.or(all.get(name)).cloned() {
            all.extend([(name, value.clone()), (old_name, value)]);
        }
    }
    all.extend(own.iter().map(|(key, value)| (key.as_str(), value.clone())));
    // A JSON string is also one in YAML.
    all.iter().map(|(key, value)| format!("{}: {}\n", json!(key), json!(value))).collect()
}

fn defaults<'a>(cluster: &Cluster<'_>) -> BTreeMap<&'a str, String> {
    let run = &cluster.run;
    let checkpointing = &run.checkpointing;
    let parallelism = run.parallelism();
    let memory = cluster.resources().limits.unwrap_or_default();
    let memory = memory.get("memory").and_then(|memory| quantity(&memory.0)).unwrap_or_default();
    let mut all: BTreeMap<&str, String> = BTreeMap::new();
    let mut set = |key: &'static str, value: &str| drop(all.insert(key, value.to_owned()));
    set("jobmanager.rpc.port", "6123");
    set("jobmanager.bind-host", "0.0.0.0");
    set("jobmanager.memory.process.size", JOB_MANAGER_MEMORY);
    set("blob.server.port", "6124");
    // Leat's proxy in the pod guards it.
    set("rest.port", &FLINK_LOCAL_PORT.to_string());
    set("rest.bind-address", "127.0.0.1");
    // Flink's other ports run any code that they receive, and not every network plugin enforces the NetworkPolicy.
    set("security.ssl.internal.enabled", "true");
    set("security.ssl.algorithms", CIPHERS);
    set("security.ssl.internal.keystore", KEY_STORE);
    set("security.ssl.internal.truststore", KEY_STORE);
    set("security.ssl.internal.key-password", STORE_PASSWORD);
    set("security.ssl.internal.keystore-password", STORE_PASSWORD);
    set("security.ssl.internal.truststore-password", STORE_PASSWORD);
    let service = format!("{}.{}.svc", cluster.name, cluster.namespace);
    set("rest.address", &service);
    // The dashboard only shows: the operator starts and stops the job.
    set("web.cancel.enable", "false");
    set("web.submit.enable", "false");
    set("web.rescale.enable", "false");
    set("taskmanager.bind-host", "0.0.0.0");
    set("taskmanager.rpc.port", "6122");
    set("taskmanager.data.port", "6121");
    set("taskmanager.numberOfTaskSlots", &run.slots().to_string());
    set("taskmanager.memory.process.size", &format!("{memory:.0}b"));
    set("parallelism.default", &parallelism.to_string());
    // Flink refuses state with another value, and takes that of the state if none is set.
    if cluster.state.is_none() {
        set("pipeline.max-parallelism", &PARALLELISM_MAX.max(parallelism).to_string());
    }
    set("metrics.reporter.prom.port", "9249");
    let reporter = "org.apache.flink.metrics.prometheus.PrometheusReporterFactory";
    set("metrics.reporter.prom.factory.class", reporter);
    set("io.tmp.dirs", "/work/tmp");
    set("process.working-dir", "/work/flink");
    set("user.artifacts.base-dir", "/work/artifacts");
    // The job would otherwise begin again after its end, because Kubernetes starts the process again.
    set("execution.shutdown-on-application-finish", "false");
    set("execution.submit-failed-job-on-application-error", "true");
    // As on AWS.
    set("state.backend.type", "rocksdb");
    set("execution.checkpointing.incremental", "true");
    set("execution.checkpointing.timeout", "60min");
    set("execution.checkpointing.data-inline-threshold", "1mb");
    set("restart-strategy.type", "fixed-delay");
    set("restart-strategy.fixed-delay.attempts", &i32::MAX.to_string());
    set("restart-strategy.fixed-delay.delay", "10s");
    if run.takes_checkpoints() {
        let seconds = |seconds: Option<u32>, default| format!("{}s", seconds.unwrap_or(default));
        set("execution.checkpointing.interval", &seconds(checkpointing.interval_seconds, 60));
        set("execution.checkpointing.min-pause", &seconds(checkpointing.min_pause_seconds, 5));
        set("execution.checkpointing.tolerable-failed-checkpoints", "10");
        let retention = "execution.checkpointing.externalized-checkpoint-retention";
        set(retention, "RETAIN_ON_CANCELLATION");
    }
    if let Some(directory) = run.directory(cluster.app) {
        set("execution.checkpointing.dir", &format!("{directory}/checkpoints"));
        set("execution.checkpointing.savepoint-dir", &format!("{directory}/savepoints"));
        set("high-availability.type", "kubernetes");
        set("high-availability.cluster-id", &cluster_id(cluster.uid, cluster.number));
        set("high-availability.storageDir", &format!("{directory}/ha"));
        set("high-availability.jobmanager.port", "6123");
        let id = cluster_id(cluster.uid, cluster.number);
        set("kubernetes.cluster-id", &id);
        set("kubernetes.namespace", cluster.namespace);
        // A JobManager that starts again after the end of a job finds its result here, and does not repeat it.
        set("job-result-store.delete-on-commit", "false");
        set("job-result-store.storage-path", &format!("{directory}/results/{id}"));
    } else {
        set("jobmanager.rpc.address", &service);
    }
    if let Some(options) = run.python() {
        set("python.client.executable", "python3");
        set("python.executable", "python3");
        for (option, key) in [("pyFiles", "python.files"), ("pyArchives", "python.archives")] {
            let paths = options.get(option).map(|paths| {
                let paths = paths.split(',').map(|path| format!("{PYTHON_DIR}/{}", path.trim()));
                paths.collect::<Vec<String>>().join(",")
            });
            if let Some(paths) = paths {
                set(key, &paths);
            }
        }
    }
    if let Some(s3) = &checkpointing.s3 {
        set("s3.endpoint.region", s3.region.as_deref().unwrap_or("us-east-1"));
        if let Some(endpoint) = &s3.endpoint {
            set("s3.endpoint", endpoint);
            set("s3.path.style.access", "true");
        }
    }
    all
}

fn logging(cluster: &Cluster<'_>) -> String {
    let level = match cluster.run.flink.log_level {
        Some(LogLevel::Error) => "ERROR",
        Some(LogLevel::Warn) => "WARN",
        Some(LogLevel::Debug) => "DEBUG",
        None | Some(LogLevel::Info) => "INFO",
    };
    // Flink logs the reasons of failures of a job with the level INFO.
    format!(
        "rootLogger.level = {level}\nrootLogger.appenderRef.console.ref = console\n\
         appender.console.name = console\nappender.console.type = CONSOLE\n\
         appender.console.layout.type = PatternLayout\n\
         appender.console.layout.pattern = %d{{yyyy-MM-dd'T'HH:mm:ss.SSS}} %-5p %c{{1}} - %m%n\n\
         logger.job.name = org.apache.flink.runtime.executiongraph\nlogger.job.level = {}\n",
        if level == "DEBUG" { "DEBUG" } else { "INFO" }
    )
}

/// The file that AWS's runtime library reads. Groups that concern Kinesis tell the connector where Leat is.
fn properties(cluster: &Cluster<'_>) -> Value {
    let groups = cluster.run.flink.property_groups.iter().flatten();
    let with_endpoint = |(id, group): (&String, &BTreeMap<String, String>)| {
        let mut group = group.clone();
        let is_of_kinesis = group.contains_key("aws.region")
            || group.values().any(|value| value.starts_with("arn:aws:kinesis:"));
        if is_of_kinesis {
            let endpoint = || cluster.settings.endpoint.clone();
            group.entry("aws.endpoint".to_owned()).or_insert_with(endpoint);
        }
        json!({"PropertyGroupId": id, "PropertyMap": group})
    };
    groups.map(with_endpoint).collect()
}

/// The JAR files of the program that pods download.
pub(super) fn jars<'a>(cluster: &'a Cluster<'_>) -> impl Iterator<Item = (String, &'a FlinkJar)> {
    let flink = &cluster.run.flink;
    let name = if cluster.run.python().is_some() { "app/app.zip" } else { "app/app.jar" };
    let program = flink.jar.iter().map(|jar| (name.to_owned(), jar));
    let libraries = flink.libraries.iter().flatten().enumerate();
    program.chain(libraries.map(|(at, jar)| (format!("lib/{at}.jar"), jar)))
}

/// The configuration of `leat flink-files`. Secrets are in its environment.
fn downloads(cluster: &Cluster<'_>) -> Value {
    let s3 = cluster.run.checkpointing.s3.clone().unwrap_or_default();
    let files = jars(cluster).enumerate().filter_map(|(at, (target, jar))| {
        Some(json!({
            "url": jar.url.as_ref()?,
            "target": target,
            "sha256": jar.sha256,
            "token": jar.token_ref.as_ref().map(|_| format!("TOKEN_{at}")),
            "ca": jar.tls.as_ref().and_then(|tls| tls.ca_ref.as_ref()).map(|_| format!("CA_{at}")),
            "insecure": jar.tls.as_ref().is_some_and(|tls| tls.insecure_skip_verify == Some(true)),
        }))
    });
    json!({
        "files": files.collect::<Vec<Value>>(),
        "s3": {"endpoint": s3.endpoint, "region": s3.region, "hasKey": s3.credentials.is_some()},
        "names": aws_names(cluster),
        "connectors": cluster.run.uses_own_connectors(),
        "state": cluster.state.filter(|state| state.contains(ANY)),
    })
}

/// The id of a run's cluster. It begins the names of Flink's ConfigMaps.
fn cluster_id(uid: &str, number: u32) -> String {
    format!("flink-{}-{number}", names::hash(uid))
}

/// The names of Flink's ConfigMaps for a run.
pub(super) fn config_maps(uid: &str, number: u32) -> [String; 2] {
    let (cluster, job) = (cluster_id(uid, number), job_id(uid, number));
    [format!("{cluster}-cluster-config-map"), format!("{cluster}-{job}-config-map")]
}
