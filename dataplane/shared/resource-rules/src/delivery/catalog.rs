//! Catalogs with the schemas of tables.

use resources::delivery_stream::{CatalogSigning, GlueCatalog, IcebergCatalog, RestCatalog};
use resources::pods::SecretRef;

use super::bucket::TlsSettings;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum IcebergCatalogSettings {
    Rest(RestCatalogSettings),
    Glue {
        glue: GlueCatalog,
        /// If `None`: the endpoint in the environment, or AWS's.
        endpoint: Option<String>,
    },
}

/// A server with Iceberg's REST protocol.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RestCatalogSettings {
    pub uri: String,
    /// If `None`: the catalog's default.
    pub warehouse: Option<String>,
    /// A bearer token, or `CLIENT_ID:CLIENT_SECRET` for OAuth 2.
    pub credential: Option<SecretRef>,
    /// The URL that issues tokens. If `None`: the catalog's own.
    pub oauth2_server_uri: Option<String>,
    /// The scope of tokens. If empty, requests for tokens have none.
    pub scope: String,
    /// Signs requests with AWS's Signature Version 4.
    pub signing: Option<CatalogSigning>,
    pub tls: TlsSettings,
}

impl IcebergCatalogSettings {
    pub(super) fn of(catalog: &IcebergCatalog) -> Option<IcebergCatalogSettings> {
        match (&catalog.rest, &catalog.glue) {
            (Some(rest), None) => Some(IcebergCatalogSettings::Rest(rest.into())),
            (None, Some(glue)) => {
                Some(IcebergCatalogSettings::Glue { glue: glue.clone(), endpoint: None })
            }
            _ => None,
        }
    }
}

impl From<&RestCatalog> for RestCatalogSettings {
    fn from(rest: &RestCatalog) -> RestCatalogSettings {
        RestCatalogSettings {
            uri: rest.uri.clone(),
            warehouse: rest.warehouse.clone(),
            credential: rest.credential_ref.clone(),
            oauth2_server_uri: rest.oauth2_server_uri.clone(),
            scope: rest.scope.clone().unwrap_or_else(|| "catalog".to_owned()),
            signing: rest.signing.clone(),
            tls: rest.tls.as_ref().into(),
        }
    }
}
