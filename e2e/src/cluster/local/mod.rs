//! The provider for machines without Docker: a real Kubernetes from its own programs, as root. All
//! its files are below one directory, and the id of every process is recorded.
//!
//! The machine must not run another Kubernetes, because both would change the same iptables rules.
//! A cluster does not survive `down`, nor the end of all its processes.
//!
//! `down` keeps the logs, and the kernel settings that a kubelet and kube-proxy change (forwarding,
//! overcommitment, reaction to a panic).

mod binaries;
pub(crate) mod cgroup;
mod control;
mod network;
mod node;
mod pki;
mod process;

use std::fs;
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, bail, ensure};
use rustix::process::Signal;
use rustix::process::geteuid;

use self::binaries::Binaries;
use self::node::{Node, PAUSE_IMAGE};
use self::pki::Pki;
use self::process::Processes;
use super::command::{output_of, wait, with_input};
use super::{image, provisioner};

pub(crate) use self::binaries::kubectl;

/// The file with the directory of the cluster that this machine runs. Two clusters would use the
/// same addresses and iptables rules.
const OWNER: &str = "/run/leat-e2e-cluster";
const COREDNS_IMAGE: &str = "leat.dev/coredns:test";
/// Addresses contain the number of the node, and each node needs memory.
const NODES_MAX: u8 = 9;
const NODES_READY_MAX: Duration = Duration::from_secs(180);
const DNS_READY_MAX: Duration = Duration::from_secs(120);
const METRICS_READY_MAX: Duration = Duration::from_secs(120);

/// A local cluster, running or not.
#[derive(Clone, Debug)]
pub(crate) struct Local {
    state: PathBuf,
    nodes: Vec<Node>,
    processes: Processes,
    binaries: Binaries,
    pki: Pki,
}

impl Local {
    pub(crate) fn open(state: &Path, nodes: u8) -> anyhow::Result<Local> {
        ensure!((1..=NODES_MAX).contains(&nodes), "from 1 to {NODES_MAX} nodes");
        Ok(Local {
            state: state.to_owned(),
            nodes: (1..=nodes).map(|number| Node::new(state, number)).collect(),
            processes: Processes::below(state),
            binaries: Binaries::new()?,
            pki: Pki::open(state.join("pki"))?,
        })
    }

    /// Reserves this machine for the cluster. If the previous cluster ended without `down`, as
    /// after a restart of the machine, its remains are removed, even if it belonged to another work
    /// tree: the network interfaces of its pods have addresses that the next pods get as well.
    pub(crate) fn claim_machine(state: &Path) -> anyhow::Result<()> {
        ensure!(geteuid().is_root(), "the local provider needs root: use sudo, or --provider kind");
        let last = fs::read_to_string(OWNER).map_or_else(|_| state.to_owned(), PathBuf::from);
        for folder in [last.as_path(), state] {
            let processes = Processes::below(folder);
            let names = processes.names();
            if names.iter().any(|name| processes.pid(name).is_some()) {
                let advice = "end it first, with e2e/cluster.sh down in that tree";
                let owner = folder.display();
                ensure!(folder == state, "this machine runs the cluster of {owner}: {advice}");
            } else if !names.is_empty() {
                // A directory without records is not a cluster, and must not be deleted.
                Local::open(folder, NODES_MAX)?.down()?;
            }
        }
        fs::write(OWNER, state.as_os_str().as_encoded_bytes()).context(OWNER)
    }

