//! AddApplicationReferenceDataSource.

use std::sync::Arc;

use application_catalog::Application;
use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, Within, shapes};
use aws_service::{Body, Permission};
use resources::analytics_app::ReferenceDataSource;
use serde_json::{Value, json};

use super::{changed, check_request, expected_version};
use crate::configuration::{Described, Draft};
use crate::reference::Reference;
use crate::service::{AnalyticsService, ExpectedVersion};
use crate::target::{ApplicationTarget, Call, parse_name};
use crate::texts::NAME;

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        CurrentApplicationVersionId: i64, Always, Within(1..=999_999_999);
        ReferenceDataSource: Reference, Always, Nested;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(
    call: &Call<'_>,
) -> Result<(ApplicationTarget, (Request, ExpectedVersion)), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let expected = expected_version(request.CurrentApplicationVersionId, None)?;
    let name = parse_name(request.ApplicationName.as_ref())?;
    Ok((ApplicationTarget::new(call, name).reprogrammed(Vec::new()), (request, expected)))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    application: Arc<Application>,
    (request, expected): (Request, ExpectedVersion),
) -> Result<Body<Value>, ApiError> {
    let given = request.ReferenceDataSource.unwrap_or_default();
    let add = |draft: &mut Draft<'_>| {
        let mut source = ReferenceDataSource::default();
        given.apply(&mut source, draft);
        draft.sql().reference_data_sources.get_or_insert_default().push(source);
        Ok(())
    };
    let stored = service.change(&application.name, &expected, add).await?;
    let described = Described { application: &stored, identity: service.identity() };
    let sources = stored.spec.sql.iter().flat_map(|sql| &sql.reference_data_sources).flatten();
    let sources: Vec<Reference> = sources.map(|it| Reference::describe(described, it)).collect();
    Ok(Body(changed(service, &stored, "ReferenceDataSourceDescriptions", json!(sources))))
}
