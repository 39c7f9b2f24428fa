//! The definition of a table in `CREATE TABLE` and `ALTER TABLE`.

use sqlparser::ast::{DataType, Expr, StructField};
use sqlparser::tokenizer::{Span, Token};

use crate::error::SqlError;
use crate::sql::nested::parse_type;
use crate::sql::parser::Code;
use crate::sql::{Name, TableOption};

/// The parts of a table that `LIKE` can copy.
const FEATURES: [&str; 8] = [
    "ALL",
    "CONSTRAINTS",
    "DISTRIBUTION",
    "GENERATED",
    "METADATA",
    "OPTIONS",
    "PARTITIONS",
    "WATERMARKS",
];

#[derive(Clone, Debug)]
pub(crate) struct Table {
    pub(crate) name: Name,
    pub(crate) columns: Vec<TableColumn>,
    pub(crate) watermark: Option<Watermark>,
    /// The columns after `PARTITIONED BY`.
    pub(crate) partition: Vec<Name>,
    pub(crate) primary_key: Vec<Name>,
    /// The options after `WITH`.
    pub(crate) options: Vec<TableOption>,
}

#[derive(Clone, Debug)]
pub(crate) struct TableColumn {
    /// The members of a `ROW` are columns of their own, which are called `row.member`.
    pub(crate) name: Name,
    pub(crate) content: ColumnContent,
}

#[derive(Clone, Debug)]
pub(crate) enum ColumnContent {
    /// A value of the records, which these names lead to.
    Record {
        path: Vec<String>,
        kind: DataType,
        is_required: bool,
        /// For each `ROW` of the path, whether it has `NOT NULL`.
        are_rows_required: Vec<bool>,
    },
    /// `METADATA FROM 'key'`
    Metadata { key: String, kind: DataType },
    /// `AS expression`
    Computed(Box<Expr>),
}

/// `WATERMARK FOR column AS value`
#[derive(Clone, Debug)]
pub(crate) struct Watermark {
    pub(crate) column: Name,
    pub(crate) value: Box<Expr>,
}

/// The treatment of a part of the other table by `LIKE`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LikeRule {
    /// The new table cannot have the part too.
    Including,
    Excluding,
    Overwriting,
}

impl Table {
    /// Adds options, which replace those with the same keys.
    pub(super) fn set_options(&mut self, options: Vec<TableOption>) {
        self.options.retain(|known| options.iter().all(|new| new.key != known.key));
        self.options.extend(options);
    }
}

impl TableColumn {
    /// The name of the column itself, or of the `ROW` of which it is a member.
    fn outermost_name(&self) -> &str {
        match &self.content {
            ColumnContent::Record { path, .. } => &path[0],
            _ => &self.name.text,
        }
    }
}

/// Reads the rest of `CREATE TABLE name`. `LIKE` can name one of `earlier`.
pub(super) fn create(code: &mut Code, name: Name, earlier: &[Table]) -> Result<Table, SqlError> {
    let (columns, partition, options) = (Vec::new(), Vec::new(), Vec::new());
    let mut table =
        Table { name, columns, watermark: None, partition, primary_key: Vec::new(), options };
    let missing_columns = code.expected("(");
    let has_elements = code.take(&Token::LParen);
    if has_elements {
        code.list(|code| element(code, &mut table))?;
        code.expect(&Token::RParen)?;
    }
    code.skip_comment()?;
    if code.take_words(&["PARTITIONED", "BY"]) {
        table.partition = code.names("a column")?;
    }
    if code.take_word("WITH") {
        table.options = code.options()?;
    }
    if code.peek_word("AS") {
        return Err(SqlError::new("CREATE TABLE … AS SELECT is not supported")
            .at(code.span())
            .hint("Declare the columns in CREATE TABLE, and fill the table with INSERT INTO"));
    }
    if !code.take_word("LIKE") {
        return if has_elements { Ok(table) } else { Err(missing_columns) };
    }
    let name = code.table_name("the name of a table")?;
    let other = earlier.iter().find(|other| other.name.text == name.text);
    let other = other.ok_or_else(|| missing(&name))?;
    merge(table, other, &like_rules(code)?)
}

