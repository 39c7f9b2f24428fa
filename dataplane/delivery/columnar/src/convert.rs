//! Converts records to files.

use std::sync::Arc;

use arrow_array::{RecordBatch, RecordBatchOptions};
use arrow_schema::Schema;
use bytes::Bytes;
use conversion_settings::{ColumnSettings, ConversionSettings, FileFormat, ParquetTimestamps};
use iceberg_table::{ColumnMetrics, Value};
use json_scanner::Scanner;

use crate::column::fields::{Fault, Fields, ReadContext, VALUES_MAX};
use crate::dialect::Dialect;
use crate::error::{ConversionError, FileError, Refused, RefusedCode};
use crate::orc_file::{OrcFile, OrcSettings};
use crate::parquet_file::{LARGE_BATCH_ROWS, ParquetFile, ParquetSettings};
use crate::parquet_int96;
use crate::schema::FileSchema;

/// The largest record. AWS accepts records of 1 MiB, and a function's result for a record has at most 6 MB.
pub const RECORD_BYTES_MAX: usize = 16 * 1024 * 1024;

/// The number of rows, and their size in memory, at which a batch is written to the file.
const BATCH_ROWS: usize = 1024;
const BATCH_BYTES: usize = 8 * 1024 * 1024;
/// From this number of rows on, a file has large batches. With many partitions, they would take too much memory in small files.
const LARGE_FILE_ROWS: u64 = 16 * 1024;
/// The estimated memory for a value in addition to its text. The largest values of fixed size are decimals.
const VALUE_BYTES: usize = 16;

/// Creates files with the configured columns and format. Clones are cheap.
#[derive(Clone, Debug)]
pub struct Converter {
    plan: Arc<Plan>,
}

#[derive(Debug)]
struct Plan {
    dialect: Dialect,
    schema: FileSchema,
    output: Output,
    /// True when a record is exactly one row.
    is_table: bool,
}

#[derive(Debug)]
enum Output {
    Parquet(Box<ParquetSettings>),
    Orc(OrcSettings),
}

impl Converter {
    /// Uses the columns in `columns`, with Hive's types, wherever they are described.
    ///
    /// # Errors
    /// A column or a setting is invalid.
    pub fn new(
        settings: &ConversionSettings,
        columns: &[ColumnSettings],
    ) -> Result<Converter, ConversionError> {
        Converter::with_schema(settings, |dialect| FileSchema::new(columns, dialect))
    }

    /// Uses the columns that an Iceberg table describes. Types that Hive lacks are replaced: times of day and
    /// UUIDs become strings, and `timestamptz` becomes a timestamp in UTC.
    ///
    /// # Errors
    /// A column or a setting is invalid.
    pub fn as_described(
        settings: &ConversionSettings,
        table: &iceberg_table::Schema,
    ) -> Result<Converter, ConversionError> {
        Converter::with_schema(settings, |dialect| FileSchema::as_described(table, dialect))
    }

    /// Checks the settings of a conversion whose columns are not known yet.
    ///
    /// # Errors
    /// A setting is invalid.
    pub fn check(settings: &ConversionSettings) -> Result<(), ConversionError> {
        let any = ColumnSettings { name: "a".to_owned(), hive_type: "string".to_owned() };
        Converter::new(settings, &[any]).map(drop)
    }

    fn with_schema(
        settings: &ConversionSettings,
        schema: impl FnOnce(&Dialect) -> Result<FileSchema, ConversionError>,
    ) -> Result<Converter, ConversionError> {
        let dialect = Dialect::new(&settings.input)?;
        let mut schema = schema(&dialect)?;
        let output = match &settings.output {
            FileFormat::Parquet(parquet) => {
                if parquet.timestamps == ParquetTimestamps::Int96 {
                    schema.arrow = Arc::new(parquet_int96::with_byte_arrays(&schema.arrow));
                }
                Output::Parquet(Box::new(ParquetSettings::new(parquet, &schema.arrow)?))
            }
            FileFormat::Orc(orc) => Output::Orc(OrcSettings::new(orc)?),
        };
        Ok(Converter { plan: Arc::new(Plan { dialect, schema, output, is_table: false }) })
    }

    /// Writes Parquet files for an Iceberg table. Each record is one row. `compression` is the value of the
    /// table's property for the codec.
    ///
    /// # Errors
    /// A column or the compression is not supported.
    pub fn for_table(
        table: &iceberg_table::Schema,
        compression: Option<&str>,
    ) -> Result<Converter, ConversionError> {
        let dialect = Dialect::table();
        let schema = FileSchema::of_table(table, &dialect)?;
        let output = Output::Parquet(Box::new(ParquetSettings::of_table(compression)?));
        Ok(Converter { plan: Arc::new(Plan { dialect, schema, output, is_table: true }) })
    }

