//! UpdateApplication. A running application continues with its new settings, and reads its reference tables again.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, Checks, Each, Nested, Shape, Within, shapes};
use aws_service::{AdditionalPermission, Body, Permission, invalid_argument};
use resource_catalog::Application;
use resources::analytics_app::{AppState, Runtime};
use serde::Serialize;

use super::create_application::CodeConfiguration;
use super::{expected_version, operations};
use crate::configuration::{Draft, SERVICE_ROLE};
use crate::description::{Detail, RUNTIME};
use crate::flink::{
    self, FlinkConfiguration, FlinkSettings, Properties, RestoreSettings, Run, SnapshotSettings,
};
use crate::input::Input;
use crate::logging::{self, LoggingOption};
use crate::output::Output as SqlOutput;
use crate::reference::Reference;
use crate::service::{AnalyticsService, ExpectedVersion};
use crate::target::{ApplicationTarget, Call, application_target, parse_name, reprogrammed};
use crate::texts::{ARN, CODE, NAME, TOKEN};
use crate::unused::{Encryption, SystemRollback, UnusedSettings};
use crate::vpc::{self, VpcConfiguration};

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        CurrentApplicationVersionId: i64, Never, Within(1..=999_999_999);
        ConditionalToken: String, Never, TOKEN;
        ApplicationConfigurationUpdate: ConfigurationUpdate, Never, Nested;
        ServiceExecutionRoleUpdate: String, Never, ARN;
        CloudWatchLoggingOptionUpdates: Vec<LoggingOption>, Never, Each(Nested);
        RunConfigurationUpdate: Run, Never, Nested;
        RuntimeEnvironmentUpdate: String, Never, Anything;
        /// Of version 1.
        ApplicationUpdate: SqlUpdate, Never, Nested;
    }

    ConfigurationUpdate {
        SqlApplicationConfigurationUpdate: SqlUpdate, Never, Nested;
        ApplicationCodeConfigurationUpdate: CodeConfiguration, Never, Nested;
        FlinkApplicationConfigurationUpdate: FlinkConfiguration, Never, Nested;
        EnvironmentPropertyUpdates: Properties, Never, Nested;
        ApplicationSnapshotConfigurationUpdate: SnapshotSettings, Never, Nested;
        ApplicationSystemRollbackConfigurationUpdate: SystemRollback, Never, Nested;
        ApplicationEncryptionConfigurationUpdate: Encryption, Never, Nested;
        VpcConfigurationUpdates: Vec<VpcConfiguration>, Never, Each(Nested);
    }

    /// AWS's `SqlApplicationConfigurationUpdate`, and `ApplicationUpdate` of version 1.
    SqlUpdate {
        InputUpdates: Vec<Input>, Never, Each(Nested);
        OutputUpdates: Vec<SqlOutput>, Never, Each(Nested);
        ReferenceDataSourceUpdates: Vec<Reference>, Never, Each(Nested);
        ApplicationCodeUpdate: String, Never, CODE;
        CloudWatchLoggingOptionUpdates: Vec<LoggingOption>, Never, Each(Nested);
    }
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    application_detail: Detail,
    #[serde(skip_serializing_if = "Option::is_none")]
    operation_id: Option<String>,
}

