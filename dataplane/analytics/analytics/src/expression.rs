//! Expressions that are evaluated on batches of rows.

pub(crate) mod arguments;
pub(crate) mod cast;
pub(crate) mod compare;
pub(crate) mod convert;
pub(crate) mod datetime;
pub(crate) mod decimal_digits;
pub(crate) mod digits;
pub(crate) mod flink;
pub(crate) mod in_list;
mod logic;
pub(crate) mod number;
pub(crate) mod system_log;
pub(crate) mod text;

use std::sync::Arc;

use arrow_array::cast::AsArray;
use arrow_array::{Array, ArrayRef, BooleanArray, Datum, UInt32Array};
use arrow_schema::ArrowError;
use arrow_select::filter::{filter, prep_null_mask_filter};
use arrow_select::interleave::interleave;
use arrow_select::nullif::nullif;
use arrow_select::take;
use serde::{Deserialize, Serialize};

use crate::rows::{BATCH, Rows, Scalar, array, array_bytes, scalar};
use crate::types::Type;
use arguments::Arguments;
use cast::Conversion;
use convert::convert;
use in_list::ValueSet;

const ROW_BYTES_MAX: usize = 64 << 20;
const QUOTED_LENGTH_MAX: usize = 64;

/// An expression with its type.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Expression {
    pub(crate) node: Node,
    pub(crate) kind: Type,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Node {
    Column(usize),
    /// The time of the row.
    Rowtime,
    /// `ROWTIME` without the name of a source: the time of the row in the output. Only for groups, it differs from that of the
    /// input.
    OutputTime,
    Literal(Scalar),
    Call(&'static Function, Vec<Expression>),
    Convert(Box<Expression>, Conversion),
    And(Box<Expression>, Box<Expression>),
    Or(Box<Expression>, Box<Expression>),
    /// The result of the first branch whose condition is true.
    Case(Vec<(Expression, Expression)>, Box<Expression>),
    /// The first value that is not NULL.
    Coalesce(Vec<Expression>),
    In(Box<Expression>, Arc<ValueSet>),
    /// A field of a record, from 0.
    Field(Box<Expression>, usize),
    /// The result of an aggregate function. The plan replaces it by a column.
    Aggregate(usize),
    /// The result of a function over a window. The plan replaces it by a column.
    Window(usize),
}

/// A function whose result depends only on its arguments.
pub(crate) struct Function {
    pub(crate) name: &'static str,
    pub(crate) run: fn(&Arguments<'_>) -> Result<ArrayRef, Fault>,
}

impl std::fmt::Debug for Function {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.name)
    }
}

impl PartialEq for Function {
    fn eq(&self, other: &Function) -> bool {
        std::ptr::eq(self, other)
    }
}

/// Why an expression has no value for a row. The row becomes an error row.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Fault(pub(crate) String);

impl Fault {
    pub(crate) fn new(message: impl Into<String>) -> Fault {
        Fault(message.into())
    }
}

impl From<ArrowError> for Fault {
    fn from(error: ArrowError) -> Fault {
        Fault(error.to_string())
    }
}

/// The result of an expression: a value for each row, or the same value for all.
#[derive(Debug)]
pub(crate) enum Value {
    Array(ArrayRef),
    Constant(ArrayRef),
}

impl Datum for Value {
    fn get(&self) -> (&dyn Array, bool) {
        match self {
            Value::Array(array) => (array, false),
            Value::Constant(one) => (one, true),
        }
    }
}

impl Value {
    pub(crate) fn into_array(self, rows: usize) -> ArrayRef {
        match self {
            Value::Array(array) => array,
            Value::Constant(one) => {
                take::take(&one, &UInt32Array::from(vec![0; rows]), None).expect("it has one value")
            }
        }
    }

    pub(crate) fn into_booleans(self, rows: usize) -> BooleanArray {
        self.into_array(rows).as_boolean().clone()
    }

    /// True for the rows whose condition is true, and false where it is false or unknown.
    pub(crate) fn into_choice(self, rows: usize) -> BooleanArray {
        let holds = self.into_booleans(rows);
        if holds.null_count() == 0 { holds } else { prep_null_mask_filter(&holds) }
    }
}

impl Expression {
    pub(crate) fn literal(kind: Type, value: Scalar) -> Expression {
        Expression { node: Node::Literal(value), kind }
    }

