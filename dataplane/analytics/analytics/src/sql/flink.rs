//! The statements of Flink SQL. A script becomes the tables that exist at its end, and its inserts.

mod grouping;
mod names;
mod pattern;
mod source;
mod subquery;
mod table;
#[cfg(test)]
mod tests;

use sqlparser::tokenizer::Token;

pub(crate) use pattern::{AfterMatch, MatchRecognize, Quantifier};
pub(crate) use source::WindowedSource;
pub(crate) use table::{ColumnContent, Table, Watermark};

use super::parser::Code;
use super::table_names::TableNames;
use super::{Dialect, Name, Query, TableOption, View};
use crate::error::{NEEDS_FLINK, SqlError};

/// Statements that only show something, or that load connectors.
const WITHOUT_EFFECT: [&[&str]; 6] =
    [&["SHOW"], &["DESCRIBE"], &["DESC"], &["EXPLAIN"], &["ADD", "JAR"], &["REMOVE", "JAR"]];
/// Catalogs whose tables have connectors. Other catalogs store the rows of their tables themselves.
const CATALOG_TYPES: [&str; 2] = ["generic_in_memory", "hive"];

/// The statements of an application.
#[derive(Debug, Default)]
pub(crate) struct Script {
    pub(crate) tables: Vec<Table>,
    pub(crate) inserts: Vec<Insert>,
    /// `SET 'key' = 'value'`
    pub(crate) settings: Vec<TableOption>,
    /// Messages about statements that have no effect, or another one than in Flink.
    pub(crate) notes: Vec<String>,
}

#[derive(Debug)]
pub(crate) struct Insert {
    pub(crate) target: Name,
    pub(crate) columns: Option<Vec<Name>>,
    pub(crate) query: Query,
}

struct ScriptParser {
    code: Code,
    script: Script,
    /// Pairs of a view and a name in its query.
    dependencies: Vec<(String, String)>,
}

/// Parses the statements of an application in Flink SQL.
pub(crate) fn parse_script(text: &str) -> Result<Script, SqlError> {
    let code = Code::new(text, Dialect::Flink)?;
    let mut parser = ScriptParser { code, script: Script::default(), dependencies: Vec::new() };
    loop {
        let code = &mut parser.code;
        while code.take(&Token::SemiColon) {}
        if code.parser.peek_token_ref().token == Token::EOF {
            parser.apply_hints()?;
            return Ok(parser.script);
        }
        // The statements of a set run together anyway.
        if code.take_words(&["EXECUTE", "STATEMENT", "SET"]) {
            code.take_word("BEGIN");
            continue;
        }
        if code.take_words(&["BEGIN", "STATEMENT", "SET"]) || code.take_word("END") {
            continue;
        }
        code.take_word("EXECUTE");
        parser.statement()?;
        parser.code.end_statement()?;
    }
}

impl ScriptParser {
    fn statement(&mut self) -> Result<(), SqlError> {
        let code = &mut self.code;
        let line = code.span().start.line;
        if let Some(words) = WITHOUT_EFFECT.iter().find(|words| code.take_words(words)) {
            self.script
                .notes
                .push(format!("line {line}: {} has no effect in Leat", words.join(" ")));
            return self.skip_statement();
        }
        type Parse = fn(&mut ScriptParser) -> Result<(), SqlError>;
        let statements: [(&[&str], Parse); 7] = [
            (&["CREATE"], ScriptParser::create),
            (&["DROP"], ScriptParser::drop),
            (&["ALTER", "TABLE"], ScriptParser::alter_table),
            (&["INSERT"], ScriptParser::insert),
            (&["SET"], ScriptParser::set),
            (&["RESET"], ScriptParser::reset),
            (&["USE"], ScriptParser::use_namespace),
        ];
        if let Some((_, parse)) = statements.iter().find(|(words, _)| code.take_words(words)) {
            return parse(self);
        }
        let error = code.expected("CREATE TABLE, CREATE VIEW, INSERT INTO or SET");
        Err(match code.peek_word("SELECT") || code.peek_word("WITH") {
            true => error.hint("The rows of a query go to a table: INSERT INTO table SELECT …"),
            false => error.hint(NEEDS_FLINK),
        })
    }

    /// Skips to the next semicolon, but not over a statement that lacks one before it.
    fn skip_statement(&mut self) -> Result<(), SqlError> {
        let code = &mut self.code;
        let line = code.parser.get_current_token().span.start.line;
        let is_explain = super::syntax::is_word(&code.parser.get_current_token().token, "EXPLAIN");
        while !code.is_at_end_of_statement() {
            let is_next_statement = line < code.span().start.line
                && ["CREATE", "DROP", "INSERT", "SET"].iter().any(|word| code.peek_word(word));
            if is_next_statement && !is_explain {
                return Err(code.expected(";"));
            }
            code.parser.next_token();
        }
        Ok(())
    }

