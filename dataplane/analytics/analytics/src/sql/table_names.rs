//! What the parser knows about the names of tables and views in Flink SQL.

use std::collections::BTreeMap;

use sqlparser::tokenizer::{Location, Token, TokenWithSpan, Whitespace};

use super::{Name, TableOption};

/// The state for reading names.
pub(super) struct TableNames {
    pub(super) catalog: String,
    pub(super) database: String,
    /// The catalog and the database of each name so far. The planner sees only the last part of a name.
    pub(super) namespaces: BTreeMap<String, String>,
    /// The texts of `/*+ … */`, by the end of the token before each.
    pub(super) hints: BTreeMap<Location, String>,
    /// Each table or view that a query reads or writes, with the options of its hint.
    pub(super) uses: Vec<(Name, Vec<TableOption>)>,
}

impl TableNames {
    pub(super) const DEFAULT_DATABASE: &str = "default_database";

    pub(super) fn new(tokens: &[TokenWithSpan]) -> TableNames {
        let (mut hints, mut end) = (BTreeMap::new(), Location::empty());
        for token in tokens {
            match &token.token {
                Token::Whitespace(Whitespace::MultiLineComment(text)) => {
                    hints.extend(text.strip_prefix('+').map(|hint| (end, hint.to_owned())));
                }
                Token::Whitespace(_) => {}
                _ => end = token.span.end,
            }
        }
        TableNames {
            catalog: "default_catalog".to_owned(),
            database: TableNames::DEFAULT_DATABASE.to_owned(),
            namespaces: BTreeMap::new(),
            hints,
            uses: Vec::new(),
        }
    }
}
