//! The command line.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Parser, Subcommand};
use model::FormatLevel;
use operator_core::manifests::{FlinkStorage, Settings, scheduling_error};
use resource_rules::bindings::{self, ClusterBindings};
use resource_rules::tiered_storage;
use resources::analytics_app::S3Location;
use resources::pods::PodSettings;
use resources::tiered_storage::TieredStorage;
use telemetry::LogFormat;

use crate::controllers::stream::Pace;
use crate::trust::endpoint::Source;

/// The environment variables that the operator passes on to the pods that connect to destinations. Those of
/// video streams are among them.
const EGRESS_VARIABLES: [&str; 4] =
    ["LEAT_PROXY", "LEAT_NO_PROXY", "LEAT_CA_CERTIFICATES", "LEAT_DECODE_WITHOUT_SANDBOX"];

/// The Kubernetes operator of Leat.
#[derive(Parser)]
#[command(name = "leat-operator", version = version::WITH_COMMIT)]
pub(crate) struct Args {
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Subcommand)]
pub(crate) enum Command {
    /// Print the custom resource definitions, for `kubectl apply --server-side -f -`.
    Crds,
    /// Create or upgrade the custom resource definitions. Those of a later version stay as they are.
    ///
    /// `helm install` and `helm upgrade` run this command.
    ApplyCrds(UpgradeChecks),
    /// Reconcile Leat's resources in all namespaces.
    ///
    /// Several operators can run at the same time: the holder of the Lease is the leader, and the others
    /// are on standby. The operator connects to the cluster of the pod's service account. Outside a
    /// pod, it uses $KUBECONFIG or ~/.kube/config.
    Run(Box<RunArgs>),
    /// Test that an AWS endpoint of Leat is in service and refuses requests without an access key.
    Check(CheckArgs),
    /// List, restore or erase the deleted resources whose data is kept.
    ///
    ///   kubectl exec -n leat-system deploy/leat-operator -- leat-operator deleted restore shop stream/clicks
    #[command(verbatim_doc_comment)]
    Deleted(DeletedArgs),
    /// Prepare the resources that outlive the operator: remove its finalizers, and set Ready to False.
    ///
    /// `helm uninstall` runs this command. It deletes nothing, and a new operator reverts the changes.
    Detach,
}

/// Helm makes these checks itself if it can read the cluster, which `helm template` and Argo CD cannot.
#[derive(clap::Args)]
pub(crate) struct UpgradeChecks {
    /// Fail with this message, and change nothing, if the gateways in this namespace accept requests without TLS.
    #[arg(long, value_name = "MESSAGE")]
    pub(crate) stop_if_plain_text: Option<String>,
    /// The same if Kubernetes' role `view` can read records.
    #[arg(long, value_name = "MESSAGE")]
    pub(crate) stop_if_view_reads_data: Option<String>,
}

#[derive(clap::Args)]
pub(crate) struct DeletedArgs {
    pub(crate) action: DeletedAction,
    /// The namespace of the resources.
    #[arg(value_name = "NAMESPACE")]
    pub(crate) from: Option<String>,
    /// Those of all namespaces, which is the default of `list`.
    #[arg(short = 'A', long, conflicts_with = "from")]
    pub(crate) all_namespaces: bool,
    /// The resources, each as KIND/NAME or by its id. Default: all of the namespace.
    #[arg(value_name = "RESOURCE")]
    pub(crate) resources: Vec<String>,
    /// How long to wait for the result. The operator continues afterwards.
    #[arg(long, value_name = "SECONDS", default_value_t = 600)]
    pub(crate) timeout: u64,
    /// The namespace of the operator.
    #[arg(long, env = "POD_NAMESPACE", value_name = "NAME", default_value = "leat-system")]
    pub(crate) operator_namespace: String,
}

#[derive(Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum DeletedAction {
    List,
    /// Create the resources again, with their data.
    Restore,
    /// Delete their volumes and objects now.
    Erase,
}

#[derive(clap::Args)]
pub(crate) struct CheckArgs {
    /// The URL of the endpoint.
    #[arg(long, value_name = "URL")]
    pub(crate) endpoint: String,
    /// The CA certificate for an https endpoint, in PEM.
    #[arg(long, value_name = "FILE")]
    pub(crate) ca_file: Option<PathBuf>,
    /// How long to retry before the test fails.
    #[arg(long, value_name = "SECONDS", default_value_t = 60)]
    pub(crate) timeout: u64,
}

#[derive(clap::Args)]
pub(crate) struct RunArgs {
    /// The namespace of the operator and the gateway. It contains the Lease, the certificate
    /// authority (Secret leat-ca) and the master keys (Secret leat-encryption-keys).
    #[arg(long, env = "POD_NAMESPACE", value_name = "NAME")]
    pub(crate) namespace: String,

