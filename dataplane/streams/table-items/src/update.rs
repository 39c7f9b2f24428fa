//! Changes of an item. All paths and operands refer to the item before the update.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::error::ItemError;
use crate::path::{AttributePath, PathStep};
use crate::projection::Projection;
use crate::value::{AttributeValue, Item, check_item, check_size};

#[derive(Debug)]
pub struct Update {
    /// Sorted by their paths, which do not overlap.
    actions: Vec<(AttributePath, UpdateAction)>,
    /// False if the update leaves a missing item missing.
    pub creates_item: bool,
}

#[derive(Debug)]
pub(crate) enum UpdateAction {
    Set(Term),
    Remove,
    /// Adds to a number, a set or a list.
    Add(Arc<AttributeValue>),
    /// Removes members of a set.
    Delete(Arc<AttributeValue>),
}

/// The right side of an assignment.
#[derive(Debug)]
pub(crate) enum Term {
    Path(AttributePath),
    Value(Arc<AttributeValue>),
    IfNotExists(AttributePath, Box<Term>),
    Combined(Combination, Box<[Term; 2]>),
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Combination {
    Sum,
    Difference,
    ListAppend,
}

impl Default for Update {
    fn default() -> Update {
        Update { actions: Vec::new(), creates_item: true }
    }
}

impl Update {
    pub(crate) fn new(
        mut actions: Vec<(AttributePath, UpdateAction)>,
        creates_item: bool,
    ) -> Result<Update, ItemError> {
        actions.sort_by(|a, b| a.0.cmp(&b.0));
        actions.windows(2).try_for_each(|pair| pair[0].0.check_apart(&pair[1].0))?;
        Ok(Update { actions, creates_item })
    }

    #[must_use]
    pub fn changes(&self, attribute: &str) -> bool {
        self.actions.iter().any(|(path, _)| path.attribute() == attribute)
    }

    /// Selects the values that the update changes.
    #[must_use]
    pub fn projection(&self) -> Projection {
        Projection(self.actions.iter().map(|(path, _)| path.clone()).collect())
    }

    /// # Errors
    /// An operand is missing or has a wrong type, or the result is too large.
    pub fn apply(&self, old: &Item) -> Result<Item, ItemError> {
        let mut new = AttributeValue::Map(old.clone());
        let (mut removed, mut written_bytes) = (Vec::new(), 0);
        for (path, action) in &self.actions {
            match action.result(path.get(old), old)? {
                Some(value) => {
                    written_bytes += value.size();
                    check_size(written_bytes)?;
                    write(&mut new, path, Some(value))?;
                }
                None if path.get(old).is_some() => removed.push(path),
                None => check_parent(old, path)?,
            }
        }
        // From the last to the first, because a removal moves the later elements of a list.
        removed.into_iter().rev().try_for_each(|path| write(&mut new, path, None))?;
        let AttributeValue::Map(new) = new else { unreachable!("no path is empty") };
        check_item(&new).map(|()| new)
    }
}

impl UpdateAction {
    /// The next value at the path of the action.
    fn result(
        &self,
        current: Option<&AttributeValue>,
        old: &Item,
    ) -> Result<Option<AttributeValue>, ItemError> {
        use AttributeValue as V;
        Ok(match (self, current) {
            (UpdateAction::Set(term), _) => Some(term.evaluate(old)?),
            (UpdateAction::Remove, _) | (UpdateAction::Delete(_), None) => None,
            (UpdateAction::Add(value), None) => Some((**value).clone()),
            (UpdateAction::Add(value), Some(current)) => Some(match (current, &**value) {
                (V::Number(a), V::Number(b)) => V::Number(a.plus(b)?),
                (V::StringSet(a), V::StringSet(b)) => V::StringSet(a | b),
                (V::NumberSet(a), V::NumberSet(b)) => V::NumberSet(a | b),
                (V::BinarySet(a), V::BinarySet(b)) => V::BinarySet(a | b),
                (V::List(a), V::List(b)) => V::List([a.as_slice(), b].concat()),
                (a, b) => return Err(wrong_types(a, b)),
            }),
            (UpdateAction::Delete(value), Some(current)) => match (current, &**value) {
                (V::StringSet(a), V::StringSet(b)) => remaining(a, b).map(V::StringSet),
                (V::NumberSet(a), V::NumberSet(b)) => remaining(a, b).map(V::NumberSet),
                (V::BinarySet(a), V::BinarySet(b)) => remaining(a, b).map(V::BinarySet),
                (a, b) => return Err(wrong_types(a, b)),
            },
        })
    }
}

fn remaining<T: Ord + Clone>(set: &BTreeSet<T>, removed: &BTreeSet<T>) -> Option<BTreeSet<T>> {
    Some(set - removed).filter(|rest| !rest.is_empty())
}

impl Term {
    pub(crate) fn combined(
        combination: Combination,
        operands: [Term; 2],
    ) -> Result<Term, ItemError> {
        let (name, wanted) = match combination {
            Combination::Sum => ("+", "N"),
            Combination::Difference => ("-", "N"),
            Combination::ListAppend => ("list_append", "L"),
        };
        for operand in &operands {
            if let Term::Value(value) = operand {
                value.expect_type(name, &[wanted])?;
            }
        }
        Ok(Term::Combined(combination, Box::new(operands)))
    }

