//! Columns that are read from one JSON object: the columns of a file, or the fields of a struct.

use std::collections::HashMap;

use arrow_schema::Fields as ArrowFields;

use crate::column::{Column, Values};
use crate::dialect::{Dialect, lower_case};
use crate::hive_type::HiveType;
use json_scanner::{Scalar, Scanner, SyntaxError};

/// The largest number of values in one record. A short record can have many values: `[{},{}]` does in an array
/// of wide structs.
pub(crate) const VALUES_MAX: usize = 1 << 20;
/// The largest number of keys whose order is cached, and the largest size of an entry.
const ORDER_MAX: usize = 1024;
const ORDER_TEXT_BYTES_MAX: usize = 128;
/// The number of missing keys after which a key is looked up instead of being compared with the cached order.
const AHEAD_MAX: usize = 8;
/// The largest part of a value that a message quotes.
const SHOWN_CHARACTERS_MAX: usize = 64;

/// Why a record was not converted to rows.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    Syntax(SyntaxError),
    Value(Box<ValueFault>),
    /// No member of the record is a column.
    NoColumn,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct ValueFault {
    /// The names of the nested fields, beginning with the outermost.
    pub(crate) path: String,
    pub(crate) what: String,
}

impl From<SyntaxError> for Fault {
    fn from(error: SyntaxError) -> Fault {
        Fault::Syntax(error)
    }
}

impl Fault {
    pub(crate) fn value(what: String) -> Fault {
        Fault::Value(Box::new(ValueFault { path: String::new(), what }))
    }

    /// The text is not UTF-8.
    pub(crate) fn not_utf8(error: &std::str::Utf8Error) -> Fault {
        Fault::Syntax(SyntaxError { position: error.valid_up_to(), what: "not UTF-8" })
    }

    fn misfit(found: &str, type_: &HiveType) -> Fault {
        Fault::value(format!("{found} is not {type_}"))
    }

    fn within(mut self, name: &str) -> Fault {
        if let Fault::Value(fault) = &mut self {
            let separator = if fault.path.is_empty() { "" } else { "." };
            fault.path = format!("{name}{separator}{}", fault.path);
        }
        self
    }
}

/// The state for reading a record, in addition to the columns.
pub(crate) struct ReadContext<'d> {
    pub(crate) dialect: &'d Dialect,
    pub(crate) scratch: &'d mut String,
    /// The number of values that the record may still have.
    pub(crate) values_left: usize,
}

impl ReadContext<'_> {
    #[inline]
    pub(crate) fn take_values(&mut self, count: usize) -> Result<(), Fault> {
        let left = self.values_left.checked_sub(count);
        self.values_left =
            left.ok_or_else(|| Fault::value(format!("more than {VALUES_MAX} values")))?;
        Ok(())
    }
}

pub(crate) struct Fields {
    names: Vec<String>,
    pub(crate) columns: Vec<Column>,
    /// The indexes of columns, by their normalized keys.
    by_key: HashMap<String, usize>,
    /// The keys in the order of earlier records. Comparing with them saves most look-ups.
    order: Vec<SeenKey>,
    /// True when a column allows no null.
    has_required: bool,
    /// True to refuse an object of which no member is a column.
    pub(crate) needs_member: bool,
}

struct SeenKey {
    /// The text before a value, as in `, "id": `. Most producers write all records in the same way.
    text: Box<[u8]>,
    /// True if the text has no comma.
    is_first: bool,
    /// The index of the value's column, or `NO_COLUMN`.
    column: usize,
}

const NO_COLUMN: usize = usize::MAX;

impl Fields {
    /// `parts` are the same fields with arrow's types.
    pub(crate) fn new(
        fields: &[(String, HiveType)],
        parts: &ArrowFields,
        dialect: &Dialect,
    ) -> Fields {
        let keys =
            fields.iter().enumerate().map(|(index, (name, _))| (dialect.key_of(name), index));
        Fields {
            names: fields.iter().map(|(name, _)| name.clone()).collect(),
            columns: fields
                .iter()
                .zip(parts)
                .map(|((_, type_), part)| Column::new(type_, part, dialect))
                .collect(),
            by_key: keys.collect(),
            order: Vec::new(),
            has_required: parts.iter().any(|part| !part.is_nullable()),
            needs_member: false,
        }
    }