impl Output {
    pub(super) fn of(service: &AnalyticsService, stored: &Application) -> Output {
        let operation_id = operations::last_id(stored);
        Output { application_detail: Detail::of(service, stored), operation_id }
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(
    call: &Call<'_>,
) -> Result<(ApplicationTarget, (Request, ExpectedVersion)), ApiError> {
    let request: Request = call.decode()?;
    let mut checks = Checks::of_update(false);
    request.check(&mut checks, "");
    checks.finish()?;
    let token = request.ConditionalToken.as_ref();
    let expected = expected_version(request.CurrentApplicationVersionId, token)?;
    let mut uses: Vec<AdditionalPermission> = Vec::new();
    for update in request.sql_updates() {
        let inputs = update.InputUpdates.iter().flatten().map(Input::uses);
        let outputs = update.OutputUpdates.iter().flatten().map(SqlOutput::uses);
        let new = inputs.chain(outputs).filter_map(Result::transpose);
        uses.extend(new.collect::<Result<Vec<AdditionalPermission>, ApiError>>()?);
    }
    let name = parse_name(request.ApplicationName.as_ref())?;
    let target = application_target(call, name);
    let target =
        if request.changes_program() { reprogrammed(target).requiring(uses) } else { target };
    Ok((target, (request, expected)))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    application: Arc<Application>,
    (request, expected): (Request, ExpectedVersion),
) -> Result<Body<Output>, ApiError> {
    let decide = |draft: &mut Draft<'_>| request.apply(service, draft);
    let stored = service.change(&application.name, &expected, decide).await?;
    let mut output = Output::of(service, &stored);
    // Clients would wait for an operation that never begins.
    output.operation_id.take_if(|_| stored.spec == application.spec);
    Ok(Body(output))
}

impl Request {
    /// False for changes of parallelism, checkpoints, logging and the like.
    fn changes_program(&self) -> bool {
        let has_code = |it: &ConfigurationUpdate| {
            it.ApplicationCodeConfigurationUpdate.is_some()
                || it.EnvironmentPropertyUpdates.is_some()
        };
        let run = self.RunConfigurationUpdate.as_ref();
        self.sql_updates().next().is_some()
            || self.ApplicationConfigurationUpdate.as_ref().is_some_and(has_code)
            || RestoreSettings::has_foreign_state(
                run.and_then(|it| it.ApplicationRestoreConfiguration.as_ref()),
            )
    }

    fn sql_updates(&self) -> impl Iterator<Item = &SqlUpdate> {
        let configuration = self.ApplicationConfigurationUpdate.as_ref();
        let sql = configuration.and_then(|it| it.SqlApplicationConfigurationUpdate.as_ref());
        sql.into_iter().chain(&self.ApplicationUpdate)
    }

    fn apply(&self, service: &AnalyticsService, draft: &mut Draft<'_>) -> Result<(), ApiError> {
        draft.set_aws_only(SERVICE_ROLE, self.ServiceExecutionRoleUpdate.as_ref());
        for option in self.CloudWatchLoggingOptionUpdates.iter().flatten() {
            logging::update(draft, option)?;
        }
        let configuration = self.ApplicationConfigurationUpdate.as_ref();
        let code = configuration.and_then(|it| it.ApplicationCodeConfigurationUpdate.as_ref());
        configuration.iter().try_for_each(|given| given.unused().store(draft))?;
        if draft.application.spec.runtime == Runtime::Flink {
            return self.apply_to_flink(service, draft, code);
        }
        if self.RuntimeEnvironmentUpdate.as_ref().is_some_and(|runtime| runtime != RUNTIME) {
            return Err(invalid_argument(
                "RuntimeEnvironmentUpdate is for applications on Apache Flink. To move this application to Flink, change runtime in its AnalyticsApp.",
            ));
        }
        if let Some(code) = code.map(CodeConfiguration::text).transpose()?.flatten() {
            draft.sql().code = code;
        }
        self.sql_updates().try_for_each(|update| update.apply(draft))
    }

    fn apply_to_flink(
        &self,
        service: &AnalyticsService,
        draft: &mut Draft<'_>,
        code: Option<&CodeConfiguration>,
    ) -> Result<(), ApiError> {
        let configuration = self.ApplicationConfigurationUpdate.as_ref();
        for given in configuration.iter().flat_map(|it| &it.VpcConfigurationUpdates).flatten() {
            vpc::update(draft, given)?;
        }
        let spec = &mut draft.application.spec;
        if let Some(runtime) = &self.RuntimeEnvironmentUpdate {
            let version = flink::version(runtime).ok_or_else(|| {
                invalid_argument(format!(
                    "{runtime} is not a runtime of Apache Flink, such as FLINK-1_20."
                ))
            })?;
            spec.flink.get_or_insert_default().version = Some(version);
        }
        let content = code.and_then(|code| code.CodeContent.clone()).unwrap_or_default();
        let statements = match &mut spec.sql {
            Some(sql) => Some(&mut sql.code),
            None => spec.flink.as_mut().and_then(|flink| flink.sql.as_mut()),
        };
        match (content.TextContent, statements) {
            (None, _) if content.ZipFileContent.is_none() => {}
            (Some(text), Some(statements)) => *statements = text,
            _ => {
                return Err(invalid_argument(
                    "A JAR or zip file must be in S3ContentLocation; TextContent is for programs in SQL.",
                ));
            }
        }
        let run = self.RunConfigurationUpdate.clone().unwrap_or_default();
        run.apply_to_flink(service, draft.application)?;
        // The change would start the job again.
        if service.has_ended(draft.application) {
            draft.application.spec.state = Some(AppState::Stopped);
        }
        configuration.map_or(Ok(()), |it| it.flink().apply(draft))
    }
}

impl ConfigurationUpdate {
    fn unused(&self) -> UnusedSettings {
        UnusedSettings {
            rollback: self.ApplicationSystemRollbackConfigurationUpdate.clone(),
            encryption: self.ApplicationEncryptionConfigurationUpdate.clone(),
            snapshots: self.ApplicationSnapshotConfigurationUpdate.clone(),
        }
    }

    fn flink(&self) -> FlinkSettings<'_> {
        let code = self.ApplicationCodeConfigurationUpdate.as_ref();
        FlinkSettings {
            code: code.and_then(CodeConfiguration::location),
            properties: self.EnvironmentPropertyUpdates.as_ref(),
            configuration: self.FlinkApplicationConfigurationUpdate.as_ref(),
            snapshots: self.ApplicationSnapshotConfigurationUpdate.as_ref(),
        }
    }
}

impl SqlUpdate {
    fn apply(&self, draft: &mut Draft<'_>) -> Result<(), ApiError> {
        if let Some(code) = &self.ApplicationCodeUpdate {
            draft.sql().code.clone_from(code);
        }
        for option in self.CloudWatchLoggingOptionUpdates.iter().flatten() {
            logging::update(draft, option)?;
        }
        for given in self.InputUpdates.iter().flatten() {
            draft.change_part(given.InputId.as_deref(), |input, details| {
                given.apply(input, details)
            })?;
        }
        for given in self.OutputUpdates.iter().flatten() {
            draft.change_part(given.OutputId.as_deref(), |output, details| {
                given.apply(output, details)
            })?;
        }
        for given in self.ReferenceDataSourceUpdates.iter().flatten() {
            draft.change_part(given.ReferenceId.as_deref(), |table, details| {
                given.apply(table, details)
            })?;
        }
        Ok(())
    }
}
