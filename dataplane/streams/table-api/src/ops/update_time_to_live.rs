//! UpdateTimeToLive.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, Nested, TextRule, shapes};
use aws_service::{Body, Permission};
use resource_catalog::LeaseTable;
use serde_json::{Value, json};

use crate::errors::invalid;
use crate::service::{Call, TableService, TableTarget};

pub(super) const PERMISSION: Permission = Permission::new("update");

shapes! {
    UpdateTimeToLiveInput {
        TableName: String, Always, Anything;
        TimeToLiveSpecification: TimeToLiveSpecification, Always, Nested;
    }
    TimeToLiveSpecification {
        Enabled: bool, Always, Anything;
        AttributeName: String, Always, TextRule::any(1, 255);
    }
}

pub(super) fn check(call: &Call<'_>) -> Result<(TableTarget, TimeToLiveSpecification), ApiError> {
    let input: UpdateTimeToLiveInput = call.checked()?;
    Ok((
        call.service.target(input.TableName.as_deref())?,
        input.TimeToLiveSpecification.unwrap_or_default(),
    ))
}

pub(super) async fn run(
    service: &TableService,
    table: Arc<LeaseTable>,
    wanted: TimeToLiveSpecification,
) -> Result<Body<Value>, ApiError> {
    let changed = service.change(&table, |table| {
        let current = &mut table.spec.time_to_live_attribute;
        // Clients search for the first two texts.
        *current = match (&*current, wanted.Enabled == Some(true)) {
            (Some(_), true) => return Err(invalid("TimeToLive is already enabled")),
            (None, false) => return Err(invalid("TimeToLive is already disabled")),
            (Some(name), false) if *current != wanted.AttributeName => {
                return Err(invalid(format!("TimeToLive uses the attribute {name}")));
            }
            (Some(_), false) => None,
            (None, true) => wanted.AttributeName.clone(),
        };
        Ok(())
    });
    changed.await?;
    Ok(Body(json!({"TimeToLiveSpecification": wanted})))
}