    /// Starts the cluster, or its missing parts. [`Local::claim_machine`] must have succeeded
    /// before.
    pub(crate) fn up(&self) -> anyhow::Result<()> {
        let started = Instant::now();
        let report = |what: &str| eprintln!("{:5.1} s  {what}", started.elapsed().as_secs_f32());
        self.binaries.ensure()?;
        report("programs are there");
        network::up(u8::try_from(self.nodes.len())?)?;
        control::credentials(&self.state, &self.pki)?;
        for node in &self.nodes {
            node.prepare(&self.pki).with_context(|| node.name().to_owned())?;
        }
        report("network and certificates are there");
        self.start_etcd()?;
        self.start_api_server()?;
        report("the API server serves");
        self.processes.ensure(&control::controllers(&self.state, &self.binaries, &self.pki))?;
        self.processes.ensure(&control::scheduler(&self.state, &self.binaries))?;
        self.start_provisioner()?;
        for node in &self.nodes {
            node.start(&self.processes, &self.binaries)?;
            // All kubelets replace the same socket for device plugins. If two do so at once, one ends.
            self.wait_ready(node)?;
        }
        self.system_images()?;
        report("the nodes are ready");
        self.apply(provisioner::STORAGE_CLASS)?;
        let dns = include_str!("coredns.yaml").replace("IMAGE", COREDNS_IMAGE);
        self.apply(&dns.replace("ADDRESS", network::DNS_SERVICE))?;
        let dns = ["-n", "kube-system", "rollout", "status", "deployment/coredns"];
        let timeout = format!("--timeout={}s", DNS_READY_MAX.as_secs());
        self.kubectl(&[&dns[..], &[&timeout]].concat()).with_context(|| self.dns_diagnosis())?;
        report("DNS answers");
        Ok(())
    }

    fn dns_diagnosis(&self) -> String {
        let kubectl = |words: &[&str]| {
            let output = self.kubectl(&[&["-n", "kube-system"], words].concat());
            output.unwrap_or_else(|error| format!("{error:#}"))
        };
        let pods = kubectl(&["describe", "pods"]);
        let logs = kubectl(&["logs", "deployment/coredns", "--tail=20"]);
        format!("DNS does not become ready:\n{pods}\n{logs}")
    }

    /// Starts a copy of this program, because a new build must not affect the running process.
    fn start_provisioner(&self) -> anyhow::Result<()> {
        let daemon = control::provisioner(&self.state, &self.binaries);
        if self.processes.pid(&daemon.name).is_none() {
            let folder = self.state.join("bin");
            fs::create_dir_all(&folder)?;
            // The copy gets a new file: an unrecorded process may still run the old one.
            let fresh = folder.join("fresh");
            // This path works even if a build has just replaced the program.
            fs::copy("/proc/self/exe", &fresh)?;
            fs::rename(fresh, folder.join("cluster"))?;
        }
        self.processes.ensure(&daemon)
    }

    fn system_images(&self) -> anyhow::Result<()> {
        self.system_image(&self.binaries.pause, "pause", PAUSE_IMAGE)?;
        self.system_image(&self.binaries.coredns, "coredns", COREDNS_IMAGE)
    }

    /// Loads an image with one static program on every node, unless that was done before.
    fn system_image(&self, program: &Path, name: &str, tag: &str) -> anyhow::Result<()> {
        let folder = self.state.join("images");
        fs::create_dir_all(&folder)?;
        let archive = folder.join(format!("{name}.tar"));
        if archive.exists() {
            return Ok(());
        }
        let path = format!("/{name}");
        let mut config = image::Config::new(tag, &path);
        // CoreDNS uses a port below 1024, for which it must be root.
        config.user = 0;
        let unfinished = archive.with_extension("unfinished");
        image::build(&unfinished, &config, &[image::Entry::file(program, &path, 0o755)])?;
        self.load(&unfinished)?;
        // The final name shows that the image is loaded, too.
        fs::rename(unfinished, archive)?;
        Ok(())
    }

    /// Starts the metrics server, and waits until it has metrics of every node.
    pub(crate) fn start_metrics(&self) -> anyhow::Result<()> {
        self.binaries.ensure_metrics()?;
        let tag = format!("leat.dev/metrics-server:{}", binaries::METRICS);
        self.system_image(&self.binaries.metrics, "metrics-server", &tag)?;
        self.apply(&include_str!("metrics.yaml").replace("IMAGE", &tag))?;
        wait("metrics of every node", METRICS_READY_MAX, || {
            let listed = self.kubectl(&["get", "nodes.metrics.k8s.io", "-o", "name"])?;
            Ok((listed.lines().count() == self.nodes.len()).then_some(()))
        })
    }

    fn kubectl(&self, arguments: &[&str]) -> anyhow::Result<String> {
        let mut command = Command::new(self.binaries.kubernetes("kubectl"));
        output_of(command.env("KUBECONFIG", self.state.join("kubeconfig")).args(arguments))
    }

