//! The client of a catalog that implements Iceberg's REST protocol.

mod session;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use connectors::Secrets;
use connectors::aws::{self, Identity, Service, UnsignedRequest};
use connectors::http::{Connector, Reply, TransferError, secret_header, send};
use connectors::text::shorten;
use iceberg_table::TableMetadata;
use model::{Clock, UnixMillis};
use reqwest::header::{AUTHORIZATION, CONTENT_TYPE, HeaderMap, HeaderValue};
use reqwest::{Method, RequestBuilder, Url};
use resource_rules::delivery::{IcebergCatalogSettings, RestCatalogSettings, TlsSettings};
use resources::delivery_stream::{CatalogSigning, GlueCatalog};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value as Json, json};

use self::session::{CatalogConfig, Session};
use crate::destination::TableName;
use crate::quick_retry;

const TIMEOUT: Duration = Duration::from_secs(60);
/// Large enough for a table's metadata with its schemas and the latest snapshot.
const BODY_BYTES_MAX: usize = 64 << 20;
/// The time before its expiry at which a token is replaced.
const TOKEN_MARGIN: Duration = Duration::from_secs(30);
/// The lifetime of a token without `expires_in`, in seconds.
const TOKEN_SECONDS: u64 = 3600;
/// The property of a table with a token for requests about it.
const TABLE_TOKEN: &str = "token";

#[derive(Debug, thiserror::Error)]
pub(crate) enum CatalogError {
    /// The request may have been executed.
    #[error("request to the catalog failed")]
    Transfer(#[from] TransferError),
    /// The request may have been executed.
    #[error("the catalog returned an error: {0}")]
    Failed(String, Option<Duration>),
    /// The request was not executed.
    #[error("not found in the catalog: {0}")]
    NotFound(String),
    /// Another writer committed first. The request was not executed.
    #[error("conflict with another commit: {0}")]
    Conflict(String),
    /// The request was not executed.
    #[error("the catalog refused the request: {0}")]
    Refused(String, Option<Duration>),
    #[error("invalid response from the catalog: {0}")]
    Malformed(String),
}

impl CatalogError {
    /// True when a commit may have been executed, or has to be rebuilt because another writer committed first.
    pub(crate) fn is_outcome_unknown(&self) -> bool {
        match self {
            CatalogError::Transfer(_)
            | CatalogError::Failed(..)
            | CatalogError::Malformed(_)
            | CatalogError::Conflict(_) => true,
            CatalogError::NotFound(_) | CatalogError::Refused(..) => false,
        }
    }

    /// True when the same request may succeed if it is repeated soon.
    fn may_pass(&self) -> bool {
        use TransferError::{Connect, ConnectTimeout, Lost};
        match self {
            CatalogError::Transfer(Connect(_) | ConnectTimeout | Lost(_)) => true,
            CatalogError::Failed(_, pause) => pause.is_none(),
            _ => false,
        }
    }
}

/// A table as the catalog returns it.
#[derive(Debug)]
pub(crate) struct LoadedTable {
    pub(crate) metadata: TableMetadata,
    /// Settings and credentials for the table's files.
    pub(crate) config: BTreeMap<String, String>,
}

/// The region of an AWS catalog is not a valid name.
#[derive(Debug)]
pub(crate) struct InvalidRegion;

pub(crate) struct IcebergCatalog {
    settings: RestCatalogSettings,
    /// The location of new tables; `None` if the catalog decides on it.
    warehouse_location: Option<String>,
    /// True if the catalog is asked for credentials for the table's files.
    delegates: bool,
    connector: Connector,
    /// Signs requests, if the settings demand it.
    identity: Identity,
    clock: Arc<dyn Clock>,
    /// Cached until it expires or the catalog refuses it.
    session: Mutex<Option<Session>>,
}

#[derive(Deserialize)]
struct Token {
    access_token: String,
    expires_in: Option<u64>,
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct LoadTable {
    metadata: TableMetadata,
    #[serde(default)]
    config: BTreeMap<String, String>,
    #[serde(default)]
    storage_credentials: Vec<StorageCredential>,
}

#[derive(Deserialize)]
struct StorageCredential {
    prefix: String,
    config: BTreeMap<String, String>,
}

impl IcebergCatalog {
    pub(crate) fn new(
        settings: &IcebergCatalogSettings,
        delegates: bool,
        secrets: Arc<dyn Secrets>,
        clock: Arc<dyn Clock>,
    ) -> Result<IcebergCatalog, InvalidRegion> {
        let (settings, warehouse_location) = match settings {
            IcebergCatalogSettings::Rest(rest) => (rest.clone(), None),
            IcebergCatalogSettings::Glue { glue, endpoint } => {
                (rest_settings(glue, endpoint.as_deref())?, glue.warehouse_location.clone())
            }
        };
        let connector = Connector::new(settings.tls.clone(), secrets, TIMEOUT);
        let signing = settings.signing.as_ref();
        let identity = Identity::new(signing.and_then(|signing| signing.credentials.clone()));
        let session = Mutex::default();
        Ok(IcebergCatalog {
            settings,
            warehouse_location,
            delegates,
            connector,
            identity,
            clock,
            session,
        })
    }

