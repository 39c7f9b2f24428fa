//! Compares the fast paths with the general ones.

use arrow_array::{Array, ArrayRef};
use arrow_schema::Field;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;

use super::*;
use crate::schema::arrow_type;
use crate::testing::conversion;

const INPUTS: &[&str] = &[r#"{"openX": {}}"#, r#"{"hive": {}}"#];
const TYPES: &[&str] = &[
    "boolean",
    "tinyint",
    "smallint",
    "int",
    "bigint",
    "double",
    "date",
    "string",
    "varchar(2)",
    "array<int>",
    "map<string,int>",
    "struct<a:int>",
];
const VALUES: &[&str] = &[
    "true|false|null|nul|tru",
    "-?(0|00|127|128|129|32767|32768|2147483647|2147483648|2147483649)",
    "-?(999999999999999999|922337203685477580[789]|900719925474099[23])",
    r"-?[0-9]{0,20}(\.[0-9]{0,18})?([eE]-?[0-9])?",
    r#""([a-z ä]|\\n|\\"|\\u00e9|\\x|\t){0,40}"?"#,
    r#"\[1, ?null\]|\{"a": ?1\}|\[\]|\{\}|"7"|"2024-02-29""#,
];
const ROW: &str =
    "struct<a:bigint,longer_than_sixteen:string,s:struct<a:int,s:struct<a:string>>,l:array<int>>";

fn dialect(input: &str) -> Dialect {
    Dialect::new(&conversion(input, "{}").input).unwrap()
}

fn column(type_: &str, dialect: &Dialect) -> Column {
    let type_ = HiveType::parse(type_).unwrap();
    Column::new(&type_, &Field::new("a", arrow_type(&type_), true), dialect)
}

/// Reads a value as a row, and returns the position after it.
fn read(
    column: &mut Column,
    dialect: &Dialect,
    text: &str,
    reader: fn(&mut Column, &mut Scanner<'_>, &mut ReadContext<'_>) -> Result<(), Fault>,
) -> Result<usize, Fault> {
    let (mut json, rows) = (Scanner::new(text), column.len());
    let mut context = ReadContext { dialect, scratch: &mut String::new(), values_left: VALUES_MAX };
    let read = reader(column, &mut json, &mut context);
    read.map(|()| json.position()).inspect_err(|_| column.truncate(rows))
}

fn any_value() -> impl Strategy<Value = String> {
    prop::strategy::Union::new(VALUES.iter().copied())
}

/// Objects with members in any order, some of them missing, repeated or unknown. Few have a syntax error.
fn any_object() -> impl Strategy<Value = String> {
    let key = r#""(a|a|A|\\u0061|longer_than_sixteen|longer_than_sixteeN|s|s|l|unknown)" ?: ?"#;
    let object = move |value: BoxedStrategy<String>| {
        let separator = prop_oneof![30 => Just(","), 5 => Just(" , "), 1 => Just("")];
        (vec((key, value), 0..4), separator).prop_map(|(members, separator)| {
            let members: Vec<_> = members.into_iter().map(|(key, value)| key + &value).collect();
            format!("{{{}}}", members.join(separator))
        })
    };
    let value = prop_oneof![9 => "[1-9]|null", 1 => any_value()];
    prop_oneof![9 => object(value.prop_recursive(2, 6, 2, object).boxed()), 1 => "null"]
}

proptest! {
    #[test]
    fn common_values_are_read_like_any_value(
        input in select(INPUTS),
        type_ in select(TYPES),
        texts in vec((" ?", any_value(), r"[,}\] ]?( {32})?"), 1..20),
    ) {
        let dialect = dialect(input);
        let (mut fast, mut general) = (column(type_, &dialect), column(type_, &dialect));
        for (before, value, after) in texts {
            let text = before + &value + &after;
            let want = read(&mut general, &dialect, &text, Column::read_any);
            prop_assert_eq!(read(&mut fast, &dialect, &text, Column::read), want, "{}", text);
        }
        prop_assert_eq!(fast.finish().unwrap().to_data(), general.finish().unwrap().to_data());
    }

    /// The first row of a column has neither a cached order of keys, nor null structs before it.
    #[test]
    fn later_rows_are_read_like_the_first(
        input in select(INPUTS),
        objects in vec(any_object(), 1..8),
        order in vec(any::<prop::sample::Index>(), 1..30),
    ) {
        let dialect = dialect(input);
        let (mut all, mut rows) = (column(ROW, &dialect), Vec::<ArrayRef>::new());
        for text in order.iter().map(|index| index.get(&objects)) {
            let mut first = column(ROW, &dialect);
            let want = read(&mut first, &dialect, text, Column::read);
            rows.extend(want.is_ok().then(|| first.finish().unwrap()));
            prop_assert_eq!(read(&mut all, &dialect, text, Column::read), want, "{}", text);
        }
        let all = all.finish().unwrap();
        prop_assert_eq!(all.len(), rows.len());
        for (row, want) in rows.iter().enumerate() {
            prop_assert_eq!(all.slice(row, 1).to_data(), want.to_data());
        }
    }
}
