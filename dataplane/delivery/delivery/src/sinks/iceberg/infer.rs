//! Derives the schema of a new table from its first records.
//!
//! Members become columns of the types boolean, `long`, `double`, `string`, struct, or lists of these. A member
//! whose type differs between records becomes a string. Null values have no influence.

use std::collections::HashMap;

use iceberg_table::{Field, PartitionSpec, Schema, SchemaError, Type};
use serde_json::{Map, Value as Json, json};

/// The largest number of records that are read for a new table.
const RECORDS_MAX: usize = 10_000;
/// The deepest nesting of objects. Deeper objects and lists become strings.
const DEPTH_MAX: usize = 8;
/// The limit includes the fields of structs.
pub(super) const COLUMNS_MAX: usize = 1_000;
/// One more than the limit of columns, so that exceeding it can be detected.
pub(super) const MEMBERS_MAX: usize = COLUMNS_MAX + 1;
/// Iceberg reserves the last two hundred ids, and nested lists need one id for each level.
const ID_MAX: i32 = i32::MAX - 10_000;

#[derive(Debug, thiserror::Error)]
pub(super) enum InferError {
    #[error("no record is a JSON object with members that are not null")]
    Nothing,
    #[error("records have more than {COLUMNS_MAX} different members")]
    TooMany,
    #[error("partitionBy names columns that no record has")]
    Partition,
    #[error(transparent)]
    Schema(#[from] SchemaError),
}

enum MemberType {
    Boolean,
    Long,
    Double,
    Text,
    Object(Members),
    /// The type of the elements; `None` when all lists were empty.
    List(Option<Box<MemberType>>),
}

/// Members in the order of their first record, and within a record by name. Members beyond the limit are
/// omitted, and so are members with a dot in their name: Iceberg reads `a.b` as a column within a column.
#[derive(Default)]
pub(super) struct Members {
    all: Vec<Member>,
    /// Indexes in `all`, by the names in lower case.
    indexes: HashMap<String, usize>,
}

struct Member {
    name: String,
    kind: Option<MemberType>,
}

/// Returns the schema of a new table, and its partition spec for the columns in `partition_by`.
pub(super) fn table<'a>(
    records: impl Iterator<Item = &'a [u8]>,
    partition_by: &[String],
) -> Result<(Json, Option<Json>), InferError> {
    let (mut members, mut room) = (Members::default(), MEMBERS_MAX);
    for record in records.take(RECORDS_MAX) {
        if let Ok(object) = serde_json::from_slice::<Map<String, Json>>(record) {
            members.add_object(&object, 1, &mut room);
        }
    }
    if room == 0 {
        return Err(InferError::TooMany);
    }
    let (mut last_id, mut room) = (0, COLUMNS_MAX);
    let fields = members.into_fields(&mut last_id, &mut room);
    if fields.is_empty() {
        return Err(InferError::Nothing);
    }
    let mut json = Type::Struct(fields).to_json();
    json["schema-id"] = json!(0);
    let schema = Schema::parse(json)?;
    let spec = PartitionSpec::identities(&schema, partition_by).ok_or(InferError::Partition)?;
    Ok((schema.json, (!partition_by.is_empty()).then_some(spec)))
}

impl Members {
    fn add_object(&mut self, object: &Map<String, Json>, depth: usize, room: &mut usize) {
        object.iter().for_each(|(name, value)| self.add_member(name, value, depth, room));
    }

    /// Adds the value of a member. `room` is the number of members that may still be added, at any depth.
    pub(super) fn add_member(&mut self, name: &str, value: &Json, depth: usize, room: &mut usize) {
        let lower = name.to_lowercase();
        let at = match self.indexes.get(&lower) {
            Some(at) => *at,
            None if *room == 0 || name.contains('.') => return,
            None => {
                *room -= 1;
                self.indexes.insert(lower, self.all.len());
                self.all.push(Member { name: name.to_owned(), kind: None });
                self.all.len() - 1
            }
        };
        let member = &mut self.all[at];
        member.kind = merge_type(member.kind.take(), value, depth, room);
    }

    /// Returns fields with ids after `last_id`, as many as `room` allows.
    pub(super) fn into_fields(self, last_id: &mut i32, room: &mut usize) -> Vec<Field> {
        let known = self.all.into_iter().filter_map(|of| Some((of.name, of.kind?)));
        let mut fields = Vec::new();
        for (name, kind) in known {
            if *room == 0 || ID_MAX <= *last_id {
                break;
            }
            *room -= 1;
            fields.push(field(name, kind, last_id, room));
        }
        fields
    }
}