    /// Reads the next object as row `row` of each column. The scanner is at its bracket.
    pub(crate) fn read(
        &mut self,
        json: &mut Scanner<'_>,
        context: &mut ReadContext<'_>,
        row: usize,
    ) -> Result<(), Fault> {
        json.enter()?;
        let (mut position, mut filled, mut is_first) = (0, 0, true);
        loop {
            let usual = self.read_usual(json, row, position, is_first);
            (position, filled) = (position + usual, filled + usual);
            is_first &= usual == 0;
            let Some(index) = self.next_value(json, context, &mut position, is_first)? else {
                break;
            };
            is_first = false;
            let Some(column) = self.columns.get_mut(index) else {
                json.skip(context.scratch)?;
                continue;
            };
            if row < column.len() {
                if context.dialect.is_open_x {
                    let fault = Fault::value("given twice".to_owned());
                    return Err(fault.within(&self.names[index]));
                }
                column.truncate(row);
                filled -= 1;
            }
            column.read(json, context).map_err(|fault| fault.within(&self.names[index]))?;
            filled += 1;
        }
        if filled == self.columns.len() && !self.has_required {
            return Ok(());
        }
        if filled == 0 && self.needs_member {
            return Err(Fault::NoColumn);
        }
        self.end_row(row)
    }

    /// The fast path of [`read`](Self::read): reads members as long as they follow the cached order from `position`
    /// on, and have common values. Returns their number.
    // Without the other cases around it, the loop keeps its variables in registers.
    #[inline(never)]
    fn read_usual(
        &mut self,
        json: &mut Scanner<'_>,
        row: usize,
        position: usize,
        is_first: bool,
    ) -> usize {
        let (mut ahead, mut count) = (json.clone(), 0);
        for seen in self.order.get(position..).unwrap_or_default() {
            let Some(column) = self.columns.get_mut(seen.column) else { break };
            let is_read = seen.is_first == (is_first && count == 0)
                && column.len() == row
                && ahead.take_text(&seen.text)
                && column.read_common(&mut ahead);
            if !is_read {
                break;
            }
            json.move_to(&ahead);
            count += 1;
        }
        count
    }

    /// Reads the next array as row `row` of each column. Its parts are the values of the columns in their order.
    /// Returns false, and adds no row, if the array is empty. The scanner is at its bracket.
    fn read_positions(
        &mut self,
        json: &mut Scanner<'_>,
        context: &mut ReadContext<'_>,
        row: usize,
    ) -> Result<bool, Fault> {
        json.enter()?;
        let mut index = 0;
        while json.next_part(b']', index == 0)? {
            match self.columns.get_mut(index) {
                Some(column) => {
                    column.read(json, context).map_err(|fault| fault.within(&self.names[index]))?;
                }
                None => json.skip(context.scratch)?,
            }
            index += 1;
        }
        if index == 0 {
            return Ok(false);
        }
        self.end_row(row)?;
        Ok(true)
    }

    /// Adds the nulls of the rows in which the whole struct was null, up to `rows`.
    #[inline]
    pub(super) fn pad(&mut self, rows: usize) {
        let missing = self.columns.first().map_or(0, |column| rows - column.len());
        if 0 < missing {
            self.columns.iter_mut().for_each(|column| column.push_nulls(missing));
        }
    }

    /// Adds nulls to the columns that have no value for row `row`.
    fn end_row(&mut self, row: usize) -> Result<(), Fault> {
        for (column, name) in self.columns.iter_mut().zip(&self.names) {
            if column.len() == row {
                column.push_null();
            }
            column.check_present().map_err(|fault| fault.within(name))?;
        }
        Ok(())
    }

    /// Moves to the next value, and returns the index of its column, or `NO_COLUMN`. Returns `None` at the end of the
    /// object. `position` is the expected index in the cached order.
    #[inline]
    fn next_value(
        &mut self,
        json: &mut Scanner<'_>,
        context: &mut ReadContext<'_>,
        position: &mut usize,
        is_first: bool,
    ) -> Result<Option<usize>, Fault> {
        // A cached text that begins with the right separator is valid here.
        if json.peek() == Some(if is_first { b'"' } else { b',' }) {
            let ahead = self.order.get(*position..).unwrap_or_default();
            for (skipped, seen) in ahead.iter().take(AHEAD_MAX).enumerate() {
                if json.take_text(&seen.text) {
                    *position += skipped + 1;
                    return Ok(Some(seen.column));
                }
            }
        }
        self.look_up_value(json, context, position, is_first)
    }

