//! Installs Leat on the cluster as a user does: an image with both programs, and the chart.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::Context;
use sha2::{Digest, Sha256};

use super::image::{self, Config, Entry};
use super::local::Local;
use super::{Cluster, Namespace};

pub use super::NAMESPACE;

const REPOSITORY: &str = "leat.dev/leat";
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

/// Writes an image with the programs in this directory to `target`, like the Dockerfile, but FROM
/// scratch and with the libraries of the programs. The tag is a hash of the programs, so that an
/// upgrade to other programs restarts the pods.
///
/// # Errors
/// A program or one of its libraries is missing.
pub fn build_image(directory: &Path, target: &Path) -> anyhow::Result<()> {
    let programs = ["leat", "leat-bench", "leat-operator"].map(|name| directory.join(name));
    let jars = flink_libraries();
    let tag = format!("{REPOSITORY}:{}", digest(&[&programs[..], &jars].concat())?);
    let config = Config {
        env: vec!["PATH=/usr/local/bin".to_owned()],
        ..Config::new(&tag, "/usr/local/bin/leat")
    };
    let mut entries: Vec<Entry> = Vec::new();
    let mut added: BTreeSet<String> = BTreeSet::new();
    for program in &programs {
        let name = program.file_name().context("a program has a name")?.to_string_lossy();
        // The programs need mostly the same libraries.
        let new = image::with_libraries(program, &format!("/usr/local/bin/{name}"))?;
        entries.extend(new.into_iter().filter(|entry| added.insert(entry.path().to_owned())));
    }
    for jar in &jars {
        let name = jar.file_name().context("a library has a name")?.to_string_lossy();
        entries.push(Entry::file(jar, &format!("/usr/local/share/leat/{name}"), 0o644));
    }
    image::build(target, &config, &entries)
}

/// Leat's libraries for Apache Flink, as far as they are built.
fn flink_libraries() -> Vec<PathBuf> {
    let built = Path::new(env!("CARGO_MANIFEST_DIR")).join("../operator/flink/target");
    let jars = ["leat-flink.jar", "leat-flink-connectors.jar"].map(|name| built.join(name));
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
    let digest: [u8; 32] = hasher.finalize().into();
    Ok(digest[..6].iter().map(|byte| format!("{byte:02x}")).collect())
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
    // Helm does not update existing custom resource definitions.
    let definitions = chart.join("crds");
    let definitions = definitions.to_str().context("a path in UTF-8")?;
    cluster.kubectl(&["apply", "--server-side", "--force-conflicts", "-f", definitions])?;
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
    arguments.extend(ours.iter().chain(&egress).chain(values).flat_map(|value| ["--set", *value]));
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
    let profile = std::env::var("LEAT_PROFILE").unwrap_or_else(|_| "debug".to_owned());
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../target").join(profile);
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

#[cfg(test)]
mod tests {
    use std::fs::File;

    use super::*;

    #[test]
    fn the_image_has_all_programs_and_each_library_once() {
        let folder = tempfile::tempdir().unwrap();
        let target = folder.path().join("leat.tar");
        let programs = ["leat", "leat-bench", "leat-operator"].map(|name| folder.path().join(name));
        for program in &programs {
            std::fs::copy(std::env::current_exe().unwrap(), program).unwrap();
        }
        build_image(folder.path(), &target).unwrap();
        let files = [&programs[..], &flink_libraries()].concat();
        let tag = format!("leat.dev/leat:{}", digest(&files).unwrap());
        assert_eq!(image::tag_of(&target).unwrap(), tag);

        let mut layer = Vec::new();
        let mut archive = tar::Archive::new(File::open(&target).unwrap());
        for entry in archive.entries().unwrap() {
            let mut entry = entry.unwrap();
            if entry.path().unwrap().ends_with("layer.tar") {
                std::io::Read::read_to_end(&mut entry, &mut layer).unwrap();
            }
        }
        let mut archive = tar::Archive::new(&layer[..]);
        let path = |entry: tar::Entry<'_, _>| entry.path().unwrap().display().to_string();
        let mut paths: Vec<String> =
            archive.entries().unwrap().map(|entry| path(entry.unwrap())).collect();
        for name in ["leat", "leat-bench", "leat-operator"] {
            assert!(paths.contains(&format!("usr/local/bin/{name}")), "{name}");
        }
        paths.sort_unstable();
        let count = paths.len();
        paths.dedup();
        assert_eq!(paths.len(), count);
    }
}
