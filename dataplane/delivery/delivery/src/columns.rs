//! The columns that records are converted to. They come from the resource, or from a table's catalog.
//!
//! No record is read before the columns are known. If they can change, a new window looks them up again when
//! they are older than three minutes, so all objects of a window have the same columns. If the look-up fails, or
//! the table has a column that cannot be written, the earlier columns stay in use.

#[cfg(test)]
mod tests;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use columnar::{ConversionError, Converter};
use connectors::aws::json::CallError;
use connectors::text::one_line;
use connectors::{Backoff, Environment};
use conversion_settings::ConversionSettings;
use delivery_core::objects::CatalogTable;
use iceberg_table::TableError;
use model::StreamName;
use resource_rules::delivery::{FormatConversionSettings, SchemaSettings};
use tokio::time::{Instant, timeout};

use crate::catalogs::glue::GlueCatalog;
use crate::catalogs::iceberg::{CatalogError, IcebergCatalog, InvalidRegion};
use crate::destination::TableName;
use crate::setup_error::SetupError;

/// The age at which a new window looks up the columns again, and the pause after a failed look-up.
const AGE_MAX: Duration = Duration::from_secs(180);
const LOOK_UP_MAX: Duration = Duration::from_secs(20);

pub(crate) enum Columns {
    Configured(Arc<ColumnConverter>),
    InCatalog(Box<CatalogColumns>),
}

/// Converts records to the columns of one version of a table.
pub(crate) struct ColumnConverter {
    pub(crate) converter: Converter,
    /// `None` for catalogs without versions.
    table_version: Option<String>,
}

/// Columns that are looked up in a table's catalog.
pub(crate) struct CatalogColumns {
    schema: SchemaSettings,
    conversion: ConversionSettings,
    catalog: TableCatalog,
    /// Used in logs.
    delivery_stream: StreamName,
    random: fn() -> f64,
    latest: Mutex<Option<Arc<ColumnConverter>>>,
    /// Locked during a look-up.
    schedule: tokio::sync::Mutex<Schedule>,
}

enum TableCatalog {
    Glue(Box<GlueCatalog>),
    Iceberg(Box<IcebergCatalog>, TableName),
}

#[derive(Default)]
struct Schedule {
    next: Option<Instant>,
    failure: Option<LookUpFailure>,
}

/// Why the columns are unknown, and when the next attempt is due.
#[derive(Clone)]
pub(crate) struct LookUpFailure {
    pub(crate) attempts: u32,
    pub(crate) next: Instant,
    pub(crate) message: String,
}

