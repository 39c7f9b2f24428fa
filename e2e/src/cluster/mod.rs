//! A real Kubernetes on this machine, for tests. `e2e/cluster.sh up` starts it, and [`Cluster`]
//! controls it. The provider `local` runs the programs of Kubernetes as root, `kind` uses Docker.
//!
//! There is no Kubernetes client here: tests use `kubectl`, as a user would.

mod command;
pub mod flink;
mod kind;
pub mod leat;
mod local;
mod locks;
mod namespace;
mod pod_faults;
pub mod provisioner;

use std::fs;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use anyhow::{Context, bail, ensure};
use rustix::process::Signal;

use self::command::{output_of, with_input};
use self::local::Local;
pub use self::local::cgroup::MemoryCgroup;

pub use container_image as image;

pub(crate) use self::command::HAS_TIMED_OUT;
pub use self::command::{saw, wait};
pub use self::locks::FileLock;
pub use self::namespace::Namespace;
pub use self::pod_faults::{Direction, PodFault};

/// The default namespace of the chart.
pub const NAMESPACE: &str = "leat-system";

/// The kind of nodes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Provider {
    /// Processes of this machine, as root.
    Local,
    /// Containers of Docker.
    Kind,
}

impl Provider {
    fn name(self) -> &'static str {
        match self {
            Provider::Local => "local",
            Provider::Kind => "kind",
        }
    }
}

/// The cluster of this work tree.
#[derive(Clone, Debug)]
pub struct Cluster {
    state: PathBuf,
    provider: Provider,
    /// `None` under kind.
    local: Option<Local>,
}

/// A forwarded port; closed on drop.
#[derive(Debug)]
pub struct Forward {
    child: Child,
    address: String,
}

impl Cluster {
    /// The cluster that `e2e/cluster.sh up` started.
    ///
    /// # Errors
    /// There is no cluster.
    pub fn current() -> anyhow::Result<Cluster> {
        let state = state()?;
        let record = fs::read_to_string(state.join("provider"))
            .context("no cluster: bring one up with e2e/cluster.sh up")?;
        let (provider, nodes) = record.trim().split_once(' ').context("a provider and nodes")?;
        let provider = match provider {
            "local" => Provider::Local,
            "kind" => Provider::Kind,
            other => bail!("no provider is called {other}"),
        };
        Cluster::open(state, provider, nodes.parse()?)
    }

    fn open(state: PathBuf, provider: Provider, nodes: u8) -> anyhow::Result<Cluster> {
        let local = match provider {
            Provider::Local => Some(Local::open(&state, nodes)?),
            Provider::Kind => None,
        };
        Ok(Cluster { state, provider, local })
    }

    /// Starts the cluster or its missing parts. The first start takes minutes.
    ///
    /// # Errors
    /// A program is missing, or a part does not start. The message names the cause.
    pub fn up(provider: Provider, nodes: u8) -> anyhow::Result<Cluster> {
        let state = state()?;
        let record = format!("{} {nodes}", provider.name());
        let path = state.join("provider");
        if let Ok(there) = fs::read_to_string(&path) {
            let advice = "end it first: e2e/cluster.sh down";
            ensure!(there == record, "a cluster `{there}` is there, not `{record}`: {advice}");
        }
        if provider == Provider::Local {
            Local::claim_machine(&state)?;
        }
        fs::create_dir_all(&state)?;
        // Written first, so that `down` can remove an incomplete cluster.
        fs::write(&path, record)?;
        let cluster = Cluster::open(state, provider, nodes)?;
        match &cluster.local {
            Some(local) => local.up()?,
            None => kind::up(&cluster.state, nodes)?,
        }
        Ok(cluster)
    }

    /// Stops the cluster and deletes all data of its pods.
    ///
    /// # Errors
    /// Some part could not be removed.
    pub fn down(&self) -> anyhow::Result<()> {
        match &self.local {
            Some(local) => local.down(),
            None => {
                kind::down()?;
                fs::remove_file(self.state.join("provider"))?;
                Ok(())
            }
        }
    }