    /// Checks that the catalog responds, and accepts the credentials.
    pub(crate) async fn check(&self) -> Result<(), CatalogError> {
        self.session().await.map(drop)
    }

    /// Loads the table with its latest snapshot.
    pub(crate) async fn load(&self, table: &TableName) -> Result<LoadedTable, CatalogError> {
        let seed = self.clock.now().0 as i64;
        quick_retry::retry(seed, || self.load_once(table), CatalogError::may_pass).await
    }

    async fn load_once(&self, table: &TableName) -> Result<LoadedTable, CatalogError> {
        let session = self.session().await?;
        let mut url = self.table_url(&session, table)?;
        url.query_pairs_mut().append_pair("snapshots", "refs");
        let mut get = self.get(url, session.token.as_ref()).await?;
        if self.delegates {
            get = get.header("X-Iceberg-Access-Delegation", "vended-credentials");
        }
        let LoadTable { metadata, mut config, storage_credentials } = self.fetch(get).await?;
        let fits = |of: &&StorageCredential| metadata.location.starts_with(&of.prefix);
        let closest = storage_credentials.iter().filter(fits).max_by_key(|of| of.prefix.len());
        config.extend(closest.map(|of| of.config.clone()).unwrap_or_default());
        Ok(LoadedTable { metadata, config })
    }

    /// Commits changes to a table: all of them, or none. `loaded` is the table as it was loaded.
    ///
    /// # Cancel safety
    /// After the future is dropped, the changes may still be made.
    pub(crate) async fn commit(
        &self,
        table: &TableName,
        loaded: &LoadedTable,
        request: &Json,
    ) -> Result<(), CatalogError> {
        let session = self.session().await?;
        let url = self.table_url(&session, table)?;
        let own = loaded.config.get(TABLE_TOKEN).map(|token| bearer(token.as_bytes()));
        let token = own.transpose()?.or(session.token);
        self.post(url, token.as_ref(), request).await.map(drop)
    }

    /// Creates a table and its namespace if they do not exist.
    pub(crate) async fn create(
        &self,
        table: &TableName,
        schema: &Json,
        partition_spec: Option<&Json>,
    ) -> Result<(), CatalogError> {
        let ignore_conflict = |made: Result<Reply, CatalogError>| match made {
            Ok(_) | Err(CatalogError::Conflict(_)) => Ok(()),
            Err(error) => Err(error),
        };
        let session = self.session().await?;
        let levels: Vec<&str> = table.database.split('.').collect();
        let token = session.token.as_ref();
        let namespaces = session.url(self.base(&[])?, &["namespaces"]);
        let namespace = json!({"namespace": levels, "properties": {}});
        ignore_conflict(self.post(namespaces, token, &namespace).await)?;
        let namespace = session.namespace(table);
        let tables = session.url(self.base(&[])?, &["namespaces", &namespace, "tables"]);
        let mut made = json!({"name": table.table, "schema": schema});
        if let Some(spec) = partition_spec {
            made["partition-spec"] = spec.clone();
        }
        if let Some(warehouse) = &self.warehouse_location {
            let (warehouse, TableName { database, table }) =
                (warehouse.trim_end_matches('/'), table);
            made["location"] = json!(format!("{warehouse}/{database}.db/{table}"));
        }
        ignore_conflict(self.post(tables, token, &made).await)
    }