    /// Returns a probe, which checks records and reads some of their values.
    #[must_use]
    pub fn probe(&self) -> Probe {
        Probe { rows: Rows::new(&self.plan) }
    }

    /// The schema of the files.
    #[must_use]
    pub fn schema(&self) -> &Arc<Schema> {
        &self.plan.schema.arrow
    }

    /// The extension of the files' names.
    #[must_use]
    pub fn extension(&self) -> &'static str {
        match self.plan.output {
            Output::Parquet(_) => ".parquet",
            Output::Orc(_) => ".orc",
        }
    }

    /// Begins a file without rows.
    ///
    /// # Errors
    /// The file's writer failed. The records are not the cause.
    pub fn begin(&self) -> Result<File, FileError> {
        let plan = self.plan.clone();
        let rows = Rows::new(&plan);
        let sink = match &plan.output {
            Output::Parquet(settings) => {
                let schema = plan.schema.arrow.clone();
                Sink::Parquet(Box::new(ParquetFile::new(schema, rows.width, settings)?))
            }
            Output::Orc(settings) => {
                Sink::Orc(Box::new(OrcFile::new(&plan.schema.columns, settings.clone())))
            }
        };
        Ok(File {
            rows,
            plan,
            sink,
            batch_bytes: 0,
            written_rows: 0,
            pushed_records: 0,
            source_bytes: 0,
            failed: None,
        })
    }
}

/// Rows that are read, column by column.
struct Rows {
    plan: Arc<Plan>,
    fields: Fields,
    scratch: String,
    count: usize,
    /// The number of plain values in one row.
    width: usize,
}

impl Rows {
    fn new(plan: &Arc<Plan>) -> Rows {
        let (columns, arrow) = (&plan.schema.columns, plan.schema.arrow.fields());
        let mut fields = Fields::new(columns, arrow, &plan.dialect);
        fields.needs_member = plan.is_table;
        let width = fields.columns.iter().map(|column| column.width).sum();
        Rows { plan: Arc::clone(plan), fields, scratch: String::new(), count: 0, width }
    }

    /// Reads a record's objects as rows, and returns the number of their values. If one object does not fit, no
    /// row is added.
    fn read(&mut self, record: &[u8]) -> Result<usize, Fault> {
        let count = self.count;
        let read = self.read_objects(record);
        if read.is_err() {
            self.truncate(count);
        }
        read
    }

    fn truncate(&mut self, count: usize) {
        self.count = count;
        self.fields.columns.iter_mut().for_each(|column| column.truncate(count));
    }

    fn read_objects(&mut self, record: &[u8]) -> Result<usize, Fault> {
        if RECORD_BYTES_MAX < record.len() {
            return Err(Fault::value(format!("larger than {RECORD_BYTES_MAX} bytes")));
        }
        // Only the slower check finds the position of an error.
        let text = simdutf8::basic::from_utf8(record).or_else(|_| str::from_utf8(record));
        let text = text.map_err(|error| Fault::not_utf8(&error))?;
        let mut json = Scanner::new(text);
        json.skip_byte_order_mark();
        let mut context = ReadContext {
            dialect: &self.plan.dialect,
            scratch: &mut self.scratch,
            values_left: VALUES_MAX,
        };
        loop {
            if json.peek() != Some(b'{') {
                return Err(json.error("expected {").into());
            }
            context.take_values(self.width)?;
            self.fields.read(&mut json, &mut context, self.count)?;
            self.count += 1;
            if json.peek().is_none() {
                return Ok(VALUES_MAX - context.values_left);
            }
            if self.plan.is_table {
                return Err(json.error("expected the end: a row is one object").into());
            }
        }
    }
}

/// Reads records without storing them.
pub struct Probe {
    rows: Rows,
}

impl Probe {
    /// Returns the values of the fields at these paths through structs.
    ///
    /// # Errors
    /// The record does not fit.
    pub fn read(
        &mut self,
        record: &[u8],
        paths: &[Vec<usize>],
    ) -> Result<Vec<Option<Value>>, Refused> {
        self.rows.read(record).map_err(|fault| refused(0, fault))?;
        let columns = &self.rows.fields.columns;
        let value = |path: &Vec<usize>| {
            let (first, rest) = path.split_first()?;
            columns.get(*first)?.value(0, rest)
        };
        let values = paths.iter().map(value).collect();
        self.rows.truncate(0);
        Ok(values)
    }
}

