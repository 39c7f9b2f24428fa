//! The `redshift` destination: objects in a bucket, which COPY loads into a table. The statement is sent over
//! the PostgreSQL protocol, or by the Redshift Data API.

mod connection;
mod data_api;
#[cfg(test)]
pub(crate) mod testing;
#[cfg(test)]
mod tests;
mod url;
mod wire;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use delivery_core::objects::redshift::{CopyCredentials, CopyError, copy_command};
use model::Clock;
use resource_rules::delivery::{RedshiftDatabase, RedshiftSettings};

use connectors::Secrets;
use connectors::aws::json::CallError;
use connectors::http::TransferError;

use self::data_api::DataApi;
use self::wire::Wire;
use crate::destination::{Loading, TableLoader};
use crate::setup_error::SetupError;

/// Covers the connection and the login, which may have to resume a paused cluster.
const CONNECT_MAX: Duration = Duration::from_secs(60);
const LOAD_MAX: Duration = Duration::from_secs(3600);

/// Why objects were not loaded, or why the result is unknown. As in AWS, all errors are retried, because a table
/// or a file can be repaired.
#[derive(Debug, thiserror::Error)]
pub(crate) enum LoadError {
    /// No statement was sent.
    #[error(transparent)]
    Transfer(#[from] TransferError),
    /// The settings result in an invalid COPY. No statement was sent.
    #[error("invalid COPY")]
    Copy(#[from] CopyError),
    #[error("connection failed")]
    Connect(#[source] io::Error),
    #[error("connection failed: no login after {} seconds", CONNECT_MAX.as_secs())]
    ConnectTimeout,
    #[error(
        "TLS handshake failed: the server does not support TLS; to connect without it, end clusterJdbcUrl with ?ssl=false"
    )]
    NoTls,
    #[error("TLS handshake failed")]
    Tls(#[source] io::Error),
    #[error("login failed: {0}")]
    LogIn(String),
    #[error("request to the Redshift Data API failed")]
    Call(#[from] CallError),
    #[error("COPY failed: {0}")]
    Load(String),
    #[error("COPY failed: not finished after {} seconds", .0.as_secs())]
    LoadTimeout(Duration),
}

/// A table of Redshift, or of a compatible database.
pub(crate) struct Redshift {
    settings: RedshiftSettings,
    method: Method,
}

enum Method {
    Wire(Box<Wire>),
    DataApi(Box<DataApi>),
}

impl Redshift {
    pub(crate) fn new(
        settings: RedshiftSettings,
        secrets: Arc<dyn Secrets>,
        clock: Arc<dyn Clock>,
    ) -> Result<Redshift, SetupError> {
        let method = match &settings.database {
            RedshiftDatabase::Connection { jdbc_url, user, tls } => {
                let login = (user.clone(), tls.clone());
                Method::Wire(Box::new(Wire::new(&settings, jdbc_url, login, secrets, LOAD_MAX)?))
            }
            RedshiftDatabase::DataApi { api, tls } => {
                let options = &settings.copy.options;
                let api = DataApi::new(api, tls, options, secrets, clock, LOAD_MAX)?;
                Method::DataApi(Box::new(api))
            }
        };
        // Report an invalid configuration now, and not at the first load.
        copy_command(&settings, "manifest", CopyCredentials::InOptions)?;
        Ok(Redshift { settings, method })
    }

    async fn load_once(&self, manifest_key: &str, failures: &mut u32) -> Result<(), LoadError> {
        match &self.method {
            Method::Wire(wire) => wire.load(&self.settings, manifest_key).await,
            Method::DataApi(api) => {
                let copy = copy_command(&self.settings, manifest_key, CopyCredentials::InOptions)?;
                api.load(&copy, failures).await
            }
        }
    }
}

impl TableLoader for Redshift {
    fn bucket(&self) -> &str {
        &self.settings.bucket.name
    }

    fn check(&self) -> Loading<'_> {
        Box::pin(async {
            match &self.method {
                Method::Wire(wire) => Ok(wire.check().await?),
                Method::DataApi(api) => Ok(api.check().await?),
            }
        })
    }

    fn load<'a>(&'a self, manifest_key: &'a str, failures: &'a mut u32) -> Loading<'a> {
        Box::pin(async { Ok(self.load_once(manifest_key, failures).await?) })
    }
}