    pub(crate) fn column(at: usize, kind: Type) -> Expression {
        Expression { node: Node::Column(at), kind }
    }

    /// The first columns of the rows, which have these types.
    pub(crate) fn columns<'a>(kinds: impl IntoIterator<Item = &'a Type>) -> Vec<Expression> {
        kinds
            .into_iter()
            .enumerate()
            .map(|(at, kind)| Expression::column(at, kind.clone()))
            .collect()
    }

    pub(crate) fn rowtime() -> Expression {
        Expression { node: Node::Rowtime, kind: Type::Timestamp }
    }

    pub(crate) fn call(
        function: &'static Function,
        arguments: Vec<Expression>,
        kind: Type,
    ) -> Expression {
        Expression { node: Node::Call(function, arguments), kind }
    }

    /// The value for each row.
    ///
    /// # Errors
    /// There is no value for at least one of the rows.
    pub(crate) fn evaluate(&self, rows: &Rows) -> Result<Value, Fault> {
        match &self.node {
            Node::Column(at) => Ok(Value::Array(Arc::clone(&rows.columns[*at]))),
            Node::Rowtime | Node::OutputTime => Ok(Value::Array(Arc::new(rows.times.clone()))),
            Node::Literal(value) => Ok(Value::Constant(array(&self.kind, [value.clone()]))),
            Node::Call(function, arguments) => {
                let values = arguments.iter().map(|argument| argument.evaluate(rows));
                let values = values.collect::<Result<Vec<Value>, Fault>>()?;
                let is_constant = values.iter().all(|value| matches!(value, Value::Constant(_)));
                let rows = if is_constant { 1 } else { rows.len() };
                let result =
                    (function.run)(&Arguments { values: &values, rows, kind: &self.kind })?;
                Ok(if is_constant { Value::Constant(result) } else { Value::Array(result) })
            }
            Node::Convert(value, conversion) => {
                let change = |array| convert(array, &value.kind, &self.kind, *conversion);
                Ok(match value.evaluate(rows)? {
                    Value::Array(array) => Value::Array(change(array)?),
                    Value::Constant(one) => Value::Constant(change(one)?),
                })
            }
            Node::And(left, right) => logic(left, right, rows, false),
            Node::Or(left, right) => logic(left, right, rows, true),
            Node::Case(branches, otherwise) => case(branches, otherwise, rows).map(Value::Array),
            Node::Coalesce(values) => coalesce(values, rows).map(Value::Array),
            Node::In(value, set) => Ok(Value::Array(Arc::new(set.contains(&value.array(rows)?)?))),
            Node::Field(record, at) => {
                let record = record.evaluate(rows)?.into_array(rows.len());
                // A NULL record has NULL fields.
                let field = record.as_struct().column(*at);
                let is_null = logic::is_null(&record);
                Ok(Value::Array(nullif(field, &is_null)?))
            }
            Node::Aggregate(_) | Node::Window(_) => unreachable!("the plan replaces them"),
        }
    }

    /// The value for each row, as an array.
    ///
    /// # Errors
    /// There is no value for at least one of the rows.
    pub(crate) fn array(&self, rows: &Rows) -> Result<ArrayRef, Fault> {
        let value = self.evaluate(rows)?;
        if let Value::Constant(one) = &value {
            check_size(array_bytes(one) * rows.len(), rows.len())?;
        }
        Ok(value.into_array(rows.len()))
    }

    /// The value of an expression without columns and times. `None` if it fails.
    pub(crate) fn constant(&self) -> Option<Scalar> {
        let rows = Rows { times: vec![0].into(), columns: Vec::new() };
        Some(scalar(&self.array(&rows).ok()?, 0))
    }

    /// Replaces the time of the row in the output by that in the input.
    pub(crate) fn with_input_time(&self) -> Expression {
        self.rewrite(&mut |part| (part.node == Node::OutputTime).then(Expression::rowtime))
    }

    /// The number of parts.
    pub(crate) fn size(&self) -> usize {
        1 + self.parts().into_iter().map(Expression::size).sum::<usize>()
    }

    /// The number of levels.
    pub(crate) fn depth(&self) -> usize {
        1 + self.parts().into_iter().map(Expression::depth).max().unwrap_or(0)
    }

    /// True if the test holds for the expression or for any part of it.
    pub(crate) fn any(&self, test: &mut dyn FnMut(&Node) -> bool) -> bool {
        test(&self.node) || self.parts().into_iter().any(|part| part.any(test))
    }

    fn parts(&self) -> Vec<&Expression> {
        match &self.node {
            Node::Call(_, parts) | Node::Coalesce(parts) => parts.iter().collect(),
            Node::Convert(part, _) | Node::In(part, _) | Node::Field(part, _) => vec![part],
            Node::And(left, right) | Node::Or(left, right) => vec![left, right],
            Node::Case(branches, otherwise) => {
                let branches = branches.iter().flat_map(|(condition, result)| [condition, result]);
                branches.chain([&**otherwise]).collect()
            }
            Node::Column(_)
            | Node::Rowtime
            | Node::OutputTime
            | Node::Literal(_)
            | Node::Aggregate(_)
            | Node::Window(_) => Vec::new(),
        }
    }

    /// Replaces parts of the expression. `change` returns `None` for a part that stays, and then receives its parts.
    pub(crate) fn rewrite(
        &self,
        change: &mut dyn FnMut(&Expression) -> Option<Expression>,
    ) -> Expression {
        if let Some(changed) = change(self) {
            return changed;
        }
        let node = match &self.node {
            Node::Call(function, arguments) => {
                Node::Call(function, arguments.iter().map(|part| part.rewrite(change)).collect())
            }
            Node::Convert(value, conversion) => {
                Node::Convert(Box::new(value.rewrite(change)), *conversion)
            }
            Node::And(left, right) => {
                Node::And(Box::new(left.rewrite(change)), Box::new(right.rewrite(change)))
            }
            Node::Or(left, right) => {
                Node::Or(Box::new(left.rewrite(change)), Box::new(right.rewrite(change)))
            }
            Node::Case(branches, otherwise) => {
                let branches = branches
                    .iter()
                    .map(|(condition, result)| (condition.rewrite(change), result.rewrite(change)))
                    .collect();
                Node::Case(branches, Box::new(otherwise.rewrite(change)))
            }
            Node::Coalesce(values) => {
                Node::Coalesce(values.iter().map(|value| value.rewrite(change)).collect())
            }
            Node::In(value, set) => Node::In(Box::new(value.rewrite(change)), Arc::clone(set)),
            Node::Field(record, at) => Node::Field(Box::new(record.rewrite(change)), *at),
            Node::Column(_)
            | Node::Rowtime
            | Node::OutputTime
            | Node::Literal(_)
            | Node::Aggregate(_)
            | Node::Window(_) => self.node.clone(),
        };
        Expression { node, kind: self.kind.clone() }
    }
}

