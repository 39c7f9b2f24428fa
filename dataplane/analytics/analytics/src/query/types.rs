//! Chooses a type for each member that a query uses, by planning the query with the candidates.

use super::member::Member;
use super::stream::QueryStream;
use crate::error::SqlError;
use crate::plan::{NamedMembers, QueryPlan};
use crate::types::{DECIMAL_PRECISION, TEXT_LENGTH_MAX, Type};

/// Each member with a fallback can cost two plans in each round.
const FALLBACKS_MAX: usize = 64;
/// The types with fractions for whole numbers, in the order of preference. The product of two such decimals is exact.
const AMOUNT_TYPES: [Type; 2] = [Type::Double, Type::Decimal { precision: 19, scale: 6 }];

type Planner<'a> = &'a dyn Fn(&[QueryStream]) -> Result<QueryPlan, SqlError>;

/// Another type for a member.
struct TypeChange {
    stream: usize,
    member: usize,
    kind: Type,
}

/// Removes the unused members, and sets the types of the others. Returns the first valid plan, which has all members.
pub(super) fn choose(
    named: &NamedMembers,
    streams: &mut [QueryStream],
    plan: Planner<'_>,
) -> Result<QueryPlan, SqlError> {
    let first = plan(streams).or_else(|error| with_fallbacks(named, streams, plan).ok_or(error))?;
    for (stream, are_used) in streams.iter_mut().zip(&first.used_members) {
        let mut are_used = are_used.iter();
        stream.members.retain(|_| are_used.next() == Some(&true));
    }
    // Once long ids are decimals, a plan shows where a DOUBLE would round them.
    widen(streams, plan, |_, member| match member.kind {
        Type::BigInt if member.guess.is_long => {
            Some(Type::Decimal { precision: DECIMAL_PRECISION, scale: 0 })
        }
        Type::Timestamp if member.guess.exceeds_timestamp => Some(Type::Varchar(TEXT_LENGTH_MAX)),
        _ => None,
    })?;
    for kind in AMOUNT_TYPES {
        widen(streams, plan, |stream, member| {
            let is_needed = member.guess.is_amount && member.kind == Type::BigInt;
            (is_needed && !stream.is_complete).then(|| kind.clone())
        })?;
    }
    Ok(first)
}

/// Applies the new types that change no result for the records so far.
fn widen(
    streams: &mut [QueryStream],
    plan: Planner<'_>,
    new_type: impl Fn(&QueryStream, &Member) -> Option<Type>,
) -> Result<(), SqlError> {
    let before = plan(streams)?.exact_operations;
    apply_valid(&mut changes(streams, new_type), streams, &|streams| {
        plan(streams).is_ok_and(|plan| plan.exact_operations.includes(before))
    });
    Ok(())
}

/// A plan that gets further can name more members, whose fallbacks the next round tries too.
fn with_fallbacks(
    named: &NamedMembers,
    streams: &mut [QueryStream],
    plan: Planner<'_>,
) -> Option<QueryPlan> {
    let mut tried = 0;
    loop {
        let is_named = |member: &Member| named.borrow().contains(&member.mapping);
        let fallbacks =
            changes(streams, |_, it| it.guess.fallback.clone().filter(|_| is_named(it)));
        tried =
            Some(fallbacks.len()).filter(|count| (tried + 1..=FALLBACKS_MAX).contains(count))?;
        let mut changed = streams.to_vec();
        if let Some(found) = try_fallbacks(fallbacks, &mut changed, plan) {
            streams.swap_with_slice(&mut changed);
            return Some(found);
        }
    }
}

/// Tries the fallback of each member alone, then all fallbacks, and then all but one.
fn try_fallbacks(
    mut fallbacks: Vec<TypeChange>,
    streams: &mut [QueryStream],
    plan: Planner<'_>,
) -> Option<QueryPlan> {
    let is_valid = |streams: &[QueryStream]| plan(streams).is_ok();
    if !fallbacks.chunks_mut(1).any(|one| try_apply(one, streams, &is_valid)) {
        swap_types(&mut fallbacks, streams);
        if !is_valid(streams) {
            let undone =
                fallbacks.chunks_mut(1).position(|it| try_apply(it, streams, &is_valid))?;
            fallbacks.remove(undone);
        }
        // A fallback can skip records, so only the necessary ones stay.
        apply_valid(&mut fallbacks, streams, &is_valid);
    }
    plan(streams).ok()
}

fn changes(
    streams: &[QueryStream],
    new_type: impl Fn(&QueryStream, &Member) -> Option<Type>,
) -> Vec<TypeChange> {
    let mut changes = Vec::new();
    for (at, stream) in streams.iter().enumerate() {
        changes.extend(stream.members.iter().enumerate().filter_map(|(member, it)| {
            Some(TypeChange { stream: at, member, kind: new_type(stream, it)? })
        }));
    }
    changes
}

/// Applies changes. A second call undoes them.
fn swap_types(changes: &mut [TypeChange], streams: &mut [QueryStream]) {
    for TypeChange { stream, member, kind } in changes {
        std::mem::swap(kind, &mut streams[*stream].members[*member].kind);
    }
}

/// Applies the changes if they are valid together. Returns false otherwise.
fn try_apply(
    changes: &mut [TypeChange],
    streams: &mut [QueryStream],
    is_valid: &dyn Fn(&[QueryStream]) -> bool,
) -> bool {
    swap_types(changes, streams);
    let is_applied = is_valid(streams);
    if !is_applied {
        swap_types(changes, streams);
    }
    is_applied
}

/// Applies the changes that are valid, and finds the others by bisection.
fn apply_valid(
    changes: &mut [TypeChange],
    streams: &mut [QueryStream],
    is_valid: &dyn Fn(&[QueryStream]) -> bool,
) {
    if !changes.is_empty() && !try_apply(changes, streams, is_valid) && 1 < changes.len() {
        let (first, second) = changes.split_at_mut(changes.len() / 2);
        apply_valid(first, streams, is_valid);
        apply_valid(second, streams, is_valid);
    }
}
