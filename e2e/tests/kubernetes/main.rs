//! Tests of Leat on a real Kubernetes cluster, as users run it: installed from the chart, with
//! streams as resources and AWS clients that call the gateway.
//!
//! The modules named `smoke` try each product once. They belong to the suite `core` of `e2e/test.sh`.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod admission;
mod alone;
mod analytics;
mod console;
mod deletion;
mod deliveries;
mod faults;
mod functions;
mod load;
mod manual;
mod packaged;
mod replicas;
mod replication;
mod rights;
mod status;
mod streams;
mod tables;
mod tokens;
mod video;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use aws_sdk_kinesis::Client;
use aws_sdk_kinesis::config::{BehaviorVersion, Credentials, Region};
use e2e::cluster::leat::{self, AccessKey};
use e2e::cluster::{Cluster, Namespace, wait};

/// The time limit for a new stream, which includes scheduling its pods and creating volumes.
const READY_MAX: Duration = Duration::from_secs(300);

/// The installed chart, which all tests share.
struct Installed {
    cluster: Cluster,
    endpoint: String,
}

/// The number of streams that fill the three pods of a pool.
fn pool_streams() -> u32 {
    e2e::repetitions(40, 100)
}

fn installed() -> &'static Installed {
    static INSTALLED: OnceLock<Installed> = OnceLock::new();
    INSTALLED.get_or_init(|| {
        let cluster = Cluster::current().unwrap();
        cluster.once_per_run("install", || install(&cluster)).unwrap();
        let endpoint = leat::endpoint(&cluster).unwrap();
        Installed { cluster, endpoint }
    })
}

fn install(cluster: &Cluster) -> anyhow::Result<()> {
    // Few shards in each pod of a pool, so that a test's pool has several pods, and short
    // intervals for on-demand streams.
    let values = [
        &format!("operator.pools.shardsPerPod={}", pool_streams().div_ceil(3)),
        "operator.onDemand.intervalSeconds=2",
        "operator.onDemand.quietSeconds=10",
        "operator.lostVolumeDelaySeconds=15",
        &format!("flink.image={}", e2e::cluster::flink::IMAGE),
        // For the chart's own test.
        "tests.accessKey.create=true",
    ];
    leat::install_built(cluster, &values)
}

/// The namespace of a test, with an access key that has all permissions in it.
struct Fixture {
    namespace: Namespace,
    key: AccessKey,
    client: Client,
    /// Where the programs of a test find Leat, and the file with the authority that they trust.
    endpoint: String,
    authority: Option<PathBuf>,
}

impl Fixture {
    fn new(name: &str) -> Fixture {
        let installed = installed();
        let namespace = installed.cluster.namespace(name).unwrap();
        let key = leat::access_key(&namespace, "app", "ClusterRole/leat-edit").unwrap();
        let client = client(&key);
        Fixture { namespace, key, client, endpoint: installed.endpoint.clone(), authority: None }
    }

    /// Gives a program the endpoint and the access key.
    fn connect(&self, command: &mut Command) {
        command.envs(e2e::endpoint_variables(&self.endpoint));
        command.envs(self.authority.iter().map(|file| ("AWS_CA_BUNDLE", file)));
        command.env("AWS_ACCESS_KEY_ID", &self.key.id);
        command.env("AWS_SECRET_ACCESS_KEY", &self.key.secret);
        command.envs([("AWS_REGION", "us-east-1"), ("AWS_DEFAULT_REGION", "us-east-1")]);
    }

    /// The value of the chart with which the certificate is valid for the address of the endpoint.
    fn extra_names(&self) -> String {
        let (address, _) = self.endpoint.split_once("//").unwrap().1.rsplit_once(':').unwrap();
        format!("tls.extraNames[0]={address}")
    }

    /// Lets programs use TLS from now on. The authority is written into this directory.
    fn use_tls(&mut self, directory: &Path) {
        let get = ["get", "configmap/leat-root-ca.crt", "-o", r"jsonpath={.data.ca\.crt}"];
        let authority = wait("the authority", READY_MAX, || self.namespace.kubectl(&get).map(Some));
        let file = self.authority.insert(directory.join("ca.crt"));
        std::fs::write(file, authority.unwrap()).unwrap();
        self.endpoint = self.endpoint.replace("http://", "https://");
    }