/// The values of expressions for each row.
pub(crate) fn arrays(expressions: &[Expression], rows: &Rows) -> Result<Vec<ArrayRef>, Fault> {
    let mut bytes = 0;
    let array = |expression: &Expression| {
        let array = expression.array(rows)?;
        bytes += array_bytes(&array);
        check_size(bytes, rows.len()).map(|()| array)
    };
    expressions.iter().map(array).collect()
}

/// Fails if the results for this number of rows are too large. Operators then try fewer rows.
pub(crate) fn check_size(bytes: usize, rows: usize) -> Result<(), Fault> {
    match bytes <= if rows == 1 { ROW_BYTES_MAX } else { 4 * BATCH.bytes } {
        true => Ok(()),
        false => Err(Fault::new("the row would have more than 64 MiB")),
    }
}

/// A text in quotes, for a message. Many errors with a long text would fill the memory.
pub(crate) fn quoted(text: &str) -> String {
    match text.char_indices().nth(QUOTED_LENGTH_MAX) {
        Some((end, _)) => format!("{:?}…", &text[..end]),
        None => format!("{text:?}"),
    }
}

/// AND and OR, of which `decisive` is the value of the left side that makes the right side irrelevant.
fn logic(
    left: &Expression,
    right: &Expression,
    rows: &Rows,
    decisive: bool,
) -> Result<Value, Fault> {
    let combine = if decisive { logic::or } else { logic::and };
    let left = left.evaluate(rows)?.into_booleans(rows.len());
    let all = right.evaluate(rows).map(|right| right.into_booleans(rows.len()));
    let right = all.or_else(|_| {
        // The right side may have no value where it is irrelevant, as in `n <> 0 AND 100 / n > 5`.
        let is_open: BooleanArray = left.iter().map(|left| Some(left != Some(decisive))).collect();
        let open = rows.filter(&is_open);
        if open.is_empty() {
            return Ok(BooleanArray::from(vec![decisive; rows.len()]));
        }
        let results = right.evaluate(&open)?.into_booleans(open.len());
        let mut results = results.iter();
        let result = |is_open: Option<bool>| match is_open {
            Some(true) => results.next().flatten(),
            _ => Some(decisive),
        };
        Ok::<BooleanArray, Fault>(is_open.iter().map(result).collect())
    })?;
    Ok(Value::Array(Arc::new(combine(&left, &right))))
}

