//! Single queries over records without a schema.
//!
//! ```text
//!  records ─► discovery: format and members ─► types: one for each used member ─► PlannedQuery
//!                 └ values: the types that fit      └ plan::query tries each choice
//! ```
//!
//! Nobody corrects the columns of a query, unlike those of `DiscoverInputSchema`. So a query reads only the members that it
//! uses, and refuses a value that its type would change.

mod csv_columns;
mod discovery;
mod json_members;
pub(crate) mod member;
pub(crate) mod stream;
mod table;
mod types;
mod values;

use arrow_schema::SortOptions;

use crate::error::SqlError;
use crate::expression::Expression;
use crate::input::InputSchema;
use crate::plan::{Application, NamedMembers, QueryPlan, on_large_stack, plan_query};
use crate::relation::Relation;
use crate::sql::parse_query;
pub use discovery::Discovery;
pub use member::{Member, UniqueNames};
pub use stream::{QueryMode, QueryStream};
pub use table::UpdatingTable;

#[derive(Debug)]
pub struct PlannedQuery {
    /// The results are in the stream [`RESULT`](crate::RESULT).
    pub application: Application,
    /// The streams, with only the members that the query uses.
    pub streams: Vec<QueryStream>,
    /// The schema of each stream.
    pub schemas: Vec<InputSchema>,
    /// The number after `LIMIT`. The caller ends the query there, or shows so many rows of its table.
    pub limit: Option<u64>,
    /// False if all rows come at the end of the input, and have that as their time.
    pub has_row_times: bool,
    result: Relation,
    /// The order of the rows, if they update a table.
    table_order: Option<Vec<(Expression, SortOptions)>>,
}

impl PlannedQuery {
    /// `now` is the value of `CURRENT_TIMESTAMP`, in milliseconds since 1970.
    ///
    /// # Errors
    /// The query is not valid.
    pub fn new(
        text: &str,
        mut streams: Vec<QueryStream>,
        mode: QueryMode,
        now: i64,
    ) -> Result<PlannedQuery, SqlError> {
        on_large_stack(|| {
            let (written, named) = (parse_query(text)?, NamedMembers::default());
            let plan = |streams: &[QueryStream]| plan_query(&written, streams, mode, now, &named);
            let first = types::choose(&named, &mut streams, &plan)?;
            let QueryPlan { mut application, has_row_times, width, table_order, .. } =
                plan(&streams)?;
            // A wider type must not change how the numbers so far are written.
            let results = application.relations[streams.len()].columns.iter_mut();
            for (column, before) in results.zip(&first.application.relations[streams.len()].columns)
            {
                column.omits_trailing_zeros |=
                    column.kind.is_number() && column.kind != before.kind;
            }
            // Only the first plan knows of other members with the same name.
            application.warnings = first.application.warnings;
            application.warnings.extend(streams.iter().flat_map(QueryStream::all_warnings));
            let schemas = streams.iter().map(QueryStream::schema).collect::<Result<_, _>>()?;
            let mut result = application.relations[streams.len()].clone();
            result.columns.truncate(width);
            Ok(PlannedQuery {
                application,
                streams,
                schemas,
                limit: written.limit,
                has_row_times,
                result,
                table_order,
            })
        })
    }

    #[must_use]
    pub fn result(&self) -> &Relation {
        &self.result
    }

    /// True if the results are changes for an [`UpdatingTable`].
    #[must_use]
    pub fn is_updating(&self) -> bool {
        self.table_order.is_some()
    }

    /// An empty table for the results, if they update one.
    #[must_use]
    pub fn updating_table(&self) -> Option<UpdatingTable> {
        self.table_order.as_ref().map(|order| UpdatingTable::new(&self.result, order))
    }
}

/// The names of the streams that a query reads. A name without quotes is in upper case.
///
/// # Errors
/// The syntax of the query is not valid.
pub fn streams_of_query(text: &str) -> Result<Vec<String>, SqlError> {
    on_large_stack(|| Ok(parse_query(text)?.query.streams()))
}
