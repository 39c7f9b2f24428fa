//! Single queries over live streams, which people type to look at records. They have no state on disk.
//! `leat sql query` runs them itself, and a server runs them in a [child process](crate::sql_process).

use analytics::{
    Application, Engine, Format, InputColumn, InputSchema, RESULT, Record, Relation, Rows,
    SqlError, StateStorage, discover_for_query, plan_query,
};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// A stream that a query reads, with the columns of its records.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct QueryInput {
    pub stream: String,
    /// The delimiter of the columns of CSV. `None` for JSON.
    pub delimiter: Option<String>,
    pub columns: Vec<QueryColumn>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct QueryColumn {
    pub name: String,
    pub r#type: String,
    /// The path in JSON.
    pub mapping: Option<String>,
}

impl QueryInput {
    /// Finds the columns from some records.
    ///
    /// # Errors
    /// A message for people.
    pub fn discover(stream: &str, samples: &[String]) -> Result<QueryInput, String> {
        let samples: Vec<&str> = samples.iter().map(String::as_str).collect();
        // A few records in another format do not matter.
        let found = discover_for_query(&samples).or_else(|| {
            let is_json = |text: &&str| {
                let mut values = serde_json::Deserializer::from_str(text).into_iter::<Value>();
                !text.trim().is_empty() && values.all(|value| value.is_ok())
            };
            discover_for_query(&samples.iter().copied().filter(is_json).collect::<Vec<&str>>())
        });
        let (format, columns) = found.ok_or_else(|| match samples.is_empty() {
            true => format!("{stream} has no records with text, so its columns are unknown"),
            false => format!("the records of {stream} are neither JSON nor CSV"),
        })?;
        let column = |InputColumn { name, kind, path }: InputColumn| QueryColumn {
            name,
            r#type: kind.to_string(),
            mapping: path,
        };
        Ok(QueryInput {
            stream: stream.to_owned(),
            delimiter: match format {
                Format::Json => None,
                Format::Csv { column_delimiter, .. } => Some(column_delimiter),
            },
            columns: columns.into_iter().map(column).collect(),
        })
    }

    fn schema(&self) -> Result<InputSchema, String> {
        let column = |QueryColumn { name, r#type, mapping }: QueryColumn| {
            let kind = r#type.parse().map_err(|error| format!("{name}: {error}"))?;
            Ok(InputColumn { name, kind, path: mapping })
        };
        let columns = self.columns.iter().cloned().map(column).collect::<Result<_, String>>()?;
        let format = self.delimiter.clone().map_or(Format::Json, |column_delimiter| Format::Csv {
            column_delimiter,
            row_delimiter: "\n".to_owned(),
        });
        InputSchema::new(format, columns).map_err(|error| format!("{}: {error}", self.stream))
    }
}

#[derive(Debug, thiserror::Error)]
pub enum QueryError {
    #[error("{0}")]
    Sql(SqlError),
    #[error("{0}")]
    Other(String),
}

/// A running query.
pub struct Query {
    /// `Display` shows its operators.
    pub plan: Application,
    pub result: Relation,
    schemas: Vec<InputSchema>,
    engine: Engine,
}

impl Query {
    /// `now` is the value of `CURRENT_TIMESTAMP`, in milliseconds since 1970.
    ///
    /// # Errors
    /// The query is not valid.
    pub fn new(text: &str, inputs: &[QueryInput], now: i64) -> Result<Query, QueryError> {
        let schemas = inputs.iter().map(QueryInput::schema).collect::<Result<Vec<_>, _>>();
        let schemas = schemas.map_err(QueryError::Other)?;
        let is_quoted = |input: &QueryInput| text.contains(&format!("\"{}\"", input.stream));
        let relation = |(input, schema): (&QueryInput, &InputSchema)| match is_quoted(input) {
            true => schema.stream(&input.stream),
            false => schema.stream(&input.stream.to_uppercase()),
        };
        let relations = inputs.iter().zip(&schemas).map(relation).collect();
        let plan = plan_query(text, relations, now).map_err(|error| {
            let unquoted =
                inputs.iter().find(|it| it.stream.contains(['-', '.']) && !is_quoted(it));
            let hint = |it: &QueryInput| {
                format!("Write the name of the stream in quotes: \"{}\"", it.stream)
            };
            QueryError::Sql(match unquoted {
                Some(input) => error.hint(hint(input)),
                None => error,
            })
        })?;
        let engine = Engine::new(&plan, &[], StateStorage::in_memory());
        let engine = engine.map_err(|error| QueryError::Other(error.to_string()))?;
        let result = plan.streams().last().expect("the last stream has the results").clone();
        Ok(Query { plan, result, schemas, engine })
    }

    /// Takes records of an input, none of which is before the last bound. Returns the errors of those that do not fit the
    /// columns.
    pub fn push(&mut self, input: usize, records: &[Record<'_>]) -> Vec<String> {
        let (rows, errors) = self.schemas[input].read(records);
        self.engine.push(input, rows);
        errors.into_iter().map(|(_, error)| error).collect()
    }

    /// Call it when all records before `bound` were pushed. Returns the new results, and the errors of rows.
    ///
    /// # Errors
    /// A message for people. The query cannot go on.
    pub fn advance(&mut self, bound: i64) -> Result<(Vec<Rows>, Vec<String>), String> {
        let mut progress = self.engine.advance(bound).map_err(|error| error.to_string())?;
        let all = progress.all_rows().map_err(|error| error.to_string())?;
        let results = all.into_iter().filter(|(name, _)| name == RESULT).map(|(_, rows)| rows);
        Ok((results.collect(), progress.errors.into_iter().map(|error| error.message).collect()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_record_with_several_values_counts_beside_one_that_is_no_json() {
        let samples =
            [r#"{"page": "/"} {"page": "/a"}"#, r#"{"n": 1}"#, "hello"].map(str::to_owned);
        let columns = QueryInput::discover("views", &samples).unwrap().columns;
        assert_eq!(columns.iter().map(|it| &it.name[..]).collect::<Vec<_>>(), ["page", "n"]);
    }
}
