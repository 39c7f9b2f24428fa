//! Each namespace is an AWS account with its own streams and users.

use std::collections::HashMap;
use std::sync::{Arc, PoisonError, RwLock};

use auth::{Authenticator, CredentialStore, User};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::Authorizer;
use catalog_kube::{
    ApplicationNamespace, ChannelNamespace, DeliveryNamespace, DeliveryStreams, NamespaceCatalog,
    SignalingChannels, SnapshotNamespace, SourceStreams, Streams, VideoStreams,
};
use resource_rules::names::account_id;
use video_api::{ChannelConnector, SignalingOptions, TurnServer, VideoOptions, VideoService};

use super::access_reviews::{AccessReviews, FindResource};
use crate::accounts::Accounts;
use crate::cluster::secrets;
use crate::services::analytics::SampleReader;
use crate::services::intake::DeliveryErrors;
use crate::services::{Account, AccountApplications, Services, Shared, video};

/// The parts of [`Namespaces`].
pub(super) struct AccountsOptions {
    pub(super) streams: Arc<Streams>,
    pub(super) deliveries: Arc<DeliveryStreams>,
    pub(super) videos: Arc<VideoStreams>,
    /// The URL that GetDataEndpoint returns.
    pub(super) video_endpoint: String,
    pub(super) channels: Arc<SignalingChannels>,
    pub(super) connector: Arc<dyn ChannelConnector>,
    pub(super) turn: Option<Arc<TurnServer>>,
    pub(super) applications: Arc<catalog_kube::Applications>,
    pub(super) snapshots: Arc<catalog_kube::Snapshots>,
    pub(super) dashboards: crate::server::Dashboards,
    pub(super) shared: Shared,
    pub(super) client: kube::Client,
}

/// The accounts of the cluster.
pub(super) struct Namespaces {
    options: AccountsOptions,
    users: RwLock<Users>,
    apis: RwLock<HashMap<String, Services>>,
}

struct Users {
    authenticator: Arc<Authenticator>,
    /// The namespaces that have access keys, by account id.
    namespaces: HashMap<String, String>,
}

impl Namespaces {
    pub(super) fn new(options: AccountsOptions) -> Namespaces {
        let empty = Arc::new(Authenticator::Store(CredentialStore::default()));
        let users = Users { authenticator: empty, namespaces: HashMap::new() };
        Namespaces { options, users: RwLock::new(users), apis: RwLock::default() }
    }

    /// Replaces the valid access keys, and the namespaces that have any.
    pub(super) fn set(&self, store: CredentialStore, namespaces: impl Iterator<Item = String>) {
        let namespaces = namespaces.map(|namespace| (account_id(&namespace), namespace)).collect();
        let authenticator = Arc::new(Authenticator::Store(store));
        *self.users.write().unwrap_or_else(PoisonError::into_inner) =
            Users { authenticator, namespaces };
    }

    /// The namespace of an account. It must have access keys or streams.
    fn namespace(&self, account: &str) -> Option<String> {
        let users = self.users.read().unwrap_or_else(PoisonError::into_inner);
        if let Some(namespace) = users.namespaces.get(account) {
            return Some(namespace.clone());
        }
        drop(users);
        let namespaces = self.options.streams.namespaces().into_iter();
        // Two namespaces can have the same account id. `min` always selects the same one.
        namespaces.filter(|namespace| account_id(namespace) == account).min()
    }

    fn services(&self, account: &str, namespace: &str) -> Services {
        let apis = self.apis.read().unwrap_or_else(PoisonError::into_inner);
        if let Some(services) = apis.get(namespace) {
            return services.clone();
        }
        drop(apis);
        let mut apis = self.apis.write().unwrap_or_else(PoisonError::into_inner);
        let build = || self.build(account, namespace);
        apis.entry(namespace.to_owned()).or_insert_with(build).clone()
    }

    fn build(&self, account: &str, namespace: &str) -> Services {
        let AccountsOptions { shared, client, .. } = &self.options;
        let streams = || Arc::clone(&self.options.streams);
        let deliveries = || Arc::clone(&self.options.deliveries);
        let find = self.find_resource(namespace);
        let reviews = AccessReviews::new(client.clone(), find, namespace);
        let authorizer: Arc<dyn Authorizer> = Arc::new(reviews);
        let catalog = NamespaceCatalog::new(streams(), namespace);
        let sources = SourceStreams::new(streams(), deliveries(), namespace);
        let (errors, of) = (deliveries(), namespace.to_owned());
        let own_streams = shared.streams(account, Arc::new(catalog), Some(authorizer));
        let (keys, session_keys) = (Arc::clone(&shared.keys), Arc::clone(&shared.keys));
        let (own, url) = (namespace.to_owned(), self.options.video_endpoint.clone());
        let account = Account {
            id: account.to_owned(),
            // Firehose checks permissions before it stores records there.
            sources: shared.streams(account, Arc::new(sources), None),
            delivery_streams: Arc::new(DeliveryNamespace::new(deliveries(), namespace)),
            delivery_errors: DeliveryErrors::default(),
            delivery_error: Arc::new(move |stream| errors.last_error(&of, &stream.name)),
            applications: self.applications(namespace),
            video: VideoService::new(VideoOptions {
                store: video::of_namespace(
                    shared,
                    (&self.options.streams, &self.options.videos),
                    namespace,
                    secrets::buckets(client.clone(), namespace, &shared.region),
                ),
                identity: shared.identity(account),
                endpoint: Arc::new(move || url.clone()),
                session_key: Arc::new(move |stream| {
                    video::session_key(&session_keys, &own, stream)
                }),
                has_key: Arc::new(move |id: &str| keys.contains(id)),
                authorizer: Some(own_streams.authorizer_with_policies()),
            })
            .with_signaling(SignalingOptions {
                channels: Arc::new(ChannelNamespace::new(
                    Arc::clone(&self.options.channels),
                    namespace,
                )),
                connector: Arc::clone(&self.options.connector),
                turn: self.options.turn.clone(),
            }),
            streams: own_streams,
        };
        Services::new(shared, &account)
    }

