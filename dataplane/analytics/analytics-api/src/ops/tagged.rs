//! The resources of the operations on tags: applications and enhanced snapshots.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Identity, Target, invalid_argument};
use model::StreamName;
use resource_catalog::{Application, EnhancedSnapshot};

use super::tags::Tags;
use crate::enhanced_snapshot::name_in;
use crate::enhanced_snapshot::target::SnapshotTarget;
use crate::service::AnalyticsService;
use crate::target::{ApplicationTarget, Call};

pub(crate) enum TaggedTarget {
    Application(ApplicationTarget),
    Snapshot(SnapshotTarget),
}

pub(crate) enum Tagged {
    Application(Arc<Application>),
    Snapshot(Arc<EnhancedSnapshot>),
}

impl TaggedTarget {
    pub(super) fn of_arn(call: &Call<'_>, arn: Option<&String>) -> Result<TaggedTarget, ApiError> {
        let arn = arn.map(String::as_str).unwrap_or_default();
        if let Some(name) = name_in(arn) {
            return SnapshotTarget::new(call, name).map(TaggedTarget::Snapshot);
        }
        let name = arn.rsplit_once(":application/").and_then(|(_, name)| name.parse().ok());
        let wrong =
            || invalid_argument(format!("{arn} is not the ARN of an application or a snapshot."));
        Ok(TaggedTarget::Application(ApplicationTarget::new(call, name.ok_or_else(wrong)?)))
    }
}

impl Target for TaggedTarget {
    type Found = Tagged;

    fn arn(&self, identity: &Identity) -> String {
        match self {
            TaggedTarget::Application(application) => application.arn(identity),
            TaggedTarget::Snapshot(snapshot) => snapshot.arn(identity),
        }
    }

    fn rbac_resource(&self) -> &'static str {
        match self {
            TaggedTarget::Application(application) => application.rbac_resource(),
            TaggedTarget::Snapshot(snapshot) => snapshot.rbac_resource(),
        }
    }

    fn name(&self) -> Option<&StreamName> {
        match self {
            TaggedTarget::Application(application) => application.name(),
            TaggedTarget::Snapshot(snapshot) => snapshot.name(),
        }
    }

    fn found(self, identity: &Identity) -> Result<Tagged, ApiError> {
        match self {
            TaggedTarget::Application(target) => target.found(identity).map(Tagged::Application),
            TaggedTarget::Snapshot(target) => target.found(identity).map(Tagged::Snapshot),
        }
    }
}

impl Tagged {
    pub(super) fn tags(&self) -> &Tags {
        match self {
            Tagged::Application(application) => &application.spec.tags,
            Tagged::Snapshot(snapshot) => &snapshot.resource.spec.tags,
        }
    }

    pub(super) async fn change_tags(
        &self,
        service: &AnalyticsService,
        change: impl Fn(&mut Tags) -> Result<(), ApiError>,
    ) -> Result<(), ApiError> {
        match self {
            Tagged::Application(application) => {
                let change = |application: &mut Application| {
                    let before = application.spec.tags.clone();
                    change(&mut application.spec.tags)?;
                    Ok(application.spec.tags != before)
                };
                service.change_state(&application.name, change).await.map(drop)
            }
            Tagged::Snapshot(snapshot) => {
                let change = |it: &mut EnhancedSnapshot| change(&mut it.resource.spec.tags);
                service.change_snapshot(&snapshot.name, change).await.map(drop)
            }
        }
    }
}
