//! Each namespace is an AWS account with its own streams and users.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::{Arc, PoisonError, RwLock};

use auth::{Authenticator, KeySource, User};
use aws_protocol::{ApiError, ErrorCode};
use catalog_kube::{HiddenStreams, Namespace, table_streams};
use companion_api::sts::{RoleRequest, WebIdentity};
use consumer_lag::AccountConsumers;
use resource_catalog::VideoCatalog;
use resource_catalog::{Application, DeliveryStream};
use resource_rules::Installation;
use resource_rules::bindings::{Bindings, ClusterBindings};
use resource_rules::names::account_id;
use resource_rules::tiered_storage::for_namespace;
use resources::AnalyticsApp;
use resources::tiered_storage::TieredStorage;
use video_api::{ChannelConnector, TurnServer};

use super::access_keys::ValidKeys;
use super::access_reviews::{AccessReviews, FindResource};
use super::account_ids::AccountIds;
use super::tokens::Tokens;
use crate::accounts::{Accounts, Verification};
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
    pub(super) valid_keys: ValidKeys,
    pub(super) account_ids: AccountIds,
    pub(super) tokens: Tokens,
    /// The URL that GetDataEndpoint returns.
    pub(super) video_endpoint: String,
    pub(super) lacks_flink_bucket: bool,
    pub(super) bindings: ClusterBindings,
    pub(super) tiered_storage: Option<TieredStorage>,
    pub(super) connector: Arc<dyn ChannelConnector>,
    pub(super) turn: Option<Arc<TurnServer>>,
    pub(super) dashboards: crate::server::Dashboards,
    pub(super) photos: Arc<rekognition_api::PhotoQueue>,
    pub(super) face_write_limit: Arc<rekognition_api::WriteLimit>,
    pub(super) companions: Companions,
    pub(super) shared: Shared,
    pub(super) client: kube::Client,
}

/// The accounts of the cluster.
pub(super) struct Namespaces {
    options: AccountsOptions,
    apis: RwLock<HashMap<String, Services>>,
}

impl Namespaces {
    pub(super) fn new(options: AccountsOptions) -> Namespaces {
        Namespaces { options, apis: RwLock::default() }
    }

    /// The consumers of each namespace with streams.
    pub(super) fn consumers(&self) -> Vec<Arc<AccountConsumers>> {
        let namespaces = self.options.caches.streams.namespaces().into_iter();
        namespaces
            .map(|namespace| self.services(&account_id(&namespace), &namespace).consumers)
            .collect()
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
        let AccountsOptions { caches, shared, client, .. } = &self.options;
        let (all, own) = (Arc::clone(caches), namespace.to_owned());
        let find: FindResource =
            Box::new(move |plural, name| all.resource_name(plural, &own, name));
        let authorizer = Arc::new(AccessReviews::new(client.clone(), find, namespace));
        let streams = Arc::new(Namespace::new(&caches.streams, namespace));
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
            tiered_storage: self.options.tiered_storage.clone(),
        };
        let catalogs = caches.catalogs(namespace, &installation);
        let videos = Arc::clone(&catalogs.video_streams);
        let account = Account {
            id: account.to_owned(),
            streams: shared.streams(account, streams, Some(authorizer)),
            // Firehose checks permissions before it stores records there.
            sources: shared.streams(account, sources, None),
            catalogs,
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
            video: self.video_parts(namespace, videos, Arc::clone(&bindings)),
            bindings,
            companions: self.options.companions.clone(),
            table_stream: Arc::new(table_streams(&caches.streams, &caches.lease_tables, namespace)),
            apply_files: None,
        };
        Services::new(shared, &account)
    }

    fn video_parts(
        &self,
        namespace: &str,
        catalog: Arc<VideoCatalog>,
        bindings: Arc<Bindings>,
    ) -> AccountVideo {
        let AccountsOptions { caches, shared, client, .. } = &self.options;
        let default = self.options.tiered_storage.clone().map(|it| for_namespace(it, namespace));
        let open = secrets::open_bucket(client.clone(), namespace, &shared.region, bindings);
        let buckets = video_store::Buckets::new(default, open);
        let (keys, own) = (Arc::clone(&shared.keys), namespace.to_owned());
        let url = self.options.video_endpoint.clone();
        AccountVideo {
            store: video::of_namespace(
                shared,
                (&caches.streams, &caches.video_streams),
                namespace,
                catalog,
                buckets,
            ),
            endpoint: Arc::new(move || url.clone()),
            session_key: Arc::new(move |stream| video::session_key(&keys, &own, stream)),
            connector: Arc::clone(&self.options.connector),
            turn: self.options.turn.clone(),
            face_keys: Arc::new(shared.keys.of_namespace(namespace).of_faces()),
            photos: Arc::clone(&self.options.photos),
            face_write_limit: Some(Arc::clone(&self.options.face_write_limit)),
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
        self.options.valid_keys.authenticator()
    }

    fn account_of<'a>(&'a self, user: &'a User) -> Verification<'a, String> {
        Box::pin(async {
            let user = user.cluster_user.as_ref().ok_or(auth::AuthError::UnrecognizedClient)?;
            self.options.tokens.check_exists(user).await?;
            self.options.account_ids.account(&user.namespace)
        })
    }

    fn resolve(&self, account: &str) -> Option<String> {
        self.options.account_ids.resolve(account).map(|namespace| account_id(&namespace))
    }

    fn verify_token<'a>(
        &'a self,
        role: &'a RoleRequest,
        identity: &'a WebIdentity,
        client: IpAddr,
    ) -> Verification<'a, (User, KeySource)> {
        Box::pin(async move {
            let mut user = self.options.tokens.verify(identity, client).await?;
            if identity.is_sign_in {
                user.namespace =
                    self.options.account_ids.resolve(&role.account).ok_or_else(|| {
                        ApiError::new(
                            ErrorCode::AccessDenied,
                            format!("Namespace {} does not exist.", role.account),
                        )
                    })?;
            }
            let account = account_id(&user.namespace);
            Ok((user.clone().in_account(account.clone()), KeySource::Token { account, user }))
        })
    }

    fn find(&self, owner: &dyn Fn() -> String) -> Result<Services, ApiError> {
        let owner = owner();
        let namespace =
            self.options.account_ids.namespace(&owner).ok_or_else(|| account_not_found(&owner))?;
        Ok(self.services(&owner, &namespace))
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
