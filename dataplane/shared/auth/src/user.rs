//! The owners of access keys.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

const SERVICE_ACCOUNT_PREFIX: &str = "system:serviceaccount:";

/// The owner of an access key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct User {
    /// The account, or `None` for the account that owns the streams.
    pub account: Option<String>,
    /// The name in ARNs: that of the service account, or of the profile in the credentials file. Without a credentials
    /// file, the id of the access key.
    pub name: String,
    /// `None` outside of Kubernetes.
    pub cluster_user: Option<Arc<ClusterUser>>,
}

/// A user as Kubernetes RBAC knows it. Session tokens contain its JSON, which gateways of other versions read.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ClusterUser {
    /// The namespace in which the access key works.
    pub namespace: String,
    pub name: String,
    /// `None` for a static key.
    pub uid: Option<String>,
    pub groups: Vec<String>,
    pub extra: BTreeMap<String, Vec<String>>,
}

impl ClusterUser {
    /// A service account in its own namespace.
    #[must_use]
    pub fn of_service_account(namespace: &str, name: &str) -> ClusterUser {
        let groups = [
            "system:serviceaccounts",
            &format!("system:serviceaccounts:{namespace}"),
            "system:authenticated",
        ];
        ClusterUser {
            namespace: namespace.to_owned(),
            name: format!("{SERVICE_ACCOUNT_PREFIX}{namespace}:{name}"),
            groups: groups.map(str::to_owned).into(),
            ..ClusterUser::default()
        }
    }

    /// The namespace and the name, if the user is a service account.
    #[must_use]
    pub fn service_account(&self) -> Option<(&str, &str)> {
        self.name.strip_prefix(SERVICE_ACCOUNT_PREFIX)?.split_once(':')
    }

    /// The name of a service account that works in its own namespace. All other users have chosen the namespace freely,
    /// and are no members of its account.
    pub(crate) fn member_name(&self) -> Option<&str> {
        self.service_account()
            .filter(|(namespace, _)| *namespace == self.namespace)
            .map(|(_, name)| name)
    }

    /// `account` is the id of the namespace.
    #[must_use]
    pub fn in_account(self, account: String) -> User {
        // Names of service accounts have no colon, so a policy cannot mistake a person for one.
        let name =
            self.member_name().map_or_else(|| format!("kubernetes:{}", self.name), str::to_owned);
        User { account: Some(account), name, cluster_user: Some(Arc::new(self)) }
    }
}
