//! The command line, which has every option of the data plane.

use std::ffi::OsString;
use std::net::{IpAddr, SocketAddr};
use std::path::{PathBuf, absolute};

use clap::{Parser, Subcommand};
use model::FormatLevel;
use resource_rules::bindings::{self, Bindings, ClusterBindings};
use resource_rules::tiered_storage;
use resources::tiered_storage::TieredStorage;
use storage::Backend;
use telemetry::LogFormat;

use crate::commands::apply::ApplyArgs;
use crate::commands::backup::BackupArgs;
use crate::commands::delete::DeleteArgs;
use crate::commands::export::ExportArgs;
use crate::commands::get::GetArgs;
use crate::commands::inspect::InspectArgs;
use crate::commands::mirror::MirrorArgs;
use crate::commands::pull::PullArgs;
use crate::commands::put::PutArgs;
use crate::commands::repair::RepairArgs;
use crate::commands::seek::SeekArgs;
use crate::commands::sql::QueryArgs;
use crate::commands::tail::TailArgs;
use crate::roles::standalone::bucket_options::BucketOptions;
use crate::server::host_name;
use crate::turn::TurnArgs;

/// Amazon Kinesis on your own machines.
#[derive(Debug, Parser)]
#[command(name = "leat", version = version::WITH_COMMIT)]
pub(crate) struct Args {
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Run a made-up shop with all four services, and show its results as they come.
    ///
    /// Cash registers write sales to a stream, an SQL application sums them up, a delivery stream writes Parquet
    /// files, and a camera at the door raises alerts. Ctrl-C stops the shop.
    Demo(DemoArgs),
    /// Serve Data Streams, Data Firehose, Data Analytics and Video Streams from a local directory, in one process.
    ///
    /// An AWS client needs only the server's endpoint:
    ///
    ///   leat standalone --data-dir ./leat-data &
    ///   export AWS_ENDPOINT_URL=http://127.0.0.1:4567 AWS_REGION=us-east-1
    ///   export AWS_ACCESS_KEY_ID=any AWS_SECRET_ACCESS_KEY=any
    ///   aws kinesis create-stream --stream-name clicks --shard-count 2
    ///
    /// A write is acknowledged once it is durable. SIGTERM and SIGINT stop the server cleanly, and no
    /// acknowledged record is lost if it is killed.
    #[command(verbatim_doc_comment)]
    Standalone(Box<StandaloneArgs>),
    /// Write the lines of a file or of standard input to a stream.
    ///
    ///   echo hello | leat put clicks --create
    ///   leat put flights flights.csv --key carrier --to-json
    #[command(verbatim_doc_comment)]
    Put(PutArgs),
    /// Print the records of a stream as they arrive.
    ///
    ///   leat tail clicks
    ///   leat tail clicks --from 10m --json
    ///   leat tail clicks --no-follow > clicks.txt
    #[command(verbatim_doc_comment)]
    Tail(TailArgs),
    /// Copy a stream from AWS or another endpoint, and keep the order of each partition key.
    ///
    ///   leat mirror clicks --source-endpoint https://kinesis.eu-west-1.amazonaws.com --create
    #[command(verbatim_doc_comment)]
    Mirror(MirrorArgs),
    /// List streams, deliveries, applications and cameras with their state, and consumers with their lag.
    Get(GetArgs),
    /// Print the streams, deliveries, applications and cameras of AWS or of a Leat as manifests.
    ///
    /// Comments name what needs a decision. The command changes nothing, and hides the passwords that it recognizes.
    ///
    ///   leat export --endpoint https://kinesis.eu-west-1.amazonaws.com --region eu-west-1 > all.yaml
    ///   leat export stream clicks --for kubernetes
    #[command(verbatim_doc_comment)]
    Export(ExportArgs),
    /// Move a stopped KCL application to a time, to repeat or to skip records.
    ///
    ///   leat seek billing --to 2h --dry-run
    ///   leat seek billing --to 2026-03-01T09:00:00Z
    #[command(verbatim_doc_comment)]
    Seek(SeekArgs),
    /// Create or change the resources of a running `leat standalone`, like `kubectl apply`.
    Apply(ApplyArgs),
    /// Delete a stream, a delivery, an application or a camera, after a confirmation.
    ///
    ///   leat delete stream clicks
    #[command(verbatim_doc_comment)]
    Delete(DeleteArgs),
    /// Download ONNX Runtime and the models of detectors, for `leat standalone`.
    ///
    ///   leat pull
    ///   leat pull -f cameras.yaml
    #[command(verbatim_doc_comment)]
    Pull(PullArgs),
    /// Copy the data directory of `leat standalone`, also while it runs.
    ///
    /// The backup has every record that was acknowledged before the command began.
    ///
    ///   leat backup /mnt/backups/monday
    ///   leat standalone --data-dir /mnt/backups/monday
    #[command(verbatim_doc_comment)]
    Backup(BackupArgs),
    /// List the shards in a data directory, and verify its files. Leat must be stopped.
    Inspect(InspectArgs),
    /// Save the undamaged records of damaged shards, and print which records are lost. Leat must be stopped.
    ///
    /// Records keep their sequence numbers, and the damaged files stay in the folder `damaged`.
    ///
    ///   leat repair --dry-run
    ///   leat repair clicks
    #[command(verbatim_doc_comment)]
    Repair(RepairArgs),
    /// Print a script that completes commands and options in a shell.
    ///
    ///   source <(leat completions bash)
    #[command(verbatim_doc_comment)]
    Completions { shell: clap_complete::Shell },
    /// Store shards in a pod. Only the operator runs this command.
    #[command(hide = true)]
    #[cfg(feature = "kubernetes")]
    Stream(Box<StreamArgs>),
    /// Deliver records from a pod. Only the operator runs this command.
    #[command(hide = true)]
    #[cfg(feature = "kubernetes")]
    Delivery(DeliveryArgs),
    /// Run SQL applications in a pod. Only the operator runs this command.
    #[command(hide = true)]
    #[cfg(feature = "kubernetes")]
    Analytics(DeliveryArgs),
    /// Run the detectors of video streams in a pod. Only the operator runs this command.
    #[command(hide = true)]
    #[cfg(feature = "kubernetes")]
    Video(DeliveryArgs),
    /// Serve the AWS API in a Kubernetes cluster. Other pods store the shards.
    ///
    /// Streams are Kubernetes resources, and each namespace is an AWS account. An access key is a Secret
    /// with the label leat.dev/access-key=true and the keys aws_access_key_id and aws_secret_access_key.
    /// Its annotation leat.dev/service-account names a service account, whose RBAC permissions apply.
    #[command(verbatim_doc_comment)]
    #[cfg(feature = "kubernetes")]
    Gateway(GatewayArgs),
    /// Fetch the program of an application on Apache Flink into a pod. Only the operator runs this command.
    #[command(hide = true)]
    #[cfg(feature = "kubernetes")]
    FlinkFiles(FlinkFilesArgs),
    /// Delete the objects of a deleted resource. Only the operator runs this command.
    #[command(hide = true)]
    #[cfg(feature = "kubernetes")]
    EraseObjects(Box<crate::commands::erase_objects::EraseObjectsArgs>),
    /// Forward connections within a pod of Apache Flink. Only the operator runs this command.
    #[command(hide = true)]
    #[cfg(feature = "kubernetes")]
    FlinkProxy(FlinkProxyArgs),
    /// Decode fragments of a video stream. Only Leat itself runs this command.
    #[command(name = decoder_process::COMMAND, hide = true)]
    Decode,
    /// Run the model of a detector. Only Leat itself runs this command.
    #[command(name = model_process::COMMAND, hide = true)]
    Infer,
    /// Plan or run SQL for the console. Only Leat itself runs this command.
    #[command(name = analytics_runner::sql_process::COMMAND, hide = true)]
    SqlProcess,
    /// Copy a seccomp profile that allows io_uring to the kubelet's directory of profiles.
    InstallSeccomp(InstallSeccompArgs),
    /// Test and check SQL applications, and run queries.
    #[command(subcommand)]
    Sql(SqlCommand),
    /// Measure how fast a Kinesis endpoint accepts records.
    ///
    ///   leat bench --create --shards 4 --records 1000000 --check
    #[command(verbatim_doc_comment, disable_help_flag = true)]
    Bench {
        /// See `leat bench --help`.
        #[arg(trailing_var_arg = true, allow_hyphen_values = true, value_name = "OPTIONS")]
        args: Vec<OsString>,
    },
}

