//! The `snowflake` destination: rows in a table, written by Snowpipe Streaming or by INSERT statements.
//!
//! ```text
//!  key         a token that authenticates requests
//!  row         a record as a row
//!  streaming   rows in channels, one for each shard, with the position of the last committed record
//!  sql         rows in statements, each of which succeeds or fails as a whole
//! ```
//!
//! Streaming stores a record exactly once, also if it is sent again after a crash. Statements store a record at
//! least once, because the result is unknown when a response is lost.

mod error;
mod key;
mod row;
mod sql;
mod streaming;

use std::pin::Pin;
use std::sync::Arc;

use connectors::Secrets;
use delivery_core::objects::{ErrorOutputType, Refusal, RefusedRecord};
use model::{Clock, DeliveryRecord};
use resource_rules::delivery::{SnowflakeLoading, SnowflakeSettings};

use self::row::Rows;
use self::sql::Sql;
use self::streaming::Streaming;
use crate::destination::{Batch, BatchOutcome, Failure, Sink, StreamIdentity};

pub(super) struct SnowflakeSink(Method);

enum Method {
    Streaming(Streaming),
    Sql(Sql),
}

impl SnowflakeSink {
    #[must_use]
    pub(super) fn new(
        settings: SnowflakeSettings,
        identity: StreamIdentity,
        secrets: Arc<dyn Secrets>,
        clock: Arc<dyn Clock>,
    ) -> SnowflakeSink {
        let rows = Rows::new(settings.row.clone(), identity);
        let settings = Arc::new(settings);
        SnowflakeSink(match settings.loading {
            SnowflakeLoading::SnowpipeStreaming => {
                Method::Streaming(Streaming::new(settings, rows, secrets, clock))
            }
            SnowflakeLoading::Insert { .. } => {
                Method::Sql(Sql::new(settings, rows, secrets, clock))
            }
        })
    }
}

impl Sink for SnowflakeSink {
    fn deliver<'a>(
        &'a self,
        batch: &'a Batch,
    ) -> Pin<Box<dyn Future<Output = BatchOutcome> + Send + 'a>> {
        match &self.0 {
            Method::Streaming(streaming) => Box::pin(streaming.attempt(batch)),
            Method::Sql(sql) => Box::pin(sql.attempt(batch)),
        }
    }

    fn error_output_type(&self) -> ErrorOutputType {
        ErrorOutputType::SnowflakeFailed
    }

    fn document(&self, _: &DeliveryRecord, _: &Failure, about: RefusedRecord<'_>) -> Vec<u8> {
        RefusedRecord { refusal: Refusal::Snowflake, ..about }.line()
    }
}