pub(super) fn missing(name: &Name) -> SqlError {
    SqlError::new(format!("there is no table {}", name.text)).at(name.span)
}

/// Reads the rest of `ALTER TABLE name`.
pub(super) fn alter(code: &mut Code, table: &mut Table) -> Result<(), SqlError> {
    if code.take_word("SET") {
        table.set_options(code.options()?);
    } else if code.take_words(&["DROP", "WATERMARK"]) {
        table.watermark = None;
    } else if code.take_word("ADD") {
        let is_list = code.take(&Token::LParen);
        code.list(|code| element(code, table))?;
        if is_list {
            code.expect(&Token::RParen)?;
        }
    } else if code.take_word("MODIFY") && code.peek_word("WATERMARK") {
        table.watermark = None;
        element(code, table)?;
    } else {
        return Err(SqlError::new("this form of ALTER TABLE is not supported")
            .at(code.span())
            .hint("Write SET, ADD, MODIFY WATERMARK or DROP WATERMARK, or change CREATE TABLE"));
    }
    Ok(())
}

/// Reads `(EXCLUDING ALL INCLUDING GENERATED)`, if it is next.
fn like_rules(code: &mut Code) -> Result<Vec<(&'static str, LikeRule)>, SqlError> {
    let known = [
        ("INCLUDING", LikeRule::Including),
        ("EXCLUDING", LikeRule::Excluding),
        ("OVERWRITING", LikeRule::Overwriting),
    ];
    let mut rules = Vec::new();
    if code.take(&Token::LParen) {
        while !code.take(&Token::RParen) {
            let rule = known.into_iter().find(|(word, _)| code.take_word(word));
            let (_, rule) =
                rule.ok_or_else(|| code.expected("INCLUDING, EXCLUDING or OVERWRITING"))?;
            let feature = FEATURES.into_iter().find(|word| code.take_word(word));
            let expected = || code.expected(&format!("one of {}", FEATURES.join(", ")));
            rules.push((feature.ok_or_else(expected)?, rule));
        }
    }
    Ok(rules)
}

/// The table `own LIKE other`.
fn merge(own: Table, other: &Table, rules: &[(&str, LikeRule)]) -> Result<Table, SqlError> {
    let rule = |feature: &str| {
        let find = |name: &str| rules.iter().rfind(|(known, _)| *known == name).map(|it| it.1);
        let default =
            if feature == "OPTIONS" { LikeRule::Overwriting } else { LikeRule::Including };
        find(feature).or_else(|| find("ALL")).unwrap_or(default)
    };
    let is_copied = |feature| rule(feature) != LikeRule::Excluding;
    let check_overwriting = |feature: &str, part: &str| match rule(feature) {
        LikeRule::Including => {
            Err(SqlError::new(format!("the table {} has {part} too", other.name.text))
                .at(own.name.span)
                .hint(format!("Write (OVERWRITING {feature}) after LIKE {}", other.name.text)))
        }
        _ => Ok(()),
    };
    let feature_of = |column: &TableColumn| match column.content {
        ColumnContent::Record { .. } => None,
        ColumnContent::Metadata { .. } => Some("METADATA"),
        ColumnContent::Computed(_) => Some("GENERATED"),
    };
    let mut columns = other.columns.clone();
    columns.retain(|column| feature_of(column).is_none_or(is_copied));
    let copied = columns.len();
    for column in &own.columns {
        let name = column.outermost_name();
        let Some(known) = columns[..copied].iter_mut().find(|it| it.outermost_name() == name)
        else {
            columns.push(column.clone());
            continue;
        };
        let Some(feature) = feature_of(known).filter(|it| feature_of(column) == Some(it)) else {
            return Err(
                SqlError::new(format!("the column {name} exists twice")).at(column.name.span)
            );
        };
        check_overwriting(feature, &format!("the column {name}"))?;
        *known = column.clone();
    }
    if own.watermark.is_some() && other.watermark.is_some() {
        check_overwriting("WATERMARKS", "a watermark")?;
    }
    for option in own.options.iter().filter(|it| other.options.iter().any(|of| of.key == it.key)) {
        check_overwriting("OPTIONS", &format!("the option {}", option.key))?;
    }
    let has_key = own.primary_key.is_empty() && is_copied("CONSTRAINTS");
    let has_partition = own.partition.is_empty() && is_copied("PARTITIONS");
    let mut table = Table {
        watermark: own.watermark.or(other.watermark.clone().filter(|_| is_copied("WATERMARKS"))),
        partition: if has_partition { other.partition.clone() } else { own.partition },
        options: if is_copied("OPTIONS") { other.options.clone() } else { Vec::new() },
        primary_key: if has_key { other.primary_key.clone() } else { own.primary_key },
        name: own.name,
        columns,
    };
    table.set_options(own.options);
    Ok(table)
}