#[derive(Debug, Subcommand)]
pub(crate) enum SqlCommand {
    /// Check the SQL applications in manifests, without starting them.
    Check {
        /// YAML files with resources of the kind AnalyticsApp.
        #[arg(required = true, value_name = "FILE")]
        files: Vec<PathBuf>,
    },
    /// Run test cases: input records, SQL code, and the rows that it must return.
    ///
    /// The clock follows the records' timestamps, so a test that covers an hour takes milliseconds. Exits with 1 if a test fails.
    Test {
        /// YAML files, each with one case.
        #[arg(required = true, value_name = "FILE")]
        files: Vec<PathBuf>,
    },
    /// Run a query over streams, and print its rows.
    ///
    ///   leat sql query --no-follow "SELECT city, SUM(total) AS total FROM orders GROUP BY city"
    ///   leat sql query "SELECT page, COUNT(*) AS views FROM clicks
    ///                   GROUP BY page, STEP(clicks.ROWTIME BY INTERVAL '10' SECOND)"
    #[command(verbatim_doc_comment)]
    Query(Box<QueryArgs>),
}

#[derive(Debug, clap::Args)]
pub(crate) struct DemoArgs {
    /// Print the manifest of the shop, and exit.
    #[arg(long)]
    pub(crate) print: bool,
    /// Store all data in this directory. A later run reuses the data.
    #[arg(long, value_name = "DIR", default_value = "leat-demo")]
    pub(crate) data_dir: PathBuf,
    /// Listen on this loopback address.
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:4567")]
    pub(crate) listen: SocketAddr,
    /// Stop after this time.
    #[arg(long, value_name = "SECONDS")]
    pub(crate) seconds: Option<u64>,
}

