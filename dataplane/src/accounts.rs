//! Accounts: their users and their services.

use std::net::IpAddr;
use std::sync::Arc;

use auth::{Authenticator, KeySource, User};
use aws_protocol::{ApiError, ErrorCode};
use companion_api::sts::{RoleRequest, WebIdentity};
use futures_util::future::BoxFuture;
use video_api::VideoService;

use crate::services::Services;

pub(crate) type Verification<'a, T> = BoxFuture<'a, Result<T, ApiError>>;

/// Authenticates the users of a server, and finds the services of an account.
pub(crate) trait Accounts: Send + Sync {
    /// The access keys that are currently valid.
    fn authenticator(&self) -> Arc<Authenticator>;

    /// Checks that the owner of a valid key still exists, and returns the owner's account.
    fn account_of<'a>(&'a self, user: &'a User) -> Verification<'a, String>;

    /// The id of the account with this id or namespace, if it can own resources here.
    fn resolve(&self, account: &str) -> Option<String>;

    /// Verifies the token of the client at this address. Returns its user, and the source for the user's keys.
    fn verify_token<'a>(
        &'a self,
        role: &'a RoleRequest,
        identity: &'a WebIdentity,
        client: IpAddr,
    ) -> Verification<'a, (User, KeySource)>;

    /// The services of the account that owns the resource in a request. `owner` returns the id of this account.
    fn find(&self, owner: &dyn Fn() -> String) -> Result<Services, ApiError>;

    /// Kinesis Video Streams of an account, if it exists.
    fn video(&self, account: &str) -> Option<VideoService> {
        Some(self.find(&|| account.to_owned()).ok()?.video)
    }

    /// Ends streaming responses, such as those of SubscribeToShard.
    fn stop(&self);
}

/// All resources belong to one account. Users can belong to other accounts.
pub(crate) struct OneAccount {
    pub(crate) services: Services,
    pub(crate) authenticator: Arc<Authenticator>,
    pub(crate) id: String,
}

impl Accounts for OneAccount {
    fn authenticator(&self) -> Arc<Authenticator> {
        Arc::clone(&self.authenticator)
    }

    fn account_of<'a>(&'a self, user: &'a User) -> Verification<'a, String> {
        Box::pin(async { Ok(user.account.as_ref().unwrap_or(&self.id).clone()) })
    }

    fn resolve(&self, account: &str) -> Option<String> {
        (account == self.id).then(|| self.id.clone())
    }

    /// A server that accepts any key accepts any token, so that the settings of a pod also work on a laptop.
    fn verify_token<'a>(
        &'a self,
        _: &'a RoleRequest,
        _: &'a WebIdentity,
        _: IpAddr,
    ) -> Verification<'a, (User, KeySource)> {
        Box::pin(async {
            if let Authenticator::Store(_) = *self.authenticator {
                let message = "Only Leat on Kubernetes can verify tokens. Use a key from the credentials file.";
                return Err(ApiError::new(ErrorCode::InvalidIdentityToken, message));
            }
            let name = "web-identity".to_owned();
            Ok((
                User { account: None, name: name.clone(), cluster_user: None },
                KeySource::StaticKey(name),
            ))
        })
    }

    fn find(&self, _: &dyn Fn() -> String) -> Result<Services, ApiError> {
        Ok(self.services.clone())
    }

    fn stop(&self) {
        self.services.stop();
    }
}
