//! Decides how to bring a LeaseTable to its desired state, and what its status reports.
//!
//! A table has no pods of its own: a Stream in a pool stores its items, and the gateways serve them.

use kube_core::ResourceExt;
use model::UnixMillis;
use resource_rules::tiered_storage::require_table_bucket;
use resource_rules::{names, table_stream_spec, validate_lease_table};
use resources::conditions::{ConditionState, reasons, types};
use resources::tiered_storage::TieredStorage;
use resources::{LeaseTable, LeaseTableStatus, Stream};
use serde_json::json;

use crate::pod_owners::foreign_stream;
use crate::pod_states::stream_outage;
use crate::status::{accepted, find, healthy, invalid, not_ready, report, report_refusal, state};
use crate::workload::{
    LOOK_PAUSE, RETRY_PAUSE, WorkloadDecision, hidden_stream_change, older_in_namespace,
};

/// `stream` is the existing Stream with the name of the table's storage.
pub fn decide_lease_table<'a>(
    table: &LeaseTable,
    all: impl Iterator<Item = &'a LeaseTable>,
    stream: Option<&Stream>,
    default_tier: Option<&TieredStorage>,
    now: UnixMillis,
) -> WorkloadDecision<LeaseTableStatus> {
    let generation = table.metadata.generation.unwrap_or_default();
    let before = table.status.as_ref().map_or(&[][..], |status| &status.conditions);
    let status =
        |conditions| LeaseTableStatus { observed_generation: Some(generation), conditions };
    let outage = stream.and_then(|stream| stream_outage(stream, reasons::PODS_NOT_READY));
    if let Some(refusal) =
        refusal(table, all, default_tier).or_else(|| foreign_stream(stream?, "LeaseTable", table))
    {
        return WorkloadDecision::only_status(
            status(report_refusal((before, before), refusal, outage, generation, now)),
            RETRY_PAUSE,
        );
    }

    let mut wanted =
        Stream::new(&names::table_stream(&table.name_any()), table_stream_spec(&table.spec));
    let schema = json!(table.spec.schema(table.table_name())).to_string();
    wanted.annotations_mut().insert(names::TABLE_SCHEMA.to_owned(), schema);
    let change = hidden_stream_change(table, stream, wanted);
    let storage = stream.and_then(|stream| stream.status.as_ref());
    let of_storage = |type_| find(&storage?.conditions, type_);
    let ready = outage.unwrap_or_else(|| match of_storage(types::READY) {
        Some(_) => state(types::READY, true, reasons::SERVING, String::new()),
        None => not_ready(reasons::PODS_NOT_READY, "the storage is being created".to_owned()),
    });
    let is_changing = change.is_some()
        || of_storage(types::RECONCILING).is_some()
        || stream.map(|it| it.metadata.generation) != storage.map(|it| it.observed_generation);
    let reason = if is_changing { reasons::ROLLING_OUT } else { reasons::UP_TO_DATE };
    let mut states =
        vec![accepted(), ready, state(types::PROGRESSING, is_changing, reason, String::new())];
    // The reason of the Stream, such as a missing replica, is that of the table.
    let mut health = of_storage(types::DEGRADED).cloned();
    match &mut health {
        Some(health) => health.observed_generation = Some(generation),
        None => states.push(healthy()),
    }
    let conditions = report(before, &states, generation, now).into_iter().chain(health).collect();
    let next = if is_changing || !states[1].holds { RETRY_PAUSE } else { LOOK_PAUSE };
    WorkloadDecision {
        changes: Vec::from_iter(change),
        owners: Vec::new(),
        status: status(conditions),
        next,
    }
}

fn refusal<'a>(
    table: &LeaseTable,
    all: impl Iterator<Item = &'a LeaseTable>,
    default_tier: Option<&TieredStorage>,
) -> Option<ConditionState> {
    let has_bucket = |()| require_table_bucket(&table.spec, default_tier).map_err(|it| vec![it]);
    if let Err(errors) = validate_lease_table(table).and_then(has_bucket) {
        return Some(invalid(
            errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "),
        ));
    }
    let name = table.table_name();
    let other = older_in_namespace(table, all.filter(|other| other.table_name() == name))?;
    Some(invalid(format!(
        "spec.tableName: LeaseTable {other} has the name {name} in the AWS API already; delete one of them"
    )))
}

#[cfg(test)]
mod tests {
    use serde_json::from_value;

    use super::*;

    fn table(name: &str, uid: &str) -> LeaseTable {
        let spec = json!({"tableName": "Orders", "partitionKey": {"name": "leaseKey", "type": "String"}, "replicas": 3});
        from_value(
            json!({"metadata": {"name": name, "namespace": "shop", "uid": uid}, "spec": spec}),
        )
        .unwrap()
    }

    fn reason(decision: &WorkloadDecision<LeaseTableStatus>, type_: &str) -> String {
        find(&decision.status.conditions, type_).unwrap().reason.clone()
    }

    #[test]
    fn a_table_is_ready_when_its_own_stream_is() {
        let decide = |uid, stream: Option<&Stream>| {
            decide_lease_table(&table("orders", uid), [].iter(), stream, None, UnixMillis(0))
        };
        let first = decide("1", None);
        assert_eq!(reason(&first, types::READY), reasons::PODS_NOT_READY);
        let mut stream: Stream = from_value(first.changes[0].object.clone()).unwrap();
        let valid = resource_rules::validate(&stream).unwrap();
        assert!(stream.stores_table() && valid.pool && valid.replicas == 3);
        let mut scaled = stream.clone();
        scaled.spec.shard_count = Some(2);
        assert_eq!(resource_rules::validate(&scaled).unwrap_err()[0].field, "spec.shardCount");

        let states = [
            state(types::READY, true, reasons::SERVING, String::new()),
            state(types::DEGRADED, true, reasons::PODS_MISSING, String::new()),
        ];
        stream.status.get_or_insert_default().conditions = report(&[], &states, 0, UnixMillis(0));
        let second = decide("1", Some(&stream));
        assert_eq!(
            [types::READY, types::DEGRADED].map(|it| reason(&second, it)),
            [reasons::SERVING, reasons::PODS_MISSING]
        );
        assert_eq!(reason(&decide("2", Some(&stream)), types::READY), reasons::FORMER_PODS);
    }

    #[test]
    fn a_restore_needs_the_default_bucket() {
        let mut table = table("orders", "1");
        table.spec.restore_from = Some("Orders".to_owned());
        let decide = |default| decide_lease_table(&table, [].iter(), None, default, UnixMillis(0));
        assert_eq!(reason(&decide(None), types::ACCEPTED), reasons::INVALID);
        let default = TieredStorage::default();
        let stream: Stream = from_value(decide(Some(&default)).changes[0].object.clone()).unwrap();
        assert_eq!(stream.spec.restore_from, table.spec.restore_from);
        assert_eq!(
            stream.annotations()[names::TABLE_SCHEMA],
            r#"{"name":"Orders","partitionKey":{"name":"leaseKey","type":"String"}}"#
        );
    }

    #[test]
    fn the_older_table_keeps_a_name() {
        let all = [table("old", "1"), table("new", "2")];
        let accepted = all.each_ref().map(|it| {
            reason(&decide_lease_table(it, all.iter(), None, None, UnixMillis(0)), types::ACCEPTED)
        });
        assert_eq!(accepted, [reasons::VALID, reasons::INVALID]);
    }
}