/// Values that are chosen row by row from several expressions. Each is evaluated only for the rows that still need a value,
/// because it may have none for others.
struct Choice {
    results: Vec<ArrayRef>,
    /// For each row, the result that has its value, and the position in it.
    places: Vec<(usize, usize)>,
    /// The rows without a value, and their positions.
    open: Rows,
    open_places: Vec<usize>,
}

impl Choice {
    fn new(rows: &Rows) -> Choice {
        let places = vec![(0, 0); rows.len()];
        let open_places = (0..rows.len()).collect();
        Choice { results: Vec::new(), places, open: rows.clone(), open_places }
    }

    /// Gives values to the open rows for which `chosen` is true.
    fn add(
        &mut self,
        chosen: &BooleanArray,
        values: impl FnOnce(&Rows) -> Result<ArrayRef, Fault>,
    ) -> Result<(), Fault> {
        if chosen.true_count() == 0 {
            return Ok(());
        }
        self.results.push(values(&self.open.filter(chosen))?);
        let result = self.results.len() - 1;
        let rows = self.open_places.iter().zip(chosen.values()).filter(|(_, chosen)| *chosen);
        rows.zip(0..).for_each(|((row, _), at)| self.places[*row] = (result, at));
        self.open = self.open.filter(&logic::not(chosen));
        let mut chosen = chosen.values().iter();
        self.open_places.retain(|_| chosen.next() == Some(false));
        Ok(())
    }

    /// Gives values to all rows that are still open.
    fn finish(mut self, otherwise: &Expression) -> Result<ArrayRef, Fault> {
        let all = BooleanArray::from(vec![true; self.open.len()]);
        self.add(&all, |rows| otherwise.array(rows))?;
        if self.results.is_empty() {
            return Ok(array(&otherwise.kind, []));
        }
        let results: Vec<&dyn Array> = self.results.iter().map(|result| &**result).collect();
        Ok(interleave(&results, &self.places)?)
    }
}

fn case(
    branches: &[(Expression, Expression)],
    otherwise: &Expression,
    rows: &Rows,
) -> Result<ArrayRef, Fault> {
    // `FILTER` of an aggregate has this form. Its result cannot fail, so the rows need not be divided.
    if let ([(condition, result)], Node::Literal(Scalar::Null)) = (branches, &otherwise.node)
        && matches!(result.node, Node::Column(_) | Node::Literal(_))
    {
        let holds = condition.evaluate(rows)?.into_choice(rows.len());
        return Ok(nullif(&result.array(rows)?, &logic::not(&holds))?);
    }
    let mut choice = Choice::new(rows);
    for (condition, result) in branches {
        if choice.open.is_empty() {
            break;
        }
        let holds = condition.evaluate(&choice.open)?.into_choice(choice.open.len());
        choice.add(&holds, |rows| result.array(rows))?;
    }
    choice.finish(otherwise)
}

fn coalesce(values: &[Expression], rows: &Rows) -> Result<ArrayRef, Fault> {
    let Some((last, values)) = values.split_last() else {
        return Err(Fault::new("COALESCE has no arguments"));
    };
    let mut choice = Choice::new(rows);
    for value in values {
        if choice.open.is_empty() {
            break;
        }
        let found = value.array(&choice.open)?;
        let is_set = logic::is_not_null(&found);
        choice.add(&is_set, |_| Ok(filter(&found, &is_set)?))?;
    }
    choice.finish(last)
}
