//! The Redshift Data API: one request submits a statement, and further requests poll its result.
//!
//! A statement has a client token, derived from its text and from the number of earlier failures. If the
//! statement is submitted again after a lost response or a crash, the service returns the existing one.
//! Therefore rows are loaded once, as long as the service remembers the token.

use std::sync::Arc;
use std::time::Duration;

use connectors::Secrets;
use connectors::aws::json::{AddressError, Api, ApiAddress, CallError, JsonApi};
use connectors::text::{one_line, shorten};
use delivery_core::objects::redshift::grants_access;
use model::guid::guid_of;
use model::{Clock, UnixMillis};
use resource_rules::delivery::TlsSettings;
use resources::delivery_stream::RedshiftDataApi;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep, timeout};

use super::LoadError;
use crate::setup_error::SetupError;

const API: Api = Api {
    name: "redshift-data",
    target: "RedshiftData",
    endpoint_variable: "AWS_ENDPOINT_URL_REDSHIFT_DATA",
    // The response repeats the statement, which has at most 100 KB.
    response_bytes_max: 1 << 20,
};
/// The first and the longest pause between two polls.
const PAUSES: (Duration, Duration) = (Duration::from_millis(250), Duration::from_secs(10));
/// The number of polls in a row that may fail.
const FAILED_POLLS_MAX: u32 = 5;
const CANCEL_MAX: Duration = Duration::from_secs(10);
/// A statement of this age was submitted by an earlier attempt. (Clocks differ by less than that: a difference
/// of more than five minutes makes signatures invalid.)
const OLD: Duration = Duration::from_secs(600);
/// The number of old statements that one attempt may skip.
const OLD_MAX: u32 = 100;

pub(super) struct DataApi {
    of: RedshiftDataApi,
    api: JsonApi,
    clock: Arc<dyn Clock>,
    pub(super) load_max: Duration,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct ExecuteStatement<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    cluster_identifier: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    workgroup_name: Option<&'a str>,
    database: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    db_user: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    secret_arn: Option<&'a str>,
    sql: &'a str,
    statement_name: &'a str,
    client_token: &'a str,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Executed {
    id: String,
    /// In seconds since 1970.
    created_at: Option<f64>,
}

/// The request of DescribeStatement and CancelStatement.
#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct StatementId<'a> {
    id: &'a str,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct DescribedStatement {
    status: String,
    error: Option<String>,
}

#[derive(Deserialize)]
struct Cancelled {}

impl DataApi {
    pub(super) fn new(
        api: &RedshiftDataApi,
        tls: &TlsSettings,
        copy_options: &str,
        secrets: Arc<dyn Secrets>,
        clock: Arc<dyn Clock>,
        load_max: Duration,
    ) -> Result<DataApi, SetupError> {
        let wrong = |field, what| SetupError::Wrong { field, what };
        if !grants_access(copy_options) {
            // The access key could change between two submissions, and would change the token.
            return Err(wrong(
                "spec.destination.redshift.copyCommand.copyOptions",
                "name no role for reading the bucket, as in IAM_ROLE default: the Data API shows \
                 statements to others, so Leat puts no access key into them",
            ));
        }
        if api.cluster_identifier.is_some() == api.workgroup_name.is_some() {
            return Err(wrong(
                "spec.destination.redshift.dataApi",
                "needs clusterIdentifier or workgroupName, and not both",
            ));
        }
        let address = ApiAddress {
            region: &api.region,
            endpoint: api.endpoint.as_deref(),
            credentials: api.credentials.as_ref(),
            tls,
        };
        let called = JsonApi::new(&API, &address, secrets, Arc::clone(&clock));
        let called = called.map_err(|error| match error {
            AddressError::Region => wrong(
                "spec.destination.redshift.dataApi.region",
                "is not a region; write it as in eu-west-1",
            ),
            AddressError::Endpoint => wrong(
                "spec.destination.redshift.dataApi.endpoint",
                "is not a valid address; write it as in http://HOST:PORT",
            ),
        })?;
        Ok(DataApi { of: api.clone(), api: called, clock, load_max })
    }

    pub(super) async fn check(&self) -> Result<(), LoadError> {
        Ok(self.api.check().await?)
    }

    /// # Cancel safety
    /// After the future is dropped, the statement continues. The next attempt finds it by its token.
    pub(super) async fn load(&self, sql: &str, failures: &mut u32) -> Result<(), LoadError> {
        let until = Instant::now() + self.load_max;
        let mut skipped = 0;
        loop {
            let Executed { id, created_at } = self.execute(sql, *failures).await?;
            let DescribedStatement { status, error } = self.wait_for(&id, until).await?;
            if status == "FINISHED" {
                return Ok(());
            }
            *failures += 1;
            // The statement failed in an earlier attempt. Its error may no longer be current, so submit a new
            // one.
            let is_old = created_at.is_some_and(|created| self.is_old(created));
            if is_old && skipped < OLD_MAX {
                skipped += 1;
                continue;
            }
            let message = [Some(status), error].into_iter().flatten().collect::<Vec<_>>();
            return Err(LoadError::Load(shorten(&message.join(" "))));
        }
    }

    async fn execute(&self, sql: &str, failures: u32) -> Result<Executed, CallError> {
        let mut request = ExecuteStatement {
            cluster_identifier: self.of.cluster_identifier.as_deref(),
            workgroup_name: self.of.workgroup_name.as_deref(),
            database: &self.of.database,
            db_user: self.of.db_user.as_deref(),
            secret_arn: self.of.secret_arn.as_deref(),
            sql,
            statement_name: "leat",
            client_token: "",
        };
        // The token covers all parameters, because the same text in another database is another statement.
        let text = format!("{failures} {}", serde_json::to_string(&request).unwrap_or_default());
        let client_token = format!("{:032x}", guid_of(text.as_bytes()));
        request.client_token = &client_token;
        self.api.call("ExecuteStatement", &request).await
    }

    /// Polls until the statement has ended.
    async fn wait_for(&self, id: &str, until: Instant) -> Result<DescribedStatement, LoadError> {
        let (mut pause, pause_max) = PAUSES;
        let mut failed_polls = 0;
        loop {
            match self.api.call("DescribeStatement", &StatementId { id }).await {
                Ok(DescribedStatement { status, error })
                    if matches!(&*status, "FINISHED" | "FAILED" | "ABORTED") =>
                {
                    return Ok(DescribedStatement { status, error });
                }
                Ok(DescribedStatement { .. }) => failed_polls = 0,
                Err(error) if FAILED_POLLS_MAX <= failed_polls => return Err(error.into()),
                Err(_) => failed_polls += 1,
            }
            if until <= Instant::now() + pause {
                self.cancel(id).await;
                return Err(LoadError::LoadTimeout(self.load_max));
            }
            sleep(pause).await;
            pause = (2 * pause).min(pause_max);
        }
    }

    async fn cancel(&self, id: &str) {
        let request = StatementId { id };
        let cancel = self.api.call::<Cancelled>("CancelStatement", &request);
        if let Ok(Err(error)) = timeout(CANCEL_MAX, cancel).await {
            let error = one_line(&error);
            tracing::debug!(
                statement = id,
                "could not cancel a COPY after its time limit, it may continue: {error}"
            );
        }
    }

    fn is_old(&self, created_seconds: f64) -> bool {
        // An invalid time counts as old.
        let created = UnixMillis((created_seconds * 1_000.0) as u64);
        OLD < self.clock.now().since(created)
    }
}

#[cfg(test)]
mod tests;
