//! The client of an AWS Glue Data Catalog, or of a compatible one.

use std::sync::Arc;

use connectors::Secrets;
use connectors::aws::json::{AddressError, Api, ApiAddress, CallError, JsonApi};
use conversion_settings::ColumnSettings;
use model::Clock;
use resource_rules::delivery::{GlueTableSettings, TlsSettings};
use serde::{Deserialize, Serialize};

use crate::setup_error::SetupError;

const API: Api = Api {
    name: "glue",
    target: "AWSGlue",
    endpoint_variable: "AWS_ENDPOINT_URL_GLUE",
    // Enough for a thousand columns with long types and comments.
    response_bytes_max: 8 << 20,
};
/// A version id that always names the current version.
const LATEST: &str = "LATEST";

pub(crate) struct GlueCatalog {
    settings: GlueTableSettings,
    api: JsonApi,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct GetTable<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    catalog_id: Option<&'a str>,
    database_name: &'a str,
    name: &'a str,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct GetTableVersion<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    catalog_id: Option<&'a str>,
    database_name: &'a str,
    table_name: &'a str,
    version_id: &'a str,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct GotTableVersion {
    table_version: GotTable,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct GotTable {
    table: Table,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Table {
    version_id: Option<String>,
    storage_descriptor: Option<StorageDescriptor>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct StorageDescriptor {
    #[serde(default)]
    columns: Vec<GlueColumn>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct GlueColumn {
    name: String,
    #[serde(rename = "Type", default)]
    type_: String,
}

impl GlueCatalog {
    pub(crate) fn new(
        settings: &GlueTableSettings,
        secrets: Arc<dyn Secrets>,
        clock: Arc<dyn Clock>,
    ) -> Result<GlueCatalog, SetupError> {
        let address = ApiAddress {
            region: &settings.region,
            endpoint: settings.endpoint.as_deref(),
            credentials: settings.credentials.as_ref(),
            tls: &TlsSettings::default(),
        };
        let api = JsonApi::new(&API, &address, secrets, clock).map_err(|error| match error {
            AddressError::Region => SetupError::Wrong {
                field: "spec.formatConversion.schema.glue.region",
                what: "is not a region",
            },
            AddressError::Endpoint => SetupError::Wrong {
                field: "spec.formatConversion.schema.glue.endpoint",
                what: "is not a valid address",
            },
        })?;
        Ok(GlueCatalog { settings: settings.clone(), api })
    }

    /// True when the configuration names one version of the table.
    pub(crate) fn is_fixed(&self) -> bool {
        self.version().is_some()
    }

    pub(crate) async fn columns(&self) -> Result<(Vec<ColumnSettings>, Option<String>), CallError> {
        let GlueTableSettings { database, table, catalog_id, .. } = &self.settings;
        let (catalog_id, database_name) = (catalog_id.as_deref(), database.as_str());
        let got: GotTable = match self.version() {
            None => {
                let request = GetTable { catalog_id, database_name, name: table };
                self.api.call("GetTable", &request).await?
            }
            Some(version_id) => {
                let request =
                    GetTableVersion { catalog_id, database_name, table_name: table, version_id };
                let got: GotTableVersion = self.api.call("GetTableVersion", &request).await?;
                got.table_version
            }
        };
        let Table { version_id, storage_descriptor } = got.table;
        let version = self.version().map(str::to_owned).or(version_id);
        let columns = storage_descriptor.map(|of| of.columns).unwrap_or_default();
        let column = |GlueColumn { name, type_ }| ColumnSettings { name, hive_type: type_ };
        Ok((columns.into_iter().map(column).collect(), version))
    }

    fn version(&self) -> Option<&str> {
        Some(self.settings.version_id.as_str()).filter(|version| *version != LATEST)
    }
}
