//! Writes records to files of a table.

use std::collections::BTreeMap;

use bytes::Bytes;
use columnar::{ConversionError, Converter, FileError};
use iceberg_table::{
    Content, DataFile, Files, PartitionSpec, Schema, TableError, TableMetadata, Value,
};
use model::guid::guid_of;
use processing::TableOperation;

use super::evolve::ColumnFinder;
use super::keys::{KeyProbe, Keys};
use super::record::{RecordChange, converter, refusal};
use super::resolve::{KeyedChange, ResolvedChanges, resolve};
use crate::destination::Failure;

/// The largest number of files in a commit. Each partition has its own file, even for a single row.
const FILES_MAX: usize = 1_000;

/// The configuration of a table.
#[derive(Clone, Debug, Default)]
pub(super) struct TableRules {
    /// The columns that identify a row. If there are none, the table's identifier fields are used.
    pub(super) unique_keys: Vec<String>,
    /// True when each member of a record must have a column.
    pub(super) evolves: bool,
}

impl TableRules {
    /// True when rows have keys, which updates and deletes require.
    pub(super) fn has_keys(&self, table: &TableMetadata) -> bool {
        let schema = table.schema();
        schema.is_ok_and(|schema| Keys::of(table, &schema, &self.unique_keys).is_ok())
    }
}

/// Checks whether records fit a schema of the table.
pub(super) struct RecordChecker {
    pub(super) schema: Schema,
    converter: Converter,
    keys: Result<Keys, String>,
    /// True when records are refused if a member has no column.
    evolves: bool,
}

