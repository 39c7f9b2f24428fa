//! The replies of GetStreamColumns and RunQuery.

use analytics::{Format, Member, QueryStream};
use serde::{Deserialize, Serialize};
use ts_rs::TS;

/// A line in the response of RunQuery.
#[derive(Debug, Serialize, TS)]
#[serde(untagged, rename_all_fields = "PascalCase")]
pub enum QueryMessage {
    Start { start: QueryStart },
    Progress { progress: QueryProgress, rows: Vec<QueryRow> },
    Table { table: Vec<QueryRow>, row_count: usize },
    Export { text: String },
    End { end: QueryEnd },
}

#[derive(Debug, Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub struct QueryStart {
    pub inputs: Vec<QueryInput>,
    pub columns: Vec<ResultColumn>,
    pub plan: String,
    pub warnings: Vec<String>,
    /// False if all rows come at the end of the input.
    pub has_row_times: bool,
    /// True if the results come as `Table`, which replaces the one before it.
    pub is_updating: bool,
    /// The inputs of an application with this query. Empty if there is an `ApplicationError`.
    pub application_inputs: Vec<QueryInput>,
    pub application_error: Option<String>,
}

#[derive(Debug, Deserialize, Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub struct QueryInput {
    pub stream: String,
    /// The delimiter of CSV. JSON has none.
    pub delimiter: Option<String>,
    pub columns: Vec<QueryColumn>,
}

#[derive(Debug, Deserialize, Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub struct QueryColumn {
    pub name: String,
    pub r#type: String,
    /// The path in JSON.
    pub mapping: Option<String>,
    /// How a query names the column.
    pub sql: String,
    /// `*` leaves out the members of elements, and objects whose members it has.
    pub is_hidden: bool,
}

#[derive(Debug, Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub struct ResultColumn {
    pub name: String,
    pub r#type: String,
}

#[derive(Debug, Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub struct QueryRow {
    /// `ROWTIME`.
    pub millis: i64,
    /// Texts, so that numbers stay exact.
    pub values: Vec<Option<String>>,
}

/// The counts are those since the last message.
#[derive(Debug, Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub struct QueryProgress {
    pub reached_millis: i64,
    pub records: u64,
    pub rows: u64,
    pub errors: u64,
    pub last_error: Option<String>,
}

#[derive(Debug, Default, Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub struct QueryEnd {
    pub message: String,
    /// True if the query has reached its end or its `LIMIT`.
    pub is_complete: bool,
    pub line: Option<u64>,
    pub column: Option<u64>,
}

impl QueryMessage {
    pub(crate) fn to_line(&self) -> String {
        serde_json::to_string(self).expect("a message has no map") + "\n"
    }
}

impl From<&QueryStream> for QueryInput {
    fn from(stream: &QueryStream) -> QueryInput {
        let delimiter = match &stream.format {
            Format::Json => None,
            Format::Csv { column_delimiter, .. } => Some(column_delimiter.clone()),
        };
        let column = |member: &Member| QueryColumn {
            name: member.name.clone(),
            r#type: member.kind.to_string(),
            mapping: delimiter.is_none().then(|| member.mapping.clone()),
            sql: member.in_sql(),
            is_hidden: member.is_hidden,
        };
        let columns = stream.members.iter().map(column).collect();
        QueryInput { stream: stream.name.clone(), delimiter, columns }
    }
}