    fn set(&mut self) -> Result<(), SqlError> {
        if self.code.is_at_end_of_statement() {
            return Ok(());
        }
        let span = self.code.span();
        let key = self.setting_text()?;
        self.code.expect(&Token::Eq)?;
        let value = self.setting_text()?;
        self.script.settings.push(TableOption { key, value, span });
        Ok(())
    }

    /// Reads a key or a value. Older scripts have no quotes around them.
    fn setting_text(&mut self) -> Result<String, SqlError> {
        let code = &mut self.code;
        if let Token::SingleQuotedString(_) = code.parser.peek_token_ref().token {
            return Ok(code.parser.parse_literal_string()?);
        }
        let (line, mut text) = (code.span().start.line, String::new());
        while !code.is_at_end_of_statement()
            && code.span().start.line == line
            && code.parser.peek_token_ref().token != Token::Eq
        {
            text += &code.parser.next_token().to_string();
        }
        if text.is_empty() { Err(code.expected("a text in single quotes")) } else { Ok(text) }
    }

    fn reset(&mut self) -> Result<(), SqlError> {
        let line = self.code.parser.get_current_token().span.start.line;
        let has_key = !self.code.is_at_end_of_statement();
        let key = has_key.then(|| self.setting_text()).transpose()?;
        match self.script.inserts.is_empty() {
            true => self.script.settings.retain(|it| key.as_ref().is_some_and(|key| it.key != *key)),
            false => self.script.notes.push(format!(
                "line {line}: RESET after INSERT has no effect, because settings apply to all inserts"
            )),
        }
        Ok(())
    }

    fn use_namespace(&mut self) -> Result<(), SqlError> {
        let code = &mut self.code;
        if code.peek_word("MODULES") {
            return Err(SqlError::new("modules are not supported")
                .at(code.span())
                .hint(NEEDS_FLINK));
        }
        let is_catalog = code.take_word("CATALOG");
        let name = code.name("the name of a catalog or a database")?.text;
        if is_catalog {
            code.table_names.database = TableNames::DEFAULT_DATABASE.to_owned();
        } else if code.take(&Token::Period) {
            code.table_names.database = code.name("the name of a database")?.text;
        } else {
            code.table_names.database = name;
            return Ok(());
        }
        code.table_names.catalog = name;
        Ok(())
    }

    fn insert(&mut self) -> Result<(), SqlError> {
        let code = &mut self.code;
        code.expect_word("INTO").map_err(|error| match code.peek_word("OVERWRITE") {
            true => error.hint("The records of a stream cannot be overwritten"),
            false => error,
        })?;
        let target = code.table_name("the name of a table")?;
        code.record_use(&target)?;
        let is_list = code.parser.peek_token_ref().token == Token::LParen
            && !["SELECT", "WITH"].iter().any(|word| code.peek_word_after_parenthesis(word));
        let columns = is_list.then(|| code.names("a column")).transpose()?;
        code.refuse_values()?;
        let query = code.query()?;
        self.script.inserts.push(Insert { target, columns, query });
        Ok(())
    }

    fn create(&mut self) -> Result<(), SqlError> {
        let code = &mut self.code;
        let replaces = code.take_words(&["OR", "REPLACE"]);
        code.take_word("TEMPORARY");
        let kinds = ["TABLE", "VIEW", "DATABASE", "CATALOG"];
        let Some(kind) = kinds.into_iter().find(|kind| code.take_word(kind)) else {
            return Err(match code.peek_word("FUNCTION") || code.peek_word("SYSTEM") {
                true => SqlError::new("CREATE FUNCTION is not supported").at(code.span()),
                false => code.expected("TABLE or VIEW"),
            }
            .hint(NEEDS_FLINK));
        };
        let keeps_existing = code.take_words(&["IF", "NOT", "EXISTS"]);
        match kind {
            "TABLE" => self.create_table(replaces, keeps_existing),
            "VIEW" => self.create_view(keeps_existing),
            _ => self.create_namespace(kind == "CATALOG"),
        }
    }

    fn create_table(&mut self, replaces: bool, keeps_existing: bool) -> Result<(), SqlError> {
        let name = self.code.table_name("the name of the table")?;
        let table = table::create(&mut self.code, name, &self.script.tables)?;
        if let Some(at) = self.position_of_table(&table.name) {
            if keeps_existing {
                return Ok(());
            }
            if !replaces {
                let message = format!("the table {} exists", table.name.text);
                return Err(SqlError::new(message).at(table.name.span));
            }
            self.check_no_insert_uses(&table.name)?;
            self.script.tables.remove(at);
        }
        self.script.tables.push(table);
        Ok(())
    }

    fn create_view(&mut self, keeps_existing: bool) -> Result<(), SqlError> {
        let code = &mut self.code;
        let name = code.table_name("the name of the view")?.text;
        let has_columns = code.parser.peek_token_ref().token == Token::LParen;
        let columns = has_columns.then(|| code.names("a column")).transpose()?;
        code.skip_comment()?;
        code.expect_word("AS")?;
        let first_use = code.table_names.uses.len();
        let query = code.query()?;
        if !keeps_existing || code.views.iter().all(|view| view.name != name) {
            let uses = &code.table_names.uses[first_use..];
            self.dependencies
                .extend(uses.iter().map(|(used, _)| (name.clone(), used.text.clone())));
            code.views.push(View { name, columns, query });
        }
        Ok(())
    }

