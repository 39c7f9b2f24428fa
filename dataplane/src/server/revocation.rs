//! Ends long connections whose caller has lost the access key or the permission.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use auth::{Authenticator, Credential, SignedRequest};
use aws_protocol::{ApiError, ErrorCode};
use model::{Clock, SystemClock};

use crate::accounts::Accounts;

/// The cache of permissions is refreshed in the background, so the end of a permission takes up to two intervals.
const CHECK_INTERVAL: Duration = Duration::from_secs(15);

/// Completes when a connection must end.
pub(super) type Revoked = Pin<Box<dyn Future<Output = ()> + Send>>;

/// The access key that signed a request, as it was then.
pub(super) struct UsedKey {
    accounts: Arc<dyn Accounts>,
    id: String,
    token: Option<String>,
    credential: Option<Credential>,
}

impl UsedKey {
    /// `authenticator` is the one that accepted the request.
    pub(super) fn new(
        accounts: &Arc<dyn Accounts>,
        authenticator: &Authenticator,
        request: &SignedRequest<'_>,
    ) -> UsedKey {
        let id = request.access_key().to_owned();
        let token = request.security_token().map(str::to_owned);
        let credential = authenticator.credential(&id, token.as_deref());
        UsedKey { accounts: Arc::clone(accounts), id, token, credential }
    }

    /// Waits for the next check. Returns false if the key has expired or changed, or if it or its owner was deleted.
    async fn stays_valid(&self) -> bool {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let Some(used) = &self.credential else { return true };
        self.accounts.authenticator().credential(&self.id, self.token.as_deref()) == self.credential
            && !used.is_expired(SystemClock.now())
            && self.accounts.account_of(used.user()).await.is_ok()
    }

    /// Completes when the key is no longer valid, or when `authorize` fails for the request.
    pub(super) fn revoked<T, F>(self, authorize: impl Fn() -> F + Send + 'static) -> Revoked
    where
        F: Future<Output = Result<T, ApiError>> + Send,
    {
        Box::pin(async move {
            let why = loop {
                if !self.stays_valid().await {
                    break "the access key has expired, or was deleted or changed".to_owned();
                }
                // The connections of a deleted resource end in their own way.
                let refusal = authorize().await.err();
                if let Some(refusal) =
                    refusal.filter(|it| it.code != ErrorCode::ResourceNotFoundException)
                {
                    break refusal.message;
                }
            };
            tracing::info!(access_key = self.id, "ending a connection: {why}");
        })
    }
}