    /// The same for a value whose key is not where it was in earlier records.
    #[inline(never)]
    fn look_up_value(
        &mut self,
        json: &mut Scanner<'_>,
        context: &mut ReadContext<'_>,
        position: &mut usize,
        is_first: bool,
    ) -> Result<Option<usize>, Fault> {
        let start = json.position();
        if !json.next_part(b'}', is_first)? {
            return Ok(None);
        }
        let key = json.string(context.scratch)?;
        let column = self.by_key.get(&*context.dialect.normal_key(key)).copied();
        let column = column.unwrap_or(NO_COLUMN);
        json.expect(b':', "expected :")?;
        json.peek();
        let text = json.text_from(start);
        if text.len() <= ORDER_TEXT_BYTES_MAX && self.order.len() < ORDER_MAX {
            self.order.insert(*position, SeenKey { text: text.into(), is_first, column });
            *position += 1;
        }
        Ok(Some(column))
    }
}

impl Column {
    /// Returns an error if the last row is null, but the column is required.
    #[inline]
    fn check_present(&self) -> Result<(), Fault> {
        if self.is_required
            && self.len().checked_sub(1).is_some_and(|row| !self.nulls.is_valid(row))
        {
            return Err(Fault::value("is required, but null or missing".to_owned()));
        }
        Ok(())
    }

    /// Reads the next value as a row. After an error, a part of the row may have been added.
    #[inline(always)]
    fn read(&mut self, json: &mut Scanner<'_>, context: &mut ReadContext<'_>) -> Result<(), Fault> {
        json.peek();
        if self.read_common(json) { Ok(()) } else { self.read_any(json, context) }
    }

    #[inline(never)]
    fn read_any(
        &mut self,
        json: &mut Scanner<'_>,
        context: &mut ReadContext<'_>,
    ) -> Result<(), Fault> {
        if context.dialect.is_table
            && let Some(text) = self.take_embedded_json(json, context.scratch)
        {
            return self.read_any(&mut Scanner::new(&text), context);
        }
        match &mut self.values {
            Values::Array(..) => self.read_array(json, context),
            Values::Map(..) => self.read_map(json, context),
            Values::Struct(fields) => {
                let row = self.nulls.len();
                match json.peek() {
                    Some(b'{') => {
                        fields.pad(row);
                        fields.read(json, context, row)?;
                    }
                    Some(b'[') if context.dialect.has_positions() => {
                        fields.pad(row);
                        if !fields.read_positions(json, context, row)? {
                            self.push_null();
                            return Ok(());
                        }
                    }
                    _ => return self.read_in_place_of_object(json, context),
                }
                self.push_nested();
                Ok(())
            }
            _ => {
                let scalar = json.scalar(context.scratch)?;
                if self.push(scalar, context.dialect) {
                    return Ok(());
                }
                Err(Fault::misfit(&shown(scalar), &self.type_))
            }
        }
    }

    /// Takes the next value if it is a string that contains the JSON for this list, map or struct.
    fn take_embedded_json(&self, json: &mut Scanner<'_>, scratch: &mut String) -> Option<String> {
        let bracket = match self.values {
            Values::Array(..) => b'[',
            Values::Map(..) | Values::Struct(_) => b'{',
            _ => return None,
        };
        json.peek().filter(|next| *next == b'"')?;
        let mut ahead = json.clone();
        let text = ahead.string(scratch).ok()?.to_owned();
        let mut inner = Scanner::new(&text);
        if inner.peek() != Some(bracket) || inner.skip(scratch).is_err() || inner.peek().is_some() {
            return None;
        }
        json.move_to(&ahead);
        Some(text)
    }

    /// Adds the next value in one pass if it has the most common form for the column's type: a string without
    /// escapes, a short number, a boolean, or null. Returns false, and changes nothing, for all others.
    #[inline(always)]
    fn read_common(&mut self, json: &mut Scanner<'_>) -> bool {
        let value = match (&mut self.values, &self.type_) {
            (Values::Bytes(spans, bytes), HiveType::String) => {
                json.take_plain_string(bytes).then(|| spans.push(bytes.len()))
            }
            (Values::TinyInt(values), _) => json.take_integer().map(|value| values.push(value)),
            (Values::SmallInt(values), _) => json.take_integer().map(|value| values.push(value)),
            (Values::IntOrDate(values), HiveType::Int) => {
                json.take_integer().map(|value| values.push(value))
            }
            (Values::BigInt(values), _) => json.take_integer().map(|value| values.push(value)),
            (Values::Double(values), _) => json.take_double().map(|value| values.push(value)),
            (Values::Boolean(values), _) => json.take_boolean().map(|value| values.append(value)),
            _ => None,
        };
        match value {
            Some(()) => self.nulls.append_non_null(),
            None if json.take_text(b"null") => self.push_null(),
            None => return false,
        }
        true
    }

