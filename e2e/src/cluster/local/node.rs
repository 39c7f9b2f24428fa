//! A node: containerd, kubelet and kube-proxy, with their own directories, sockets, certificates
//! and cgroup, and a network namespace (except node-1). So a node can fail while the others keep
//! running.
//!
//! The nodes share the file system, the kernel and the process ids of the machine.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, ensure};

use super::binaries::Binaries;
use super::cgroup::Cgroup;
use super::network::{self, DNS_SERVICE, PODS};
use super::pki::{Pki, Subject};
use super::process::{self, Daemon, Processes};
use crate::cluster::command::{output_of, wait};
use crate::cluster::provisioner::is_mounted;

const CONTAINERD_START_MAX: Duration = Duration::from_secs(60);
/// The kernel's limit for the path of a socket, which is 108 bytes with the final zero.
const SOCKET_PATH_MAX: usize = 107;
pub(crate) const PAUSE_IMAGE: &str = "leat.dev/pause:1";

/// A node of the local provider. Numbers start at 1.
#[derive(Clone, Debug)]
pub(crate) struct Node {
    number: u8,
    name: String,
    folder: PathBuf,
    state: PathBuf,
}

impl Node {
    pub(crate) fn new(state: &Path, number: u8) -> Node {
        let name = network::node_name(number);
        Node { number, folder: state.join(&name), name, state: state.to_owned() }
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    pub(crate) fn number(&self) -> u8 {
        self.number
    }

    fn socket(&self) -> PathBuf {
        self.folder.join("containerd.sock")
    }

    fn text(&self, path: &str) -> String {
        self.folder.join(path).to_string_lossy().into_owned()
    }

    /// The directory in which the kubelet looks for seccomp profiles of type Localhost.
    pub(crate) fn seccomp_folder(&self) -> PathBuf {
        self.folder.join("kubelet/seccomp")
    }

    pub(super) fn cgroup(&self) -> Cgroup {
        Cgroup { name: format!("leat-{}", self.name) }
    }

    /// Writes the configuration files of its programs.
    pub(crate) fn prepare(&self, pki: &Pki) -> anyhow::Result<()> {
        for folder in ["cni", "kubelet", "kubelet/seccomp", "volumes"] {
            fs::create_dir_all(self.folder.join(folder))?;
        }
        // Pods run as different users, and their volumes are in this directory.
        fs::set_permissions(self.folder.join("volumes"), fs::Permissions::from_mode(0o755))?;
        let socket = self.text("containerd.sock").len();
        ensure!(socket <= SOCKET_PATH_MAX, "{}: too long for a socket", self.text(""));
        self.cgroup().create()?;
        let file = format!("kubelet-{}", self.name);
        let subject = Subject {
            file: &file,
            common_name: &format!("system:node:{}", self.name),
            organization: "system:nodes",
            serves: &format!("IP:{}", network::node_address(self.number)),
        };
        let kubeconfig = self.folder.join("kubelet.kubeconfig");
        pki.kubeconfig(&kubeconfig, &subject, &super::control::server())?;
        fs::write(self.folder.join("containerd.toml"), self.containerd_config())?;
        fs::write(self.folder.join("cni/10-pods.conflist"), self.cni_config())?;
        fs::write(self.folder.join("kubelet.yaml"), self.kubelet_config(pki))?;
        // Names outside the cluster do not resolve, because tests must not connect to other
        // machines.
        fs::write(self.folder.join("resolv.conf"), "")?;
        Ok(())
    }

    fn containerd_config(&self) -> String {
        format!(
            r#"version = 2
root = "{root}"
state = "{state}"
[grpc]
  address = "{socket}"
[plugins."io.containerd.internal.v1.opt"]
  path = "{opt}"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "{PAUSE_IMAGE}"
  # Without CAP_SYS_RESOURCE, a negative oom_score_adj is refused, and no pod starts.
  restrict_oom_score_adj = true
  # With this setting, all mounts are below one directory and can be found again.
  netns_mounts_under_state_dir = true
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "/usr/lib/cni"
    conf_dir = "{cni}"
  [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
    runtime_type = "io.containerd.runc.v2"
"#,
            root = self.text("containerd"),
            state = self.text("containerd-state"),
            socket = self.text("containerd.sock"),
            opt = self.text("containerd-opt"),
            cni = self.text("cni"),
        )
    }

    /// Connects each pod by its own veth pair, with routes. With a bridge, packets between two pods
    /// of a node would bypass the iptables rules that translate the addresses of Services.
    fn cni_config(&self) -> String {
        format!(
            r#"{{"cniVersion": "0.4.0", "name": "pods", "plugins": [
  {{"type": "ptp", "ipMasq": false,
    "ipam": {{"type": "host-local", "dataDir": "{leases}",
      "ranges": [[{{"subnet": "{subnet}"}}]], "routes": [{{"dst": "0.0.0.0/0"}}]}}}},
  {{"type": "portmap", "capabilities": {{"portMappings": true}}}}
]}}
"#,
            leases = self.text("cni-leases"),
            subnet = network::pod_subnet(self.number),
        )
    }

    fn kubelet_config(&self, pki: &Pki) -> String {
        format!(
            r#"apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: {address}
authentication:
  anonymous: {{enabled: false}}
  webhook: {{enabled: true}}
  x509: {{clientCAFile: {ca}}}
authorization: {{mode: Webhook}}
tlsCertFile: {certificate}
tlsPrivateKeyFile: {key}
clusterDNS: [{DNS_SERVICE}]
clusterDomain: cluster.local
resolvConf: {resolv}
containerRuntimeEndpoint: unix://{socket}
cgroupDriver: cgroupfs
cgroupRoot: /{cgroup}
failCgroupV1: false
failSwapOn: false
podLogsDir: {logs}
volumePluginDir: {plugins}
# The cluster shares the disk with other programs, so the free space says little about the cluster.
evictionHard: {{memory.available: 100Mi, nodefs.available: 1%, imagefs.available: 1%}}
imageGCHighThresholdPercent: 100
# Together with the controller manager's grace period, this detects a dead node soon.
nodeStatusUpdateFrequency: 4s
nodeLeaseDurationSeconds: 16
# Only for a status without changes.
nodeStatusReportFrequency: 5m
"#,
            address = network::node_address(self.number),
            ca = pki.text("ca.crt"),
            certificate = pki.text(&format!("kubelet-{}.crt", self.name)),
            key = pki.text(&format!("kubelet-{}.key", self.name)),
            resolv = self.text("resolv.conf"),
            socket = self.text("containerd.sock"),
            cgroup = self.cgroup().name,
            logs = self.text("pod-logs"),
            plugins = self.text("kubelet/plugins-exec"),
        )
    }

    fn daemon(&self, program: &str, command: &[String]) -> Daemon {
        Daemon {
            name: format!("{program}.{}", self.name),
            command: command.to_vec(),
            netns: network::netns(self.number),
            env: Vec::new(),
        }
    }

    fn containerd(&self) -> Daemon {
        let config = self.text("containerd.toml");
        self.daemon("containerd", &["/usr/bin/containerd".to_owned(), "-c".to_owned(), config])
    }

    fn kubelet(&self, binaries: &Binaries) -> Daemon {
        let command = [
            binaries.kubernetes("kubelet").to_string_lossy().into_owned(),
            format!("--config={}", self.text("kubelet.yaml")),
            format!("--kubeconfig={}", self.text("kubelet.kubeconfig")),
            format!("--root-dir={}", self.text("kubelet")),
            format!("--hostname-override={}", self.name),
            format!("--node-ip={}", network::node_address(self.number)),
        ];
        self.daemon("kubelet", &command)
    }

    fn proxy(&self, binaries: &Binaries) -> Daemon {
        let address = network::node_address(self.number);
        let command = [
            binaries.kubernetes("kube-proxy").to_string_lossy().into_owned(),
            format!("--kubeconfig={}", self.state.join("proxy.kubeconfig").display()),
            format!("--hostname-override={}", self.name),
            "--proxy-mode=iptables".to_owned(),
            format!("--cluster-cidr={PODS}"),
            format!("--healthz-bind-address={address}:10256"),
            "--nodeport-addresses=primary".to_owned(),
            // Otherwise, kube-proxy tries to change a limit of the whole machine, and ends if it is
            // not allowed to.
            "--conntrack-max-per-core=0".to_owned(),
        ];
        self.daemon("kube-proxy", &command)
    }

    /// Starts the programs of the node that do not run.
    pub(crate) fn start(&self, processes: &Processes, binaries: &Binaries) -> anyhow::Result<()> {
        let containerd = self.containerd();
        processes.ensure(&containerd)?;
        let started =
            wait("containerd to answer", CONTAINERD_START_MAX, || self.ctr(&["version"]).map(Some));
        started.with_context(|| processes.log_tail(&containerd.name))?;
        processes.ensure(&self.kubelet(binaries))?;
        processes.ensure(&self.proxy(binaries))
    }

    /// Loads an image into the node's containerd.
    pub(crate) fn load(&self, archive: &Path) -> anyhow::Result<()> {
        let archive = archive.to_string_lossy();
        let loaded = self.ctr(&["-n", "k8s.io", "images", "import", &archive]);
        loaded.map(|_| ()).with_context(|| format!("load {archive} on {}", self.name))
    }

    fn ctr(&self, arguments: &[&str]) -> anyhow::Result<String> {
        output_of(Command::new("ctr").arg("--address").arg(self.socket()).args(arguments))
    }

    /// Kills all processes of the node at once, like a power cut. The data of pods is kept.
    pub(crate) fn kill(&self, processes: &Processes) -> anyhow::Result<()> {
        // These programs would start pods again, so they are killed first.
        for program in ["kubelet", "kube-proxy", "containerd"] {
            processes.end(&format!("{program}.{}", self.name))?;
        }
        // A process that writes to a frozen disk cannot end. The command fails for disks that are not frozen.
        let volumes = fs::read_dir(self.folder.join("volumes")).into_iter().flatten().flatten();
        for disk in volumes.map(|it| it.path()).filter(|it| is_mounted(it).unwrap_or(false)) {
            let _ = output_of(Command::new("fsfreeze").arg("--unfreeze").arg(disk));
        }
        // The command line of a containerd shim contains the socket of its containerd.
        wait("the pods' processes to end", Duration::from_secs(20), || {
            let mut remaining = process::with_argument(&self.text("containerd.sock"));
            remaining.extend(self.cgroup().processes());
            // A zombie is listed until its parent reads its status, but it has ended.
            remaining.retain(|pid| process::start_time(*pid).is_some());
            remaining.iter().for_each(|pid| process::kill(*pid));
            Ok(remaining.is_empty().then_some(()))
        })
    }
}