    /// The default image of the pods. A resource can override it.
    #[arg(long, env = "LEAT_IMAGE")]
    image: String,

    /// The imagePullPolicy of the pods.
    #[arg(long, default_value = "IfNotPresent", value_name = "POLICY",
        value_parser = ["Always", "IfNotPresent", "Never"])]
    image_pull_policy: String,

    /// Default settings for the pods of resources, as JSON in the form of spec.pods:
    /// imagePullSecrets, priorityClassName, affinity, topologySpreadConstraints, nodeSelector and tolerations.
    #[arg(long, default_value = "{}", value_name = "JSON", value_parser = parse_pod_defaults)]
    pod_defaults: PodSettings,

    /// The replicas of new resources that name none. Default: 3 if three nodes can run them, and 1 otherwise.
    #[arg(long, value_name = "COUNT",
        value_parser = PossibleValuesParser::new(["1", "3", "5"]).try_map(|count| count.parse::<u32>()))]
    default_replicas: Option<u32>,

    /// The servers and credentials for the names of AWS, in the form of the chart's value `bindings`.
    #[arg(long, env = bindings::VARIABLE, default_value = "[]", value_name = "JSON")]
    bindings: ClusterBindings,

    /// The tiered storage of streams that name no bucket, in the form of the chart's value `tieredStorage`.
    #[arg(long, env = tiered_storage::VARIABLE, value_name = "JSON", value_parser = tiered_storage::parse_cluster_default)]
    tiered_storage: Option<TieredStorage>,

    /// Raise the format level of all volumes with records. Level 2 compresses older records, level 3 recognizes retries
    /// after a restart, and level 4 makes small writes to many shards faster. The level cannot be lowered,
    /// and earlier versions of Leat no longer open the volumes. Default: the current level, or the highest for a new installation.
    #[arg(long, value_name = "LEVEL")]
    pub(crate) format_level: Option<FormatLevel>,

    /// The default seccomp profile of pods that store shards, as in Localhost/leat.json.
    #[arg(long, value_name = "PROFILE")]
    log_seccomp_profile: Option<String>,

    /// Omit user and group ids from the security context of pods, as OpenShift requires.
    #[arg(long)]
    cluster_assigns_user_ids: bool,

    /// The number of open shards on each pod of a pool.
    #[arg(long, default_value_t = 100, value_name = "COUNT",
        value_parser = clap::value_parser!(u32).range(1..=10_000))]
    pool_shards_per_pod: u32,

    /// The size of the volume of each pod of a pool. Existing pools keep their size.
    #[arg(long, default_value = "10Gi", value_name = "SIZE")]
    pool_volume_size: String,

    /// Seconds after which a pod with replicas gets an empty volume if no node can reach its current volume. 0 for never.
    #[arg(long, default_value_t = 600, value_name = "SECONDS")]
    lost_volume_delay: u64,

    /// Hours for which the volumes and objects of a resource stay after its deletion in Kubernetes. 0 erases them at once.
    #[arg(long, default_value_t = 24, value_name = "HOURS", value_parser = clap::value_parser!(u64).range(..=8760))]
    keep_deleted: u64,

    /// The region in the ARNs of delivery streams.
    #[arg(long, default_value = "us-east-1")]
    region: String,

    /// The URL of the AWS API, which programs on Apache Flink call.
    #[arg(long, default_value = "http://leat:4567", value_name = "URL")]
    endpoint: String,

    /// Issue the certificate of the endpoint for these host names and addresses, into the Secret leat-endpoint-tls.
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    endpoint_names: Vec<String>,

    /// The validity of the authority of that certificate. It is renewed after half of this time.
    #[arg(long, default_value_t = 3650, value_name = "DAYS",
        value_parser = clap::value_parser!(u64).range(1..=36_500))]
    endpoint_authority_days: u64,

    /// The Secret with a certificate of the endpoint that the operator does not issue. Clients get its entry ca.crt.
    #[arg(long, value_name = "NAME", conflicts_with = "endpoint_names")]
    endpoint_secret: Option<String>,

    /// The image of Apache Flink, with VERSION in place of the version.
    #[arg(long, default_value = "flink:VERSION-java17", value_name = "IMAGE")]
    flink_image: String,

    /// The default bucket for the state of applications on Apache Flink.
    #[arg(long, value_name = "NAME")]
    flink_bucket: Option<String>,

    /// The prefix of object keys in --flink-bucket.
    #[arg(long, value_name = "PREFIX", requires = "flink_bucket")]
    flink_prefix: Option<String>,

    /// The region of --flink-bucket, and of the buckets with code and exports. us-east-1 when not set.
    #[arg(long, value_name = "REGION", requires = "flink_bucket")]
    flink_bucket_region: Option<String>,

    /// The URL of the server of --flink-bucket, for servers other than AWS.
    #[arg(long, value_name = "URL", requires = "flink_bucket")]
    flink_bucket_endpoint: Option<String>,

    /// The Secret with the key for --flink-bucket, in each namespace. Without it, pods use their own identity.
    #[arg(long, value_name = "NAME", requires = "flink_bucket")]
    flink_secret: Option<String>,

    /// Seconds between two checks of the load of on-demand streams. A shard that received more than
    /// half of the throughput of an AWS shard in that time is split.
    #[arg(long, default_value_t = 15, value_name = "SECONDS",
        value_parser = clap::value_parser!(u64).range(1..=3600))]
    on_demand_interval: u64,

    /// Seconds without load after which neighbouring shards of on-demand streams are merged.
    #[arg(long, default_value_t = 900, value_name = "SECONDS")]
    on_demand_quiet: u64,

    /// The address of /metrics, /livez and /readyz.
    #[arg(long, default_value = "[::]:8080", value_name = "ADDRESS:PORT")]
    pub(crate) listen: SocketAddr,

    /// The name of the Lease for leader election.
    #[arg(long, default_value = "leat-operator", value_name = "NAME")]
    pub(crate) lease_name: String,

    /// The name of this process in the Lease and in events. It must be unique among the running
    /// operators.
    #[arg(long, env = "POD_NAME", value_name = "NAME")]
    pub(crate) identity: String,

    /// The format of log lines: text or json. RUST_LOG sets the log level.
    #[arg(long, default_value_t = LogFormat::Json, value_name = "FORMAT")]
    pub(crate) log_format: LogFormat,
}