    fn table_url(&self, session: &Session, table: &TableName) -> Result<Url, CatalogError> {
        let namespace = session.namespace(table);
        Ok(session.url(self.base(&[])?, &["namespaces", &namespace, "tables", &table.table]))
    }

    fn base(&self, parts: &[&str]) -> Result<Url, CatalogError> {
        let mut url = parse_url(&self.settings.uri)?;
        if let Ok(mut segments) = url.path_segments_mut() {
            segments.pop_if_empty().push("v1").extend(parts);
        }
        Ok(url)
    }

    async fn get(
        &self,
        url: Url,
        token: Option<&HeaderValue>,
    ) -> Result<RequestBuilder, CatalogError> {
        let headers = self.authorize(&Method::GET, &url, token, b"").await?;
        Ok(self.connector.client()?.get(url).headers(headers))
    }

    async fn post(
        &self,
        url: Url,
        token: Option<&HeaderValue>,
        body: &Json,
    ) -> Result<Reply, CatalogError> {
        let body = body.to_string();
        let headers = self.authorize(&Method::POST, &url, token, body.as_bytes()).await?;
        let post = self.connector.client()?.post(url).headers(headers);
        self.send(post.header(CONTENT_TYPE, "application/json").body(body)).await
    }

    /// Returns the headers that authenticate a request.
    async fn authorize(
        &self,
        method: &Method,
        url: &Url,
        token: Option<&HeaderValue>,
        body: &[u8],
    ) -> Result<HeaderMap, CatalogError> {
        let Some(signing) = &self.settings.signing else {
            return Ok(token.map(|token| (AUTHORIZATION, token.clone())).into_iter().collect());
        };
        let service = Service { name: &signing.service, region: &signing.region };
        let request = UnsignedRequest { method: method.as_str(), url, headers: &[], body };
        let now = self.clock.now();
        Ok(self.identity.sign(&self.connector, &service, request, now).await?)
    }

    /// Sends a request and checks the status of the reply.
    async fn send(&self, request: RequestBuilder) -> Result<Reply, CatalogError> {
        let reply = send(request, BODY_BYTES_MAX).await?;
        let message = || message(&reply);
        let pause = || reply.pause(self.clock.now());
        match reply.status {
            200..=299 => Ok(reply),
            401 | 403 | 419 => {
                // The Secret may have been replaced, or the token may have expired.
                *self.session.lock().unwrap_or_else(PoisonError::into_inner) = None;
                Err(CatalogError::Refused(message(), pause()))
            }
            404 => Err(CatalogError::NotFound(message())),
            409 => Err(CatalogError::Conflict(message())),
            500.. => Err(CatalogError::Failed(message(), pause())),
            _ => Err(CatalogError::Refused(message(), pause())),
        }
    }

    async fn fetch<T: DeserializeOwned>(&self, request: RequestBuilder) -> Result<T, CatalogError> {
        let reply = self.send(request).await?;
        if reply.is_cut {
            let what = format!("longer than {BODY_BYTES_MAX} bytes");
            return Err(CatalogError::Malformed(what));
        }
        let parsed = serde_json::from_slice(&reply.body);
        parsed.map_err(|error| CatalogError::Malformed(shorten(&error.to_string())))
    }

