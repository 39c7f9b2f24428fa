//! Each namespace is an AWS account with its own streams and users.

use std::collections::HashMap;
use std::sync::{Arc, PoisonError, RwLock};

use auth::{Authenticator, CredentialStore, User};
use aws_protocol::{ApiError, ErrorCode};
use catalog_kube::{HiddenStreams, Namespace, table_streams};
use consumer_lag::AccountConsumers;
use resource_catalog::{Application, DeliveryStream};
use resource_rules::Installation;
use resource_rules::bindings::{Bindings, ClusterBindings};
use resource_rules::names::account_id;
use resources::AnalyticsApp;
use video_api::{ChannelConnector, TurnServer, VideoService};

use super::access_reviews::{AccessReviews, FindResource};
use crate::accounts::Accounts;
use crate::cluster::secrets;
use crate::kinds::Caches;
use crate::services::analytics::SampleReader;
use crate::services::intake::DeliveryErrors;
use crate::services::{
    Account, AccountApplications, AccountVideo, Companions, Services, Shared, video,
};

/// The parts of [`Namespaces`].
pub(super) struct AccountsOptions {
    pub(super) caches: Arc<Caches>,
    /// The URL that GetDataEndpoint returns.
    pub(super) video_endpoint: String,
    /// The number of replicas of the resources that clients create.
    pub(super) replicas: u32,
    pub(super) lacks_flink_bucket: bool,
    pub(super) bindings: ClusterBindings,
    pub(super) connector: Arc<dyn ChannelConnector>,
    pub(super) turn: Option<Arc<TurnServer>>,
    pub(super) dashboards: crate::server::Dashboards,
    pub(super) companions: Companions,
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

    /// The consumers of each namespace with streams.
    pub(super) fn consumers(&self) -> Vec<Arc<AccountConsumers>> {
        let namespaces = self.options.caches.streams.namespaces().into_iter();
        namespaces
            .map(|namespace| self.services(&account_id(&namespace), &namespace).consumers)
            .collect()
    }

    /// The namespace of an account. It must have access keys or streams.
    fn namespace(&self, account: &str) -> Option<String> {
        let users = self.users.read().unwrap_or_else(PoisonError::into_inner);
        if let Some(namespace) = users.namespaces.get(account) {
            return Some(namespace.clone());
        }
        drop(users);
        let namespaces = self.options.caches.streams.namespaces().into_iter();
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
        let AccountsOptions { caches, shared, client, replicas, .. } = &self.options;
        let (all, own) = (Arc::clone(caches), namespace.to_owned());
        let find: FindResource =
            Box::new(move |plural, name| all.resource_name(plural, &own, name));
        let authorizer = Arc::new(AccessReviews::new(client.clone(), find, namespace));
        let streams = Arc::new(Namespace::new(&caches.streams, namespace).with_replicas(*replicas));
        let sources = Arc::new(HiddenStreams::of_deliveries(
            &caches.streams,
            &caches.delivery_streams,
            namespace,
        ));
        let samples = SampleReader {
            streams: streams.clone(),
            sources: sources.clone(),
            shards: shared.shards.clone(),
            environment: None,
            identity: shared.identity(account),
        };
        let pods = || {
            let (cache, own) = (Arc::clone(&caches.delivery_streams), namespace.to_owned());
            move |stream: &DeliveryStream| {
                let resource = cache.resource(&own, &stream.name);
                resource.and_then(|it| Some(it.status.as_ref()?.pods.clone())).unwrap_or_default()
            }
        };
        let (errors, refusals) = (pods(), pods());
        let bindings = Arc::new(self.options.bindings.of_namespace(namespace));
        let installation = Installation {
            lacks_flink_bucket: self.options.lacks_flink_bucket,
            bindings: Arc::clone(&bindings),
        };
        let account = Account {
            id: account.to_owned(),
            streams: shared.streams(account, streams, Some(authorizer)),
            // Firehose checks permissions before it stores records there.
            sources: shared.streams(account, sources, None),
            catalogs: caches.catalogs(namespace, *replicas, &installation),
            manifest: {
                let (all, own) = (Arc::clone(caches), namespace.to_owned());
                Arc::new(move |plural, name| all.manifest(plural, &own, name))
            },
            delivery_errors: DeliveryErrors::default(),
            delivery_error: Arc::new(move |it| {
                errors(it).into_iter().find_map(|pod| pod.last_error)
            }),
            delivery_refusals: Arc::new(move |it| {
                refusals(it).into_iter().flat_map(|pod| pod.refusals).collect()
            }),
            applications: self.applications(namespace, samples),
            video: self.video_parts(namespace, Arc::clone(&bindings)),
            bindings,
            companions: self.options.companions.clone(),
            table_stream: Arc::new(table_streams(&caches.streams, &caches.lease_tables, namespace)),
            apply_files: None,
        };
        Services::new(shared, &account)
    }

    fn video_parts(&self, namespace: &str, bindings: Arc<Bindings>) -> AccountVideo {
        let AccountsOptions { caches, shared, client, .. } = &self.options;
        let buckets = secrets::buckets(client.clone(), namespace, &shared.region, bindings);
        let (keys, own) = (Arc::clone(&shared.keys), namespace.to_owned());
        let url = self.options.video_endpoint.clone();
        AccountVideo {
            store: video::of_namespace(
                shared,
                (&caches.streams, &caches.video_streams),
                namespace,
                self.options.replicas,
                buckets,
            ),
            endpoint: Arc::new(move || url.clone()),
            session_key: Arc::new(move |stream| video::session_key(&keys, &own, stream)),
            connector: Arc::clone(&self.options.connector),
            turn: self.options.turn.clone(),
            progress: {
                let (cache, own) = (Arc::clone(&caches.video_streams), namespace.to_owned());
                Arc::new(move |it| {
                    cache.resource(&own, &it.name)?.status.as_ref()?.analysis.clone()
                })
            },
        }
    }

    fn applications(&self, namespace: &str, samples: SampleReader) -> AccountApplications {
        let caches = &self.options.caches;
        let resource = || {
            let (cache, own) = (Arc::clone(&caches.applications), namespace.to_owned());
            move |application: &Application| cache.resource(&own, &application.name)
        };
        let (status, reported, snapshots, flink) = (resource(), resource(), resource(), resource());
        let progress = |app: Arc<AnalyticsApp>| app.status.as_ref()?.progress.clone();
        AccountApplications {
            status: Arc::new(move |it| it.status_in_cluster(status(it).as_deref())),
            progress: Arc::new(move |it| reported(it).and_then(progress)),
            snapshots: Arc::new(move |it| {
                snapshots(it).and_then(progress).unwrap_or_default().snapshots
            }),
            flink: Some(Arc::new(move |it| {
                flink(it).and_then(|app| app.status.as_ref()?.flink.clone()).unwrap_or_default()
            })),
            enhanced_snapshots: Some(Arc::new(Namespace::new(&caches.snapshots, namespace))),
            dashboard: Some(
                self.options.dashboards.clone().links(Arc::clone(&caches.applications), namespace),
            ),
            samples: Arc::new(samples),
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
