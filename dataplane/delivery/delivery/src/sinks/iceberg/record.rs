//! Records that are converted to rows of a table.

use columnar::{ConversionError, Converter, Refused, RefusedCode};
use iceberg_table::{Schema, TableMetadata};
use model::DeliveryRecord;
use processing::TableOperation;

use crate::destination::Failure;

#[derive(Clone, Debug)]
pub(super) struct RecordChange {
    pub(super) record: DeliveryRecord,
    pub(super) operation: TableOperation,
}

/// Returns a converter that writes files with the columns of this schema.
pub(super) fn converter(
    table: &TableMetadata,
    schema: &Schema,
) -> Result<Converter, ConversionError> {
    Converter::for_table(schema, table.property("write.parquet.compression-codec"))
}

pub(super) fn refusal(refused: &Refused) -> Failure {
    let code = match refused.code {
        RefusedCode::ParseError => "Iceberg.ParseError",
        RefusedCode::MalformedData => "Iceberg.MalformedData",
        RefusedCode::NoColumn => "Iceberg.MissingColumnWithinRecord",
    };
    Failure::new(code, &refused.message)
}