    fn apply(&self, yaml: &str) -> anyhow::Result<()> {
        let mut command = Command::new(self.binaries.kubernetes("kubectl"));
        command.env("KUBECONFIG", self.state.join("kubeconfig")).args(["apply", "-f", "-"]);
        with_input(&mut command, yaml.as_bytes()).map(|_| ())
    }

    fn wait_ready(&self, node: &Node) -> anyhow::Result<()> {
        let path = "jsonpath={.status.conditions[?(@.type=='Ready')].status}";
        let what = format!("{} to be Ready", node.name());
        let health = format!("/api/v1/nodes/{}/proxy/healthz", node.name());
        let look = || {
            // The Ready condition may be older than a kill of the node, so the kubelet is checked
            // as well.
            self.kubectl(&["get", "--raw", &health])?;
            let status = self.kubectl(&["get", "node", node.name(), "-o", path])?;
            Ok((status == "True").then_some(()))
        };
        self.wait_for(&format!("kubelet.{}", node.name()), &what, NODES_READY_MAX, look)
    }

    /// Waits for a condition that depends on a process. Fails at once if the process has ended.
    fn wait_for(
        &self,
        process: &str,
        what: &str,
        timeout: Duration,
        mut check: impl FnMut() -> anyhow::Result<Option<()>>,
    ) -> anyhow::Result<()> {
        let is_running = wait(what, timeout, || match self.processes.pid(process) {
            Some(_) => Ok(check()?.map(|()| true)),
            None => Ok(Some(false)),
        });
        is_running
            .and_then(|is_running| is_running.then_some(()).context("the process ended by itself"))
            .with_context(|| format!("{what}; {}", self.processes.log_tail(process)))
    }

    fn start_etcd(&self) -> anyhow::Result<()> {
        let daemon = control::etcd(&self.state);
        self.processes.ensure(&daemon)?;
        self.wait_for(&daemon.name, "etcd to listen", control::ETCD_START_MAX, || {
            Ok(TcpStream::connect(control::ETCD_ADDRESS).map(drop).map(Some)?)
        })
    }

    pub(crate) fn start_api_server(&self) -> anyhow::Result<()> {
        let daemon = control::api_server(&self.binaries, &self.pki);
        self.processes.ensure(&daemon)?;
        let what = "the API server to be ready";
        self.wait_for(&daemon.name, what, control::API_START_MAX, || {
            self.kubectl(&["get", "--raw", "/readyz"]).map(|_| Some(()))
        })
    }

    /// Restarts the controller manager, the scheduler and kube-proxy after an outage of the API server. Their watches
    /// would resume up to a minute apart, and the controller of EndpointSlices would back off for minutes meanwhile.
    pub(crate) fn restart_controllers(&self) -> anyhow::Result<()> {
        let controllers = control::controllers(&self.state, &self.binaries, &self.pki);
        for daemon in [controllers, control::scheduler(&self.state, &self.binaries)] {
            self.processes.end(&daemon.name)?;
            self.processes.ensure(&daemon)?;
        }
        for node in &self.nodes {
            self.processes.end(&format!("kube-proxy.{}", node.name()))?;
            node.start(&self.processes, &self.binaries)?;
        }
        Ok(())
    }

    pub(crate) fn stop_api_server(&self) -> anyhow::Result<()> {
        self.processes.end("kube-apiserver")
    }

    fn node(&self, name: &str) -> anyhow::Result<&Node> {
        let found = self.nodes.iter().find(|node| node.name() == name);
        found.with_context(|| format!("there is no node {name}"))
    }

    pub(crate) fn kill_node(&self, name: &str) -> anyhow::Result<()> {
        self.node(name)?.kill(&self.processes)
    }

    pub(crate) fn start_node(&self, name: &str) -> anyhow::Result<()> {
        let node = self.node(name)?;
        node.start(&self.processes, &self.binaries)?;
        self.wait_ready(node)
    }

    pub(crate) fn set_link(&self, name: &str, state: &str) -> anyhow::Result<()> {
        network::set_link(self.node(name)?.number(), state)
    }

    pub(crate) fn install_seccomp(&self, file: &str, profile: &str) -> anyhow::Result<()> {
        for node in &self.nodes {
            fs::write(node.seccomp_folder().join(file), profile)?;
        }
        Ok(())
    }