/// A look-up failed. A later attempt may succeed, because tables can be repaired in their catalog.
#[derive(Debug, thiserror::Error)]
enum LookUpError {
    #[error("request to AWS Glue failed")]
    Glue(#[from] CallError),
    #[error(transparent)]
    Catalog(#[from] CatalogError),
    #[error("cannot convert records to the table's columns")]
    Table(#[from] TableError),
    #[error("cannot convert records to the table's columns")]
    Conversion(#[from] ConversionError),
    #[error("no response from the catalog within {} seconds", LOOK_UP_MAX.as_secs())]
    Late,
}

impl Columns {
    pub(crate) fn new(
        settings: &FormatConversionSettings,
        delivery_stream: &StreamName,
        environment: &Environment,
    ) -> Result<Columns, SetupError> {
        let FormatConversionSettings { conversion, schema } = settings;
        let Environment { secrets, clock, .. } = environment;
        let (secrets, clock) = (Arc::clone(secrets), Arc::clone(clock));
        let catalog = match schema {
            SchemaSettings::Columns(columns) => {
                let converter = Converter::new(conversion, columns)?;
                let converter = ColumnConverter { converter, table_version: None };
                return Ok(Columns::Configured(Arc::new(converter)));
            }
            SchemaSettings::Glue(glue) => {
                TableCatalog::Glue(Box::new(GlueCatalog::new(glue, secrets, clock)?))
            }
            SchemaSettings::Iceberg { catalog, database, table } => {
                // No access to the table's files is needed, because only the columns are read.
                let catalog = IcebergCatalog::new(catalog, false, secrets, clock);
                let catalog = catalog.map_err(|InvalidRegion| SetupError::Wrong {
                    field: "spec.formatConversion.schema.iceberg.catalog.glue.region",
                    what: "is not a region",
                })?;
                let (database, table) = (database.clone(), table.clone());
                TableCatalog::Iceberg(Box::new(catalog), TableName { database, table })
            }
        };
        Converter::check(conversion)?;
        Ok(Columns::InCatalog(Box::new(CatalogColumns {
            schema: schema.clone(),
            conversion: conversion.clone(),
            catalog,
            delivery_stream: delivery_stream.clone(),
            random: environment.random,
            latest: Mutex::default(),
            schedule: Default::default(),
        })))
    }

    /// Returns the converter for a new window.
    ///
    /// # Errors
    /// The catalog has never returned usable columns. Call again at the failure's time `next`.
    ///
    /// # Cancel safety
    /// Dropping the future cancels the look-up.
    pub(crate) async fn converter(&self) -> Result<Arc<ColumnConverter>, LookUpFailure> {
        match self {
            Columns::Configured(converter) => Ok(Arc::clone(converter)),
            Columns::InCatalog(columns) => columns.converter().await,
        }
    }

    /// The table that the columns come from, for documents about refused records.
    pub(crate) fn table<'a>(&'a self, of: &'a ColumnConverter) -> Option<CatalogTable<'a>> {
        let Columns::InCatalog(columns) = self else { return None };
        let table = CatalogTable::of(&columns.schema)?;
        let version_id = of.table_version.as_deref().or(table.version_id);
        Some(CatalogTable { version_id, ..table })
    }
}

impl CatalogColumns {
    async fn converter(&self) -> Result<Arc<ColumnConverter>, LookUpFailure> {
        let mut schedule = match self.latest() {
            None => self.schedule.lock().await,
            Some(converter) => match self.schedule.try_lock() {
                Ok(schedule) => schedule,
                // Another window is looking up the columns. Use the earlier ones until it has finished.
                Err(_) => return Ok(converter),
            },
        };
        // Another window may have looked up the columns while this one waited for the lock.
        let latest = self.latest();
        let is_due = schedule.next.is_none_or(|next| next <= Instant::now());
        match (latest, &schedule.failure) {
            (Some(converter), _) if !is_due || self.is_fixed() => return Ok(converter),
            (None, Some(failure)) if !is_due => return Err(failure.clone()),
            _ => {}
        }
        let looked_up = timeout(LOOK_UP_MAX, self.look_up()).await;
        match looked_up.unwrap_or(Err(LookUpError::Late)) {
            Ok(converter) => {
                *schedule = Schedule { next: Some(Instant::now() + AGE_MAX), failure: None };
                Ok(self.replace(converter))
            }
            Err(error) => self.handle_failure(&error, &mut schedule),
        }
    }

    fn replace(&self, converter: ColumnConverter) -> Arc<ColumnConverter> {
        let new = Arc::new(converter);
        let old = self.lock().replace(Arc::clone(&new));
        if old.is_some_and(|old| old.converter.schema() != new.converter.schema()) {
            let stream = &self.delivery_stream;
            tracing::info!(delivery_stream = %stream, "table columns changed, new objects use the new columns");
        }
        new
    }

    /// Keeps the earlier columns after a failed look-up. Without earlier columns, the next attempt follows after
    /// a short pause.
    fn handle_failure(
        &self,
        error: &LookUpError,
        schedule: &mut Schedule,
    ) -> Result<Arc<ColumnConverter>, LookUpFailure> {
        let message = format!("{}: {}", self.field(), one_line(error));
        if let Some(converter) = self.latest() {
            let stream = &self.delivery_stream;
            tracing::warn!(delivery_stream = %stream, "column lookup failed, keeping the earlier columns: {message}");
            schedule.next = Some(Instant::now() + AGE_MAX);
            return Ok(converter);
        }
        let attempts = schedule.failure.as_ref().map_or(0, |failure| failure.attempts);
        let pause = Backoff::endless().next(attempts, Duration::ZERO, (self.random)());
        let next = Instant::now() + pause.unwrap_or_default();
        let failure = LookUpFailure { attempts: attempts + 1, next, message };
        *schedule = Schedule { next: Some(next), failure: Some(failure.clone()) };
        Err(failure)
    }

    async fn look_up(&self) -> Result<ColumnConverter, LookUpError> {
        match &self.catalog {
            TableCatalog::Glue(glue) => {
                let (columns, table_version) = glue.columns().await?;
                let converter = Converter::new(&self.conversion, &columns)?;
                Ok(ColumnConverter { converter, table_version })
            }
            TableCatalog::Iceberg(catalog, table) => {
                let described = catalog.load(table).await?.metadata.described()?;
                let converter = Converter::as_described(&self.conversion, &described)?;
                Ok(ColumnConverter { converter, table_version: None })
            }
        }
    }

    fn latest(&self) -> Option<Arc<ColumnConverter>> {
        self.lock().clone()
    }

    fn lock(&self) -> MutexGuard<'_, Option<Arc<ColumnConverter>>> {
        self.latest.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// True when the configuration names one version of the table.
    fn is_fixed(&self) -> bool {
        match &self.catalog {
            TableCatalog::Glue(glue) => glue.is_fixed(),
            TableCatalog::Iceberg(..) => false,
        }
    }

    fn field(&self) -> &'static str {
        match &self.catalog {
            TableCatalog::Glue(_) => "spec.formatConversion.schema.glue",
            TableCatalog::Iceberg(..) => "spec.formatConversion.schema.iceberg",
        }
    }
}