pub(super) struct TableWriter {
    pub(super) checker: RecordChecker,
    spec: PartitionSpec,
    /// The partition spec for delete files; `None` when the table has no spec without partitions.
    whole: Option<PartitionSpec>,
    /// The folder for data files.
    location: String,
    /// For each partition field, the path of its column in a row.
    paths: Vec<Vec<usize>>,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum TableWriterError {
    #[error(transparent)]
    Table(#[from] TableError),
    #[error(transparent)]
    Columns(#[from] ConversionError),
}

#[derive(Default)]
pub(super) struct WrittenFiles {
    /// The contents of data files, and their entries in the manifest.
    pub(super) rows: Vec<(Bytes, DataFile)>,
    /// The delete file, if there is one.
    pub(super) deletes: Vec<(Bytes, DataFile)>,
    /// Refused records, by their indexes in the input.
    pub(super) refused: Vec<(usize, Failure)>,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum WriteError {
    #[error("writing a file failed")]
    File(#[from] FileError),
    #[error("a batch has records for more than {FILES_MAX} partitions")]
    TooManyPartitions,
}

/// The rows for one data file.
#[derive(Default)]
struct Partition {
    values: Vec<Option<Value>>,
    records: Vec<usize>,
}

impl RecordChecker {
    pub(super) fn of(
        table: &TableMetadata,
        schema: Schema,
        rules: &TableRules,
    ) -> Result<RecordChecker, TableWriterError> {
        let keys = Keys::of(table, &schema, &rules.unique_keys);
        Ok(RecordChecker {
            converter: converter(table, &schema)?,
            keys,
            evolves: rules.evolves,
            schema,
        })
    }

    /// Returns the changes that do not fit the schema.
    pub(super) fn refused(&self, changes: &[RecordChange]) -> Vec<(usize, Failure)> {
        self.check(changes).1
    }

    /// Returns the key and operation of each change (`None` for refused ones), and the refused changes.
    fn check(&self, changes: &[RecordChange]) -> (Vec<Option<KeyedChange>>, Vec<(usize, Failure)>) {
        let mut probe = KeyProbe::new(&self.keys, &self.converter);
        let finder = self.evolves.then(|| ColumnFinder::of(&self.schema));
        let mut refused = Vec::new();
        let mut check = |(at, change): (usize, &RecordChange)| {
            let found = probe
                .key(change)
                .and_then(|key| check_columns(finder.as_ref(), change).map(|()| key));
            match found {
                Ok(key) => Some(KeyedChange { operation: change.operation, key }),
                Err(failure) => {
                    refused.push((at, failure));
                    None
                }
            }
        };
        let looked = changes.iter().enumerate().map(&mut check).collect();
        (looked, refused)
    }
}

fn check_columns(finder: Option<&ColumnFinder<'_>>, change: &RecordChange) -> Result<(), Failure> {
    let finder = finder.filter(|_| change.operation != TableOperation::Delete);
    let Some(name) = finder.and_then(|finder| finder.member_without_column(&change.record.data))
    else {
        return Ok(());
    };
    let why = if name.contains('.') {
        "column names cannot contain a dot"
    } else {
        "the table has reached the limit of columns"
    };
    let what = format!("member {name}: {why}");
    Err(Failure::new("Iceberg.MalformedData", &what))
}

impl TableWriter {
    /// Creates a writer for the current schema and partition spec.
    pub(super) fn of(
        table: &TableMetadata,
        rules: &TableRules,
    ) -> Result<TableWriter, TableWriterError> {
        let schema = table.schema()?;
        let spec = table.partition_spec(&schema)?;
        let path = |source| schema.find(source).map(|(_, path)| path).unwrap_or_default();
        let paths = spec.fields.iter().map(|field| path(field.source_id)).collect();
        let checker = RecordChecker::of(table, schema, rules)?;
        let whole = table.unpartitioned_spec();
        Ok(TableWriter { location: table.data_location(), paths, checker, spec, whole })
    }

    /// Writes the rows of changes to one file for each partition, and the deleted keys to another file.
    pub(super) fn write(
        &self,
        changes: &[RecordChange],
        name: &str,
    ) -> Result<WrittenFiles, WriteError> {
        let mut written = WrittenFiles::default();
        let inserts = |change: &RecordChange| change.operation == TableOperation::Insert;
        let ResolvedChanges { rows, deletes } =
            match changes.iter().all(inserts) && !self.checker.evolves {
                // These changes are checked while they are written.
                true => ResolvedChanges { rows: (0..changes.len()).collect(), deletes: Vec::new() },
                false => {
                    let (looked, refused) = self.checker.check(changes);
                    written.refused = refused;
                    resolve(&looked)
                }
            };
        let partitions = match self.spec.fields.is_empty() {
            true => vec![Partition { values: Vec::new(), records: rows }],
            false => self.part(changes, &rows, &mut written.refused)?,
        };
        for partition in partitions {
            let converter = &self.checker.converter;
            let file = self.file(converter, changes, partition, name, &mut written.refused)?;
            written.rows.extend(file);
        }
        if let Ok(keys) = &self.checker.keys {
            let all = Partition { values: Vec::new(), records: deletes };
            let name = format!("{name}-deletes");
            let file = self.file(&keys.converter, changes, all, &name, &mut written.refused)?;
            written.deletes.extend(file);
        }
        Ok(written)
    }

    /// Writes the rows of these changes to a file; `None` when there are no rows.
    fn file(
        &self,
        converter: &Converter,
        changes: &[RecordChange],
        Partition { values, records }: Partition,
        name: &str,
        refused: &mut Vec<(usize, Failure)>,
    ) -> Result<Option<(Bytes, DataFile)>, WriteError> {
        if records.is_empty() {
            return Ok(None);
        }
        let mut file = converter.begin()?;
        for at in records {
            if let Err(error) = file.push(&changes[at].record.data) {
                refused.push((at, refusal(&error)));
            }
        }
        let rows = file.rows();
        if rows == 0 {
            return Ok(None);
        }
        let (bytes, columns) = file.finish_for_table()?;
        // The name is derived from the content, so a repeated write replaces only an identical file.
        let path = format!("{}/{name}-{:032x}.parquet", self.location, guid_of(&bytes));
        let file = DataFile { path, bytes: bytes.len() as u64, rows, partition: values, columns };
        Ok(Some((bytes, file)))
    }

    /// Returns the files in the form that a commit needs.
    pub(super) fn files<'a>(
        &'a self,
        rows: &'a [DataFile],
        deletes: &'a [DataFile],
    ) -> Result<Vec<Files<'a>>, TableError> {
        let mut files = Vec::new();
        if !rows.is_empty() {
            files.push(Files { content: &Content::Rows, spec: &self.spec, files: rows });
        }
        if let (Ok(keys), false) = (&self.checker.keys, deletes.is_empty()) {
            let spec = self.whole.as_ref().ok_or(TableError::Missing("spec without partitions"))?;
            files.push(Files { content: &keys.content, spec, files: deletes });
        }
        Ok(files)
    }

    fn part(
        &self,
        changes: &[RecordChange],
        rows: &[usize],
        refused: &mut Vec<(usize, Failure)>,
    ) -> Result<Vec<Partition>, WriteError> {
        let mut probe = self.checker.converter.probe();
        let mut partitions: BTreeMap<Vec<Option<Vec<u8>>>, Partition> = BTreeMap::new();
        for at in rows.iter().copied() {
            let values = match probe.read(&changes[at].record.data, &self.paths) {
                Ok(values) => values,
                Err(error) => {
                    refused.push((at, refusal(&error)));
                    continue;
                }
            };
            let fields = self.spec.fields.iter().zip(values);
            let values: Vec<_> =
                fields.map(|(field, value)| field.transform.apply(value)).collect();
            let key = values.iter().map(|value| value.as_ref().map(Value::key)).collect();
            if partitions.len() == FILES_MAX && !partitions.contains_key(&key) {
                return Err(WriteError::TooManyPartitions);
            }
            let partition = partitions.entry(key).or_default();
            partition.values = values;
            partition.records.push(at);
        }
        Ok(partitions.into_values().collect())
    }
}
