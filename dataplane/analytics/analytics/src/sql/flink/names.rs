//! The names of tables and views: their catalogs and databases, and the hints after them.

use sqlparser::tokenizer::Token;

use crate::error::SqlError;
use crate::sql::parser::Code;
use crate::sql::{Dialect, Name, TableOption};

impl Code {
    /// Reads `[[catalog.]database.]name`, and returns the last part.
    pub(super) fn table_name(&mut self, what: &str) -> Result<Name, SqlError> {
        let (mut name, mut qualifiers) = (self.name(what)?, Vec::new());
        while qualifiers.len() < 2 && self.take(&Token::Period) {
            qualifiers.push(std::mem::replace(&mut name, self.name(what)?).text);
        }
        let names = &mut self.table_names;
        let database = qualifiers.pop().unwrap_or_else(|| names.database.clone());
        let namespace = format!("{}.{database}", qualifiers.first().unwrap_or(&names.catalog));
        let known = names.namespaces.entry(name.text.clone()).or_insert_with(|| namespace.clone());
        if *known != namespace {
            let message = format!("the name {} is used in {known} and in {namespace}", name.text);
            return Err(SqlError::new(message)
                .at(name.span)
                .hint("Give each table and view a name that no other database has"));
        }
        Ok(name)
    }

    /// Records that a query uses a table or a view, whose name can be followed by `/*+ OPTIONS('key' = 'value') */`.
    pub(super) fn record_use(&mut self, name: &Name) -> Result<(), SqlError> {
        let hint = self.table_names.hints.get(&name.span.end);
        let options = hint.map_or(Ok(Vec::new()), |hint| options_of_hint(hint)).map_err(|_| {
            SqlError::new(format!("the hint after {} is not valid", name.text))
                .at(name.span)
                .hint("Write /*+ OPTIONS('key' = 'value', …) */")
        })?;
        let options = options.into_iter().map(|it| TableOption { span: name.span, ..it });
        self.table_names.uses.push((name.clone(), options.collect()));
        Ok(())
    }
}

/// Other hints only choose between plans with the same results.
fn options_of_hint(hint: &str) -> Result<Vec<TableOption>, SqlError> {
    let (mut code, mut options) = (Code::new(hint, Dialect::Flink)?, Vec::new());
    loop {
        if code.take_word("OPTIONS") {
            options.extend(code.options()?);
        } else if code.parser.next_token().token == Token::EOF {
            return Ok(options);
        }
    }
}
