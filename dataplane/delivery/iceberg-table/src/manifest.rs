//! Manifests, which list data files, and manifest lists, which define snapshots.

use std::collections::BTreeMap;

use apache_avro::types::Value as Avro;
use serde_json::{Value as Json, json};

use crate::avro::{self, field, number_map, optional, record, some};
use crate::schema::Schema;
use crate::transform::PartitionSpec;
use crate::value::Value;

const ADDED: i32 = 1;
/// The largest number of manifests in a snapshot. The table's maintenance should merge them long before.
const MANIFESTS_MAX: usize = 1 << 20;

#[derive(Debug, thiserror::Error)]
pub enum ManifestError {
    #[error("invalid Avro file")]
    Avro(#[from] Box<apache_avro::Error>),
    #[error("a list of manifests has an entry without field {0}")]
    Missing(i32),
    #[error(
        "a snapshot has more than {MANIFESTS_MAX} manifests; run the table's maintenance to merge them"
    )]
    TooMany,
}

impl From<apache_avro::Error> for ManifestError {
    fn from(error: apache_avro::Error) -> ManifestError {
        ManifestError::Avro(Box::new(error))
    }
}

/// The effect of a file's rows. All files of a manifest have the same one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Content {
    /// The rows are added to the table.
    Rows,
    /// Equality deletes: rows of earlier snapshots are deleted if they have the same values in the fields with
    /// these ids.
    Deletes(Vec<i32>),
}

impl Content {
    /// The code in the entry of a file.
    fn of_file(&self) -> i32 {
        match self {
            Content::Rows => 0,
            // 1 means deletes by position.
            Content::Deletes(_) => 2,
        }
    }

    /// The code in the entry of a manifest, which does not distinguish the types of deletes.
    fn of_manifest(&self) -> (i32, &'static str) {
        match self {
            Content::Rows => (0, "data"),
            Content::Deletes(_) => (1, "deletes"),
        }
    }
}

/// A Parquet file.
#[derive(Clone, Debug, PartialEq)]
pub struct DataFile {
    /// The path, as in `s3://bucket/key`.
    pub path: String,
    pub bytes: u64,
    pub rows: u64,
    /// The values of the partition spec's fields, which are the same for all rows of the file.
    pub partition: Vec<Option<Value>>,
    pub columns: Vec<ColumnMetrics>,
}

/// Statistics about a column of a file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ColumnMetrics {
    pub id: i32,
    /// The size of the column in the file.
    pub bytes: u64,
    /// The number of values, including nulls.
    pub values: u64,
    /// The number of nulls; `None` when they were not counted.
    pub nulls: Option<u64>,
    /// A lower bound of the values, in the format of [`Value::to_bytes`].
    pub lower: Option<Vec<u8>>,
    /// An upper bound of the values.
    pub upper: Option<Vec<u8>>,
}

/// The files of a manifest.
#[derive(Clone, Copy, Debug)]
pub struct Files<'a> {
    pub content: &'a Content,
    /// The partition spec. Deletes with an empty partition spec apply to all partitions of all specs.
    pub spec: &'a PartitionSpec,
    pub files: &'a [DataFile],
}

/// Writes a manifest of the files that this snapshot adds.
pub(crate) fn manifest(
    schema: &Schema,
    snapshot_id: i64,
    Files { content, spec, files }: Files<'_>,
) -> Result<Vec<u8>, ManifestError> {
    let about = BTreeMap::from([
        ("schema", schema.json.to_string()),
        ("schema-id", schema.id.to_string()),
        ("partition-spec", spec.json.to_string()),
        ("partition-spec-id", spec.id.to_string()),
        ("format-version", "2".to_owned()),
        ("content", content.of_manifest().1.to_owned()),
    ]);
    let entry = |file| {
        record(vec![
            ("status", Avro::Int(ADDED)),
            ("snapshot_id", some(Some(Avro::Long(snapshot_id)))),
            // Both are inherited from the snapshot, because they are known only after the commit.
            ("sequence_number", some(None)),
            ("file_sequence_number", some(None)),
            ("data_file", data_file(content, spec, file)),
        ])
    };
    Ok(avro::write(&entry_schema(spec), &about, files.iter().map(entry))?)
}

fn entry_schema(spec: &PartitionSpec) -> Json {
    let part = |of: &crate::transform::PartitionField| {
        optional(of.id, &avro::name_of(&of.name), avro::type_of(&of.type_))
    };
    let parts: Vec<Json> = spec.fields.iter().map(part).collect();
    let partition = json!({"type": "record", "name": "r102", "fields": parts});
    let file = json!({"type": "record", "name": "r2", "fields": [
        field(134, "content", "int"),
        field(100, "file_path", "string"),
        field(101, "file_format", "string"),
        field(102, "partition", partition),
        field(103, "record_count", "long"),
        field(104, "file_size_in_bytes", "long"),
        optional(108, "column_sizes", number_map([117, 118], "long")),
        optional(109, "value_counts", number_map([119, 120], "long")),
        optional(110, "null_value_counts", number_map([121, 122], "long")),
        optional(125, "lower_bounds", number_map([126, 127], "bytes")),
        optional(128, "upper_bounds", number_map([129, 130], "bytes")),
        optional(135, "equality_ids", json!({"type": "array", "items": "int", "element-id": 136})),
    ]});
    json!({"type": "record", "name": "manifest_entry", "fields": [
        field(0, "status", "int"),
        optional(1, "snapshot_id", "long"),
        optional(3, "sequence_number", "long"),
        optional(4, "file_sequence_number", "long"),
        field(2, "data_file", file),
    ]})
}