    /// Catalogs and databases need no declaration.
    fn create_namespace(&mut self, is_catalog: bool) -> Result<(), SqlError> {
        let code = &mut self.code;
        code.name("a name")?;
        if code.take(&Token::Period) {
            code.name("a name")?;
        }
        code.skip_comment()?;
        let options = code.take_word("WITH").then(|| code.options()).transpose()?;
        match options.iter().flatten().find(|option| is_catalog && option.key == "type") {
            Some(TableOption { value, span, .. }) if !CATALOG_TYPES.contains(&&**value) => {
                Err(SqlError::new(format!("a catalog of the type {value} is not supported"))
                    .at(*span)
                    .hint(NEEDS_FLINK))
            }
            _ => Ok(()),
        }
    }

    /// A name that the script has not declared is no error, because it can be from an earlier run with a permanent catalog.
    fn drop(&mut self) -> Result<(), SqlError> {
        let code = &mut self.code;
        code.take_word("TEMPORARY");
        code.take_word("SYSTEM");
        let kinds = ["TABLE", "VIEW", "FUNCTION", "DATABASE", "CATALOG"];
        let kind = kinds.into_iter().find(|kind| code.take_word(kind));
        let kind = kind.ok_or_else(|| code.expected("TABLE or VIEW"))?;
        if !["TABLE", "VIEW"].contains(&kind) {
            return self.skip_statement();
        }
        code.take_words(&["IF", "EXISTS"]);
        let name = code.table_name("the name of a table or a view")?;
        if kind == "VIEW" {
            return self.drop_view(&name);
        }
        if let Some(at) = self.position_of_table(&name) {
            self.check_no_insert_uses(&name)?;
            self.script.tables.remove(at);
        }
        Ok(())
    }

    fn drop_view(&mut self, name: &Name) -> Result<(), SqlError> {
        let views = &mut self.code.views;
        if views.iter().all(|view| view.name != name.text) {
            return Ok(());
        }
        views.retain(|view| view.name != name.text);
        self.dependencies.retain(|(view, _)| *view != name.text);
        // Another view has a copy of the query, and would not see a new view of this name.
        match self.dependencies.iter().find(|(_, used)| *used == name.text) {
            Some((view, _)) => Err(SqlError::new(format!("the view {view} reads {}", name.text))
                .at(name.span)
                .hint(format!("Drop {view} first"))),
            None => Ok(()),
        }
    }

    fn alter_table(&mut self) -> Result<(), SqlError> {
        let is_optional = self.code.take_words(&["IF", "EXISTS"]);
        let name = self.code.table_name("the name of a table")?;
        match self.position_of_table(&name) {
            Some(at) => {
                self.check_no_insert_uses(&name)?;
                table::alter(&mut self.code, &mut self.script.tables[at])
            }
            None if is_optional => self.skip_statement(),
            None => Err(table::missing(&name)),
        }
    }

    fn position_of_table(&self, name: &Name) -> Option<usize> {
        self.script.tables.iter().position(|table| table.name.text == name.text)
    }

    /// An insert is planned with the definitions at the end of the script.
    fn check_no_insert_uses(&self, table: &Name) -> Result<(), SqlError> {
        let user = self.script.inserts.iter().find(|insert| {
            let mut names = vec![insert.target.text.as_str()];
            insert.query.tables(&mut names);
            names.contains(&table.text.as_str())
        });
        user.map_or(Ok(()), |insert| {
            let line = insert.target.span.start.line;
            Err(SqlError::new(format!("the INSERT in line {line} uses the table {}", table.text))
                .at(table.span)
                .hint("Inserts run continuously. Remove this statement, or declare another table"))
        })
    }

    /// Gives each table the options of its hints. All queries share one reader or writer for a table.
    fn apply_hints(&mut self) -> Result<(), SqlError> {
        let uses = &self.code.table_names.uses;
        for table in &mut self.script.tables {
            let name = table.name.text.clone();
            let hints = || uses.iter().filter(|(used, _)| used.text == name).map(|(_, it)| it);
            let mut options: Vec<TableOption> = Vec::new();
            for option in hints().flatten() {
                match options.iter().find(|known| known.key == option.key) {
                    None => options.push(option.clone()),
                    Some(known) if known.value == option.value => {}
                    Some(_) => {
                        let message = format!("the hints for {name} differ in {}", option.key);
                        return Err(SqlError::new(message)
                            .at(option.span)
                            .hint("Declare a table for each value"));
                    }
                }
            }
            if hints().any(|hint| hint.len() < options.len()) {
                self.script
                    .notes
                    .push(format!("a hint for the table {name} applies to all its queries"));
            }
            table.set_options(options);
        }
        Ok(())
    }
}
