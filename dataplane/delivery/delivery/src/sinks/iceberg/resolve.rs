//! Reduces the changes of one commit to their final result.
//!
//! The deletes of a commit do not apply to rows of the same commit. Therefore rows that a later change replaces
//! are not written, and deletes are written only for rows of earlier commits.

use std::collections::HashMap;

use processing::TableOperation;

/// The changes that have to be written, by their indexes.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct ResolvedChanges {
    /// Changes that add a row.
    pub(super) rows: Vec<usize>,
    /// Changes that delete earlier rows, one for each key.
    pub(super) deletes: Vec<usize>,
}

/// A change, and the key of the row that it adds, updates or deletes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct KeyedChange {
    pub(super) operation: TableOperation,
    /// The row's key. A row without a key cannot be updated or deleted.
    pub(super) key: Option<u128>,
}

/// Selects the changes that have to be written. Refused changes are `None`.
pub(super) fn resolve(changes: &[Option<KeyedChange>]) -> ResolvedChanges {
    let mut last_cut: HashMap<u128, usize> = HashMap::new();
    for (at, change) in changes.iter().enumerate() {
        if let Some(KeyedChange { operation, key: Some(key) }) = change
            && *operation != TableOperation::Insert
        {
            last_cut.insert(*key, at);
        }
    }
    let is_row = |(at, change): &(usize, &Option<KeyedChange>)| {
        let Some(KeyedChange { operation, key }) = change else { return false };
        let cut = key.as_ref().and_then(|key| last_cut.get(key));
        *operation != TableOperation::Delete && cut.is_none_or(|cut| cut <= at)
    };
    let rows = changes.iter().enumerate().filter(is_row).map(|(at, _)| at).collect();
    let mut deletes: Vec<usize> = last_cut.into_values().collect();
    deletes.sort_unstable();
    ResolvedChanges { rows, deletes }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Applies the changes one by one. The rows of the table have a key, and the index of the change that added
    /// them.
    fn one_by_one(
        mut table: Vec<(Option<u128>, Option<usize>)>,
        changes: &[Option<KeyedChange>],
    ) -> Vec<(Option<u128>, Option<usize>)> {
        for (at, change) in changes.iter().enumerate() {
            let Some(KeyedChange { operation, key }) = change else { continue };
            if *operation != TableOperation::Insert {
                table.retain(|(of, _)| of != key);
            }
            if *operation != TableOperation::Delete {
                table.push((*key, Some(at)));
            }
        }
        table
    }

    fn change() -> impl Strategy<Value = Option<KeyedChange>> {
        let kinds = prop_oneof![
            Just(TableOperation::Insert),
            Just(TableOperation::Update),
            Just(TableOperation::Delete)
        ];
        let keyed = (kinds, 0..5_u128)
            .prop_map(|(operation, key)| Some(KeyedChange { operation, key: Some(key) }));
        let keyless = Some(KeyedChange { operation: TableOperation::Insert, key: None });
        prop_oneof![8 => keyed, 1 => Just(None), 1 => Just(keyless)]
    }

    proptest! {
        #[test]
        fn resolved_changes_have_the_same_result_as_all_changes(changes in prop::collection::vec(change(), 0..40)) {
            let before: Vec<_> = (0..7).map(|key| (Some(key), None)).collect();
            let want = one_by_one(before.clone(), &changes);
            let left = resolve(&changes);
            let key = |at: usize| changes[at].unwrap().key;
            let mut table = before;
            table.retain(|(of, _)| left.deletes.iter().all(|at| key(*at) != *of));
            table.extend(left.rows.iter().map(|at| (key(*at), Some(*at))));
            prop_assert_eq!(table, want);
        }
    }

    #[test]
    fn the_last_change_of_a_key_wins() {
        let check = |changes: &[(TableOperation, u128)], rows: &[usize], deletes: &[usize]| {
            let keyed = |(operation, key): &(TableOperation, u128)| {
                Some(KeyedChange { operation: *operation, key: Some(*key) })
            };
            let changes: Vec<_> = changes.iter().map(keyed).collect();
            let want = ResolvedChanges { rows: rows.to_vec(), deletes: deletes.to_vec() };
            assert_eq!(resolve(&changes), want);
        };
        let (insert, update, delete) =
            (TableOperation::Insert, TableOperation::Update, TableOperation::Delete);
        check(&[(insert, 1), (insert, 1)], &[0, 1], &[]);
        check(&[(insert, 1), (update, 1), (update, 1)], &[2], &[2]);
        check(&[(update, 1), (delete, 1), (insert, 2)], &[2], &[1]);
        check(&[(delete, 1), (insert, 1)], &[1], &[0]);
    }
}