fn data_file(content: &Content, spec: &PartitionSpec, file: &DataFile) -> Avro {
    let part = |(of, value): (&crate::transform::PartitionField, &Option<Value>)| {
        (avro::name_of(&of.name), some(value.as_ref().map(avro::value_of)))
    };
    let partition = spec.fields.iter().zip(&file.partition).map(part).collect();
    let map = |value: fn(&ColumnMetrics) -> Option<Avro>| {
        let entry = |column: &ColumnMetrics| {
            Some(record(vec![("key", Avro::Int(column.id)), ("value", value(column)?)]))
        };
        some(Some(Avro::Array(file.columns.iter().filter_map(entry).collect())))
    };
    let equality_ids = match content {
        Content::Rows => None,
        Content::Deletes(ids) => Some(Avro::Array(ids.iter().copied().map(Avro::Int).collect())),
    };
    record(vec![
        ("content", Avro::Int(content.of_file())),
        ("file_path", Avro::String(file.path.clone())),
        ("file_format", Avro::String("PARQUET".to_owned())),
        ("partition", Avro::Record(partition)),
        ("record_count", long(file.rows)),
        ("file_size_in_bytes", long(file.bytes)),
        ("column_sizes", map(|column| Some(long(column.bytes)))),
        ("value_counts", map(|column| Some(long(column.values)))),
        ("null_value_counts", map(|column| column.nulls.map(long))),
        ("lower_bounds", map(|column| column.lower.clone().map(Avro::Bytes))),
        ("upper_bounds", map(|column| column.upper.clone().map(Avro::Bytes))),
        ("equality_ids", some(equality_ids)),
    ])
}

/// An entry of a manifest list.
#[derive(Clone, Debug)]
pub(crate) struct ManifestFile {
    pub(crate) path: String,
    pub(crate) length: i64,
    pub(crate) spec_id: i32,
    pub(crate) content: i32,
    pub(crate) sequence_number: i64,
    pub(crate) min_sequence_number: i64,
    pub(crate) snapshot_id: i64,
    /// The numbers of added, existing and deleted files, followed by the same numbers for rows.
    pub(crate) counts: [i64; 6],
    /// Copied unchanged: the summaries of the partitions, and the key metadata.
    pub(crate) partitions: Option<Avro>,
    key: Option<Avro>,
}

impl ManifestFile {
    /// Creates the entry of a manifest with new files.
    pub(crate) fn added(
        (path, length): (&str, usize),
        (snapshot_id, sequence_number): (i64, i64),
        Files { content, spec, files }: Files<'_>,
    ) -> ManifestFile {
        let rows = files.iter().map(|file| file.rows).sum::<u64>();
        ManifestFile {
            path: path.to_owned(),
            length: length as i64,
            spec_id: spec.id,
            content: content.of_manifest().0,
            sequence_number,
            min_sequence_number: sequence_number,
            snapshot_id,
            counts: [files.len() as i64, 0, 0, rows as i64, 0, 0],
            partitions: Some(summaries(spec, files)),
            key: None,
        }
    }
}

/// Returns the bounds of each partition field over all files. Engines use them to skip manifests.
fn summaries(spec: &PartitionSpec, files: &[DataFile]) -> Avro {
    let summary = |at: usize| {
        let values = || files.iter().map(|file| file.partition.get(at).and_then(Option::as_ref));
        let mut bounds = None;
        values().flatten().for_each(|value| value.widen(&mut bounds));
        let is_nan = values().flatten().any(Value::is_nan);
        let bound = |value: &Value| Avro::Bytes(value.to_bytes());
        record(vec![
            ("contains_null", Avro::Boolean(values().any(|value| value.is_none()))),
            ("contains_nan", some(Some(Avro::Boolean(is_nan)))),
            ("lower_bound", some(bounds.map(|(least, _)| bound(least)))),
            ("upper_bound", some(bounds.map(|(_, most)| bound(most)))),
        ])
    };
    Avro::Array((0..spec.fields.len()).map(summary).collect())
}

const COUNTS: [(i32, &str); 6] = [
    (504, "added_files_count"),
    (505, "existing_files_count"),
    (506, "deleted_files_count"),
    (512, "added_rows_count"),
    (513, "existing_rows_count"),
    (514, "deleted_rows_count"),
];

