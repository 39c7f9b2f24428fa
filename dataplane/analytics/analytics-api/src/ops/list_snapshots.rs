//! ListSnapshots. It returns pages, newest snapshots first.

use std::cmp::Reverse;

use aws_protocol::ApiError;
use aws_protocol::shapes::{OneOf, Within, shapes};
use aws_service::{Body, Permission, ResourceTarget};
use serde_json::Value;

use super::check_request;
use super::pages::{filter, page};
use crate::enhanced_snapshot::description::{created, summary};
use crate::enhanced_snapshot::target::SNAPSHOTS;
use crate::service::AnalyticsService;
use crate::target::Call;
use crate::texts::{NAME, TOKEN};

shapes! {
    Request {
        SourceApplicationName: String, Never, NAME;
        SnapshotInitiator: String, Never, OneOf(&["USER", "SYSTEM"]);
        SnapshotInitiatorOperation: String, Never, OneOf(&["CreateSnapshot", "ImportSnapshot", "SystemCreateSnapshot"]);
        SnapshotStatus: String, Never, OneOf(&["CREATING", "READY", "DELETING", "FAILED"]);
        Limit: i64, Never, Within(1..=50);
        /// The key of the last snapshot of the page before.
        NextToken: String, Never, TOKEN;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("list");

pub(crate) fn check(call: &Call<'_>) -> Result<(ResourceTarget<()>, Request), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    Ok((SNAPSHOTS.all(), request))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    (): (),
    request: Request,
) -> Result<Body<Value>, ApiError> {
    let all = service.snapshot_catalog()?.list(None, usize::MAX).into_iter().map(|snapshot| {
        let key = format!("{:020}-{}", created(&snapshot).0.0, snapshot.name);
        (key, summary(service.identity(), &snapshot))
    });
    // The token need not exist any more: clients delete the snapshots of a page before they ask for the next one.
    let is_left = |(key, _): &(String, Value)| request.NextToken.as_ref().is_none_or(|it| key < it);
    let mut left: Vec<_> = all.filter(is_left).collect();
    left.sort_by_cached_key(|(key, _)| Reverse(key.clone()));
    let filters = [
        ("SourceApplicationName", request.SourceApplicationName),
        ("SnapshotInitiator", request.SnapshotInitiator),
        ("SnapshotInitiatorOperation", request.SnapshotInitiatorOperation),
        ("SnapshotStatus", request.SnapshotStatus),
    ];
    Ok(Body(page("SnapshotInfoList", filter(left, &filters)?, request.Limit, None)))
}
