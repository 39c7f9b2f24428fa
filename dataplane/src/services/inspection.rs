//! Leat's own operations on resources of all kinds, for the console and the commands. They have the protocol and the signatures of AWS's
//! services, and check the same permissions.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{
    Authorizer, Declaration, Identity, Request, ResourceTarget, ResourceType, RunningOperation,
    Service, invalid_argument, operations,
};
use catalog::{Catalog, Entries, Stream};
use model::{Clock, StreamName};
use resource_catalog::{Application, DeliveryStream, VideoStream};
use resource_rules::bindings::Bindings;
use resources::analytics_app::AppProgress;
use resources::delivery_stream::Refusals;
use resources::video_stream::VideoAnalysisProgress;
use serde::{Deserialize, Serialize};
use shard::Shards;
use tokio::sync::watch;
use ts_rs::TS;

use super::{Account, FindManifest, Lookup, Shared};
use crate::kinds::Catalogs;

mod check_manifest;
mod get_application_status;
mod get_consumer_lag;
mod get_delivery_status;
mod get_fragment_counts;
mod get_manifest;
mod get_stream_columns;
mod get_video_status;
mod list_consumers;
mod queue;
mod run_query;
mod seek_consumer;
mod test_delivery;
#[cfg(test)]
mod typescript;

pub(super) static DECLARATION: Declaration = Declaration::json("leat", "LeatResources_v1");

operations! {
    InspectionService signed "leat"
    CheckManifest => check_manifest,
    GetApplicationStatus => get_application_status,
    GetConsumerLag => get_consumer_lag,
    GetDeliveryStatus => get_delivery_status,
    GetFragmentCounts => get_fragment_counts,
    GetManifest => get_manifest,
    GetStreamColumns => get_stream_columns,
    GetVideoStatus => get_video_status,
    ListConsumers => list_consumers,
    RunQuery => run_query,
    SeekConsumer => seek_consumer,
    TestDelivery => test_delivery,
}

type Call<'a> = aws_service::Call<'a, InspectionService>;

pub(super) struct InspectionService {
    identity: Identity,
    authorizer: Arc<dyn Authorizer>,
    clock: Arc<dyn Clock>,
    shards: Shards,
    catalogs: Catalogs,
    streams: Arc<dyn Catalog>,
    sources: Arc<dyn Catalog>,
    consumers: Arc<consumer_lag::AccountConsumers>,
    samples: Arc<dyn analytics_api::Samples>,
    manifest: FindManifest,
    can_apply: bool,
    bindings: Arc<Bindings>,
    delivery_error: firehose_api::DeliveryError,
    delivery_refusals: Lookup<DeliveryStream, Vec<Refusals>>,
    application_status: analytics_api::FindStatus,
    application_progress: Lookup<Application, Option<AppProgress>>,
    flink: Option<analytics_api::FlinkState>,
    video: video_store::VideoStore,
    video_progress: Lookup<VideoStream, Option<VideoAnalysisProgress>>,
    outlines: get_application_status::Outlines,
    stopping: watch::Sender<bool>,
}

impl InspectionService {
    pub(super) fn new(shared: &Shared, account: &Account) -> InspectionService {
        InspectionService {
            identity: shared.identity(&account.id),
            authorizer: account.streams.authorizer_with_policies(),
            clock: Arc::clone(&shared.clock),
            shards: shared.shards.clone(),
            catalogs: account.catalogs.clone(),
            streams: Arc::clone(account.streams.catalog()),
            sources: Arc::clone(account.sources.catalog()),
            consumers: super::consumers(shared, account),
            samples: Arc::clone(&account.applications.samples),
            manifest: Arc::clone(&account.manifest),
            bindings: Arc::clone(&account.bindings),
            can_apply: account.apply_files.is_some(),
            outlines: Default::default(),
            stopping: watch::Sender::new(false),
            delivery_error: account.delivery_error_with_source(),
            delivery_refusals: Arc::clone(&account.delivery_refusals),
            application_status: Arc::clone(&account.applications.status),
            application_progress: Arc::clone(&account.applications.progress),
            flink: account.applications.flink.clone(),
            video: account.video.store.clone(),
            video_progress: Arc::clone(&account.video.progress),
        }
    }

    /// The stream that a delivery stream reads, if it exists.
    fn source_of(&self, delivery: &DeliveryStream) -> Option<Arc<Stream>> {
        match delivery.source() {
            Some(name) => self.streams.get(&name),
            None => self.sources.get(&delivery.name),
        }
    }
}

impl Service for InspectionService {
    fn declaration(&self) -> &'static Declaration {
        &DECLARATION
    }

    fn identity(&self) -> &Identity {
        &self.identity
    }

    fn authorizer(&self) -> Option<&dyn Authorizer> {
        Some(&*self.authorizer)
    }

    fn start<'a>(&'a self, request: Request<'a>) -> Option<RunningOperation<'a>> {
        start(self, request)
    }

    fn stop(&self) {
        self.stopping.send_replace(true);
    }
}

/// A source or a destination of records.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, TS)]
#[serde(rename_all = "PascalCase")]
struct Link {
    /// The name of its field in resources, such as `stream` or `s3`.
    r#type: &'static str,
    name: String,
}

impl Link {
    fn new(r#type: &'static str, name: &str) -> Link {
        Link { r#type, name: name.to_owned() }
    }

    /// Only the host and the port, because the other parts of a URL can be secret.
    fn of_url(r#type: &'static str, url: &str) -> Link {
        let url = url.parse::<http::Uri>().ok();
        let host = url.as_ref().and_then(http::Uri::host).unwrap_or_default();
        let port = url.as_ref().and_then(http::Uri::port_u16);
        Link { r#type, name: port.map_or_else(|| host.to_owned(), |port| format!("{host}:{port}")) }
    }
}

/// The member `Name` of a request.
fn name_of(call: &Call<'_>) -> Result<StreamName, ApiError> {
    #[derive(Deserialize)]
    #[serde(rename_all = "PascalCase")]
    struct Named {
        name: Option<String>,
    }
    let name = call.decode::<Named>()?.name.ok_or_else(|| invalid_argument("Name is required."))?;
    name.parse().map_err(|why| invalid_argument(format!("Name: {why}")))
}

/// The resource in the member `Name` of a request.
fn named<E>(
    call: &Call<'_>,
    resource_type: ResourceType,
    catalog: &dyn Entries<E>,
) -> Result<ResourceTarget<Arc<E>>, ApiError> {
    let name = name_of(call)?;
    let found = catalog.get(&name);
    Ok(resource_type.existing(name, found))
}

/// The type of the resources of a kind.
fn kind_of(kind: Option<&str>) -> Result<ResourceType, ApiError> {
    match kind {
        Some("Stream") => Ok(ResourceType::STREAM),
        Some("DeliveryStream") => Ok(ResourceType::DELIVERY_STREAM),
        Some("AnalyticsApp") => Ok(analytics_api::APPLICATIONS),
        Some("VideoStream") => Ok(video_api::VIDEO_STREAMS),
        _ => Err(invalid_argument(
            "The kind must be Stream, DeliveryStream, AnalyticsApp or VideoStream.",
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_has_only_the_host_and_the_port_of_a_url() {
        let name = |url| Link::of_url("webhook", url).name;
        assert_eq!(
            name("https://ada:secret@hooks.example:8443/secret?key=secret"),
            "hooks.example:8443"
        );
        assert_eq!(name("rtsp://10.0.0.7/user=admin&password=secret"), "10.0.0.7");
        assert_eq!(name("http://not a URL/secret"), "");
    }
}
