//! Reads reference tables.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::Duration;

use analytics::Rows;
use bytes::Bytes;
use resources::analytics_app::{ReferenceDataSource, SqlApp};
use tokio::task::block_in_place;

use crate::app::App;
use crate::context::Context;
use crate::settings::Settings;

/// The tables of an application.
pub(crate) struct Tables {
    pub(crate) rows: Vec<Rows>,
    /// A hash of the data.
    pub(crate) hash: u64,
}

/// A table that cannot be read: its name, and the reason.
#[derive(Debug, thiserror::Error)]
#[error("the reference table {0}: {1}")]
pub(crate) struct TableError(String, String);

impl Tables {
    pub(crate) async fn read(
        context: &Context,
        Settings { name, sql, .. }: &Settings,
        app: &App,
    ) -> Result<Tables, TableError> {
        let mut tables = Tables { rows: Vec::new(), hash: 0 };
        for (source, schema) in sql.reference_data_sources.iter().flatten().zip(&app.tables) {
            let data = data(context, source).await?;
            tables.hash = hash_of(&(tables.hash, &data));
            let table = block_in_place(|| schema.read_table(&data));
            let table =
                table.map_err(|error| TableError(source.table_name.clone(), error.to_string()))?;
            for warning in table.warnings {
                tracing::warn!(
                    application = name,
                    "the reference table {}: {warning}",
                    source.table_name
                );
            }
            tables.rows.push(table.rows);
        }
        Ok(tables)
    }

    /// Waits until the data of a table has changed.
    pub(crate) async fn changed(&self, context: &Context, sql: &SqlApp) {
        let sources = || sql.reference_data_sources.iter().flatten();
        let interval = sources().filter_map(|source| source.refresh_interval_seconds).min();
        let Some(seconds) = interval else { return std::future::pending().await };
        loop {
            tokio::time::sleep(Duration::from_secs(seconds.into())).await;
            let mut hash: Result<u64, TableError> = Ok(0);
            for source in sources() {
                let data = data(context, source).await;
                hash = hash.and_then(|hash| Ok(hash_of(&(hash, &data?))));
            }
            match hash {
                Ok(hash) if hash == self.hash => {}
                Ok(_) => return,
                Err(error) => {
                    tracing::warn!("reload failed, keeping the old reference tables: {error}")
                }
            }
        }
    }
}

async fn data(context: &Context, source: &ReferenceDataSource) -> Result<Bytes, TableError> {
    let data = context.tables.read(source).await;
    data.map_err(|error| TableError(source.table_name.clone(), error))
}

pub(crate) fn hash_of(value: &impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}
