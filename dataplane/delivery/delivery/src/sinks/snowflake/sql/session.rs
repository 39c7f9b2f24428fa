//! Runs statements in sessions.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use connectors::Secrets;
use connectors::http::{Connector, Reply, TransferError, secret_header, send};
use model::Clock;
use model::guid::{guid, guid_of};
use reqwest::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, HeaderValue};
use reqwest::{RequestBuilder, Url};
use resource_rules::delivery::{SnowflakeLoading, SnowflakeSettings, TlsSettings};
use serde_json::{Value, json};
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep};

use super::response::{self, StatementOutcome, StatementReply};
use super::statement::Column;
use crate::sinks::snowflake::error::TemporaryError;
use crate::sinks::snowflake::key::Signer;

/// Longer than 45 seconds, after which Snowflake returns the path of the result instead of the result.
const TIMEOUT: Duration = Duration::from_secs(120);
/// A statement with a few megabytes takes seconds, and the warehouse may have to start first.
const STATEMENT_MAX: Duration = Duration::from_secs(600);
/// The first pause between requests for a result. It doubles each time.
const PAUSE_FIRST: Duration = Duration::from_millis(100);
const PAUSE_MAX: Duration = Duration::from_secs(2);
const QUERY: &str = "/queries/v1/query-request";

pub(super) struct Client {
    settings: Arc<SnowflakeSettings>,
    connector: Connector,
    signer: Signer,
    clock: Arc<dyn Clock>,
    pub(super) session: Mutex<Option<HeaderValue>>,
    requests: AtomicU64,
}

impl Client {
    pub(super) fn new(
        settings: Arc<SnowflakeSettings>,
        secrets: Arc<dyn Secrets>,
        clock: Arc<dyn Clock>,
    ) -> Client {
        Client {
            connector: Connector::new(TlsSettings::default(), secrets, TIMEOUT),
            signer: Signer::new(Arc::clone(&settings)),
            clock,
            session: Mutex::new(None),
            requests: AtomicU64::new(0),
            settings,
        }
    }

    /// Returns the columns of a query's result.
    pub(super) async fn describe(&self, query: &str) -> Result<Vec<Column>, TemporaryError> {
        let body = json!({ "sqlText": query, "describeOnly": true });
        match self.ask(&body, response::described).await? {
            StatementReply::Value(columns) => Ok(columns),
            StatementReply::Failed(error) | StatementReply::LoggedOut(error) => Err(error),
            StatementReply::BadData(failure) => Err(TemporaryError { failure, pause: None }),
            StatementReply::Running(_) => Err(late()),
        }
    }

    /// Runs a statement with one bound text.
    pub(super) async fn run(&self, statement: &str, bound: &str) -> StatementOutcome {
        let bindings = json!({ "1": { "type": "TEXT", "value": bound } });
        let body = json!({ "sqlText": statement, "bindings": bindings });
        match self.ask(&body, response::inserted).await {
            Ok(StatementReply::Value(())) => StatementOutcome::Done,
            Ok(StatementReply::BadData(failure)) => StatementOutcome::InvalidRecord(failure),
            Ok(StatementReply::Failed(error) | StatementReply::LoggedOut(error)) | Err(error) => {
                StatementOutcome::TemporaryError(error)
            }
            Ok(StatementReply::Running(_)) => StatementOutcome::TemporaryError(late()),
        }
    }

    /// Sends a request, and repeats it in a new session if the current one has expired.
    async fn ask<T>(
        &self,
        body: &Value,
        read: impl Fn(&Reply, model::UnixMillis) -> StatementReply<T>,
    ) -> Result<StatementReply<T>, TemporaryError> {
        let mut stale = None;
        loop {
            let (session, is_new) = self.session(stale.take()).await?;
            let url = self.url(QUERY, &[])?;
            let request = self.connector.client()?.post(url);
            let request = request.header(CONTENT_TYPE, "application/json").body(body.to_string());
            let reply = send(authorized(request, &session), response::BODY_BYTES_MAX).await?;
            let mut response = read(&reply, self.clock.now());
            let deadline = Instant::now() + STATEMENT_MAX;
            let mut pause = PAUSE_FIRST;
            while let StatementReply::Running(path) = &response
                && Instant::now() < deadline
            {
                // Snowflake itself delays its response, but a proxy may respond at once.
                sleep(pause).await;
                pause = (2 * pause).min(PAUSE_MAX);
                let request = self.connector.client()?.get(self.url(path, &[])?);
                let reply = send(authorized(request, &session), response::BODY_BYTES_MAX).await?;
                response = read(&reply, self.clock.now());
            }
            if is_new || !matches!(response, StatementReply::LoggedOut(_)) {
                return Ok(response);
            }
            stale = Some(session);
        }
    }