    fn evaluate(&self, item: &Item) -> Result<AttributeValue, ItemError> {
        self.evaluate_counted(item, &mut 0)
    }

    /// `copied_bytes` limits the memory of a term that names a large list many times.
    fn evaluate_counted(
        &self,
        item: &Item,
        copied_bytes: &mut usize,
    ) -> Result<AttributeValue, ItemError> {
        use AttributeValue as V;
        let value = match self {
            Term::Value(value) => &**value,
            Term::Path(path) => path.get(item).ok_or_else(|| {
                ItemError(format!("The update reads {path}, which the item does not have"))
            })?,
            Term::IfNotExists(path, default) => match path.get(item) {
                Some(value) => value,
                None => return default.evaluate_counted(item, copied_bytes),
            },
            Term::Combined(combination, operands) => {
                let left = operands[0].evaluate_counted(item, copied_bytes)?;
                return match (combination, left, operands[1].evaluate_counted(item, copied_bytes)?)
                {
                    (Combination::Sum, V::Number(a), V::Number(b)) => a.plus(&b).map(V::Number),
                    (Combination::Difference, V::Number(a), V::Number(b)) => {
                        a.minus(&b).map(V::Number)
                    }
                    (Combination::ListAppend, V::List(a), V::List(b)) => {
                        Ok(V::List(a.into_iter().chain(b).collect()))
                    }
                    (_, a, b) => Err(wrong_types(&a, &b)),
                };
            }
        };
        *copied_bytes += value.size();
        check_size(*copied_bytes).map(|()| value.clone())
    }
}

/// Sets or removes a value. An index after the end of a list appends the value.
fn write(
    root: &mut AttributeValue,
    path: &AttributePath,
    value: Option<AttributeValue>,
) -> Result<(), ItemError> {
    let (last, steps) = path.0.split_last().expect("no path is empty");
    match (steps.iter().try_fold(root, |parent, step| step.get_mut(parent)), last, value) {
        (Some(AttributeValue::Map(map)), PathStep::Name(name), Some(value)) => {
            drop(map.insert(name.to_string(), value))
        }
        (Some(AttributeValue::Map(map)), PathStep::Name(name), None) => drop(map.remove(&**name)),
        (Some(AttributeValue::List(list)), PathStep::Index(index), Some(value)) => {
            match list.get_mut(*index) {
                Some(element) => *element = value,
                None => list.push(value),
            }
        }
        (Some(AttributeValue::List(list)), PathStep::Index(index), None) => {
            drop(list.remove(*index))
        }
        _ => return Err(missing_parent(path)),
    }
    Ok(())
}

/// Even the removal of a missing value needs the map or the list around it.
fn check_parent(item: &Item, path: &AttributePath) -> Result<(), ItemError> {
    let Some((last, steps)) = path.0.split_last().filter(|_| path.is_nested()) else {
        return Ok(());
    };
    match (AttributePath(steps.to_vec()).get(item), last) {
        (Some(AttributeValue::Map(_)), PathStep::Name(_))
        | (Some(AttributeValue::List(_)), PathStep::Index(_)) => Ok(()),
        _ => Err(missing_parent(path)),
    }
}

/// Clients search for this text, and then create the missing map.
fn missing_parent(path: &AttributePath) -> ItemError {
    ItemError(format!(
        "The document path provided in the update expression is invalid for update: {path}"
    ))
}

fn wrong_types(left: &AttributeValue, right: &AttributeValue) -> ItemError {
    ItemError(format!(
        "The update cannot combine values of the types {} and {} in this way",
        left.type_name(),
        right.type_name()
    ))
}
