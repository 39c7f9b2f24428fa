//! Installs Leat on the cluster as a user does: an image with both programs, and the chart.

use std::path::{Path, PathBuf};

use anyhow::Context;
use sha2::{Digest, Sha256};

use super::image::{self, leat as recipe};
use super::local::Local;
use super::{Cluster, Namespace};

pub use super::NAMESPACE;

/// Includes loading the image, and waiting for the gateways' first certificates from the operator.
const INSTALL_MAX: &str = "180s";

/// An AWS access key.
#[derive(Clone, Debug)]
pub struct AccessKey {
    /// The access key id.
    pub id: String,
    /// The secret access key.
    pub secret: String,
}

/// Writes an image with the programs in this directory to `target`. The tag is a hash of the programs, so that an
/// upgrade to other programs restarts the pods.
///
/// # Errors
/// A program or one of its libraries is missing.
pub fn build_image(directory: &Path, target: &Path) -> anyhow::Result<()> {
    let programs = recipe::PROGRAMS.map(|name| directory.join(name));
    let jars = flink_libraries();
    let config = recipe::config(&digest(&[&programs[..], &jars].concat())?);
    let runtime = Some(crate::onnx_runtime()).filter(|library| library.exists());
    image::build(target, &config, &recipe::entries(directory, &jars, runtime.as_deref(), None)?)
}

/// Leat's libraries for Apache Flink, as far as they are built.
fn flink_libraries() -> Vec<PathBuf> {
    let built = Path::new(env!("CARGO_MANIFEST_DIR")).join("../operator/flink/target");
    let jars = recipe::FLINK_LIBRARIES.map(|name| built.join(name));
    jars.into_iter().filter(|jar| jar.exists()).collect()
}

/// A hash of the contents of files, as 12 hex digits.
fn digest(files: &[PathBuf]) -> anyhow::Result<String> {
    let mut hasher = Sha256::new();
    for file in files {
        let content = std::fs::read(file);
        let content =
            content.with_context(|| format!("{} is missing: build it first", file.display()))?;
        hasher.update(content);
    }
    Ok(image::hex(&hasher.finalize()[..6]))
}

/// Loads the image on every node and installs or upgrades the chart. Returns when its pods are
/// ready. `values` are `key=value`.
///
/// # Errors
/// A node cannot load the image, or helm fails. The message contains its output.
pub fn install(
    cluster: &Cluster,
    image: &Path,
    namespace: &str,
    values: &[&str],
) -> anyhow::Result<()> {
    cluster.load(image)?;
    let chart = chart();
    let name = image::tag_of(image)?;
    let (repository, tag) = name.rsplit_once(':').context("an image has a tag")?;
    let repository = format!("image.repository={repository}");
    let tag = format!("image.tag={tag}");
    let chart = chart.to_str().context("a path in UTF-8")?;
    let mut arguments = vec!["upgrade", "--install", "leat", chart];
    arguments.extend(["--namespace", namespace, "--create-namespace"]);
    arguments.extend(["--wait", "--timeout", INSTALL_MAX]);
    let ours = [repository.as_str(), tag.as_str(), "image.pullPolicy=Never"];
    // Leat checks each destination, and tests name hosts outside of the cluster and its machine.
    let egress = [
        "egress.proxy=http://127.0.0.1:1",
        "egress.noProxy={.svc,minio.storage,127.0.0.0/8,10.0.0.0/8,172.16.0.0/12}",
    ];
    // Most tests connect to the address of the Service, which is not in the certificate, and stop the only pod of a stream.
    let simple = ["tls.allowPlainText=true", "defaultReplicas=1"];
    let all = ours.iter().chain(&egress).chain(&simple).chain(values);
    arguments.extend(all.flat_map(|value| ["--set", *value]));
    cluster.helm(&arguments)?;
    Ok(())
}

/// Installs the programs that cargo built with profile `LEAT_PROFILE`, by default `debug`, into
/// [`NAMESPACE`].
///
/// # Errors
/// The programs are missing, or [`install`] fails.
pub fn install_built(cluster: &Cluster, values: &[&str]) -> anyhow::Result<()> {
    let programs = programs()?;
    let image = programs.join("leat-image.tar");
    build_image(&programs, &image)?;
    install(cluster, &image, NAMESPACE, values)
}

/// The AWS endpoint of the installation in [`NAMESPACE`], as the nodes reach it.
///
/// # Errors
/// Leat is not installed.
pub fn endpoint(cluster: &Cluster) -> anyhow::Result<String> {
    let path = "jsonpath={.spec.clusterIP}";
    let address = cluster.kubectl(&["get", "service", "leat", "-n", NAMESPACE, "-o", path])?;
    Ok(format!("http://{}:4567", address.trim()))
}

/// The directory of the programs that cargo built with profile `LEAT_PROFILE`, by default `debug`.
///
/// # Errors
/// The directory does not exist.
pub fn programs() -> anyhow::Result<PathBuf> {
    let folder = crate::leat::build_directory();
    folder.canonicalize().with_context(|| format!("{}: build first", folder.display()))
}

/// Creates a ServiceAccount `name` with a role in the namespace, such as `ClusterRole/leat-edit`,
/// and an access key for it.
///
/// # Errors
/// The API server refused an object.
pub fn access_key(namespace: &Namespace, name: &str, role: &str) -> anyhow::Result<AccessKey> {
    let (kind, role) = role.split_once('/').context("a role is KIND/NAME")?;
    let key = AccessKey {
        id: format!("LEAT{:016X}", rand::random::<u64>()),
        secret: format!("{:032x}", rand::random::<u128>()),
    };
    let (id, secret, home) = (&key.id, &key.secret, namespace.name());
    namespace.apply(&format!(
        r#"
apiVersion: v1
kind: ServiceAccount
metadata: {{name: {name}}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{name: {name}}}
roleRef: {{apiGroup: rbac.authorization.k8s.io, kind: {kind}, name: {role}}}
subjects: [{{kind: ServiceAccount, name: {name}, namespace: {home}}}]
---
apiVersion: v1
kind: Secret
metadata:
  name: {name}
  labels: {{leat.dev/access-key: "true"}}
  annotations: {{leat.dev/service-account: {name}}}
stringData: {{aws_access_key_id: "{id}", aws_secret_access_key: "{secret}"}}
"#
    ))?;
    Ok(key)
}

/// The directory of the chart.
#[must_use]
pub fn chart() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../charts/leat")
}

/// The path of `helm`: the one that `e2e/cluster.sh up` built, or the one in PATH.
///
/// # Errors
/// `helm` was not found.
pub fn helm() -> anyhow::Result<PathBuf> {
    let built = Local::helm_program()?;
    let path = std::env::var_os("PATH").unwrap_or_default();
    let all = std::iter::once(built)
        .chain(std::env::split_paths(&path).map(|folder| folder.join("helm")));
    all.into_iter()
        .find(|program| program.is_file())
        .context("no helm: e2e/cluster.sh up builds it once")
}
