//! The resources of the operations on tags: applications and enhanced snapshots.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{ChangeTags, ResourceTarget, TagsChanged, invalid_argument};
use resource_catalog::{Application, EnhancedSnapshot};

use super::tags::Tags;
use crate::enhanced_snapshot::name_in;
use crate::enhanced_snapshot::target::snapshot_target;
use crate::service::AnalyticsService;
use crate::target::{Call, application_target};

pub(crate) type Tagged = Arc<dyn aws_service::Tagged<AnalyticsService>>;
pub(crate) type TaggedTarget = ResourceTarget<Tagged>;

pub(super) fn tagged_target(
    call: &Call<'_>,
    arn: Option<&String>,
) -> Result<TaggedTarget, ApiError> {
    let arn = arn.map(String::as_str).unwrap_or_default();
    if let Some(name) = name_in(arn) {
        return Ok(snapshot_target(call, name)?.map(|it| it as Tagged));
    }
    let name = arn.rsplit_once(":application/").and_then(|(_, name)| name.parse().ok());
    let wrong =
        || invalid_argument(format!("{arn} is not the ARN of an application or a snapshot."));
    Ok(application_target(call, name.ok_or_else(wrong)?).map(|it| it as Tagged))
}

impl aws_service::Tagged<AnalyticsService> for Application {
    fn tags(&self) -> &Tags {
        &self.spec.tags
    }

    fn change_tags<'a>(
        &'a self,
        service: &'a AnalyticsService,
        change: ChangeTags<'a>,
    ) -> TagsChanged<'a> {
        let change = move |application: &mut Application| {
            let before = application.spec.tags.clone();
            change(&mut application.spec.tags)?;
            Ok(application.spec.tags != before)
        };
        Box::pin(async move { service.change_state(&self.name, change).await.map(drop) })
    }
}

impl aws_service::Tagged<AnalyticsService> for EnhancedSnapshot {
    fn tags(&self) -> &Tags {
        &self.resource.spec.tags
    }

    fn change_tags<'a>(
        &'a self,
        service: &'a AnalyticsService,
        change: ChangeTags<'a>,
    ) -> TagsChanged<'a> {
        let change = move |it: &mut EnhancedSnapshot| change(&mut it.resource.spec.tags);
        Box::pin(async move { service.change_snapshot(&self.name, change).await.map(drop) })
    }
}
