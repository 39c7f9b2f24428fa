//! The Avro schema of a table, as Flink derives it. There, the fields of a `ROW` without `NOT NULL` can all be NULL.

use sqlparser::ast::ArrayElemTypeDef::AngleBracket;
use sqlparser::ast::DataType;

use super::cast::{time_form, type_of_flink};
use crate::avro::{AvroContent, AvroType};
use crate::error::SqlError;
use crate::expression::Expression;
use crate::expression::flink::collection::REQUIRE_PARTS;
use crate::plan::literal::text_literal;
use crate::plan::{Plan, PlannedPump};
use crate::sql::flink::{ColumnContent, Table};

pub(super) fn schema_of(table: &Table) -> Result<AvroType, SqlError> {
    let mut fields = Vec::new();
    let mut last_path: &[String] = &[];
    for column in &table.columns {
        let ColumnContent::Record { path, kind, is_required, are_rows_required } = &column.content
        else {
            continue;
        };
        let mut row = &mut fields;
        let mut is_in_nullable_row = false;
        for (depth, is_required) in are_rows_required.iter().enumerate() {
            is_in_nullable_row |= !is_required;
            if last_path.get(..=depth) != Some(&path[..=depth]) {
                let content = AvroContent::Columns(Vec::new());
                row.push(AvroType { is_nullable: is_in_nullable_row, content });
            }
            let Some(AvroType { content: AvroContent::Columns(members), .. }) = row.last_mut()
            else {
                let message = format!("the column {} exists twice", path[depth]);
                return Err(SqlError::new(message).at(column.name.span));
            };
            row = members;
        }
        let is_key = table.primary_key.iter().any(|it| it.text == column.name.text);
        let field = avro_type(kind, is_in_nullable_row || !is_required && !is_key);
        row.push(field.map_err(|error| error.at(column.name.span))?);
        last_path = path;
    }
    Ok(AvroType { is_nullable: false, content: AvroContent::Columns(fields) })
}

fn avro_type(written: &DataType, is_nullable: bool) -> Result<AvroType, SqlError> {
    let part = |written| avro_type(written, false).map(Box::new);
    let content = match written {
        DataType::Nullable(written) => return avro_type(written, true),
        DataType::Array(AngleBracket(element)) => AvroContent::Array(part(element)?),
        DataType::Map(_, value, _) => AvroContent::Map(part(value)?),
        DataType::Struct(fields, _) => {
            let fields = fields
                .iter()
                .map(|it| avro_type(&it.field_type, is_nullable || it.options.is_none()));
            AvroContent::Row(fields.collect::<Result<_, SqlError>>()?)
        }
        _ if time_form(written).is_some_and(|form| 3 < form.precision) => {
            return Err(SqlError::new("with the format avro, times are milliseconds")
                .hint("Write TIMESTAMP(3), or BIGINT for a field with microseconds"));
        }
        _ => AvroContent::Simple(type_of_flink(written, None)?),
    };
    Ok(AvroType { is_nullable, content })
}

/// Makes an error of a result with NULL where the schema has no union for it.
pub(super) fn require_parts(schema: &AvroType, pump: &mut PlannedPump) {
    let Plan::Project { columns, .. } = &mut pump.plan else { return };
    for (value, kind) in columns.iter_mut().zip(schema.columns()) {
        let required = kind.required_parts();
        if required.contains(&true) {
            let flags: String = required.iter().map(|it| if *it { '1' } else { '0' }).collect();
            let values = vec![value.clone(), text_literal(&flags)];
            *value = Expression::call(&REQUIRE_PARTS, values, value.kind.clone());
        }
    }
}
