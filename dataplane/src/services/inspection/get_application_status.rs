//! GetApplicationStatus: what an application connects, its plan, and how far it is.

use std::collections::BTreeSet;
use std::sync::Arc;

use analytics_api::APPLICATIONS;
use analytics_runner::{Endpoint, Outline};
use aws_protocol::ApiError;
use aws_service::{Body, Permission, ResourceTarget, internal};
use resource_catalog::Application;
use resources::analytics_app::{AppProgress, Runtime};
use serde_json::{Value, json};

use super::{Call, InspectionService, Link, named};

pub(super) const PERMISSION: Permission = Permission::new("get");

pub(super) fn check(call: &Call<'_>) -> Result<(ResourceTarget<Arc<Application>>, ()), ApiError> {
    Ok((named(call, APPLICATIONS, &*call.service.catalogs.applications)?, ()))
}

pub(super) async fn run(
    service: &InspectionService,
    application: Arc<Application>,
    (): (),
) -> Result<Body<Value>, ApiError> {
    let planned = Arc::clone(&application);
    // Long code takes a while.
    let outline = move || planned.spec.sql.as_ref().and_then(analytics_runner::outline);
    let outline = tokio::task::spawn_blocking(outline).await.map_err(|error| internal(&error))?;
    let Outline { inputs, outputs, plan } = outline.unwrap_or_default();
    let is_sql = application.spec.runtime == Runtime::Sql;
    let progress = (service.application_progress)(&application).filter(|_| is_sql);
    let error = match &service.flink {
        Some(flink) if !is_sql => {
            let status = flink(&application);
            status.last_failure.filter(|_| status.job_state.as_deref() != Some("RUNNING"))
        }
        _ => progress.as_ref().and_then(|progress| progress.last_error.clone()),
    };
    Ok(Body(json!({
        "Status": (service.application_status)(&application),
        "ErrorMessage": error.filter(|_| application.should_run()),
        "Inputs": links(inputs),
        "Outputs": links(outputs),
        "Runtime": application.spec.runtime,
        // The code for Apache Flink can have passwords of its connectors.
        "Code": application.spec.sql.as_ref().filter(|_| is_sql).map(|sql| &sql.code),
        "Plan": Some(plan).filter(|plan| is_sql && !plan.is_empty()),
        "Progress": progress.filter(|progress| progress.is_running).as_ref().map(figures),
    })))
}

fn links(endpoints: Vec<Endpoint>) -> BTreeSet<Link> {
    let link = |endpoint| match endpoint {
        Endpoint::Stream(name) => Link::new("stream", &name),
        Endpoint::DeliveryStream(name) => Link::new("deliveryStream", &name),
        Endpoint::Function(name) => Link::new("lambda", &name),
    };
    endpoints.into_iter().map(link).collect()
}

fn figures(progress: &AppProgress) -> Value {
    json!({
        "BehindSeconds": progress.behind_seconds,
        "Records": progress.records,
        "Rows": progress.rows,
        "Refused": progress.refused,
        "Late": progress.late,
        "Watermark": progress.watermark,
        "LastCheckpointTime": progress.last_checkpoint_time,
    })
}