    /// Finds the name of a Kubernetes resource by its type and its name in the AWS API.
    fn find_resource(&self, namespace: &str) -> FindResource {
        let (streams, deliveries) =
            (Arc::clone(&self.options.streams), Arc::clone(&self.options.deliveries));
        let applications = Arc::clone(&self.options.applications);
        let snapshots = Arc::clone(&self.options.snapshots);
        let videos = Arc::clone(&self.options.videos);
        let channels = Arc::clone(&self.options.channels);
        let namespace = namespace.to_owned();
        Box::new(move |kind, name| match kind {
            "streams" => streams.resource_name(&namespace, name),
            "videostreams" => videos.resource_name(&namespace, name),
            "signalingchannels" => channels.resource_name(&namespace, name),
            "analyticsapps" => applications.resource_name(&namespace, name),
            "analyticssnapshots" => snapshots.resource_name(&namespace, name),
            _ => deliveries.resource_name(&namespace, name),
        })
    }

    fn applications(&self, namespace: &str) -> AccountApplications {
        let AccountsOptions { streams, deliveries, applications, shared, .. } = &self.options;
        let sources = SourceStreams::new(Arc::clone(streams), Arc::clone(deliveries), namespace);
        let (cache, of) = (Arc::clone(applications), namespace.to_owned());
        let (flink_cache, flink_of) = (Arc::clone(&cache), of.clone());
        AccountApplications {
            catalog: Arc::new(ApplicationNamespace::new(Arc::clone(applications), namespace)),
            status: Arc::new(move |application| {
                let phase = cache.phase(&of, &application.name);
                match (application.should_run(), phase.as_deref()) {
                    _ if application.is_deleting => "DELETING",
                    (true, Some("RUNNING")) if cache.has_new_version(&of, &application.name) => {
                        "UPDATING"
                    }
                    (true, Some("RUNNING")) => "RUNNING",
                    (true, Some("UPDATING")) => "UPDATING",
                    (true, Some("ROLLING_BACK")) => "ROLLING_BACK",
                    (true, Some("AUTOSCALING")) => "AUTOSCALING",
                    (true, _) if cache.has_ended(&of, &application.name) => "READY",
                    (true, _) => "STARTING",
                    (false, Some("FORCE_STOPPING")) => "FORCE_STOPPING",
                    (false, Some("READY") | None) => "READY",
                    (false, _) => "STOPPING",
                }
            }),
            dashboard: Some(
                self.options.dashboards.clone().links(Arc::clone(applications), namespace),
            ),
            error: {
                let (cache, namespace) = (Arc::clone(applications), namespace.to_owned());
                Arc::new(move |application| {
                    cache.sql_progress(&namespace, &application.name)?.last_error
                })
            },
            snapshots: {
                let (cache, namespace) = (Arc::clone(applications), namespace.to_owned());
                Arc::new(move |application| {
                    cache.sql_progress(&namespace, &application.name).unwrap_or_default().snapshots
                })
            },
            flink: Some(Arc::new(move |application| {
                flink_cache.flink_state(&flink_of, &application.name).unwrap_or_default()
            })),
            enhanced_snapshots: Some(Arc::new(SnapshotNamespace::new(
                Arc::clone(&self.options.snapshots),
                namespace,
            ))),
            samples: Arc::new(SampleReader {
                streams: Arc::new(NamespaceCatalog::new(Arc::clone(streams), namespace)),
                sources: Arc::new(sources),
                shards: shared.shards.clone(),
                stores: None,
            }),
        }
    }
}

impl Accounts for Namespaces {
    fn authenticator(&self) -> Arc<Authenticator> {
        let users = self.users.read().unwrap_or_else(PoisonError::into_inner);
        Arc::clone(&users.authenticator)
    }

    fn find(
        &self,
        user: &User,
        named_account: &dyn Fn() -> Option<String>,
    ) -> Result<(String, Services), ApiError> {
        let no_account = "The access key has no account.";
        let account = user
            .account
            .clone()
            .ok_or_else(|| ApiError::new(ErrorCode::UnrecognizedClientException, no_account))?;
        let owner = named_account().unwrap_or_else(|| account.clone());
        let namespace = self.namespace(&owner).ok_or_else(|| account_not_found(&owner))?;
        let services = self.services(&owner, &namespace);
        Ok((account, services))
    }

    fn video(&self, account: &str) -> Option<VideoService> {
        Some(self.services(account, &self.namespace(account)?).video)
    }

    fn stop(&self) {
        let apis = self.apis.read().unwrap_or_else(PoisonError::into_inner);
        apis.values().for_each(|services| services.stop());
    }
}

/// AWS returns the same error for a missing resource of another account as for a missing permission.
fn account_not_found(account: &str) -> ApiError {
    let message = format!(
        "Account {account} does not exist or does not allow access. Use the account id of the ARN that DescribeStreamSummary returns in the stream's own account."
    );
    ApiError::new(ErrorCode::AccessDeniedException, message)
}