/// Returns the type of a member after one more value.
fn merge_type(
    known: Option<MemberType>,
    value: &Json,
    depth: usize,
    room: &mut usize,
) -> Option<MemberType> {
    let kind = match value {
        Json::Null => return known,
        Json::Bool(_) => MemberType::Boolean,
        Json::Number(number) if number.is_i64() => MemberType::Long,
        Json::Number(_) => MemberType::Double,
        Json::String(_) => MemberType::Text,
        Json::Array(_) | Json::Object(_) if DEPTH_MAX <= depth => MemberType::Text,
        Json::Object(object) => {
            let mut members = match known {
                None => Members::default(),
                Some(MemberType::Object(members)) => members,
                Some(_) => return Some(MemberType::Text),
            };
            members.add_object(object, depth + 1, room);
            return Some(MemberType::Object(members));
        }
        Json::Array(elements) => {
            let known = match known {
                None => None,
                Some(MemberType::List(element)) => element.map(|element| *element),
                Some(_) => return Some(MemberType::Text),
            };
            let merge = |known, value| merge_type(known, value, depth + 1, room);
            let element = elements.iter().fold(known, merge);
            return Some(MemberType::List(element.map(Box::new)));
        }
    };
    Some(match (known, kind) {
        (None, kind) => kind,
        (Some(MemberType::Boolean), MemberType::Boolean) => MemberType::Boolean,
        (Some(MemberType::Long), MemberType::Long) => MemberType::Long,
        (Some(MemberType::Long | MemberType::Double), MemberType::Long | MemberType::Double) => {
            MemberType::Double
        }
        _ => MemberType::Text,
    })
}

fn field(name: String, kind: MemberType, last_id: &mut i32, room: &mut usize) -> Field {
    *last_id += 1;
    let id = *last_id;
    let type_ = match kind {
        MemberType::Boolean => Type::Boolean,
        MemberType::Long => Type::Long,
        MemberType::Double => Type::Double,
        MemberType::Text => Type::String,
        MemberType::Object(members) => match members.into_fields(last_id, room) {
            // The object had no members with a known type.
            fields if fields.is_empty() => Type::String,
            fields => Type::Struct(fields),
        },
        MemberType::List(element) => {
            let element = element.map_or(MemberType::Text, |element| *element);
            Type::List(Box::new(field("element".to_owned(), element, last_id, room)))
        }
    };
    Field { id, name, is_required: false, type_ }
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;

    fn check(records: &[&str], by: &[&str], want: Expect) {
        let by: Vec<String> = by.iter().map(|name| (*name).to_owned()).collect();
        let records = records.iter().map(|record| record.as_bytes());
        let found = match table(records, &by) {
            Ok((schema, spec)) => {
                let fields = Schema::parse(schema).unwrap().fields;
                let shown = fields
                    .iter()
                    .map(|field| format!("{} {} {}", field.id, field.name, show(&field.type_)));
                let spec = spec.map(|spec| format!("by {}", spec["fields"])).into_iter();
                shown.chain(spec).collect::<Vec<_>>().join("\n")
            }
            Err(error) => error.to_string(),
        };
        want.assert_eq(&found);
    }

    fn show(type_: &Type) -> String {
        match type_ {
            Type::Struct(fields) => {
                let fields: Vec<_> = fields
                    .iter()
                    .map(|field| format!("{} {} {}", field.id, field.name, show(&field.type_)))
                    .collect();
                format!("{{{}}}", fields.join(", "))
            }
            Type::List(element) => format!("[{} {}]", element.id, show(&element.type_)),
            plain => plain.name(),
        }
    }

    #[test]
    fn columns_are_derived_from_the_first_records() {
        check(
            &[
                r#"{"a":1,"b":true,"c":"x","d":1.5,"e":null,"f":{"g":1,"h":[]},"i":[1,2.5]}"#,
                r#"{"a":2.5,"B":"no","e":[{"k":1}],"f":{"h":[true]}}"#,
                "no JSON",
            ],
            &["c"],
            expect![[r#"
                1 a double
                2 b string
                3 c string
                4 d double
                5 e [6 {7 k long}]
                8 f {9 g long, 10 h [11 boolean]}
                12 i [13 double]
                by [{"field-id":1000,"name":"c","source-id":3,"transform":"identity"}]"#]],
        );
        check(
            &["{}", "[1]", r#"{"a":null}"#],
            &[],
            expect!["no record is a JSON object with members that are not null"],
        );
        check(&[r#"{"a":1}"#], &["b"], expect!["partitionBy names columns that no record has"]);
        check(&[r#"{"a":{"b":1,"c.d":2},"a.b":2}"#], &[], expect!["1 a {2 b long}"]);
    }

    #[test]
    fn the_limit_includes_nested_members() {
        let wide = |name: &str| {
            let members: Vec<_> = (0..600).map(|number| format!(r#""m{number}":1"#)).collect();
            format!(r#"{{"{name}":{{{}}}}}"#, members.join(","))
        };
        let too_many = expect!["records have more than 1000 different members"];
        check(&[&wide("a"), &wide("b")], &[], too_many);
        let record = wide("a");
        assert!(table([record.as_bytes()].into_iter(), &[]).is_ok());
    }
}
