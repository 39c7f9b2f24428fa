//! The rules for lease tables.

use resources::LeaseTable;
use resources::lease_table::KeyAttribute;

use super::{Refusals, SpecError, bounds, check_restore_from};

/// Validates a lease table.
///
/// # Errors
/// All errors in the spec.
pub fn validate_lease_table(table: &LeaseTable) -> Result<(), Vec<SpecError>> {
    let (mut refusals, spec) = (Refusals::default(), &table.spec);
    if spec.table_name.is_none() {
        refusals.stream_name("metadata.name", table.table_name());
        let what = "the AWS API needs at least 3 characters; lengthen it, or set spec.tableName";
        refusals.refuse_if(table.table_name().len() < 3, "metadata.name", what);
    }
    let mut check_keys = |field: &str, partition: &KeyAttribute, sort: Option<&KeyAttribute>| {
        let is_twice = sort.is_some_and(|sort| sort.name == partition.name);
        refusals.refuse_if(
            is_twice,
            &format!("{field}.sortKey"),
            "is the partition key; name another attribute",
        );
        for key in [partition].into_iter().chain(sort) {
            let has_two_types =
                spec.key_attributes().find(|first| first.name == key.name) != Some(key);
            refusals.refuse_if(
                has_two_types,
                field,
                &format!("an earlier key gives {:?} another type; use one type", key.name),
            );
        }
    };
    check_keys("spec", &spec.partition_key, spec.sort_key.as_ref());
    for (at, index) in spec.indexes.iter().enumerate() {
        check_keys(&format!("spec.indexes[{at}]"), &index.partition_key, index.sort_key.as_ref());
    }
    refusals.unique(
        |at| format!("spec.indexes[{at}].name"),
        spec.indexes.iter().map(|index| &*index.name),
    );
    if let Err(what) = spec.restore_from.iter().try_for_each(|it| check_restore_from(it, &[])) {
        refusals.refuse("spec.restoreFrom", what);
    }
    refusals.replicas("spec.replicas", spec.replicas);
    bounds::check::<LeaseTable>(spec, &mut refusals);
    refusals.into_result()
}