pub(crate) fn write_list(
    manifests: &[ManifestFile],
    about: &BTreeMap<&str, String>,
) -> Result<Vec<u8>, ManifestError> {
    let entry = |of: &ManifestFile| {
        let mut fields = vec![
            ("manifest_path", Avro::String(of.path.clone())),
            ("manifest_length", Avro::Long(of.length)),
            ("partition_spec_id", Avro::Int(of.spec_id)),
            ("content", Avro::Int(of.content)),
            ("sequence_number", Avro::Long(of.sequence_number)),
            ("min_sequence_number", Avro::Long(of.min_sequence_number)),
            ("added_snapshot_id", Avro::Long(of.snapshot_id)),
        ];
        for (at, (_, name)) in COUNTS.iter().enumerate() {
            let count = of.counts[at];
            // The counts of files have 32 bits.
            let is_files = at < 3;
            let value = if is_files {
                Avro::Int(count.clamp(0, i32::MAX.into()) as i32)
            } else {
                Avro::Long(count)
            };
            fields.push((*name, value));
        }
        fields.push(("partitions", some(of.partitions.clone())));
        fields.push(("key_metadata", some(of.key.clone())));
        record(fields)
    };
    Ok(avro::write(&list_schema(), about, manifests.iter().map(entry))?)
}

fn list_schema() -> Json {
    let summary = json!({"type": "record", "name": "r508", "fields": [
        field(509, "contains_null", "boolean"),
        optional(518, "contains_nan", "boolean"),
        optional(510, "lower_bound", "bytes"),
        optional(511, "upper_bound", "bytes"),
    ]});
    let mut fields = vec![
        field(500, "manifest_path", "string"),
        field(501, "manifest_length", "long"),
        field(502, "partition_spec_id", "int"),
        field(517, "content", "int"),
        field(515, "sequence_number", "long"),
        field(516, "min_sequence_number", "long"),
        field(503, "added_snapshot_id", "long"),
    ];
    for (at, (id, name)) in COUNTS.iter().enumerate() {
        fields.push(field(*id, name, if at < 3 { "int" } else { "long" }));
    }
    fields.push(optional(
        507,
        "partitions",
        json!({"type": "array", "items": summary, "element-id": 508}),
    ));
    fields.push(optional(519, "key_metadata", "bytes"));
    json!({"type": "record", "name": "manifest_file", "fields": fields})
}

/// Reads a manifest list of this version of the format, or of the previous version, which lacks some fields.
pub(crate) fn read_list(bytes: &[u8]) -> Result<Vec<ManifestFile>, ManifestError> {
    let records = avro::read(bytes)?;
    if MANIFESTS_MAX < records.len() {
        return Err(ManifestError::TooMany);
    }
    records.into_iter().map(manifest_file).collect()
}

fn manifest_file(mut fields: BTreeMap<i32, Avro>) -> Result<ManifestFile, ManifestError> {
    let number = |id: i32| match fields.get(&id) {
        Some(Avro::Int(number)) => Some(i64::from(*number)),
        Some(Avro::Long(number)) => Some(*number),
        _ => None,
    };
    let needed = |id: i32| number(id).ok_or(ManifestError::Missing(id));
    let Some(Avro::String(path)) = fields.get(&500) else {
        return Err(ManifestError::Missing(500));
    };
    let int = |number: i64, id: i32| i32::try_from(number).map_err(|_| ManifestError::Missing(id));
    let counts = COUNTS.map(|(id, _)| number(id).unwrap_or(0));
    let mut manifest = ManifestFile {
        path: path.clone(),
        length: needed(501)?,
        spec_id: int(needed(502)?, 502)?,
        content: int(number(517).unwrap_or(0), 517)?,
        sequence_number: number(515).unwrap_or(0),
        min_sequence_number: number(516).unwrap_or(0),
        snapshot_id: needed(503)?,
        counts,
        partitions: None,
        key: None,
    };
    manifest.partitions = fields.remove(&507).map(with_nan);
    manifest.key = fields.remove(&519);
    Ok(manifest)
}

/// Adds the field that shows whether a partition field has NaN values. Older writers omit it.
fn with_nan(summaries: Avro) -> Avro {
    let Avro::Array(summaries) = summaries else { return summaries };
    let complete = |summary| {
        let Avro::Record(mut fields) = summary else { return summary };
        let order = |(name, _): &(String, Avro)| match name.as_str() {
            "contains_null" => 0,
            "contains_nan" => 1,
            "lower_bound" => 2,
            _ => 3,
        };
        if fields.iter().all(|(name, _)| name != "contains_nan") {
            fields.push(("contains_nan".to_owned(), some(None)));
        }
        fields.sort_by_key(order);
        Avro::Record(fields)
    };
    Avro::Array(summaries.into_iter().map(complete).collect())
}

fn long(number: u64) -> Avro {
    Avro::Long(i64::try_from(number).unwrap_or(i64::MAX))
}
