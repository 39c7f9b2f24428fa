//! The members that only decide AWS's prices. Leat never throttles a table, but tools compare them with what they have set.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, Within, shapes};
use resource_catalog::LeaseTable;
use serde::Serialize;
use serde_json::{Value, json};

use crate::errors::ensure;

const ON_DEMAND: &str = "PAY_PER_REQUEST";
pub(crate) const PROVISIONED: &str = "PROVISIONED";
pub(crate) const BILLING_MODES: &[&str] = &[PROVISIONED, ON_DEMAND];

shapes! {
    ProvisionedThroughput {
        ReadCapacityUnits: i64, Always, Within(0..=i64::MAX);
        WriteCapacityUnits: i64, Always, Within(0..=i64::MAX);
    }
    OnDemandThroughput {
        MaxReadRequestUnits: i64, Never, Anything;
        MaxWriteRequestUnits: i64, Never, Anything;
    }
    WarmThroughput {
        ReadUnitsPerSecond: i64, Never, Anything;
        WriteUnitsPerSecond: i64, Never, Anything;
    }
}

pub(crate) type Throughputs<'a> =
    (&'a Option<ProvisionedThroughput>, &'a Option<OnDemandThroughput>, &'a Option<WarmThroughput>);

/// Keeps a member if it is set. `index` is empty for a member of the table.
pub(crate) fn keep(
    table: &mut LeaseTable,
    index: &str,
    member: &str,
    value: &Option<impl Serialize>,
) {
    table.aws_only.extend(
        value.as_ref().map(|value| (format!("{index}/{member}"), json!(value).to_string())),
    );
}

pub(crate) fn keep_throughputs(
    table: &mut LeaseTable,
    index: &str,
    (provisioned, on_demand, warm): Throughputs<'_>,
) -> Result<(), ApiError> {
    keep(table, index, "ProvisionedThroughput", provisioned);
    keep(table, index, "OnDemandThroughput", on_demand);
    keep(table, index, "WarmThroughput", warm);
    let is_complete =
        !is_provisioned(table) || kept(table, index, "ProvisionedThroughput").is_some();
    ensure(is_complete, "Set ProvisionedThroughput, or set BillingMode to PAY_PER_REQUEST")
}

pub(crate) fn forget_index(table: &mut LeaseTable, index: &str) {
    table.aws_only.retain(|path, _| path.split('/').next() != Some(index));
}

/// Adds the members to the description of the table or of an index.
pub(crate) fn describe(table: &LeaseTable, index: &str, description: &mut Value) {
    let mut add = |member: &str, mut defaults: Value, applies: bool| {
        if let Some(Value::Object(members)) = kept(table, index, member).filter(|_| applies) {
            members.into_iter().for_each(|(name, value)| defaults[name] = value);
        }
        if !defaults.is_null() {
            description[member] = defaults;
        }
    };
    let is_provisioned = is_provisioned(table);
    add(
        "ProvisionedThroughput",
        json!({"ReadCapacityUnits": 0, "WriteCapacityUnits": 0, "NumberOfDecreasesToday": 0}),
        is_provisioned,
    );
    add("OnDemandThroughput", Value::Null, !is_provisioned);
    // Terraform waits for this status. The numbers are AWS's defaults.
    add(
        "WarmThroughput",
        json!({"ReadUnitsPerSecond": 12_000, "WriteUnitsPerSecond": 4_000, "Status": "ACTIVE"}),
        true,
    );
    if index.is_empty() && !is_provisioned {
        description["BillingModeSummary"] = json!({"BillingMode": ON_DEMAND});
    }
    if let Some(class) = kept(table, index, "TableClass") {
        description["TableClassSummary"] = json!({"TableClass": class});
    }
}

fn is_provisioned(table: &LeaseTable) -> bool {
    kept(table, "", "BillingMode").is_some_and(|mode| mode == PROVISIONED)
}

fn kept(table: &LeaseTable, index: &str, member: &str) -> Option<Value> {
    serde_json::from_str(table.aws_only.get(&format!("{index}/{member}"))?).ok()
}