#[derive(Debug, Parser)]
pub(crate) struct StandaloneArgs {
    /// Apply the resources in this YAML file at start, like `kubectl apply`. Repeatable.
    #[arg(short = 'f', long = "filename", value_name = "FILE")]
    pub(crate) manifests: Vec<PathBuf>,
    /// Store all data in this directory. Created if it does not exist.
    #[arg(long, value_name = "DIR", default_value = "leat-data")]
    pub(crate) data_dir: PathBuf,
    /// Raise the format level of --data-dir. Level 2 compresses older records, level 3 recognizes retries after a
    /// restart, and level 4 makes small writes to many shards faster. The level cannot be lowered, and
    /// earlier versions of Leat no longer open the directory. Default: the current level, or the highest for a new directory.
    #[arg(long, value_name = "LEVEL")]
    pub(crate) format_level: Option<FormatLevel>,
    /// The base directory for relative paths of directories and models in resources. `leat apply` accepts only paths inside it.
    /// Default: the folder "files" in --data-dir.
    #[arg(long, value_name = "DIR")]
    pub(crate) files_dir: Option<PathBuf>,
    /// A YAML file whose `bindings` give the buckets, functions, domains, catalogs and secrets in requests their servers
    /// and credentials.
    #[arg(long, value_name = "FILE")]
    pub(crate) bindings: Option<PathBuf>,
    /// A YAML file whose `tieredStorage` is the default for all streams. It has the fields of a Stream's
    /// `spec.tieredStorage`.
    #[arg(long, value_name = "FILE")]
    pub(crate) tiered_storage: Option<PathBuf>,
    /// Listen on this address. Addresses other than loopback require --credentials-file.
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:4567")]
    pub(crate) listen: SocketAddr,
    /// Serve /metrics on this address, without an access key. On --listen, only local clients get them.
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) metrics_listen: Option<SocketAddr>,
    /// The URL at which clients of video streams reach this server, for GetDataEndpoint. Default: the address
    /// of --listen.
    #[arg(long, value_name = "URL")]
    pub(crate) video_endpoint: Option<String>,
    #[command(flatten)]
    pub(crate) turn: TurnArgs,
    /// Accept only the access keys in this AWS shared credentials file, and verify signatures. Without
    /// it, any credentials are accepted, from programs and web pages of this machine.
    #[arg(long, value_name = "FILE")]
    pub(crate) credentials_file: Option<PathBuf>,
    /// Without --credentials-file, also answer requests to this host name, and web pages from it, on any
    /// port. Such pages can read and delete everything. Repeatable.
    #[arg(long = "allow-host", value_name = "NAME", value_delimiter = ',', value_parser = parse_host, conflicts_with = "credentials_file")]
    pub(crate) allowed_hosts: Vec<String>,
    /// Do not serve the web console at /console/.
    #[arg(long)]
    pub(crate) no_console: bool,
    /// Serve HTTPS with this certificate chain (PEM).
    #[arg(long, value_name = "FILE", requires = "tls_key")]
    pub(crate) tls_cert: Option<PathBuf>,
    /// The private key of --tls-cert (PEM).
    #[arg(long, value_name = "FILE", requires = "tls_cert")]
    pub(crate) tls_key: Option<PathBuf>,
    /// Send temporary keys to other machines without TLS. With --tls-cert, also accept requests without TLS.
    #[arg(long)]
    pub(crate) allow_plain_text: bool,
    /// The master keys for StartStreamEncryption. Each line has a key id and 32 bytes in base64. Without
    /// this option, Leat generates a key file in the data directory.
    #[arg(long, value_name = "FILE")]
    pub(crate) encryption_key_file: Option<PathBuf>,
    /// The region in ARNs.
    #[arg(long, default_value = "us-east-1")]
    pub(crate) region: String,
    /// The account in ARNs, twelve digits. With it, Leat refuses all ARNs of other accounts and regions.
    /// Default: 000000000000.
    #[arg(long, value_parser = parse_account)]
    pub(crate) account_id: Option<String>,
    /// How shard logs are written: uring or blocking. Default: uring if this machine allows it.
    #[arg(long)]
    pub(crate) backend: Option<Backend>,
    /// Threads that write shard logs. Default: half the number of processors, at least two.
    #[arg(long, value_name = "COUNT")]
    pub(crate) log_threads: Option<usize>,
    /// Memory for the most recent records, which serves consumers without lag, in MiB.
    /// Default: 64, adjusted to the memory limit of a container.
    #[arg(long, value_name = "MIB")]
    pub(crate) memory_tail: Option<usize>,
    /// Memory for concurrent reads of older records from disk, in MiB.
    /// Default: 64, adjusted to the memory limit of a container.
    #[arg(long, value_name = "MIB")]
    pub(crate) memory_reads: Option<usize>,
    /// Memory for concurrent requests and responses, in MiB. A request that is larger than its part of this runs alone.
    /// Default: 256, adjusted to the memory limit of a container.
    #[arg(long, value_name = "MIB")]
    pub(crate) memory_requests: Option<usize>,
    /// Memory for unsent events of subscriptions, in MiB.
    /// Default: 64, adjusted to the memory limit of a container.
    #[arg(long, value_name = "MIB")]
    pub(crate) memory_events: Option<usize>,
    /// Memory for records that delivery streams have read but not delivered, in MiB. When it runs out,
    /// they deliver smaller objects and batches.
    /// Default: 256, adjusted to the memory limit of a container.
    #[arg(long, value_name = "MIB")]
    pub(crate) memory_delivery: Option<usize>,
    /// Memory for the state of an SQL application, in MiB. More state is spilled to the data directory.
    /// Default: a quarter of the memory of the machine or the container.
    #[arg(long, value_name = "MIB")]
    pub(crate) memory_analytics: Option<usize>,
    /// Seconds between two checks of the load of on-demand streams. A shard is split when it received more
    /// than half of the limit of an AWS shard since the last check.
    #[arg(long, value_name = "SECONDS", default_value_t = 15, value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) on_demand_interval: u64,
    /// Seconds of low load after which adjacent shards of on-demand streams are merged.
    #[arg(long, value_name = "SECONDS", default_value_t = 900)]
    pub(crate) on_demand_quiet: u64,
    /// The format of log lines: text or json. The environment variable RUST_LOG sets the log levels.
    #[arg(long, default_value_t = LogFormat::Text)]
    pub(crate) log_format: LogFormat,
}

