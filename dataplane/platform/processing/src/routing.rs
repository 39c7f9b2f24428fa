//! Determines the table of each record, and the operation on the table.

use jq::{Program, on_deep_stack};
use model::DeliveryRecord;
use resource_rules::delivery::IcebergRoutingSettings;

use super::{SetupError, StartError, TableMetadata, TableOperation, keys, program};

const NAME_BYTES_MAX: usize = 255;

pub struct Router {
    database: Option<Program>,
    table: Option<Program>,
    operation: Option<Program>,
}

impl Router {
    /// # Errors
    /// A program is invalid.
    pub fn new(routing: &IcebergRoutingSettings) -> Result<Router, SetupError> {
        let compile = |field, text: &Option<String>| {
            text.as_ref().map(|text| program(field, text)).transpose()
        };
        Ok(Router {
            database: compile("destination.iceberg.routing.database", &routing.database)?,
            table: compile("destination.iceberg.routing.table", &routing.table)?,
            operation: compile("destination.iceberg.routing.operation", &routing.operation)?,
        })
    }

    /// Returns the table and the operation of each record, or a sentence that explains why there are none.
    /// Members that are in the metadata of a function are not read from the record.
    ///
    /// # Errors
    /// The system cannot start a thread for the programs.
    pub fn route<'a>(
        &self,
        records: impl Iterator<Item = (&'a DeliveryRecord, TableMetadata)> + Send,
    ) -> Result<Vec<Result<TableMetadata, String>>, StartError> {
        on_deep_stack(|| records.map(|(record, known)| self.route_one(record, known)).collect())
    }

    fn route_one(
        &self,
        record: &DeliveryRecord,
        known: TableMetadata,
    ) -> Result<TableMetadata, String> {
        let find = |known: Option<String>, program: &Option<Program>, what| match (known, program) {
            (None, Some(program)) => name(program, what, record)?
                .map(Some)
                .ok_or_else(|| format!("{what}: returns no name")),
            (known, _) => Ok(known),
        };
        let database = find(known.database, &self.database, "routing.database")?;
        let table = find(known.table, &self.table, "routing.table")?;
        let operation = match (known.operation, &self.operation) {
            (None, Some(program)) => {
                let unknown = "routing.operation: does not return insert, update or delete";
                let text = name(program, "routing.operation", record)?;
                text.map(|text| TableOperation::parse(&text).ok_or(unknown)).transpose()?
            }
            (known, _) => known,
        };
        Ok(TableMetadata { database, table, operation })
    }
}

/// Returns `None` for null and for an empty text.
fn name(program: &Program, what: &str, record: &DeliveryRecord) -> Result<Option<String>, String> {
    let mut name = None;
    let run = program.run(&record.data, record.origin.arrival, |value| {
        if name.is_some() {
            return Err("returns more than one value".to_owned());
        }
        name = Some(keys::text(&value)?.filter(|text| !text.is_empty()));
        Ok(())
    });
    run.map_err(|error| format!("{what}: {error}"))?;
    let name = name.ok_or_else(|| format!("{what}: returns no value"))?;
    if name.as_ref().is_some_and(|name| NAME_BYTES_MAX < name.len()) {
        return Err(format!("{what}: returns a name of more than {NAME_BYTES_MAX} bytes"));
    }
    Ok(name)
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn tables_are_read_from_records() {
        let router = Router::new(&IcebergRoutingSettings {
            database: None,
            table: Some("if .kind then .kind else empty end".to_owned()),
            operation: None,
        })
        .unwrap();
        let check = |record: &str, want: &str| {
            let known = TableMetadata::default();
            let routed =
                router.route([(&record_of(record.as_bytes()), known)].into_iter()).unwrap();
            let found = match routed.into_iter().next().unwrap() {
                Ok(table) => format!("{:?} {:?}", table.database, table.table),
                Err(error) => error.chars().take(40).collect(),
            };
            assert_eq!(found, want);
        };
        check(r#"{"kind":"a"}"#, "None Some(\"a\")");
        check(r#"{"kind":7}"#, "None Some(\"7\")");
        check(r#"{"kind":""}"#, "routing.table: returns no name");
        check("{}", "routing.table: returns no value");
        check("{", "routing.table: the record is not one JSO");
        let long = format!(r#"{{"kind":"{}"}}"#, "x".repeat(256));
        check(&long, "routing.table: returns a name of more th");
    }

    #[test]
    fn operations_are_read_from_records() {
        let router = Router::new(&IcebergRoutingSettings {
            table: Some(".t".to_owned()),
            operation: Some(".op".to_owned()),
            ..IcebergRoutingSettings::default()
        })
        .unwrap();
        let check = |record: &str, known: Option<TableOperation>, want: &str| {
            let known = TableMetadata { operation: known, ..TableMetadata::default() };
            let routed =
                router.route([(&record_of(record.as_bytes()), known)].into_iter()).unwrap();
            let found = match &routed[0] {
                Ok(routed) => format!("{:?} {:?}", routed.table, routed.operation),
                Err(what) => what.clone(),
            };
            assert_eq!(found, want);
        };
        check(r#"{"t":"a","op":"insert"}"#, None, "Some(\"a\") Some(Insert)");
        check(r#"{"t":"a","op":"update"}"#, None, "Some(\"a\") Some(Update)");
        check(r#"{"t":"a","op":"delete"}"#, None, "Some(\"a\") Some(Delete)");
        check(
            r#"{"t":"a","op":"u"}"#,
            None,
            "routing.operation: does not return insert, update or delete",
        );
        check(r#"{"t":"a"}"#, None, "Some(\"a\") None");
        check(r#"{"t":"a","op":"DELETE"}"#, None, "Some(\"a\") Some(Delete)");
        // The operation from a function has priority, so the record is not read.
        check(r#"{"t":"a","op":"u"}"#, Some(TableOperation::Delete), "Some(\"a\") Some(Delete)");
    }

    /// Returns a record that arrived 1.5 seconds after the epoch.
    fn record_of(data: &[u8]) -> DeliveryRecord {
        use model::{Offset, Origin, SequenceNumber, ShardId, UnixMillis};
        let (shard, offset, arrival) = (ShardId(0), Offset(0), UnixMillis(1_500));
        let sequence_number = SequenceNumber::of_record(shard, arrival, offset, arrival);
        let origin = Origin { shard, offset, sub: 0, sequence_number, arrival };
        DeliveryRecord { data: data.to_vec().into(), partition_key: bytes::Bytes::new(), origin }
    }
}
