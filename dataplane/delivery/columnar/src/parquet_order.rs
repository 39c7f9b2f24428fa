//! Keeps the order of statistics that all readers of Parquet know.
//!
//! The library declares newer orders for floating-point and INT96 columns, and has no setting for them. Older readers then
//! ignore the statistics, and Polars 1.41 refuses the whole file.
//!
//! The statistics stay valid in the original order, `TYPE_ORDER`. Its readers ignore a bound that is NaN, and treat both
//! zeros as equal. Our INT96 columns have no bounds.

use parquet::errors::ParquetError;

/// The orders are the last field of a footer. The footer's end mark, its length and `PAR1` follow.
const AFTER_ORDERS_BYTES: usize = 1 + 4 + 4;
/// The variants of the union `ColumnOrder`, in Thrift's compact protocol.
const TYPE_ORDER: [u8; 3] = [0x1c, 0, 0];
const IEEE_754_TOTAL_ORDER: [u8; 3] = [0x2c, 0, 0];
const INT96_TIMESTAMP_ORDER: [u8; 3] = [0x3c, 0, 0];

/// Declares `TYPE_ORDER` for all columns. `file` is a file that the library wrote, or its end.
pub(crate) fn declare_type_order(file: &mut [u8], leaf_count: usize) -> Result<(), ParquetError> {
    let end = file.len().saturating_sub(AFTER_ORDERS_BYTES);
    for order in file[..end].as_rchunks_mut().1.iter_mut().rev().take(leaf_count) {
        if !matches!(*order, TYPE_ORDER | IEEE_754_TOTAL_ORDER | INT96_TIMESTAMP_ORDER) {
            return Err(ParquetError::General("the footer does not end with column orders".into()));
        }
        *order = TYPE_ORDER;
    }
    Ok(())
}
