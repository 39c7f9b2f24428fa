//! Requests to Snowpipe Streaming.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use connectors::Secrets;
use connectors::http::{Connector, Reply, TransferError, secret_header, send};
use model::{Clock, UnixMillis};
use reqwest::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, HeaderValue};
use reqwest::{Method, RequestBuilder, Url};
use resource_rules::delivery::{SnowflakeSettings, TlsSettings};
use serde_json::json;
use tokio::sync::Mutex;

use super::progress::Progress;
use super::response::{self, ChannelStatus, OpenedChannel};
use crate::sinks::position::RecordPosition;
use crate::sinks::snowflake::error::TemporaryError;
use crate::sinks::snowflake::key::Signer;

/// Long enough for a few megabytes over a slow connection.
const TIMEOUT: Duration = Duration::from_secs(120);
/// Shorter than an hour, after which Snowflake ends a session.
const SESSION_MAX: Duration = Duration::from_secs(2_700);

/// Sends requests for the pipe of one table.
pub(super) struct Client {
    settings: Arc<SnowflakeSettings>,
    /// The name of the pipe that Snowflake creates for each table.
    pipe: String,
    connector: Connector,
    signer: Signer,
    clock: Arc<dyn Clock>,
    session: Mutex<Option<Session>>,
}

/// The host that accepts rows, and a token for it.
#[derive(Clone)]
struct Session {
    url: Url,
    authorization: HeaderValue,
    since: UnixMillis,
    /// True when the session was created for the current request, so that a newer one would not help.
    is_new: bool,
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
            pipe: format!("{}-STREAMING", settings.table),
            settings,
        }
    }

    /// Opens a channel, and closes it for the process that had it open.
    pub(super) async fn open(&self, channel: &str) -> Result<OpenedChannel, TemporaryError> {
        let path = [&self.pipe_path()[..], &[&self.pipe, "channels", channel]].concat();
        let reply = self.call(Method::PUT, &path, &[], |request| {
            request.header(CONTENT_TYPE, "application/json").body("{}")
        });
        response::opened(&reply.await?, self.clock.now())
    }

    /// Sends rows. `start` is the position of the first row, and `progress` becomes the offset token.
    pub(super) async fn append(
        &self,
        channel: &str,
        continuation: &str,
        (start, progress): (RecordPosition, &Progress),
        rows: Bytes,
    ) -> Result<Reply, TemporaryError> {
        let (start, end) = (start.to_string(), progress.to_string());
        let tokens = [
            ("continuationToken", continuation),
            ("startOffsetToken", &start),
            ("endOffsetToken", &end),
        ];
        let channel = [&self.pipe, "channels", channel, "rows"];
        let path = [&["data"], &self.pipe_path()[..], &channel].concat();
        self.call(Method::POST, &path, &tokens, |request| {
            request.header(CONTENT_TYPE, "application/x-ndjson").body(rows.clone())
        })
        .await
    }

    /// Returns the status of a channel; `None` when the channel does not exist.
    pub(super) async fn status(
        &self,
        channel: &str,
    ) -> Result<Option<ChannelStatus>, TemporaryError> {
        let action = format!("{}:bulk-channel-status", self.pipe);
        let path = [&self.pipe_path()[..], &[&action]].concat();
        let body = json!({ "channel_names": [channel] }).to_string();
        let reply = self.call(Method::POST, &path, &[], |request| {
            request.header(CONTENT_TYPE, "application/json").body(body.clone())
        });
        response::status(&reply.await?, channel, self.clock.now())
    }

    fn pipe_path(&self) -> [&str; 5] {
        ["databases", &self.settings.database, "schemas", &self.settings.schema, "pipes"]
    }

    /// Sends a request, and repeats it with a new token if the current one has expired.
    async fn call(
        &self,
        method: Method,
        path: &[&str],
        query: &[(&str, &str)],
        finish: impl Fn(RequestBuilder) -> RequestBuilder,
    ) -> Result<Reply, TemporaryError> {
        let mut stale = None;
        loop {
            let session = self.session(stale.take()).await?;
            let mut url = session.url.clone();
            if let Ok(mut segments) = url.path_segments_mut() {
                segments.clear().extend(["v2", "streaming"]).extend(path);
            }
            if !query.is_empty() {
                url.query_pairs_mut().extend_pairs(query);
            }
            let request = self.connector.client()?.request(method.clone(), url);
            let request = request.header(AUTHORIZATION, &session.authorization);
            let request = request.header(ACCEPT, "application/json");
            let reply = send(finish(request), response::BODY_BYTES_MAX).await?;
            if reply.status != 401 || session.is_new {
                return Ok(reply);
            }
            stale = Some(session);
        }
    }

    /// Returns the current session, or a new one if `stale` is the current one.
    async fn session(&self, stale: Option<Session>) -> Result<Session, TemporaryError> {
        let mut cached = self.session.lock().await;
        let now = self.clock.now();
        let is_good = |cached: &Session| {
            let is_stale =
                stale.as_ref().is_some_and(|it| it.authorization == cached.authorization);
            !is_stale && now.since(cached.since) < SESSION_MAX
        };
        if let Some(cached) = cached.as_ref().filter(|cached| is_good(cached)) {
            return Ok(cached.clone());
        }
        let new = self.log_in(now).await?;
        *cached = Some(Session { is_new: false, ..new.clone() });
        Ok(new)
    }

    /// Requests the host that accepts rows, and a token that is only valid there.
    async fn log_in(&self, now: UnixMillis) -> Result<Session, TemporaryError> {
        let mut url = self.settings.account_url.parse::<Url>().map_err(unusable)?;
        let token = format!("Bearer {}", self.signer.token(&self.connector, now).await?);
        let token = secret_header(token.as_bytes())?;
        let with_token = |request: RequestBuilder| {
            let request = request.header(AUTHORIZATION, &token);
            request.header("X-Snowflake-Authorization-Token-Type", "KEYPAIR_JWT")
        };
        let client = self.connector.client()?;
        url.set_path("/v2/streaming/hostname");
        let reply = send(with_token(client.get(url.clone())), response::BODY_BYTES_MAX).await?;
        // Host names with an underscore do not work. Snowflake also accepts them with a hyphen.
        let host = response::text(&reply, "hostname", now)?.replace('_', "-");
        let rows_url = format!("{}://{host}", url.scheme()).parse::<Url>().map_err(unusable)?;
        let scope = match &self.settings.role {
            None => host,
            Some(role) => format!("{host} session:role:{role}"),
        };
        url.set_path("/oauth/token");
        let form =
            [("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer"), ("scope", &scope)];
        let reply =
            send(with_token(client.post(url)).form(&form), response::BODY_BYTES_MAX).await?;
        let token = format!("Bearer {}", response::text(&reply, "token", now)?);
        let authorization = secret_header(token.as_bytes())?;
        Ok(Session { url: rows_url, authorization, since: now, is_new: true })
    }
}

fn unusable(error: impl ToString) -> TransferError {
    TransferError::Request(error.to_string())
}