fn parse_pod_defaults(text: &str) -> Result<PodSettings, String> {
    let pods: PodSettings = serde_json::from_str(text).map_err(|error| error.to_string())?;
    let without_effect = PodSettings {
        image_pull_secrets: None,
        priority_class_name: None,
        affinity: None,
        topology_spread_constraints: None,
        node_selector: None,
        tolerations: None,
        ..pods.clone()
    };
    if without_effect != PodSettings::default() {
        return Err(format!(
            "these pod settings cannot have a default: {}",
            serde_json::json!(without_effect)
        ));
    }
    scheduling_error(&pods).map_or(Ok(pods), Err)
}

impl RunArgs {
    pub(crate) fn pace(&self) -> Pace {
        Pace {
            every: Duration::from_secs(self.on_demand_interval),
            quiet_for: Duration::from_secs(self.on_demand_quiet),
        }
    }

    pub(crate) fn endpoint_certificate(&self) -> Source {
        let authority_lasts = Duration::from_hours(24 * self.endpoint_authority_days);
        match (self.endpoint_secret.clone(), self.endpoint_names.clone()) {
            (Some(name), _) => Source::Secret(name),
            (None, names) if names.is_empty() => Source::None,
            (None, names) => Source::Own { names, authority_lasts },
        }
    }

    pub(crate) fn settings(&self, format_level: FormatLevel) -> Settings {
        Settings {
            format_level,
            default_replicas: self.default_replicas,
            image: self.image.clone(),
            image_pull_policy: self.image_pull_policy.clone(),
            pod_defaults: self.pod_defaults.clone(),
            bindings: self.bindings.clone(),
            tiered_storage: self.tiered_storage.clone(),
            egress: EGRESS_VARIABLES
                .into_iter()
                .filter_map(|name| Some((name.to_owned(), std::env::var(name).ok()?)))
                .collect(),
            log_seccomp_profile: self.log_seccomp_profile.clone(),
            cluster_assigns_user_ids: self.cluster_assigns_user_ids,
            namespace: self.namespace.clone(),
            pool_shards_per_pod: self.pool_shards_per_pod,
            pool_volume_size: self.pool_volume_size.clone(),
            lost_volume_delay: Some(Duration::from_secs(self.lost_volume_delay))
                .filter(|it| !it.is_zero()),
            keep_deleted: Duration::from_hours(self.keep_deleted),
            region: self.region.clone(),
            endpoint: self.endpoint.clone(),
            // The controller of applications adds the current one.
            endpoint_ca: None,
            flink_image: self.flink_image.clone(),
            flink_storage: self.flink_bucket.clone().map(|bucket| FlinkStorage {
                location: S3Location {
                    bucket,
                    prefix: self.flink_prefix.clone(),
                    region: self.flink_bucket_region.clone(),
                    endpoint: self.flink_bucket_endpoint.clone(),
                    credentials: None,
                },
                secret_name: self.flink_secret.clone(),
            }),
        }
    }
}
