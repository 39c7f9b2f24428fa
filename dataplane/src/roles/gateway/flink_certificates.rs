//! Follows the certificates with which the gateway reaches the JobManagers of applications on Apache Flink.

use flink_client::AppCertificate;
use k8s_openapi::api::core::v1::Secret;
use kube::runtime::watcher::Config;
use kube::{Api, Client, ResourceExt};

use super::watch::follow;
use crate::server::Dashboards;

const LABELS: &str = "app.kubernetes.io/name=leat,app.kubernetes.io/component=flink";

pub(super) async fn watch(client: Client, dashboards: Dashboards) -> anyhow::Result<()> {
    let secrets = (Api::all(client), Config::default().labels(LABELS));
    let read = |secret: &Secret| {
        let certificate =
            AppCertificate::read(|name| Some(secret.data.as_ref()?.get(name)?.0.clone()));
        Some(((secret.namespace()?, secret.name_any()), certificate?))
    };
    let publish =
        move |all: Vec<&_>| dashboards.set_certificates(all.into_iter().cloned().collect());
    follow("the Secrets of applications on Flink", secrets, read, publish).await
}
