//! Runs COPY over the PostgreSQL protocol.
//!
//! Each COPY has its own connection and transaction. If a time limit or a crash interrupts it, no rows are
//! loaded.

use std::sync::Arc;
use std::time::Duration;

use connectors::Secrets;
use connectors::aws::{self, Identity};
use connectors::http::tls::client_config;
use connectors::http::{Connector, TransferError};
use connectors::text::{one_line, shorten};
use delivery_core::objects::redshift::{CopyCredentials, copy_command, grants_access};
use object_store::aws::AwsCredential;
use resource_rules::delivery::{RedshiftSettings, TlsSettings};
use resources::pods::UserCredentials;
use rustls::ClientConfig;
use tokio::time::timeout;
use tokio_postgres::config::SslMode;
use tokio_postgres::{Config, NoTls};

use super::url::JdbcUrl;
use super::{CONNECT_MAX, LoadError, connection};
use crate::setup_error::{SetupError, UrlError};

const CANCEL_MAX: Duration = Duration::from_secs(10);
/// The connector is only used to read Secrets. It sends no requests.
const UNUSED: Duration = Duration::from_secs(1);

pub(super) struct Wire {
    url: JdbcUrl,
    user: UserCredentials,
    tls: TlsSettings,
    secrets: Arc<dyn Secrets>,
    connector: Connector,
    /// The access key that the COPY contains; `None` when its options name a role.
    access: Option<Identity>,
    /// The region in requests for credentials.
    region: String,
    pub(super) load_max: Duration,
}

impl Wire {
    pub(super) fn new(
        settings: &RedshiftSettings,
        url: &str,
        (user, tls): (UserCredentials, Option<TlsSettings>),
        secrets: Arc<dyn Secrets>,
        load_max: Duration,
    ) -> Result<Wire, SetupError> {
        let url = JdbcUrl::parse(url)?;
        if url.is_plain && tls.is_some() {
            return Err(UrlError::PlainWithTls.into());
        }
        let RedshiftSettings { copy, bucket, .. } = settings;
        let access =
            (!grants_access(&copy.options)).then(|| Identity::new(bucket.credentials.clone()));
        let connector = Connector::new(TlsSettings::default(), Arc::clone(&secrets), UNUSED);
        let region = bucket.region.clone().or_else(aws::environment_region);
        let region = region.unwrap_or_else(|| aws::DEFAULT_REGION.to_owned());
        let tls = tls.unwrap_or_default();
        Ok(Wire { url, user, tls, secrets, connector, access, region, load_max })
    }

    /// # Cancel safety
    /// After the future is dropped, the objects may still be loaded if the COMMIT was already sent.
    pub(super) async fn load(
        &self,
        settings: &RedshiftSettings,
        manifest_key: &str,
    ) -> Result<(), LoadError> {
        let access = self.access().await?;
        let copy = copy_command(settings, manifest_key, credentials(access.as_deref()))?;
        let config = self.config()?;
        let tls = self.tls()?;
        let connect = async {
            let stream = connection::open(&self.url, tls.clone()).await?;
            let session = config.connect_raw(stream, NoTls).await;
            session.map_err(|error| LoadError::LogIn(error_text(&error, None)))
        };
        let connected = timeout(CONNECT_MAX, connect).await;
        let (client, connection) = connected.unwrap_or(Err(LoadError::ConnectTimeout))?;
        let token = client.cancel_token();
        let statements = ["BEGIN", &copy, "COMMIT"];
        let run = connection::run(client, connection, &statements);
        let Ok(loaded) = timeout(self.load_max, run).await else {
            let cancel = connection::cancel(&self.url, tls, &token);
            if let Err(error) = timeout(CANCEL_MAX, cancel).await.unwrap_or(Ok(())) {
                let (host, error) = (&self.url.host, one_line(&error));
                tracing::debug!(%host, "could not cancel a COPY after its time limit, it may continue: {error}");
            }
            return Err(LoadError::LoadTimeout(self.load_max));
        };
        loaded.map_err(|error| LoadError::Load(error_text(&error, access.as_deref())))
    }

    /// Connects without a login, which would resume a paused cluster.
    pub(super) async fn check(&self) -> Result<(), LoadError> {
        self.access().await?;
        connection::open(&self.url, self.tls()?).await.map(drop)
    }

    async fn access(&self) -> Result<Option<Arc<AwsCredential>>, TransferError> {
        let Some(identity) = &self.access else { return Ok(None) };
        let JdbcUrl { host, port, .. } = &self.url;
        let host = if host.contains(':') { format!("[{host}]") } else { host.clone() };
        let address = format!("jdbc:redshift://{host}:{port}");
        Ok(Some(identity.key_to_hand_over(&self.connector, &self.region, &address).await?))
    }

    /// The login parameters. Secrets are read for each connection.
    fn config(&self) -> Result<Config, TransferError> {
        let user = self.connector.secret(&self.user.username_ref)?;
        let user = String::from_utf8(user).map_err(|_| {
            TransferError::Credentials("the user's name in the Secret is not text".to_owned())
        })?;
        let mut config = Config::new();
        config
            .user(user)
            .password(self.connector.secret(&self.user.password_ref)?)
            .dbname(&self.url.database)
            .application_name("leat")
            // `connection::open` has already started TLS.
            .ssl_mode(SslMode::Disable);
        Ok(config)
    }

    fn tls(&self) -> Result<Option<Arc<ClientConfig>>, TransferError> {
        if self.url.is_plain {
            return Ok(None);
        }
        Ok(Some(Arc::new(client_config(&self.tls, &*self.secrets)?)))
    }
}

fn credentials(access: Option<&AwsCredential>) -> CopyCredentials<'_> {
    let Some(AwsCredential { key_id, secret_key, token }) = access else {
        return CopyCredentials::InOptions;
    };
    let session_token = token.as_deref();
    CopyCredentials::AccessKey { id: key_id, secret: secret_key, session_token }
}

/// Formats a server error, as in `42P01 ERROR: ...`. The error may quote the COPY, so secrets are removed.
fn error_text(error: &tokio_postgres::Error, access: Option<&AwsCredential>) -> String {
    let mut text = match error.as_db_error() {
        Some(error) => format!("{} {error}", error.code().code()).replace('\n', "; "),
        None => one_line(error),
    };
    if let Some(AwsCredential { secret_key, token, .. }) = access {
        let secrets = [Some(secret_key), token.as_ref()].into_iter().flatten();
        for secret in secrets.filter(|secret| !secret.is_empty()) {
            text = text.replace(secret.as_str(), "***");
        }
    }
    shorten(&text)
}
