//! A server with HTTP that a resource names, such as a webhook or a model server.

use std::time::Duration;

use bytes::Bytes;
use reqwest::header::{AUTHORIZATION, HeaderMap, HeaderName, HeaderValue};
use reqwest::{Method, RequestBuilder};
use resource_rules::delivery::TlsSettings;
use resources::pods::{ClientTls, SecretRef};

use crate::environment::Environment;
use crate::http::{Connector, TransferError, secret_header, send};

pub struct HttpService {
    connector: Connector,
    url: String,
    bearer_token: Option<SecretRef>,
}

/// A response whose status is 2xx.
#[derive(Clone, Debug)]
pub struct HttpReply {
    pub headers: HeaderMap,
    pub body: Vec<u8>,
}

/// A request failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct HttpFailure {
    pub message: String,
    /// True if the same request can succeed later.
    pub is_temporary: bool,
}

impl HttpService {
    /// `url` is the start of all addresses, and `timeout` the limit for a request with its response.
    #[must_use]
    pub fn new(
        environment: &Environment,
        url: &str,
        bearer_token: Option<&SecretRef>,
        tls: Option<&ClientTls>,
        timeout: Duration,
    ) -> HttpService {
        let secrets = std::sync::Arc::clone(&environment.secrets);
        HttpService {
            connector: Connector::new(TlsSettings::from(tls), secrets, timeout),
            url: url.to_owned(),
            bearer_token: bearer_token.cloned(),
        }
    }

    /// Requests a path below the URL.
    ///
    /// # Errors
    /// The server is unreachable, or returned an error.
    pub async fn get(&self, path: &str, bytes_max: usize) -> Result<HttpReply, HttpFailure> {
        self.request(Method::GET, path, &[], Bytes::new(), bytes_max).await
    }

    /// Sends a body to a path below the URL.
    ///
    /// # Errors
    /// The server is unreachable, or returned an error.
    pub async fn post(
        &self,
        path: &str,
        headers: &[(&'static str, String)],
        body: Bytes,
        bytes_max: usize,
    ) -> Result<HttpReply, HttpFailure> {
        self.request(Method::POST, path, headers, body, bytes_max).await
    }

    async fn request(
        &self,
        method: Method,
        path: &str,
        headers: &[(&'static str, String)],
        body: Bytes,
        bytes_max: usize,
    ) -> Result<HttpReply, HttpFailure> {
        let request = self.prepare(method, path, headers).map_err(|error| failure(&error))?;
        let reply = send(request.body(body), bytes_max).await.map_err(|error| failure(&error))?;
        let is_temporary = matches!(reply.status, 408 | 425 | 429 | 500..=599);
        match reply.status {
            200..=299 if reply.is_cut => Err(HttpFailure {
                message: format!("the response has more than {bytes_max} bytes"),
                is_temporary: false,
            }),
            200..=299 => Ok(HttpReply { headers: reply.headers, body: reply.body }),
            _ => Err(HttpFailure { message: reply.text(), is_temporary }),
        }
    }

    fn prepare(
        &self,
        method: Method,
        path: &str,
        headers: &[(&'static str, String)],
    ) -> Result<RequestBuilder, TransferError> {
        let url = match path {
            "" => self.url.clone(),
            path => format!("{}/{path}", self.url.trim_end_matches('/')),
        };
        let mut request = self.connector.client()?.request(method, url);
        for (name, value) in headers {
            let value = HeaderValue::from_str(value);
            let value = value.map_err(|error| TransferError::Request(error.to_string()))?;
            request = request.header(HeaderName::from_static(name), value);
        }
        if let Some(token) = &self.bearer_token {
            let mut value = b"Bearer ".to_vec();
            value.extend(self.connector.secret(token)?);
            request = request.header(AUTHORIZATION, secret_header(&value)?);
        }
        Ok(request)
    }
}

fn failure(error: &TransferError) -> HttpFailure {
    let is_temporary = !matches!(error, TransferError::Request(_));
    HttpFailure { message: error.to_string(), is_temporary }
}