    fn read_array(
        &mut self,
        json: &mut Scanner<'_>,
        context: &mut ReadContext<'_>,
    ) -> Result<(), Fault> {
        let next = json.peek();
        let Values::Array(_, element) = &mut self.values else {
            return Ok(());
        };
        match next {
            Some(b'[') => {
                json.enter()?;
                let mut is_first = true;
                while json.next_part(b']', is_first)? {
                    is_first = false;
                    context.take_values(element.width)?;
                    element.read(json, context)?;
                    element.check_present()?;
                }
            }
            Some(b'n') => {
                json.literal("null")?;
                self.push_null();
                return Ok(());
            }
            Some(b'"') => {
                let scalar = Scalar::String(json.string(context.scratch)?);
                if context.dialect.is_open_x && is_blank(scalar) {
                    self.push_null();
                    return Ok(());
                }
                if !context.dialect.is_open_x || !element.push(scalar, context.dialect) {
                    return Err(Fault::misfit(&shown(scalar), &self.type_));
                }
            }
            _ if context.dialect.is_open_x => element.read(json, context)?,
            _ => {
                let found = shown(json.scalar(context.scratch)?);
                return Err(Fault::misfit(&found, &self.type_));
            }
        }
        self.push_nested();
        Ok(())
    }

    fn read_map(
        &mut self,
        json: &mut Scanner<'_>,
        context: &mut ReadContext<'_>,
    ) -> Result<(), Fault> {
        if json.peek() != Some(b'{') {
            return self.read_in_place_of_object(json, context);
        }
        let Values::Map(_, entry) = &mut self.values else {
            return Ok(());
        };
        let (keys, values) = &mut **entry;
        json.enter()?;
        let mut is_first = true;
        while json.next_part(b'}', is_first)? {
            is_first = false;
            context.take_values(keys.width + values.width)?;
            let key = json.string(context.scratch)?;
            if !keys.push_key(key, context.dialect) {
                return Err(Fault::misfit(&shown(Scalar::String(key)), &keys.type_));
            }
            json.expect(b':', "expected :")?;
            values.read(json, context)?;
            values.check_present()?;
        }
        self.push_nested();
        Ok(())
    }

    /// Adds a map's key. JSON has it as a string, whatever its type.
    fn push_key(&mut self, key: &str, dialect: &Dialect) -> bool {
        let lowered = (dialect.is_open_x && dialect.lowers_keys && !dialect.is_table)
            .then(|| lower_case(key));
        let key = lowered.as_deref().unwrap_or(key);
        match self.type_ {
            HiveType::TinyInt
            | HiveType::SmallInt
            | HiveType::Int
            | HiveType::BigInt
            | HiveType::Float
            | HiveType::Double => self.push(Scalar::Number(key), dialect),
            _ => self.push(Scalar::String(key), dialect),
        }
    }

    /// Accepts null in the place of a struct or a map. OpenX also accepts `""` and `[]` as null.
    fn read_in_place_of_object(
        &mut self,
        json: &mut Scanner<'_>,
        context: &mut ReadContext<'_>,
    ) -> Result<(), Fault> {
        let scalar = json.scalar(context.scratch)?;
        let is_null = scalar == Scalar::Null || context.dialect.is_open_x && is_blank(scalar);
        if !is_null {
            return Err(Fault::misfit(&shown(scalar), &self.type_));
        }
        self.push_null();
        Ok(())
    }
}

/// True for quotes or square brackets that contain only spaces.
fn is_blank(scalar: Scalar<'_>) -> bool {
    match scalar {
        Scalar::String(text) => text.trim_ascii().is_empty(),
        Scalar::Nested(text) => {
            let inner = text.strip_prefix('[').and_then(|text| text.strip_suffix(']'));
            inner.is_some_and(|inner| inner.trim_ascii().is_empty())
        }
        _ => false,
    }
}

fn shown(scalar: Scalar<'_>) -> String {
    let cut = |text: &str| match text.char_indices().nth(SHOWN_CHARACTERS_MAX) {
        Some((end, _)) => format!("{}...", &text[..end]),
        None => text.to_owned(),
    };
    match scalar {
        Scalar::Null => "null".to_owned(),
        Scalar::Bool(value) => value.to_string(),
        Scalar::Number(text) | Scalar::Nested(text) => cut(text),
        Scalar::String(text) => format!("{:?}", cut(text)),
    }
}

#[cfg(test)]
mod tests;
