//! Authentication for search engines.

use connectors::aws::{Identity, Service, UnsignedRequest};
use connectors::http::{Connector, TransferError, secret_header};
use model::UnixMillis;
use reqwest::Url;
use reqwest::header::{AUTHORIZATION, HeaderMap};
use resource_rules::delivery::SearchAuthentication;

pub(super) struct Credentials {
    method: Option<SearchAuthentication>,
    /// Signs requests to AWS.
    identity: Identity,
}

impl Credentials {
    pub(super) fn new(method: Option<SearchAuthentication>) -> Credentials {
        let access_key = match &method {
            Some(SearchAuthentication::Aws { credentials, .. }) => credentials.clone(),
            _ => None,
        };
        Credentials { method, identity: Identity::new(access_key) }
    }

    /// Returns the headers for authentication. Secrets are read for each request.
    pub(super) async fn headers(
        &self,
        connector: &Connector,
        url: &Url,
        body: &[u8],
        now: UnixMillis,
    ) -> Result<HeaderMap, TransferError> {
        let mut authorization = Vec::new();
        match &self.method {
            None => return Ok(HeaderMap::new()),
            Some(SearchAuthentication::Aws { region, is_serverless, .. }) => {
                // The services are Amazon OpenSearch Service, and its serverless collections.
                let name = if *is_serverless { "aoss" } else { "es" };
                let service = Service { name, region };
                let request = UnsignedRequest { method: "POST", url, headers: &[], body };
                return self.identity.sign(connector, &service, request, now).await;
            }
            Some(SearchAuthentication::Basic(user)) => {
                let mut pair = connector.secret(&user.username_ref)?;
                pair.push(b':');
                pair.extend(connector.secret(&user.password_ref)?);
                authorization.extend_from_slice(b"Basic ");
                base64_simd::STANDARD.encode_append(&pair, &mut authorization);
            }
            Some(SearchAuthentication::ApiKey(api_key)) => {
                authorization.extend_from_slice(b"ApiKey ");
                authorization.extend(connector.secret(api_key)?);
            }
        }
        Ok(HeaderMap::from_iter([(AUTHORIZATION, secret_header(&authorization)?)]))
    }
}

#[cfg(test)]
mod tests;