    async fn session(&self) -> Result<Session, CatalogError> {
        let now = self.clock.now();
        let held = self.session.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let is_valid = |held: &Session| held.expires.is_none_or(|expires| now < expires);
        if let Some(held) = held.filter(is_valid) {
            return Ok(held);
        }
        let (token, expires) = self.token(now).await?;
        let mut session = Session::new(token, expires);
        let mut url = self.base(&["config"])?;
        if let Some(warehouse) = &self.settings.warehouse {
            url.query_pairs_mut().append_pair("warehouse", warehouse);
        }
        let get = self.get(url, session.token.as_ref()).await?;
        session.configure(&self.fetch::<CatalogConfig>(get).await?);
        *self.session.lock().unwrap_or_else(PoisonError::into_inner) = Some(session.clone());
        Ok(session)
    }

    /// Returns the token in the Secret, or a token that the catalog issues for the credentials in the Secret.
    async fn token(
        &self,
        now: UnixMillis,
    ) -> Result<(Option<HeaderValue>, Option<UnixMillis>), CatalogError> {
        let Some(of) = &self.settings.credential else { return Ok((None, None)) };
        let secret = self.connector.secret(of)?;
        let Some(at) = secret.iter().position(|byte| *byte == b':') else {
            return Ok((Some(bearer(&secret)?), None));
        };
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let (id, secret) = (text(&secret[..at]), text(&secret[at + 1..]));
        let mut form = vec![
            ("grant_type", "client_credentials"),
            ("client_id", &id),
            ("client_secret", &secret),
        ];
        if !self.settings.scope.is_empty() {
            form.push(("scope", &self.settings.scope));
        }
        let url = match &self.settings.oauth2_server_uri {
            Some(uri) => parse_url(uri)?,
            None => self.base(&["oauth", "tokens"])?,
        };
        let post = self.connector.client()?.post(url).form(&form);
        let token: Token = self.fetch(post).await?;
        let seconds = Duration::from_secs(token.expires_in.unwrap_or(TOKEN_SECONDS));
        let valid = seconds.saturating_sub(TOKEN_MARGIN).as_millis();
        let expires = UnixMillis(now.0.saturating_add(u64::try_from(valid).unwrap_or(u64::MAX)));
        Ok((Some(bearer(token.access_token.as_bytes())?), Some(expires)))
    }
}

/// AWS Glue offers Iceberg's protocol below its ordinary endpoint.
fn rest_settings(
    glue: &GlueCatalog,
    endpoint: Option<&str>,
) -> Result<RestCatalogSettings, InvalidRegion> {
    const SERVICE: &str = "glue";
    let GlueCatalog { region, catalog_id, warehouse_location: _, credentials } = glue.clone();
    if !aws::is_region(&region) {
        return Err(InvalidRegion);
    }
    let endpoint = aws::endpoint(SERVICE, "AWS_ENDPOINT_URL_GLUE", endpoint, &region);
    Ok(RestCatalogSettings {
        uri: format!("{}/iceberg", endpoint.trim_end_matches('/')),
        warehouse: catalog_id,
        credential: None,
        oauth2_server_uri: None,
        scope: String::new(),
        signing: Some(CatalogSigning { service: SERVICE.to_owned(), region, credentials }),
        tls: TlsSettings::default(),
    })
}

fn parse_url(text: &str) -> Result<Url, TransferError> {
    Url::parse(text).map_err(|error| TransferError::Request(error.to_string()))
}

fn bearer(token: &[u8]) -> Result<HeaderValue, TransferError> {
    secret_header(&[b"Bearer ", token].concat())
}

fn message(reply: &Reply) -> String {
    #[derive(Deserialize)]
    struct ErrorResponse {
        error: Error,
    }
    #[derive(Deserialize)]
    struct Error {
        message: String,
        #[serde(rename = "type", default)]
        type_: String,
    }
    match serde_json::from_slice(&reply.body) {
        Ok(ErrorResponse { error: Error { message, type_ } }) => {
            shorten(&format!("{} {type_}: {message}", reply.status))
        }
        Err(_) => reply.text(),
    }
}

#[cfg(test)]
mod tests;