/// The options that the operator sets for its pods.
#[derive(Debug, clap::Args)]
pub(crate) struct PodArgs {
    /// The configuration file from the operator.
    #[arg(long, value_name = "FILE")]
    pub(crate) config: PathBuf,
    /// The name of this pod.
    #[arg(long, env = "POD_NAME")]
    pub(crate) pod: String,
    /// The namespace of this pod.
    #[arg(long, env = "POD_NAMESPACE")]
    pub(crate) namespace: String,
    /// Listen on this address. The default is all IPv4 and IPv6 addresses.
    #[arg(long, value_name = "IP", default_value = "::")]
    pub(crate) listen: IpAddr,
    /// The default for streams and video streams that name no bucket.
    #[arg(long, env = tiered_storage::VARIABLE, value_name = "JSON", value_parser = tiered_storage::parse_cluster_default)]
    pub(crate) tiered_storage: Option<TieredStorage>,
}

impl StandaloneArgs {
    pub(crate) fn account(&self) -> String {
        self.account_id.clone().unwrap_or_else(|| "000000000000".to_owned())
    }

    pub(crate) fn bucket_options(&self) -> anyhow::Result<BucketOptions> {
        let optional = |path: &Option<PathBuf>| path.as_ref().map(absolute).transpose();
        Ok(BucketOptions {
            files_dir: optional(&self.files_dir)?,
            tiered_storage: optional(&self.tiered_storage)?,
            bindings: optional(&self.bindings)?,
            manifests: self.manifests.iter().map(absolute).collect::<Result<_, _>>()?,
            region: Some(self.region.clone()),
        })
    }
}

