//! Adds and deletes rows of a table. Builds the manifests, the list of manifests, and the request to the
//! catalog.
//!
//! The catalog accepts a snapshot only if the table has not changed since the snapshot was built. Therefore one
//! of several concurrent writers succeeds, and the others rebuild the list of manifests and retry. A commit also
//! sets properties of the table, so the properties exist if and only if the snapshot does.
//!
//! Deletes contain the keys of rows, not their positions, so no file has to be read. They apply to rows of
//! earlier snapshots of any writer, but not to rows of the same commit. Therefore a delta has the same effect
//! after any earlier commits.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value as Json, json};

use crate::manifest::{
    Content, DataFile, Files, ManifestError, ManifestFile, manifest, read_list, write_list,
};
use crate::metadata::{TableError, TableMetadata};
use crate::schema::Schema;
use crate::value::Value;

/// Files that are committed together.
#[derive(Clone, Copy, Debug)]
pub struct Delta<'a> {
    /// The schema of the files.
    pub schema: &'a Schema,
    /// The files, grouped by their content. No group is empty.
    pub added: &'a [Files<'a>],
    /// The id of the snapshot, which must be unique in the table.
    pub snapshot_id: i64,
    /// Entries of the snapshot's summary, in addition to the totals.
    pub summary: &'a BTreeMap<String, String>,
    /// Properties that the commit sets.
    pub properties: &'a BTreeMap<String, String>,
}

impl Delta<'_> {
    /// Builds the manifests of the files, one for each group. They do not depend on the state of the table.
    ///
    /// # Errors
    /// They cannot be written.
    pub fn manifests(&self) -> Result<Vec<Vec<u8>>, ManifestError> {
        self.added.iter().map(|files| manifest(self.schema, self.snapshot_id, *files)).collect()
    }

    /// Builds the list of manifests for the new snapshot. It contains the manifests in `current`, which is the
    /// list of the current snapshot, and the new ones with their paths and lengths.
    ///
    /// # Errors
    /// The current list cannot be read.
    pub fn manifest_list(
        &self,
        table: &TableMetadata,
        current: Option<&[u8]>,
        manifests: &[(String, usize)],
    ) -> Result<Vec<u8>, ManifestError> {
        let sequence_number = table.last_sequence_number.saturating_add(1);
        let of = (self.snapshot_id, sequence_number);
        let added = manifests.iter().zip(self.added);
        let mut all: Vec<_> = added
            .map(|((path, length), files)| ManifestFile::added((path, *length), of, *files))
            .collect();
        all.extend(current.map(read_list).transpose()?.unwrap_or_default());
        let parent = table.current().ok().flatten().map(|parent| parent.snapshot_id);
        let parent = parent.map_or("null".to_owned(), |id| id.to_string());
        let about = BTreeMap::from([
            ("snapshot-id", self.snapshot_id.to_string()),
            ("parent-snapshot-id", parent),
            ("sequence-number", sequence_number.to_string()),
            ("format-version", "2".to_owned()),
        ]);
        write_list(&all, &about)
    }

    /// Builds the request to the catalog for a snapshot. `list` is the path of its list of manifests.
    ///
    /// # Errors
    /// The table's metadata is inconsistent.
    pub fn request(
        &self,
        table: &TableMetadata,
        list: &str,
        now_millis: i64,
    ) -> Result<Json, TableError> {
        let parent = table.current()?;
        let parent_id = parent.map(|parent| parent.snapshot_id);
        let mut snapshot = json!({
            "snapshot-id": self.snapshot_id,
            "sequence-number": table.last_sequence_number.saturating_add(1),
            // The time of a table must not decrease, although the clocks of writers differ.
            "timestamp-ms": now_millis.max(table.last_updated_ms),
            "manifest-list": list,
            "summary": self.summary(parent.map(|parent| &parent.summary)),
            "schema-id": self.schema.id,
        });
        if let Some(id) = parent_id {
            snapshot["parent-snapshot-id"] = json!(id);
        }
        let id = self.snapshot_id;
        Ok(json!({
            "requirements": [
                {"type": "assert-table-uuid", "uuid": table.table_uuid},
                {"type": "assert-ref-snapshot-id", "ref": "main", "snapshot-id": parent_id},
            ],
            "updates": [
                {"action": "add-snapshot", "snapshot": snapshot},
                {"action": "set-snapshot-ref", "ref-name": "main", "type": "branch", "snapshot-id": id},
                {"action": "set-properties", "updates": self.properties},
            ],
        }))
    }

    fn summary(&self, before: Option<&BTreeMap<String, String>>) -> BTreeMap<String, String> {
        let files = |of: fn(&Content) -> bool| {
            let fitting = self.added.iter().filter(move |files| of(files.content));
            fitting.flat_map(|files| files.files)
        };
        let rows = || files(|content| *content == Content::Rows);
        let deletes = || files(|content| *content != Content::Rows);
        let sum = |of: fn(&DataFile) -> u64, files: &mut dyn Iterator<Item = &DataFile>| {
            files.map(of).sum::<u64>()
        };
        let partitions: BTreeSet<Vec<Option<Vec<u8>>>> = rows()
            .map(|file| file.partition.iter().map(|part| part.as_ref().map(Value::key)).collect())
            .collect();
        let (row_files, delete_files) = (sum(|_| 1, &mut rows()), sum(|_| 1, &mut deletes()));
        let operation = match (row_files, delete_files) {
            (_, 0) => "append",
            (0, _) => "delete",
            _ => "overwrite",
        };
        let mut summary = self.summary.clone();
        let mut set = |name: &str, value: String| summary.insert(name.to_owned(), value);
        set("operation", operation.to_owned());
        set("changed-partition-count", partitions.len().to_string());
        if 0 < delete_files {
            set("added-equality-delete-files", delete_files.to_string());
        }
        let all = &mut rows().chain(deletes());
        let added = [
            ("records", sum(|file| file.rows, &mut rows())),
            ("data-files", row_files),
            ("files-size", sum(|file| file.bytes, all)),
            ("delete-files", delete_files),
            ("position-deletes", 0),
            ("equality-deletes", sum(|file| file.rows, &mut deletes())),
        ];
        for (name, count) in added {
            // Totals of deletes are omitted when there are none.
            if 0 < count || !name.contains("delete") {
                set(&format!("added-{name}"), count.to_string());
            }
            let total = format!("total-{name}");
            let before = match before {
                None => Some(0),
                Some(before) => before.get(&total).and_then(|text| text.parse::<u64>().ok()),
            };
            // If the previous total is unknown, the new one is unknown too.
            if let Some(before) = before {
                set(&total, before.saturating_add(count).to_string());
            }
        }
        summary
    }
}

#[cfg(test)]
mod tests;
