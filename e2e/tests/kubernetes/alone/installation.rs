//! Changes of the installation itself: its values, its removal, and upgrades from released charts.

use std::path::Path;
use std::time::Duration;

use e2e::cluster::leat::{self, NAMESPACE};
use e2e::cluster::wait;
use e2e::destinations::python_bin;
use e2e::manual::Page;

use super::helm::helm_4;
use crate::load::read_all;
use crate::{Fixture, READY_MAX, client, config, install, installed, manual};

pub(crate) fn helm(arguments: &[&str]) -> String {
    installed().cluster.helm(&[arguments, &["-n", NAMESPACE]].concat()).unwrap()
}

pub(crate) fn kubectl(arguments: &[&str]) -> String {
    installed().cluster.kubectl(&[arguments, &["-n", NAMESPACE]].concat()).unwrap()
}

pub(crate) fn upgrade(values: &[&str]) {
    let (chart, values) = (leat::chart(), values.join(","));
    helm(&[
        "upgrade",
        "leat",
        chart.to_str().unwrap(),
        "--reset-then-reuse-values",
        "--wait",
        "--set",
        &values,
    ]);
}

/// The Service `leat` as it can be created again: all tests use its address.
pub(crate) struct Endpoint(String);

impl Endpoint {
    pub(crate) fn keep() -> Endpoint {
        Endpoint(kubectl(&["get", "service", "leat", "-o", "json"]))
    }
}

impl Drop for Endpoint {
    /// Restores the installation for the next test.
    fn drop(&mut self) {
        let cluster = &installed().cluster;
        let _ = cluster.helm(&["uninstall", "leat", "-n", NAMESPACE, "--no-hooks", "--wait"]);
        let mut service: serde_json::Value = serde_json::from_str(&self.0).unwrap();
        service["metadata"]["resourceVersion"].take();
        cluster.apply(&service.to_string()).unwrap();
        install(cluster).unwrap();
    }
}

/// Gives the fixture a client for the address that the Service has now.
pub(crate) fn reconnect(fixture: &mut Fixture) {
    fixture.endpoint = leat::endpoint(&installed().cluster).unwrap();
    let config = config(&fixture.key, &fixture.endpoint);
    fixture.client = aws_sdk_kinesis::Client::from_conf(config.build());
}