#[cfg(feature = "kubernetes")]
impl PodArgs {
    pub(crate) fn default_tier(&self) -> Option<TieredStorage> {
        Some(tiered_storage::for_namespace(self.tiered_storage.clone()?, &self.namespace))
    }

    pub(crate) fn read_config(&self) -> anyhow::Result<node_config::NodeConfig> {
        let text = std::fs::read_to_string(&self.config);
        let text =
            anyhow::Context::with_context(text, || format!("read {}", self.config.display()))?;
        Ok(node_config::NodeConfig::parse(&text)?)
    }
}

#[derive(Debug, clap::Args)]
pub(crate) struct StreamArgs {
    #[command(flatten)]
    pub(crate) pod: PodArgs,
    /// Raise the format level of the volume to this one, or to the highest below it that this version has.
    #[arg(long, env = FormatLevel::VARIABLE, value_name = "LEVEL", default_value_t = 1)]
    pub(crate) format_level: u32,
    /// The bindings of the namespace, for the buckets of tiered storage.
    #[arg(long, env = bindings::VARIABLE, value_name = "JSON", default_value = "[]", value_parser = bindings::parse_json)]
    pub(crate) bindings: Bindings,
    /// How shard logs are written: uring or blocking. Default: uring if the pod's seccomp profile allows it.
    #[arg(long)]
    pub(crate) backend: Option<Backend>,
    /// Threads that write shard logs. Default: half the number of processors, at least two.
    #[arg(long, value_name = "COUNT")]
    pub(crate) log_threads: Option<usize>,
    /// The format of log lines: text or json. The environment variable RUST_LOG sets the log levels.
    #[arg(long, default_value_t = LogFormat::Text)]
    pub(crate) log_format: LogFormat,
}