/// A file that is being written, in memory.
///
/// The memory contains the file's bytes so far, the pages of the unfinished row group, and a batch of rows:
/// together about the size of the file, which [`memory_bytes`](File::memory_bytes) returns. The file grows with
/// each record, and its owner finishes it when it is large enough.
pub struct File {
    plan: Arc<Plan>,
    /// Rows that are not written to the sink yet.
    rows: Rows,
    sink: Sink,
    /// The estimated size of these rows in memory.
    batch_bytes: usize,
    written_rows: u64,
    pushed_records: u64,
    source_bytes: u64,
    /// The error of the sink. Later records are parsed and discarded.
    failed: Option<FileError>,
}

enum Sink {
    Parquet(Box<ParquetFile>),
    Orc(Box<OrcFile>),
}

impl File {
    /// Adds a record: one JSON object, or several consecutive ones, each of which is a row.
    ///
    /// # Errors
    /// The record is refused as a whole. The file is unchanged, and further records can be added.
    pub fn push(&mut self, record: &[u8]) -> Result<(), Refused> {
        let index = self.pushed_records;
        self.pushed_records += 1;
        let values = self.rows.read(record).map_err(|fault| refused(index, fault))?;
        self.source_bytes += record.len() as u64;
        self.batch_bytes += record.len() + values * VALUE_BYTES;
        let rows_max =
            if self.written_rows < LARGE_FILE_ROWS { BATCH_ROWS } else { LARGE_BATCH_ROWS };
        if rows_max <= self.rows.count || BATCH_BYTES <= self.batch_bytes {
            self.write_batch();
        }
        Ok(())
    }

    /// The size of the records that were accepted.
    #[must_use]
    pub fn source_bytes(&self) -> u64 {
        self.source_bytes
    }

    /// The number of rows.
    #[must_use]
    pub fn rows(&self) -> u64 {
        self.written_rows + self.rows.count as u64
    }

    /// The approximate memory usage in bytes.
    #[must_use]
    pub fn memory_bytes(&self) -> usize {
        let written = match &self.sink {
            Sink::Parquet(file) => file.memory_bytes(),
            Sink::Orc(file) => file.memory_bytes(),
        };
        written + self.batch_bytes
    }

    /// Finishes the file. A file without rows is valid too.
    ///
    /// # Errors
    /// The file's writer failed, now or earlier. There is no file.
    pub fn finish(self) -> Result<Bytes, FileError> {
        Ok(self.end()?.0)
    }

    /// Finishes a file for an Iceberg table. Also returns the metrics of its columns.
    ///
    /// # Errors
    /// As [`finish`](Self::finish).
    pub fn finish_for_table(self) -> Result<(Bytes, Vec<ColumnMetrics>), FileError> {
        self.end()
    }

    fn end(mut self) -> Result<(Bytes, Vec<ColumnMetrics>), FileError> {
        if 0 < self.rows.count {
            self.write_batch();
        }
        if let Some(error) = self.failed {
            return Err(error);
        }
        Ok(match self.sink {
            Sink::Parquet(file) => {
                let (bytes, columns) = file.finish()?;
                (bytes.into(), columns)
            }
            Sink::Orc(file) => (file.finish()?.into(), Vec::new()),
        })
    }

    fn write_batch(&mut self) {
        let written = self.take_batch().and_then(|batch| match &mut self.sink {
            _ if self.failed.is_some() => Ok(()),
            Sink::Parquet(file) => Ok(file.write(batch)?),
            Sink::Orc(file) => Ok(file.write(&batch)?),
        });
        if let Err(error) = written {
            self.rows = Rows::new(&self.plan);
            self.failed = Some(error);
        }
    }

    fn take_batch(&mut self) -> Result<RecordBatch, FileError> {
        let options = RecordBatchOptions::new().with_row_count(Some(self.rows.count));
        self.written_rows += self.rows.count as u64;
        self.rows.count = 0;
        self.batch_bytes = 0;
        let columns = self.rows.fields.columns.iter_mut().map(|column| column.finish());
        let columns = columns.collect::<Result<Vec<_>, _>>()?;
        let schema = self.plan.schema.arrow.clone();
        Ok(RecordBatch::try_new_with_options(schema, columns, &options)?)
    }
}

fn refused(index: u64, fault: Fault) -> Refused {
    match fault {
        Fault::Syntax(error) => Refused {
            index,
            code: RefusedCode::ParseError,
            message: format!("not JSON objects: {} at byte {}", error.what, error.position),
        },
        Fault::NoColumn => Refused {
            index,
            code: RefusedCode::NoColumn,
            message: "no member of the record is a column of the table".to_owned(),
        },
        Fault::Value(fault) => Refused {
            index,
            code: RefusedCode::MalformedData,
            message: match fault.path.as_str() {
                "" => fault.what,
                path => format!("column {path}: {}", fault.what),
            },
        },
    }
}

#[cfg(test)]
mod file_tests;
#[cfg(test)]
mod show;
#[cfg(test)]
mod table_tests;
#[cfg(test)]
mod tests;