    /// Returns the current session, or a new one if `stale` is the current one. The second value is true for a
    /// new session.
    async fn session(
        &self,
        stale: Option<HeaderValue>,
    ) -> Result<(HeaderValue, bool), TemporaryError> {
        let mut cached = self.session.lock().await;
        if let Some(cached) = cached.as_ref().filter(|cached| Some(*cached) != stale.as_ref()) {
            return Ok((cached.clone(), false));
        }
        *cached = None;
        let new = self.log_in().await?;
        *cached = Some(new.clone());
        Ok((new, true))
    }

    async fn log_in(&self) -> Result<HeaderValue, TemporaryError> {
        let now = self.clock.now();
        let SnowflakeSettings { user, role, database, schema, loading, .. } = &*self.settings;
        let warehouse = match loading {
            SnowflakeLoading::Insert { warehouse } => warehouse.as_deref(),
            SnowflakeLoading::SnowpipeStreaming => None,
        };
        let mut query = vec![("databaseName", &database[..]), ("schemaName", schema)];
        query.extend(warehouse.map(|warehouse| ("warehouse", warehouse)));
        query.extend(role.as_deref().map(|role| ("roleName", role)));
        let body = json!({ "data": {
            "CLIENT_APP_ID": "Leat",
            "CLIENT_APP_VERSION": env!("CARGO_PKG_VERSION"),
            "ACCOUNT_NAME": self.signer.account(),
            "LOGIN_NAME": user,
            "AUTHENTICATOR": "SNOWFLAKE_JWT",
            "TOKEN": self.signer.token(&self.connector, now).await?,
            "CLIENT_ENVIRONMENT": { "APPLICATION": "Leat" },
            "SESSION_PARAMETERS": {},
        }});
        let url = self.url("/session/v1/login-request", &query)?;
        let request = self.connector.client()?.post(url).header(ACCEPT, "application/json");
        let request = request.header(CONTENT_TYPE, "application/json").body(body.to_string());
        let reply = send(request, response::BODY_BYTES_MAX).await?;
        match response::logged_in(&reply, now) {
            StatementReply::Value(token) => {
                Ok(secret_header(format!("Snowflake Token=\"{token}\"").as_bytes())?)
            }
            StatementReply::LoggedOut(error) | StatementReply::Failed(error) => Err(error),
            StatementReply::BadData(failure) => Err(TemporaryError { failure, pause: None }),
            StatementReply::Running(_) => Err(late()),
        }
    }

    /// Returns a URL of the account with a request id, which Snowflake requires to be unique.
    fn url(&self, path: &str, query: &[(&str, &str)]) -> Result<Url, TransferError> {
        let account = self.settings.account_url.trim_end_matches('/');
        let unusable = |error: &dyn ToString| TransferError::Request(error.to_string());
        let mut url = Url::parse(&format!("{account}{path}")).map_err(|error| unusable(&error))?;
        let number = self.requests.fetch_add(1, Ordering::Relaxed);
        let request = format!("{:p} {number} {}", self, self.clock.now().0);
        let id = guid(guid_of(request.as_bytes()));
        url.query_pairs_mut().extend_pairs(query).append_pair("requestId", &id);
        Ok(url)
    }
}

fn authorized(request: RequestBuilder, session: &HeaderValue) -> RequestBuilder {
    request.header(AUTHORIZATION, session).header(ACCEPT, "application/json")
}

fn late() -> TemporaryError {
    TemporaryError::new("Snowflake.RequestTimeout", "The statement has not ended in ten minutes.")
}
