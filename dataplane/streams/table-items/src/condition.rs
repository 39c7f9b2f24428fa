//! Conditions on an item: those of writes, filters and key conditions.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::sync::Arc;

use memchr::memmem;

use crate::error::ItemError;
use crate::path::AttributePath;
use crate::value::{AttributeValue, Item, TYPE_NAMES};

const IN_VALUES_MAX: usize = 100;

#[derive(Debug)]
pub enum Condition {
    /// The first operand is tested against the others.
    Test(Operator, Vec<Operand>),
    Not(Box<Condition>),
    All(Vec<Condition>),
    Any(Vec<Condition>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operator {
    Equal,
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
    Between,
    In,
    Exists,
    NotExists,
    HasType,
    BeginsWith,
    Contains,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Operand {
    Path(AttributePath),
    /// Shared, because an expression can name a large value many times.
    Value(Arc<AttributeValue>),
    Size(Box<Operand>),
}

impl Condition {
    /// Checks the number of operands, and the types of those that are known. `name` is the operator in the request.
    pub(crate) fn test(
        name: &str,
        operator: Operator,
        operands: Vec<Operand>,
    ) -> Result<Condition, ItemError> {
        use Operator as O;
        let (counts, types): (_, &[&str]) = match operator {
            O::Exists | O::NotExists => (1..=1, &[]),
            O::Equal | O::NotEqual | O::Contains | O::HasType => (2..=2, &TYPE_NAMES),
            O::Less | O::LessOrEqual | O::Greater | O::GreaterOrEqual => (2..=2, &["S", "N", "B"]),
            O::Between => (3..=3, &["S", "N", "B"]),
            O::In => (2..=1 + IN_VALUES_MAX, &TYPE_NAMES),
            O::BeginsWith => (2..=2, &["S", "B"]),
        };
        ItemError::unless(
            counts.contains(&operands.len()),
            format_args!("{name} has a wrong number of operands"),
        )?;
        match (operator, operands.as_slice()) {
            (_, [first @ Operand::Path(path), others @ ..]) if others.contains(first) => {
                return Err(ItemError(format!("{name} compares {path} with itself")));
            }
            (O::Exists | O::NotExists, [Operand::Value(_) | Operand::Size(_)]) => {
                return Err(ItemError(format!("{name} needs the path of an attribute")));
            }
            (O::Between, [_, Operand::Value(low), Operand::Value(high)]) => {
                let is_ordered = low.compare(high).is_some_and(Ordering::is_le);
                ItemError::unless(
                    is_ordered,
                    "BETWEEN needs two bounds of the same type, the lower one first",
                )?;
            }
            (O::HasType, [_, Operand::Value(value)]) => {
                let is_type = matches!(&**value, AttributeValue::String(name) if TYPE_NAMES.contains(&name.as_str()));
                ItemError::unless(
                    is_type,
                    format_args!("{name} needs one of the strings {TYPE_NAMES:?}"),
                )?;
            }
            _ => {}
        }
        operands.iter().try_for_each(|operand| operand.expect_type(name, types))?;
        Ok(Condition::Test(operator, operands))
    }

    #[must_use]
    pub fn holds(&self, item: &Item) -> bool {
        match self {
            Condition::Test(operator, operands) => operator.holds(operands, item),
            Condition::Not(inner) => !inner.holds(item),
            Condition::All(parts) => parts.iter().all(|part| part.holds(item)),
            Condition::Any(parts) => parts.iter().any(|part| part.holds(item)),
        }
    }

    #[must_use]
    pub fn paths(&self) -> Vec<&AttributePath> {
        match self {
            Condition::Test(_, operands) => operands.iter().filter_map(Operand::path).collect(),
            Condition::Not(inner) => inner.paths(),
            Condition::All(parts) | Condition::Any(parts) => {
                parts.iter().flat_map(Condition::paths).collect()
            }
        }
    }

    /// The conditions that AND joins.
    #[must_use]
    pub fn conjuncts(&self) -> Vec<&Condition> {
        match self {
            Condition::All(parts) => parts.iter().flat_map(Condition::conjuncts).collect(),
            _ => vec![self],
        }
    }
}

impl Operator {
    fn holds(self, operands: &[Operand], item: &Item) -> bool {
        use AttributeValue as V;
        let Some(subject) = operands[0].evaluate(item) else {
            return matches!(self, Operator::NotExists | Operator::NotEqual);
        };
        let other = |at: usize| operands[at].evaluate(item);
        let is_equal = |at| other(at).is_some_and(|other| other == subject);
        let is_ordered = |at, test: fn(Ordering) -> bool| {
            other(at).and_then(|other| subject.compare(&other)).is_some_and(test)
        };
        match self {
            Operator::Equal | Operator::In => (1..operands.len()).any(is_equal),
            Operator::NotEqual => !is_equal(1),
            Operator::Less => is_ordered(1, Ordering::is_lt),
            Operator::LessOrEqual => is_ordered(1, Ordering::is_le),
            Operator::Greater => is_ordered(1, Ordering::is_gt),
            Operator::GreaterOrEqual => is_ordered(1, Ordering::is_ge),
            Operator::Between => is_ordered(1, Ordering::is_ge) && is_ordered(2, Ordering::is_le),
            Operator::Exists => true,
            Operator::NotExists => false,
            Operator::HasType => {
                matches!(other(1).as_deref(), Some(V::String(name)) if name == subject.type_name())
            }
            Operator::BeginsWith => match (&*subject, other(1).as_deref()) {
                (V::String(text), Some(V::String(start))) => text.starts_with(start),
                (V::Binary(bytes), Some(V::Binary(start))) => bytes.0.starts_with(&start.0),
                _ => false,
            },
            Operator::Contains => match (&*subject, other(1).as_deref()) {
                (V::String(text), Some(V::String(part))) => {
                    part.len() <= text.len() && text.contains(part)
                }
                (V::Binary(bytes), Some(V::Binary(part))) => {
                    part.0.len() <= bytes.0.len() && memmem::find(&bytes.0, &part.0).is_some()
                }
                (V::StringSet(set), Some(V::String(member))) => set.contains(member),
                (V::NumberSet(set), Some(V::Number(member))) => set.contains(member),
                (V::BinarySet(set), Some(V::Binary(member))) => set.contains(member),
                (V::List(list), Some(element)) => list.contains(element),
                _ => false,
            },
        }
    }
}

impl Operand {
    pub(crate) fn size(self) -> Result<Operand, ItemError> {
        self.expect_type("size", &["S", "B", "SS", "NS", "BS", "L", "M"])?;
        Ok(Operand::Size(Box::new(self)))
    }

    fn expect_type(&self, operator: &str, types: &[&str]) -> Result<(), ItemError> {
        match self {
            Operand::Path(_) => Ok(()),
            Operand::Value(value) => value.expect_type(operator, types),
            Operand::Size(_) => AttributeValue::Number(0.into()).expect_type(operator, types),
        }
    }

    fn path(&self) -> Option<&AttributePath> {
        match self {
            Operand::Path(path) => Some(path),
            Operand::Value(_) => None,
            Operand::Size(inner) => inner.path(),
        }
    }

    fn evaluate<'a>(&'a self, item: &'a Item) -> Option<Cow<'a, AttributeValue>> {
        use AttributeValue as V;
        let size = match self {
            Operand::Path(path) => return path.get(item).map(Cow::Borrowed),
            Operand::Value(value) => return Some(Cow::Borrowed(value)),
            Operand::Size(inner) => match &*inner.evaluate(item)? {
                V::String(text) => text.encode_utf16().count(),
                V::Binary(bytes) => bytes.0.len(),
                V::StringSet(set) => set.len(),
                V::NumberSet(set) => set.len(),
                V::BinarySet(set) => set.len(),
                V::List(list) => list.len(),
                V::Map(map) => map.len(),
                V::Number(_) | V::Bool(_) | V::Null(_) => return None,
            },
        };
        Some(Cow::Owned(V::Number((size as u64).into())))
    }
}