#[derive(Debug, clap::Args)]
pub(crate) struct DeliveryArgs {
    #[command(flatten)]
    pub(crate) pod: PodArgs,
    /// The bindings of the namespace.
    #[arg(long, env = bindings::VARIABLE, value_name = "JSON", default_value = "[]", value_parser = bindings::parse_json)]
    pub(crate) bindings: Bindings,
    /// The region in ARNs.
    #[arg(long, default_value = "us-east-1")]
    pub(crate) region: String,
    /// Memory for records that were read but not delivered, in MiB. When it runs out, objects and batches
    /// are smaller.
    /// Default: 256, adjusted to the memory limit of a container.
    #[arg(long, value_name = "MIB")]
    pub(crate) memory_delivery: Option<usize>,
    /// The format of log lines: text or json. The environment variable RUST_LOG sets the log levels.
    #[arg(long, default_value_t = LogFormat::Text)]
    pub(crate) log_format: LogFormat,
}

#[derive(Debug, clap::Args)]
pub(crate) struct GatewayArgs {
    /// Listen on this address. The default is all IPv4 and IPv6 addresses.
    #[arg(long, value_name = "ADDRESS", default_value = "[::]:4567")]
    pub(crate) listen: SocketAddr,
    /// Serve HTTPS with this certificate chain (PEM).
    #[arg(long, value_name = "FILE", requires = "tls_key")]
    pub(crate) tls_cert: Option<PathBuf>,
    /// The private key of --tls-cert (PEM).
    #[arg(long, value_name = "FILE", requires = "tls_cert")]
    pub(crate) tls_key: Option<PathBuf>,
    /// Accept requests without TLS from all clients, and not only through a forwarded port.
    #[arg(long, requires = "tls_cert")]
    pub(crate) allow_plain_text: bool,
    /// The directory with tls.crt, tls.key and ca.crt for connections to the pods that store shards.
    #[arg(long, value_name = "DIR")]
    pub(crate) node_tls_dir: PathBuf,
    /// The master keys for the encryption of streams.
    #[arg(long, value_name = "FILE")]
    pub(crate) encryption_key_file: PathBuf,
    /// The URL at which clients of video streams reach the gateways, for GetDataEndpoint.
    #[arg(long, value_name = "URL", default_value = "http://leat:4567")]
    pub(crate) video_endpoint: String,
    #[command(flatten)]
    pub(crate) turn: TurnArgs,
    /// The name of this pod. If set, the gateways of the cluster share the signaling channels.
    #[arg(long, env = "POD_NAME", requires = "namespace")]
    pub(crate) pod: Option<String>,
    /// The namespace of this pod.
    #[arg(long, env = "POD_NAMESPACE")]
    pub(crate) namespace: Option<String>,
    /// Store a copy of the catalog in this directory, so that streams are known immediately at
    /// start. The copy has no access keys, so a gateway does not start while the API server is down.
    /// Its folder `models` gets the downloaded models of face collections.
    #[arg(long, value_name = "DIR")]
    pub(crate) catalog_copy: Option<PathBuf>,
    /// Refuse applications on Apache Flink without a bucket of their own, because the operator has none for them.
    #[arg(long, env = "LEAT_NO_FLINK_BUCKET")]
    pub(crate) no_flink_bucket: bool,
    /// The bindings of all namespaces.
    #[arg(long, env = bindings::VARIABLE, value_name = "JSON", default_value = "[]")]
    pub(crate) bindings: ClusterBindings,
    /// The default of tiered storage, for video streams that name no bucket.
    #[arg(long, env = tiered_storage::VARIABLE, value_name = "JSON", value_parser = tiered_storage::parse_cluster_default)]
    pub(crate) tiered_storage: Option<TieredStorage>,
    /// Do not serve the web console at /console/.
    #[arg(long)]
    pub(crate) no_console: bool,
    /// Refuse tokens for the Kubernetes API, with which people sign in. Tokens of pods for Leat's audience still work.
    #[arg(long)]
    pub(crate) no_token_sign_in: bool,
    /// The region in ARNs.
    #[arg(long, default_value = "us-east-1")]
    pub(crate) region: String,
    /// Memory for concurrent requests and responses, in MiB. A request that is larger than its part of this runs alone.
    /// Default: 256, adjusted to the memory limit of a container.
    #[arg(long, value_name = "MIB")]
    pub(crate) memory_requests: Option<usize>,
    /// Memory for unsent events of subscriptions, in MiB.
    /// Default: 64, adjusted to the memory limit of a container.
    #[arg(long, value_name = "MIB")]
    pub(crate) memory_events: Option<usize>,
    /// The format of log lines: text or json. The environment variable RUST_LOG sets the log levels.
    #[arg(long, default_value_t = LogFormat::Text)]
    pub(crate) log_format: LogFormat,
}

