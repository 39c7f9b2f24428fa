//! Finds the namespace of an account.

use std::collections::HashMap;

use aws_protocol::{ApiError, ErrorCode};
use k8s_openapi::api::core::v1::Namespace;
use kube::api::PartialObjectMeta;
use kube::runtime::watcher::Config;
use kube::{Api, Client, ResourceExt};
use resource_rules::names::account_id;
use tokio::sync::watch;

use super::watch::follow;

/// The namespaces by account id. An id is a short hash of the name, so a new namespace can have the id of another one. The
/// older namespace keeps it.
pub(super) struct AccountIds(watch::Receiver<HashMap<String, String>>);

impl AccountIds {
    pub(super) async fn watch(client: Client) -> anyhow::Result<AccountIds> {
        let (sender, receiver) = watch::channel(HashMap::new());
        let all = (Api::<PartialObjectMeta<Namespace>>::all(client), Config::default());
        let publish = move |names: Vec<&String>| drop(sender.send_replace(by_account(&names)));
        follow("the namespaces", all, |namespace| Some(namespace.name_any()), publish).await?;
        Ok(AccountIds(receiver))
    }

    pub(super) fn namespace(&self, account: &str) -> Option<String> {
        self.0.borrow().get(account).cloned()
    }

    /// The namespace with this account id, or else with this name.
    pub(super) fn resolve(&self, account: &str) -> Option<String> {
        self.namespace(account)
            .or_else(|| self.namespace(&account_id(account)).filter(|name| name == account))
    }

    /// The account id of a namespace, if the id belongs to this namespace.
    pub(super) fn account(&self, namespace: &str) -> Result<String, ApiError> {
        let account = account_id(namespace);
        let (code, problem) = match self.0.borrow().get(&account) {
            Some(owner) if owner == namespace => return Ok(account),
            Some(_) => (
                ErrorCode::UnrecognizedClientException,
                "has the account id of an older namespace. Use another name",
            ),
            // Clients retry after this error.
            None => (ErrorCode::ServiceUnavailable, "was deleted, or is too new for this gateway"),
        };
        Err(ApiError::new(code, format!("Namespace {namespace} {problem}.")))
    }
}

fn by_account(oldest_first: &[&String]) -> HashMap<String, String> {
    oldest_first.iter().rev().map(|name| (account_id(name), (*name).clone())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_older_namespace_keeps_its_account_id() {
        let (older, newer) = ("team-547c5f5f".to_owned(), "team-1a956076".to_owned());
        assert_eq!(account_id(&older), account_id(&newer));
        let ids = AccountIds(watch::channel(by_account(&[&older, &newer])).1);
        assert_eq!(ids.account(&older), Ok(account_id(&older)));
        assert_eq!(ids.account(&newer).unwrap_err().code, ErrorCode::UnrecognizedClientException);
        assert_eq!((ids.resolve(&older), ids.resolve(&newer)), (Some(older), None));
    }
}