    /// The kubeconfig of the administrator.
    #[must_use]
    pub fn kubeconfig(&self) -> PathBuf {
        self.state.join("kubeconfig")
    }

    /// The token of the user `ann` in the group `analysts`.
    ///
    /// # Errors
    /// The cluster is one of kind.
    pub fn token_of_person(&self) -> anyhow::Result<String> {
        let line = std::fs::read_to_string(self.state.join("pki/people.csv"))?;
        Ok(line.split(',').take(1).collect())
    }

    /// The private key that signs the tokens of service accounts, except on kind.
    #[must_use]
    pub fn token_signing_key(&self) -> PathBuf {
        self.state.join("pki/accounts.key")
    }

    /// Loads an image from a docker-archive on every node.
    ///
    /// # Errors
    /// The file is not a docker-archive, or a node cannot load it.
    pub fn load(&self, archive: &Path) -> anyhow::Result<()> {
        let archive = archive.canonicalize().with_context(|| archive.display().to_string())?;
        match &self.local {
            Some(local) => local.load(&archive),
            None => kind::load(&archive),
        }
    }

    /// Prints the processes of the local provider and returns the nodes and pods.
    ///
    /// # Errors
    /// The API server does not respond.
    pub fn status(&self) -> anyhow::Result<String> {
        let processes = self.local.as_ref().map(Local::status).unwrap_or_default();
        eprint!("{processes}");
        self.kubectl(&["get", "nodes,pods", "--all-namespaces", "--output", "wide"])
    }

    /// `kubectl` as the administrator, without arguments.
    #[must_use]
    pub fn kubectl_command(&self) -> Command {
        let mut command = Command::new(local::kubectl());
        // A third of the processor time of a short call is garbage collection.
        command.env("KUBECONFIG", self.kubeconfig()).envs([("GOGC", "off"), ("GOMAXPROCS", "1")]);
        command
    }

    /// Runs `kubectl` and returns its output.
    ///
    /// # Errors
    /// The command failed. The message contains its output.
    pub fn kubectl(&self, arguments: &[&str]) -> anyhow::Result<String> {
        output_of(self.kubectl_command().args(arguments))
    }

    /// Applies the objects in `yaml`.
    ///
    /// # Errors
    /// The API server refused one.
    pub fn apply(&self, yaml: &str) -> anyhow::Result<String> {
        with_input(self.kubectl_command().args(["apply", "-f", "-"]), yaml.as_bytes())
    }

    /// Runs `helm` and returns its output.
    ///
    /// # Errors
    /// The command failed. The message contains its output.
    pub fn helm(&self, arguments: &[&str]) -> anyhow::Result<String> {
        let program = self.local.as_ref().map_or_else(|| PathBuf::from("helm"), Local::helm);
        output_of(Command::new(program).env("KUBECONFIG", self.kubeconfig()).args(arguments))
    }

    /// Creates a namespace with this prefix. It is deleted when dropped.
    ///
    /// # Errors
    /// The API server refused the namespace.
    pub fn namespace(&self, name: &str) -> anyhow::Result<Namespace> {
        Namespace::create(self, name)
    }

    /// Forwards a free port of this machine to `pod/NAME` or `service/NAME`.
    ///
    /// # Errors
    /// The pod does not exist or does not run.
    pub fn port_forward(&self, namespace: &str, to: &str, port: u16) -> anyhow::Result<Forward> {
        let mut command = self.kubectl_command();
        command.args(["-n", namespace, "port-forward", "--address", "127.0.0.1", to]);
        let mut child = command.arg(format!(":{port}")).stdout(Stdio::piped()).spawn()?;
        let stdout = child.stdout.take().context("no standard output")?;
        let mut line = String::new();
        let mut stdout = BufReader::new(stdout);
        // The line is "Forwarding from 127.0.0.1:41234 -> 80". It is empty if kubectl has failed
        // and printed the reason.
        stdout.read_line(&mut line)?;
        // kubectl prints a line for each connection, and ends if its output is not read.
        std::thread::spawn(move || std::io::copy(&mut stdout, &mut std::io::sink()));
        let mut forward = Forward { child, address: String::new() };
        let address = line.split_whitespace().nth(2);
        address.context("kubectl port-forward ended")?.clone_into(&mut forward.address);
        Ok(forward)
    }