#[derive(Debug, clap::Args)]
pub(crate) struct FlinkFilesArgs {
    /// The file with the downloads, which the operator writes.
    #[arg(long, value_name = "FILE")]
    pub(crate) config: PathBuf,
    /// The directory for the files.
    #[arg(long, value_name = "DIR")]
    pub(crate) target: PathBuf,
    /// The directory with Leat's own library for Flink.
    #[arg(long, value_name = "DIR", default_value = "/usr/local/share/leat")]
    pub(crate) libraries: PathBuf,
    /// The format of log lines: text or json. The environment variable RUST_LOG sets the log levels.
    #[arg(long, default_value_t = LogFormat::Text)]
    pub(crate) log_format: LogFormat,
}

#[derive(Debug, clap::Args)]
pub(crate) struct FlinkProxyArgs {
    /// The directory with the files of the application's Secret.
    #[arg(long, value_name = "DIR")]
    pub(crate) files: PathBuf,
    /// Lead AWS's host names to Leat, with the certificate in this directory.
    #[arg(long, value_name = "DIR")]
    pub(crate) aws_names: Option<PathBuf>,
    /// The URL of Leat.
    #[arg(long, value_name = "URL")]
    pub(crate) endpoint: String,
    /// Serve the REST API of the JobManager to those who have the application's certificate.
    #[arg(long)]
    pub(crate) job_manager: bool,
    /// The format of log lines: text or json. The environment variable RUST_LOG sets the log levels.
    #[arg(long, default_value_t = LogFormat::Text)]
    pub(crate) log_format: LogFormat,
}

#[derive(Debug, clap::Args)]
pub(crate) struct InstallSeccompArgs {
    /// The seccomp profile.
    #[arg(long, value_name = "FILE")]
    pub(crate) from: PathBuf,
    /// The destination, such as /host/seccomp/leat.json.
    #[arg(long, value_name = "FILE")]
    pub(crate) to: PathBuf,
}

fn parse_host(text: &str) -> Result<String, &'static str> {
    host_name(text).ok_or("expected one host name, such as dev.example.com")
}

fn parse_account(text: &str) -> Result<String, String> {
    let is_account = text.len() == 12 && text.bytes().all(|digit| digit.is_ascii_digit());
    is_account.then(|| text.to_owned()).ok_or_else(|| "expected twelve digits".to_owned())
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn the_command_line_definition_is_valid() {
        Args::command().debug_assert();
    }
}