pub(crate) fn image_tag() -> String {
    let image = kubectl(&["get", "deployment", "leat-operator", "-o", "jsonpath={..image}"]);
    image.rsplit_once(':').unwrap().1.to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn values_of_the_chart_reach_streams_of_the_api_and_never_shrink_the_endpoint() {
    let cluster = &installed().cluster;
    // The nodes have different directories, so the installer cannot reach them.
    let directory = tempfile::tempdir().unwrap();
    let profile =
        std::fs::read_to_string(leat::chart().join("files/seccomp-io-uring.json")).unwrap();
    cluster.install_seccomp("leat.json", &profile).unwrap();
    upgrade(&[
        "seccomp.installer.enabled=true",
        "seccomp.installer.pauseImage=leat.dev/pause:1",
        &format!("seccomp.installer.kubeletDir={}", directory.path().display()),
        "pods.imagePullSecrets[0].name=registry",
        "gateway.autoscaling.enabled=true",
    ]);
    let scaled =
        kubectl(&["get", "events", "--field-selector=reason=SuccessfulRescale", "-o", "name"]);
    let replicas =
        kubectl(&["get", "deployment", "leat-gateway", "-o", "jsonpath={.spec.replicas}"]);
    let fixture = Fixture::new("values");
    // The gateways need a moment to learn the access key.
    let create =
        || client(&fixture.key).create_stream().stream_name("clicks").shard_count(1).send();
    for _ in 0..100 {
        if create().await.is_ok() {
            break;
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    // The previous operator can have created the first pod.
    let path = "jsonpath={..localhostProfile} {.spec.imagePullSecrets[*].name}";
    wait("a pod with the defaults", READY_MAX, || {
        let used = fixture.namespace.kubectl(&["get", "pod", "clicks-stream-0", "-o", path])?;
        Ok((used == "leat.json registry").then_some(()))
    })
    .unwrap();
    fixture.wait_for_put("clicks").await;
    fixture.wait_for_condition("stream/clicks", "Ready", &["True"]);
    fixture.wait_for_condition("stream/clicks", "Degraded", &["False Healthy"]);
    helm(&["rollback", "leat", "--wait"]);
    assert_eq!((&*scaled, &*replicas), ("", "2"));
    assert!(directory.path().join("seccomp/leat.json").exists());
}

#[tokio::test(flavor = "multi_thread")]
async fn the_api_and_manifests_get_the_default_number_of_replicas() {
    upgrade(&["defaultReplicas=3"]);
    // The previous operators work until they have stopped.
    wait("two operators", READY_MAX, || {
        let operators =
            kubectl(&["get", "pods", "-l", "app.kubernetes.io/component=operator", "-o", "name"]);
        Ok((operators.lines().count() == 2).then_some(()))
    })
    .unwrap();
    let fixture = Fixture::new("default");
    let aws = |arguments: &str| {
        let mut command = std::process::Command::new(python_bin("aws"));
        command
            .args(["--endpoint-url", &installed().endpoint, "--region=us-east-1"])
            .args(arguments.split(' '));
        command
            .env("AWS_ACCESS_KEY_ID", &fixture.key.id)
            .env("AWS_SECRET_ACCESS_KEY", &fixture.key.secret);
        // The gateways need a moment to learn the access key.
        wait(arguments, Duration::from_secs(60), || {
            let output = command.output()?;
            anyhow::ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
            Ok(Some(()))
        })
    };
    let created = [
        "kinesis create-stream --stream-name a --shard-count 1",
        "kinesisvideo create-stream --stream-name b",
        "firehose create-delivery-stream --delivery-stream-name c --extended-s3-destination-configuration \
         RoleARN=arn:aws:iam::000000000000:role/any,BucketARN=arn:aws:s3:::lake",
    ]
    .map(aws);
    fixture.apply("manifest", "{}");
    let replicated = wait("four streams with three replicas", READY_MAX, || {
        let replicas =
            fixture.kubectl(&["get", "streams", "-o", "jsonpath={.items[*].spec.replicas}"]);
        Ok((replicas == "3 3 3 3").then_some(()))
    });
    helm(&["rollback", "leat", "--wait"]);
    created.into_iter().for_each(Result::unwrap);
    replicated.unwrap();
}

/// Removes the resources, the chart and the definitions.
pub(crate) fn remove_installation() {
    installed().cluster.kubectl(&["delete", "leat", "--all", "--all-namespaces"]).unwrap();
    helm(&["uninstall", "leat", "--wait"]);
    kubectl(&["delete", "-f", leat::chart().join("crds").to_str().unwrap()]);
}

/// Replaces the installation by the chart of a released version.
pub(crate) fn install_released(commit: &str, helm_program: &Path, values: &str) {
    remove_installation();
    kubectl(&["delete", "configmap/leat-format", "--ignore-not-found"]);
    let chart = tempfile::tempdir().unwrap();
    let archive = format!("{}/released/{commit}/chart.tar.zst", env!("CARGO_MANIFEST_DIR"));
    let archive = zstd::Decoder::new(std::fs::File::open(archive).unwrap()).unwrap();
    tar::Archive::new(archive).unpack(chart.path()).unwrap();
    let installed = std::process::Command::new(helm_program)
        .args(["install", "leat", "-n", NAMESPACE, "--set", values])
        .arg(chart.path().join("leat"))
        .env("KUBECONFIG", installed().cluster.kubeconfig())
        .status();
    assert!(installed.unwrap().success());
}

/// Loads an image with the programs that `e2e/released/build.sh` has built, and returns its tag.
pub(crate) fn load_released_image(commit: &str) -> String {
    let programs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/released").join(commit);
    let image = programs.join("image.tar");
    leat::build_image(&programs, &image).unwrap();
    installed().cluster.load(&image).unwrap();
    e2e::cluster::image::tag_of(&image).unwrap().rsplit_once(':').unwrap().1.to_owned()
}

/// Waits until all pods of the installation and of the test are ready, and run this image.
pub(crate) fn wait_for_image(fixture: &Fixture, tag: &str) {
    let path = "jsonpath={range .items[*]}{.spec.containers[0].image} {.status.containerStatuses[0].ready},{end}";
    wait(&format!("pods with the image {tag}"), READY_MAX, || {
        for namespace in [NAMESPACE, fixture.namespace.name()] {
            let running = "--field-selector=status.phase!=Succeeded";
            let pods = installed()
                .cluster
                .kubectl(&["get", "pods", running, "-n", namespace, "-o", path])?;
            let mut states = pods.split_terminator(',');
            anyhow::ensure!(states.all(|pod| pod.ends_with(&format!(":{tag} true"))), "{pods}");
        }
        Ok(Some(()))
    })
    .unwrap();
}

mod releases {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn leat_is_uninstalled_and_installed_again_with_all_records() {
        let spec = "{encryption: {keyId: alias/aws/kinesis}}";
        let mut fixture = Fixture::with_clicks("again", 1, spec).await;
        let doomed = Fixture::with_clicks("doomed", 1, "{}").await;
        let (tag, _endpoint) = (image_tag(), Endpoint::keep());
        // Helm prints the output of hooks on standard error.
        let page = Page::read("docs/kubernetes.md")
            .replace("helm uninstall leat", "2>&1 helm uninstall leat");
        let printed = manual::run(&fixture.namespace, "", &[&page.section("Keep the records")
            .replace("--set image.tag=local", &format!("--set image.tag={tag},tls.allowPlainText=true --wait"))
            .replace("helm install", &format!(
                "kubectl get streams -o wide; kubectl delete namespace {} --timeout=120s; helm install",
                doomed.namespace.name()
            ))]);
        let stream = format!("Stream {}/clicks", fixture.namespace.name());
        for part in [&stream, "install Leat again", "False   Uninstalled"] {
            assert!(printed.contains(part), "{part} is not in {printed}");
        }
        reconnect(&mut fixture);
        fixture.wait_for_condition("stream/clicks", "Ready", &["True"]);
        fixture.wait_for_put("clicks").await;
        assert_eq!(read_all(&fixture.client, "clicks").await, ["probe:0"; 2]);

        let printed = manual::run(&fixture.namespace, "", &[&page.section("Remove everything")]);
        assert!(!printed.contains("still exist"), "{printed}");
        assert_eq!(
            installed().cluster.kubectl(&["get", "crd,pvc", "-A", "-o", "name"]).unwrap(),
            ""
        );
        installed().cluster.kubectl(&["create", "namespace", NAMESPACE]).unwrap();
    }

    /// Helm stops by itself. Rendered manifests, as Argo CD applies them, stop in their hook.
    fn check_that_an_upgrade_without_choices_stops(tag: &str) {
        let (cluster, chart) = (&installed().cluster, leat::chart().display().to_string());
        let (before, image) = (helm(&["history", "leat"]), format!("--set=image.tag={tag}"));
        let refused = cluster.helm(&["upgrade", "leat", &chart, "-n", NAMESPACE, &image]);
        assert_eq!(helm(&["history", "leat"]), before);
        let hook = helm(&["template", "leat", &chart, &image, "--show-only=templates/crds.yaml"]);
        cluster.apply(&hook).unwrap();
        let log = wait("the hook's message", READY_MAX, || {
            let log = cluster.kubectl(&["logs", "job/leat-crds", "-n", NAMESPACE])?;
            Ok(Some(log).filter(|log| !log.is_empty()))
        });
        kubectl(&["delete", "job,serviceaccount,clusterrole,clusterrolebinding", "leat-crds"]);
        for message in [format!("{:#}", refused.unwrap_err()), log.unwrap()] {
            for part in
                ["nothing was changed", "tls.allowPlainText=true", "rbac.viewReadsData=true"]
            {
                assert!(message.contains(part), "{part} is not in {message}");
            }
        }
    }

    /// The charts run the current image, so this shows the commands and the values, and not the data of old programs.
    #[tokio::test(flavor = "multi_thread")]
    async fn the_commands_of_the_manual_upgrade_the_released_charts() {
        let (tag, _endpoint) = (image_tag(), Endpoint::keep());
        let upgrades = Page::read("CHANGELOG.md")
            .section("Upgrade a cluster")
            .replace("NEW", &format!("{tag} --wait"));
        for (commit, program) in [("9501694", leat::helm().unwrap()), ("2d267fc8", helm_4())] {
            install_released(commit, &program, &format!("image.tag={tag},gateway.replicas=1"));
            let mut fixture = Fixture::new("upgrade");
            fixture.apply("clicks", "{}");

            check_that_an_upgrade_without_choices_stops(&tag);
            manual::run_with(&program, &fixture.namespace, "", &[&upgrades]);
            assert_eq!(
                kubectl(&["get", "deployment", "leat-gateway", "-o", "jsonpath={.spec.replicas}"]),
                "1"
            );
            reconnect(&mut fixture);
            fixture.wait_for_condition("stream/clicks", "Ready", &["True"]);
            fixture.wait_for_put("clicks").await;
        }
    }
}