    fn faults(&self) -> anyhow::Result<&Local> {
        self.local.as_ref().context("faults need the local provider: --provider local")
    }

    /// Kills the kubelet and all containers of a node at once, like a power cut. On node-1, the
    /// control plane keeps running.
    ///
    /// # Errors
    /// The node does not exist, or a process did not end.
    pub fn kill_node(&self, name: &str) -> anyhow::Result<()> {
        self.faults()?.kill_node(name)
    }

    /// Starts a killed node and waits until it is Ready.
    ///
    /// # Errors
    /// The node does not start.
    pub fn start_node(&self, name: &str) -> anyhow::Result<()> {
        self.faults()?.start_node(name)
    }

    /// Kills the processes of a Leat pod without a warning, like a lack of memory.
    ///
    /// # Errors
    /// The pod has no processes.
    pub fn kill_pod(&self, namespace: &str, pod: &str) -> anyhow::Result<()> {
        self.faults()?;
        Local::signal_pod(namespace, pod, Signal::KILL)
    }

    /// Stops or continues the processes of a Leat pod. The kernel keeps their connections open.
    ///
    /// # Errors
    /// The pod has no processes.
    pub fn set_frozen(&self, namespace: &str, pod: &str, is_frozen: bool) -> anyhow::Result<()> {
        self.faults()?;
        Local::signal_pod(namespace, pod, if is_frozen { Signal::STOP } else { Signal::CONT })
    }

    /// Runs `work` while the kubelets are frozen, so that no container restarts.
    ///
    /// # Errors
    /// A node is down, or `work` fails.
    pub fn without_restarts<T>(
        &self,
        work: impl FnOnce() -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        let local = self.faults()?;
        let result = local.signal_kubelets(Signal::STOP).and_then(|()| work());
        local.signal_kubelets(Signal::CONT).and(result)
    }

    /// Disconnects a node from the network. Its pods keep running.
    ///
    /// # Errors
    /// The node does not exist or is node-1.
    pub fn cut_node(&self, name: &str) -> anyhow::Result<()> {
        self.faults()?.set_link(name, "down")
    }

    /// Connects the node again.
    ///
    /// # Errors
    /// The node does not exist or is node-1.
    pub fn heal_node(&self, name: &str) -> anyhow::Result<()> {
        self.faults()?.set_link(name, "up")
    }

    /// Kills the API server. Controllers stop working, pods keep running.
    ///
    /// # Errors
    /// The API server did not end.
    pub fn stop_api_server(&self) -> anyhow::Result<()> {
        self.faults()?.stop_api_server()
    }

    /// Starts the API server and waits until it is ready.
    ///
    /// # Errors
    /// The API server does not become ready.
    pub fn start_api_server(&self) -> anyhow::Result<()> {
        let local = self.faults()?;
        local.start_api_server()?;
        local.restart_controllers()
    }

    /// Installs a seccomp profile on all nodes, for `seccompProfile: {type: Localhost,
    /// localhostProfile: FILE}`.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn install_seccomp(&self, file: &str, profile: &str) -> anyhow::Result<()> {
        self.faults()?.install_seccomp(file, profile)
    }

    /// Starts the metrics server unless it runs. `kubectl top` and autoscalers need it.
    ///
    /// # Errors
    /// The metrics server does not start.
    pub fn start_metrics(&self) -> anyhow::Result<()> {
        let local = self.local.as_ref().context("the metrics server is the local provider's")?;
        local.start_metrics()
    }

    /// The kind of nodes.
    #[must_use]
    pub fn provider(&self) -> Provider {
        self.provider
    }
}

impl Forward {
    /// `127.0.0.1:PORT`
    #[must_use]
    pub fn address(&self) -> &str {
        &self.address
    }
}

impl Drop for Forward {
    fn drop(&mut self) {
        // kubectl may have ended by itself.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// `target/cluster`, absolute.
fn state() -> anyhow::Result<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").canonicalize()?;
    Ok(root.join("target/cluster"))
}
