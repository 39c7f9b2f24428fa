//! Asks Kubernetes whose token a client has, and whether that service account still exists.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};

use auth::ClusterUser;
use aws_protocol::{ApiError, ErrorCode};
use companion_api::sts::WebIdentity;
use k8s_openapi::api::authentication::v1::{TokenReview, TokenReviewSpec, TokenReviewStatus};
use k8s_openapi::api::core::v1::ServiceAccount;
use kube::api::PostParams;
use kube::{Api, Client};
use tokio::sync::Semaphore;

use super::decisions::{Decisions, REVIEW_MAX, Reviewer};

/// A token for this audience is useless at the Kubernetes API, and at AWS if an SDK sends it there.
const AUDIENCE: &str = "leat.dev";
/// The reviews that run at a time for one address. Anyone can send tokens, and must neither flood the API server nor delay
/// other clients.
const REVIEWS_PER_CLIENT: usize = 2;

pub(super) struct Tokens {
    api: Api<TokenReview>,
    allows_sign_in: bool,
    turns: Mutex<HashMap<IpAddr, Arc<Semaphore>>>,
    service_accounts: Arc<Decisions<ServiceAccounts>>,
}

impl Tokens {
    pub(super) fn new(client: Client, allows_sign_in: bool) -> Tokens {
        let service_accounts = Decisions::new(ServiceAccounts(client.clone()));
        Tokens { api: Api::all(client), allows_sign_in, turns: Mutex::default(), service_accounts }
    }

    /// The user of a token. Only a service account has a namespace.
    pub(super) async fn verify(
        &self,
        identity: &WebIdentity,
        client: IpAddr,
    ) -> Result<ClusterUser, ApiError> {
        if identity.is_sign_in && !self.allows_sign_in {
            return Err(refusal("the chart's value gateway.tokenSignIn is false"));
        }
        let turns = self.turns_of(client);
        let _turn = tokio::time::timeout(REVIEW_MAX, turns.acquire()).await.map_err(|_| {
            ApiError::new(
                ErrorCode::IdpCommunicationError,
                "Too many tokens from this address wait for Kubernetes. Try again.",
            )
        })?;
        let for_leat = self.review(&identity.token, Some(AUDIENCE)).await?;
        // An authenticator that ignores audiences returns none.
        if for_leat.audiences.iter().flatten().any(|audience| audience == AUDIENCE)
            && let Some(user) = user_of(&for_leat).filter(|user| user.service_account().is_some())
        {
            return Ok(user);
        }
        let cause = |status: TokenReviewStatus| {
            status.error.unwrap_or_else(|| "not authenticated".to_owned())
        };
        if !identity.is_sign_in {
            return Err(refusal(&format!(
                "it must be a valid token of a service account, with the audience {AUDIENCE}. Kubernetes reports: {}",
                cause(for_leat)
            )));
        }
        let for_cluster = self.review(&identity.token, None).await?;
        user_of(&for_cluster).ok_or_else(|| refusal(&cause(for_cluster)))
    }

    /// Refuses the user of a temporary key if its service account was deleted.
    pub(super) async fn check_exists(&self, user: &Arc<ClusterUser>) -> Result<(), ApiError> {
        if user.uid.is_none() || user.service_account().is_none() {
            return Ok(());
        }
        let (code, message) = match self.service_accounts.decide(user).await {
            Some(true) => return Ok(()),
            Some(false) => (
                ErrorCode::UnrecognizedClientException,
                "The service account of this key was deleted.",
            ),
            None => (
                ErrorCode::ServiceUnavailable,
                "Kubernetes cannot confirm the service account of this key now. Try again.",
            ),
        };
        Err(ApiError::new(code, message))
    }

    fn turns_of(&self, client: IpAddr) -> Arc<Semaphore> {
        let mut all = self.turns.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, turns| 1 < Arc::strong_count(turns));
        Arc::clone(
            all.entry(client).or_insert_with(|| Arc::new(Semaphore::new(REVIEWS_PER_CLIENT))),
        )
    }

    /// Without an audience, the API server takes its own.
    async fn review(
        &self,
        token: &str,
        audience: Option<&str>,
    ) -> Result<TokenReviewStatus, ApiError> {
        let spec = TokenReviewSpec {
            token: token.to_owned().into(),
            audiences: audience.map(|it| vec![it.to_owned()]),
        };
        let review = TokenReview { spec, ..TokenReview::default() };
        match tokio::time::timeout(REVIEW_MAX, self.api.create(&PostParams::default(), &review))
            .await
        {
            Ok(Ok(review)) => Ok(review.status.unwrap_or_default()),
            failed => {
                let error = failed.ok().and_then(Result::err).map(|error| error.to_string());
                tracing::warn!(error, "TokenReview failed");
                Err(ApiError::new(
                    ErrorCode::IdpCommunicationError,
                    "Kubernetes cannot verify the token now. Try again.",
                ))
            }
        }
    }
}

fn refusal(why: &str) -> ApiError {
    ApiError::new(ErrorCode::InvalidIdentityToken, format!("The token is refused: {why}"))
}

fn user_of(review: &TokenReviewStatus) -> Option<ClusterUser> {
    let info = review.user.clone().filter(|_| review.authenticated == Some(true))?;
    let user = ClusterUser {
        namespace: String::new(),
        name: info.username?,
        uid: Some(info.uid.unwrap_or_default()),
        groups: info.groups.unwrap_or_default(),
        extra: info.extra.unwrap_or_default(),
    };
    let Some((namespace, _)) = user.service_account() else { return Some(user) };
    let mut user = ClusterUser { namespace: namespace.to_owned(), ..user };
    // Without the names of the pod and the token, all pods of a service account share their cached decisions.
    user.extra.retain(|name, _| !name.starts_with("authentication.kubernetes.io/"));
    Some(user)
}

struct ServiceAccounts(Client);

impl Reviewer for ServiceAccounts {
    type Question = Arc<ClusterUser>;
    const CALL: &str = "reading a ServiceAccount";

    /// A new service account with the same name has another uid.
    async fn is_allowed(&self, user: &Arc<ClusterUser>) -> kube::Result<bool> {
        let Some((namespace, name)) = user.service_account() else { return Ok(false) };
        let found =
            Api::<ServiceAccount>::namespaced(self.0.clone(), namespace).get_opt(name).await?;
        Ok(found.is_some_and(|it| {
            it.metadata.uid == user.uid && it.metadata.deletion_timestamp.is_none()
        }))
    }
}