    pub(crate) fn helm(&self) -> PathBuf {
        self.binaries.helm.clone()
    }

    /// The processes of a Leat pod, which have its name and namespace in their environment.
    pub(crate) fn pod_processes(namespace: &str, pod: &str) -> anyhow::Result<Vec<u32>> {
        let (name, home) = (format!("POD_NAME={pod}"), format!("POD_NAMESPACE={namespace}"));
        let pids = process::with_environment(&[&name, &home]);
        ensure!(!pids.is_empty(), "no process of pod {namespace}/{pod}");
        Ok(pids)
    }

    pub(crate) fn signal_pod(namespace: &str, pod: &str, signal: Signal) -> anyhow::Result<()> {
        let pids = Local::pod_processes(namespace, pod)?;
        pids.into_iter().for_each(|pid| process::send_signal(pid, signal));
        Ok(())
    }

    pub(crate) fn signal_kubelets(&self, signal: Signal) -> anyhow::Result<()> {
        self.nodes.iter().try_for_each(|node| {
            let pid = self.processes.pid(&format!("kubelet.{}", node.name()));
            process::send_signal(pid.with_context(|| format!("{} is down", node.name()))?, signal);
            Ok(())
        })
    }

    /// The path of `helm`. It exists after the first start of a cluster.
    pub(crate) fn helm_program() -> anyhow::Result<PathBuf> {
        Ok(Binaries::new()?.helm)
    }

    pub(crate) fn load(&self, archive: &Path) -> anyhow::Result<()> {
        self.nodes.iter().try_for_each(|node| node.load(archive))
    }

    /// The name, state and id of each process.
    pub(crate) fn status(&self) -> String {
        let line = |name: String| match self.processes.pid(&name) {
            Some(pid) => format!("{name}: runs, process {pid}\n"),
            None => format!("{name}: DEAD, see {}\n", self.processes.log_of(&name).display()),
        };
        self.processes.names().into_iter().map(line).collect()
    }

    /// Stops the cluster and removes everything but the logs.
    pub(crate) fn down(&self) -> anyhow::Result<()> {
        for name in self.processes.names().iter().filter(|name| !name.contains(".node-")) {
            self.processes.end(name)?;
        }
        for node in &self.nodes {
            node.kill(&self.processes)?;
        }
        unmount_below(&self.state)?;
        for node in &self.nodes {
            node.cgroup().remove();
        }
        network::down();
        remove_log_links(&self.state)?;
        for entry in fs::read_dir(&self.state)? {
            let path = entry?.path();
            let removed = match path.is_dir() && !path.is_symlink() {
                true if path.ends_with("logs") => Ok(()),
                true => fs::remove_dir_all(&path),
                false => fs::remove_file(&path),
            };
            removed.with_context(|| format!("remove {}", path.display()))?;
        }
        Ok(())
    }
}

/// Unmounts the mounts of kubelets and containers, innermost first.
fn unmount_below(state: &Path) -> anyhow::Result<()> {
    let mounted = || -> anyhow::Result<Vec<String>> {
        let text = fs::read_to_string("/proc/self/mountinfo")?;
        let points = text.lines().filter_map(|line| line.split_whitespace().nth(4));
        // The kernel writes a space as \040.
        let points: Vec<String> = points.map(|point| point.replace("\\040", " ")).collect();
        Ok(points.into_iter().filter(|point| Path::new(point).starts_with(state)).collect())
    };
    for point in mounted()?.iter().rev() {
        // Lazily, because a process that uses the mount may still be ending.
        output_of(Command::new("umount").args(["--lazy", point]))?;
    }
    match mounted()?.first() {
        Some(left) => bail!("{left} is still mounted"),
        None => Ok(()),
    }
}

/// Removes the links to pods' logs, which kubelets create in a directory with a fixed path.
fn remove_log_links(state: &Path) -> anyhow::Result<()> {
    for entry in fs::read_dir("/var/log/containers").into_iter().flatten().flatten() {
        let link = entry.path();
        if fs::read_link(&link).is_ok_and(|target| target.starts_with(state)) {
            fs::remove_file(link)?;
        }
    }
    Ok(())
}
