//! GetApplicationStatus: what an application connects, its plan, and how far it is.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};

use analytics_api::APPLICATIONS;
use analytics_runner::{Endpoint, Outline, sql_process};
use aws_protocol::{ApiError, Timestamp};
use aws_service::{Body, Permission, ResourceTarget};
use model::StreamName;
use resource_catalog::Application;
use resources::analytics_app::{AppProgress, Runtime, SqlApp};
use serde::{Deserialize, Serialize};
use ts_rs::TS;

use super::queue::WorkQueue;
use super::{Call, InspectionService, Link, named};

static PLANS: WorkQueue = WorkQueue::new(32, 1);

/// The last outline of each application, with the settings that it belongs to.
pub(super) type Outlines = Mutex<BTreeMap<StreamName, (SqlApp, Outline)>>;

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct Request {
    /// Leaves out the plan, the inputs and the outputs, which need a process of their own.
    without_plan: bool,
}

#[derive(Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub(super) struct ApplicationStatus {
    #[ts(type = "string")]
    status: resources::analytics_app::ApplicationStatus,
    error_message: Option<String>,
    inputs: BTreeSet<Link>,
    outputs: BTreeSet<Link>,
    #[ts(type = "\"SQL\" | \"Flink\"")]
    runtime: Runtime,
    code: Option<String>,
    plan: Option<String>,
    #[ts(type = "number")]
    timestamp: Timestamp,
    progress: Option<ApplicationProgress>,
}

#[derive(Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub(super) struct ApplicationProgress {
    behind_seconds: u64,
    records: u64,
    rows: u64,
    refused: u64,
    last_refusal: Option<String>,
    late: u64,
    /// This and the next two are in RFC 3339.
    last_refusal_time: Option<String>,
    watermark: Option<String>,
    last_checkpoint_time: Option<String>,
}

pub(super) const PERMISSION: Permission = Permission::new("get");

pub(super) fn check(
    call: &Call<'_>,
) -> Result<(ResourceTarget<Arc<Application>>, Request), ApiError> {
    Ok((named(call, APPLICATIONS, &*call.service.catalogs.applications)?, call.decode()?))
}

pub(super) async fn run(
    service: &InspectionService,
    application: Arc<Application>,
    request: Request,
) -> Result<Body<ApplicationStatus>, ApiError> {
    let Outline { inputs, outputs, plan } = match request.without_plan {
        true => Outline::default(),
        false => outline(service, &application).await?,
    };
    let is_sql = application.spec.runtime == Runtime::Sql;
    let progress = (service.application_progress)(&application).filter(|_| is_sql);
    let error = match &service.flink {
        Some(flink) if !is_sql => {
            let status = flink(&application);
            status.last_failure.filter(|_| status.job_state.as_deref() != Some("RUNNING"))
        }
        _ => progress.as_ref().and_then(|progress| progress.last_error.clone()),
    };
    Ok(Body(ApplicationStatus {
        timestamp: Timestamp(service.clock.now()),
        status: (service.application_status)(&application),
        error_message: error.filter(|_| application.should_run()),
        inputs: links(inputs),
        outputs: links(outputs),
        runtime: application.spec.runtime,
        // The code for Apache Flink can have passwords of its connectors.
        code: application.spec.sql.as_ref().filter(|_| is_sql).map(|sql| sql.code.clone()),
        plan: Some(plan).filter(|plan| is_sql && !plan.is_empty()),
        progress: progress.filter(|progress| progress.is_running).map(figures),
    }))
}

async fn outline(
    service: &InspectionService,
    application: &Arc<Application>,
) -> Result<Outline, ApiError> {
    let Some(sql) = application.spec.sql.clone() else { return Ok(Outline::default()) };
    let lock = || service.outlines.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some((_, outline)) = lock().get(&application.name).filter(|(known, _)| *known == sql) {
        return Ok(outline.clone());
    }
    let planned = PLANS.admit()?.run(move || (sql_process::outline(&sql), sql));
    let (outline, sql) = planned.await?;
    // The process may have been too slow only this time.
    let Ok(outline) = outline else { return Ok(Outline::default()) };
    let (outline, mut outlines) = (outline.unwrap_or_default(), lock());
    outlines.retain(|name, _| service.catalogs.applications.get(name).is_some());
    outlines.insert(application.name.clone(), (sql, outline.clone()));
    Ok(outline)
}

fn links(endpoints: Vec<Endpoint>) -> BTreeSet<Link> {
    let link = |endpoint| match endpoint {
        Endpoint::Stream(name) => Link::new("stream", &name),
        Endpoint::DeliveryStream(name) => Link::new("deliveryStream", &name),
        Endpoint::Function(name) => Link::new("lambda", &name),
    };
    endpoints.into_iter().map(link).collect()
}

fn figures(progress: AppProgress) -> ApplicationProgress {
    ApplicationProgress {
        behind_seconds: progress.behind_seconds,
        records: progress.records,
        rows: progress.rows,
        refused: progress.refused,
        last_refusal: progress.last_refusal,
        last_refusal_time: progress.last_refusal_time,
        late: progress.late,
        watermark: progress.watermark,
        last_checkpoint_time: progress.last_checkpoint_time,
    }
}
