//! The settings that all destinations with one address have in common.

use resources::pods::SecretRef;

use super::bucket::TlsSettings;
use super::destination::{DestinationSettings, RedshiftDatabase, SearchAuthentication};

pub struct DestinationServer<'a> {
    /// A URL of HTTP, or of JDBC.
    pub url: &'a str,
    pub tls: Option<&'a mut TlsSettings>,
    /// The secrets that authenticate Leat to the server.
    pub secrets: Vec<&'a mut SecretRef>,
}

impl DestinationSettings {
    /// `None` for buckets, catalogs, streams, functions and the Redshift Data API.
    pub fn server(&mut self) -> Option<DestinationServer<'_>> {
        let (url, tls, secrets) = match self {
            DestinationSettings::HttpEndpoint(it) => {
                (&it.url, Some(&mut it.tls), Vec::from_iter(&mut it.access_key))
            }
            DestinationSettings::Splunk(it) => {
                (&it.endpoint, Some(&mut it.tls), vec![&mut it.token])
            }
            DestinationSettings::Snowflake(it) => {
                let optional = it.user_secret.iter_mut().chain(&mut it.key_passphrase);
                (&it.account_url, None, optional.chain([&mut it.private_key]).collect())
            }
            DestinationSettings::Search(it) => {
                let secrets = match &mut it.authentication {
                    Some(SearchAuthentication::Basic(user)) => {
                        vec![&mut user.username_ref, &mut user.password_ref]
                    }
                    Some(SearchAuthentication::ApiKey(key)) => vec![key],
                    Some(SearchAuthentication::Aws { credentials: Some(key), .. }) => {
                        vec![&mut key.access_key_id_ref, &mut key.secret_access_key_ref]
                    }
                    Some(SearchAuthentication::Aws { credentials: None, .. }) | None => Vec::new(),
                };
                (&it.endpoint, Some(&mut it.tls), secrets)
            }
            DestinationSettings::Redshift(it) => {
                let RedshiftDatabase::Connection { jdbc_url, user, tls } = &mut it.database else {
                    return None;
                };
                (&*jdbc_url, tls.as_mut(), vec![&mut user.username_ref, &mut user.password_ref])
            }
            DestinationSettings::ObjectStore(_)
            | DestinationSettings::Iceberg(_)
            | DestinationSettings::Stream(_)
            | DestinationSettings::Function(_)
            | DestinationSettings::Kafka => return None,
        };
        Some(DestinationServer { url, tls, secrets })
    }
}