/// Reads a column, the watermark or a key of a table.
fn element(code: &mut Code, table: &mut Table) -> Result<(), SqlError> {
    if code.take_words(&["WATERMARK", "FOR"]) {
        let column = code.name("a column")?;
        code.expect_word("AS")?;
        let value = Box::new(code.expression()?);
        if table.watermark.is_some() {
            return Err(SqlError::new("a table can have only one watermark").at(column.span));
        }
        table.watermark = Some(Watermark { column, value });
        return Ok(());
    }
    if code.take_word("CONSTRAINT") {
        code.name("a name")?;
    }
    if code.take_words(&["PRIMARY", "KEY"]) {
        table.primary_key = code.names("a column")?;
        code.take_words(&["NOT", "ENFORCED"]);
        return Ok(());
    }
    let name = code.name("the name of a column")?;
    if code.take_word("AS") {
        let content = ColumnContent::Computed(Box::new(code.expression()?));
        table.columns.push(TableColumn { name, content });
        return code.skip_comment();
    }
    let kind = parse_type(&mut code.parser)?;
    let is_required = code.take_words(&["NOT", "NULL"]);
    code.take_word("NULL");
    if code.take_word("METADATA") {
        let key = match code.take_word("FROM") {
            true => code.parser.parse_literal_string()?,
            false => name.text.clone(),
        };
        code.take_word("VIRTUAL");
        table.columns.push(TableColumn {
            name: name.clone(),
            content: ColumnContent::Metadata { key, kind },
        });
    } else {
        add_members(
            vec![name.text.clone()],
            name.span,
            kind,
            vec![is_required],
            &mut table.columns,
        );
    }
    if code.take_words(&["PRIMARY", "KEY"]) {
        code.take_words(&["NOT", "ENFORCED"]);
        table.primary_key = vec![name];
    }
    code.skip_comment()
}

/// Adds a column for a value of the records, or one for each member of a `ROW`.
fn add_members(
    path: Vec<String>,
    span: Span,
    kind: DataType,
    mut are_required: Vec<bool>,
    columns: &mut Vec<TableColumn>,
) {
    let DataType::Struct(fields, _) = kind else {
        let name = Name { text: path.join("."), span };
        let is_required = are_required.pop() == Some(true);
        return columns.push(TableColumn {
            name,
            content: ColumnContent::Record {
                path,
                kind,
                is_required,
                are_rows_required: are_required,
            },
        });
    };
    for StructField { field_name, field_type, options } in fields {
        let name = field_name.expect("the parser requires names");
        add_members(
            [path.clone(), vec![name.value]].concat(),
            name.span,
            field_type,
            [are_required.clone(), vec![options.is_some()]].concat(),
            columns,
        );
    }
}

impl Code {
    /// Consumes `COMMENT 'text'`, if it is next.
    pub(super) fn skip_comment(&mut self) -> Result<(), SqlError> {
        if self.take_word("COMMENT") {
            self.parser.parse_literal_string()?;
        }
        Ok(())
    }

    /// Reads `('key' = 'value', …)`.
    pub(super) fn options(&mut self) -> Result<Vec<TableOption>, SqlError> {
        self.expect(&Token::LParen)?;
        let options = self.list(Code::option)?;
        self.expect(&Token::RParen)?;
        Ok(options)
    }

    /// Reads `'key' = 'value'`.
    pub(super) fn option(&mut self) -> Result<TableOption, SqlError> {
        let span = self.span();
        let key = self.parser.parse_literal_string()?;
        self.expect(&Token::Eq)?;
        Ok(TableOption { key, value: self.parser.parse_literal_string()?, span })
    }
}
