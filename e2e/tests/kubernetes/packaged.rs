//! The chart and the image that `packaging/release.sh` has written.

use std::path::Path;

use e2e::cluster::leat;
use e2e::manual::Page;
use tempfile::TempDir;

use crate::alone::helm::helm_4;
use crate::alone::installation::{
    Endpoint, helm, install_released, kubectl, load_released_image, reconnect, remove_installation,
    wait_for_image,
};
use crate::load::Load;
use crate::{Fixture, installed, manual};

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Loads the image, and returns a directory outside the checkout with the path of the chart in it.
fn load_release() -> (TempDir, String) {
    let release = Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/test-release");
    let image = format!("leat-{VERSION}-image-{}.tar", std::env::consts::ARCH);
    installed().cluster.load(&release.join(image)).unwrap();
    let (folder, name) = (tempfile::tempdir().unwrap(), format!("leat-{VERSION}.tgz"));
    let chart = folder.path().join(&name);
    std::fs::copy(release.join(name), &chart).unwrap();
    (folder, chart.display().to_string())
}

async fn replicated_stream() -> Fixture {
    let mut fixture = Fixture::new("packaged");
    reconnect(&mut fixture);
    fixture.apply("clicks", "{shardCount: 4, replicas: 3, encryption: {keyId: alias/aws/kinesis}}");
    fixture.wait_for_replicas("clicks", 3);
    // Each gateway has to know the access key.
    for _ in 0..10 {
        fixture.wait_for_put("clicks").await;
    }
    fixture
}

fn short_names(plural: &str) -> String {
    kubectl(&[
        "get",
        "crd",
        &format!("{plural}.leat.dev"),
        "-o",
        "jsonpath={.spec.names.shortNames[*]}",
    ])
}

#[tokio::test(flavor = "multi_thread")]
async fn the_release_serves_a_replicated_stream_and_never_downgrades_a_definition() {
    let ((_folder, chart), _endpoint) = (load_release(), Endpoint::keep());
    remove_installation();
    helm(&[
        "install",
        "leat",
        &chart,
        "--set",
        "image.pullPolicy=Never,tls.allowPlainText=true",
        "--wait",
    ]);
    let fixture = replicated_stream().await;
    let load = Load::start(&fixture.client, "clicks", 4);
    fixture.kubectl(&["delete", "pod", "clicks-stream-0"]);

    for (plural, version) in [("videostreams", "0.1.0"), ("signalingchannels", "99.0.0")] {
        let patch = serde_json::json!({
            "metadata": {"annotations": {"leat.dev/version": version}},
            "spec": {"names": {"shortNames": [&plural[..3]]}},
        });
        kubectl(&[
            "patch",
            "crd",
            &format!("{plural}.leat.dev"),
            "--type=merge",
            "-p",
            &patch.to_string(),
        ]);
    }
    helm(&["upgrade", "leat", &chart, "--reset-then-reuse-values"]);
    let names = ["videostreams", "signalingchannels"].map(short_names);
    kubectl(&["annotate", "crd", "signalingchannels.leat.dev", "leat.dev/version-"]);
    assert_eq!(names, ["vstream", "sig"]);
    assert_eq!(kubectl(&["get", "clusterrolebinding/leat-crds", "--ignore-not-found"]), "");

    wait_for_image(&fixture, VERSION);
    load.finish().await.check(&fixture.client, "clicks").await;
}

mod upgrade {
    use super::*;

    const RELEASED: &str = "4373a800";

    #[tokio::test(flavor = "multi_thread")]
    async fn helm_alone_upgrades_a_replicated_stream_under_load() {
        let ((_folder, chart), _endpoint) = (load_release(), Endpoint::keep());
        let old = load_released_image(RELEASED);
        let commands = Page::read("CHANGELOG.md").section("Upgrade a cluster");
        let commands = commands.replace("charts/leat", &chart).replace("NEW", VERSION);
        for program in [leat::helm().unwrap(), helm_4()] {
            install_released(
                RELEASED,
                &program,
                &format!("image.tag={old},image.pullPolicy=Never"),
            );
            let fixture = replicated_stream().await;
            wait_for_image(&fixture, &old);
            let load = Load::start(&fixture.client, "clicks", 4);

            manual::run_with(&program, &fixture.namespace, "", &[&commands]);
            // This command fails if a definition differs.
            let definitions = leat::chart().join("crds");
            kubectl(&["diff", "--server-side", "-f", definitions.to_str().unwrap()]);
            wait_for_image(&fixture, VERSION);
            fixture.wait_for_replicas("clicks", 3);
            let report = load.finish().await;
            report.check(&fixture.client, "clicks").await;
            assert_eq!(report.refused, 0);
        }
    }
}