    /// Creates the stream `clicks`, and waits until it is active with this number of open shards.
    async fn with_clicks(name: &str, shards: usize, spec: &str) -> Fixture {
        let fixture = Fixture::new(name);
        fixture.apply("clicks", spec);
        fixture.wait_for_shards("clicks", shards);
        // Scripts wait for this condition.
        fixture.kubectl(&["wait", "--for=condition=Ready", "stream/clicks", "--timeout=300s"]);
        fixture.wait_for_put("clicks").await;
        fixture
    }

    fn kubectl(&self, arguments: &[&str]) -> String {
        self.namespace.kubectl(arguments).unwrap()
    }

    /// Deletes a pod by force as soon as it exists, so that Kubernetes creates its successor at once.
    fn delete_pod(&self, pod: &str) {
        let delete = ["delete", "pod", pod, "--grace-period=0", "--force", "--wait=false"];
        wait(&format!("pod {pod}"), READY_MAX, || self.namespace.kubectl(&delete).map(Some))
            .unwrap();
    }

    /// Deletes a pod with its volume. Its successor gets an empty one.
    fn lose_volume(&self, pod: &str) {
        self.kubectl(&["delete", "pvc", &format!("data-{pod}"), "--wait=false"]);
        self.kubectl(&["delete", "pod", pod]);
    }

    fn metrics(&self, pod: &str) -> anyhow::Result<String> {
        let address =
            self.namespace.kubectl(&["get", "pod", pod, "-o", "jsonpath={.status.podIP}"])?;
        let url = format!("http://{}:8080/metrics", address.parse::<std::net::Ipv4Addr>()?);
        let output = std::process::Command::new("curl")
            .args(["--silent", "--max-time", "5", "--noproxy", "*", &url])
            .output()?;
        Ok(String::from_utf8(output.stdout)?)
    }

    fn apply(&self, name: &str, spec: &str) {
        self.namespace.apply(&stream(name, spec)).unwrap();
    }

    /// Waits until the stream is active with this number of open shards.
    fn wait_for_shards(&self, name: &str, count: usize) {
        let wanted = format!("ACTIVE {count}");
        let path = "jsonpath={.status.phase} {.status.openShardCount}";
        wait(&format!("stream {name} with {count} shards"), READY_MAX, || {
            let found = self.kubectl(&["get", "stream", name, "-o", path]);
            Ok((found == wanted).then_some(()))
        })
        .unwrap();
    }

    /// Waits until a condition, as `STATUS REASON: MESSAGE`, contains all these parts. Returns it.
    fn wait_for_condition(&self, resource: &str, type_: &str, parts: &[&str]) -> String {
        let of = format!(".status.conditions[?(@.type=='{type_}')]");
        let path = format!("jsonpath={{{of}.status}} {{{of}.reason}}: {{{of}.message}}");
        wait(&format!("{type_} of {resource} with {parts:?}"), READY_MAX, || {
            let found = self.namespace.kubectl(&["get", resource, "-o", &path])?;
            anyhow::ensure!(parts.iter().all(|part| found.contains(part)), "it is {found}");
            Ok(Some(found))
        })
        .unwrap()
    }

    /// Waits until a put succeeds, which requires that the gateways know the access key.
    async fn wait_for_put(&self, name: &str) {
        let deadline = Instant::now() + READY_MAX;
        loop {
            let put = self.client.put_record().stream_name(name).partition_key("k");
            let data = aws_sdk_kinesis::primitives::Blob::new("probe:0");
            match put.data(data).send().await {
                Ok(_) => return,
                Err(error) if Instant::now() < deadline => {
                    let _ = error;
                    tokio::time::sleep(Duration::from_millis(200)).await;
                }
                Err(error) => panic!("{:?}", error.into_service_error()),
            }
        }
    }
}

fn stream(name: &str, spec: &str) -> String {
    format!(
        "apiVersion: leat.dev/v1alpha1\nkind: Stream\nmetadata: {{name: {name}}}\nspec: {spec}\n"
    )
}

/// An AWS client with default settings, except endpoint and credentials.
fn client(key: &AccessKey) -> Client {
    Client::from_conf(config(key, &installed().endpoint).build())
}

fn config(key: &AccessKey, endpoint: &str) -> aws_sdk_kinesis::config::Builder {
    aws_sdk_kinesis::Config::builder()
        .behavior_version(BehaviorVersion::latest())
        .endpoint_url(endpoint)
        .region(Region::new("us-east-1"))
        .credentials_provider(Credentials::new(&key.id, &key.secret, None, None, "test"))
        .http_client(aws_smithy_http_client::Builder::new().build_http())
}
