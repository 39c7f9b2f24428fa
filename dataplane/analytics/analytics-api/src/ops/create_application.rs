//! CreateApplication. The new application is stopped.

use std::collections::BTreeMap;

use aws_protocol::shapes::{Anything, Counted, Each, Nested, shapes};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{
    AdditionalPermission, Body, Identity, Permission, ResourceTarget, invalid_argument,
};
use model::{StreamName, StreamUid, UnixMillis};
use resource_catalog::Application;
use resources::analytics_app::{AnalyticsAppSpec, AppState, FlinkApp, Runtime, SqlApp};
use serde::Serialize;
use serde_json::Value;

use super::{check_request, tags};
use crate::configuration::{Draft, SERVICE_ROLE};
use crate::description::{DESCRIPTION, Detail, RUNTIME, Summary};
use crate::errors::{APPLICATION, unsupported};
use crate::flink::{
    self, CodeLocation, FlinkConfiguration, FlinkSettings, Properties, SnapshotSettings,
};
use crate::input::Input;
use crate::logging::{self, LoggingOption};
use crate::output::Output as SqlOutputShape;
use crate::reference::Reference;
use crate::service::AnalyticsService;
use crate::target::{APPLICATIONS, Call, parse_name};
use crate::texts::{ARN, CODE, NAME};
use crate::unused::{Encryption, SystemRollback, UnusedSettings};
use crate::uses;
use crate::vpc::{self, VpcConfiguration};

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        ApplicationDescription: String, Never, crate::texts::DESCRIPTION;
        RuntimeEnvironment: String, Never, Anything;
        ApplicationMode: String, Never, Anything;
        ServiceExecutionRole: String, Never, ARN;
        ApplicationConfiguration: Configuration, Never, Nested;
        CloudWatchLoggingOptions: Vec<LoggingOption>, Never, Each(Nested);
        Tags: Vec<tags::Tag>, Never, Counted(1..=tags::REQUEST_MAX, Nested);
        /// Of version 1, as the next ones.
        Inputs: Vec<Input>, Never, Each(Nested);
        Outputs: Vec<SqlOutputShape>, Never, Each(Nested);
        ApplicationCode: String, Never, CODE;
    }

    Configuration {
        SqlApplicationConfiguration: SqlConfiguration, Never, Nested;
        ApplicationCodeConfiguration: CodeConfiguration, Never, Nested;
        FlinkApplicationConfiguration: FlinkConfiguration, Never, Nested;
        EnvironmentProperties: Properties, Never, Nested;
        ApplicationSnapshotConfiguration: SnapshotSettings, Never, Nested;
        ApplicationSystemRollbackConfiguration: SystemRollback, Never, Nested;
        ApplicationEncryptionConfiguration: Encryption, Never, Nested;
        VpcConfigurations: Vec<VpcConfiguration>, Never, Each(Nested);
    }

    SqlConfiguration {
        Inputs: Vec<Input>, Never, Each(Nested);
        Outputs: Vec<SqlOutputShape>, Never, Each(Nested);
        ReferenceDataSources: Vec<Reference>, Never, Each(Nested);
    }

    /// AWS's `ApplicationCodeConfiguration` and its update.
    CodeConfiguration {
        CodeContentType / "CodeContentTypeUpdate" / "CodeContentType": String, Never, Anything;
        CodeContent / "CodeContentUpdate" / "CodeContent": CodeContent, Never, Nested;
    }

    CodeContent {
        TextContent / "TextContentUpdate" / "TextContent": String, Never, CODE;
        ZipFileContent / "ZipFileContentUpdate" / "ZipFileContent": Value, Never, Anything;
        S3ContentLocation / "S3ContentLocationUpdate" / "S3ContentLocation": CodeLocation, Never, Nested;
    }
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    application_detail: Detail,
    /// For version 1.
    application_summary: Summary,
}

pub(crate) const PERMISSION: Permission = Permission::new("create");

pub(crate) fn check(call: &Call<'_>) -> Result<(ResourceTarget<StreamName>, Request), ApiError> {
    let mut request: Request = call.decode()?;
    check_request(&request)?;
    let runtime = request.check_runtime()?;
    let uses = if runtime == RUNTIME { request.sql().uses()? } else { uses::any_stream() };
    let sql = request.sql();
    request.ApplicationConfiguration.get_or_insert_default().SqlApplicationConfiguration =
        Some(sql);
    let name = parse_name(request.ApplicationName.as_ref())?;
    Ok((APPLICATIONS.creating(name).requiring(uses), request))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    name: StreamName,
    request: Request,
) -> Result<Body<Output>, ApiError> {
    let application = request.application(
        (name, StreamUid((service.options.random)()), service.now()),
        service.identity(),
    )?;
    service.validate(&application, None)?;
    let stored = service.options.catalog.create(application).await;
    let stored = stored.map_err(|error| APPLICATION.not_changed(&error, service.identity()))?;
    Ok(Body(Output {
        application_detail: Detail::of(service, &stored),
        application_summary: Summary::of(service, &stored),
    }))
}

impl Request {
    /// Returns the runtime, if Leat has it.
    pub(crate) fn check_runtime(&self) -> Result<&str, ApiError> {
        let runtime = self.RuntimeEnvironment.as_deref().unwrap_or(RUNTIME);
        if runtime != RUNTIME && flink::version(runtime).is_none() {
            return Err(unsupported(format!(
                "The runtime {runtime} is not supported; use {RUNTIME} or one of Apache Flink, as in FLINK-1_20."
            )));
        }
        Ok(runtime)
    }

    /// The inputs and outputs, which version 1 has at another place.
    fn sql(&self) -> SqlConfiguration {
        let configuration = self.ApplicationConfiguration.as_ref();
        let sql = configuration.and_then(|it| it.SqlApplicationConfiguration.clone());
        let mut sql = sql.unwrap_or_default();
        sql.Inputs = sql.Inputs.or_else(|| self.Inputs.clone());
        sql.Outputs = sql.Outputs.or_else(|| self.Outputs.clone());
        sql
    }

    fn code(&self) -> Result<String, ApiError> {
        let configuration = self.ApplicationConfiguration.as_ref();
        let code = configuration.and_then(|it| it.ApplicationCodeConfiguration.as_ref());
        match code {
            Some(code) => code.text().map(Option::unwrap_or_default),
            None => Ok(self.ApplicationCode.clone().unwrap_or_default()),
        }
    }

    pub(crate) fn application(
        &self,
        (name, uid, created): (StreamName, StreamUid, UnixMillis),
        identity: &Identity,
    ) -> Result<Application, ApiError> {
        let tags = tags::to_map(self.Tags.as_deref().unwrap_or_default());
        tags::check_count(&tags)?;
        let version = self.RuntimeEnvironment.as_deref().and_then(flink::version);
        let sql = match version {
            None => Some(SqlApp { code: self.code()?, ..SqlApp::default() }),
            Some(_) => None,
        };
        // Whoever uses AWS's API expects that programs need no other settings than on AWS.
        let flink = version.map(|version| FlinkApp {
            version: Some(version),
            aws_names: Some(true),
            ..FlinkApp::default()
        });
        let spec = AnalyticsAppSpec {
            application_name: None,
            runtime: if flink.is_some() { Runtime::Flink } else { Runtime::Sql },
            state: Some(AppState::Stopped),
            reset_time: None,
            sql,
            flink,
            checkpointing: None,
            snapshots: None,
            pool: None,
            pods: None,
            storage: None,
            tags,
        };
        let mut application = Application {
            name,
            uid,
            version: 0,
            created,
            updated: None,
            is_deleting: false,
            spec,
            application_version: 1,
            aws_only: BTreeMap::new(),
        };
        let mut draft = Draft { application: &mut application, identity };
        draft.set_aws_only(DESCRIPTION, self.ApplicationDescription.as_ref());
        draft.set_aws_only(SERVICE_ROLE, self.ServiceExecutionRole.as_ref());
        for option in self.CloudWatchLoggingOptions.iter().flatten() {
            logging::add(&mut draft, option);
        }
        self.ApplicationConfiguration
            .iter()
            .try_for_each(|given| given.unused().store(&mut draft))?;
        if draft.application.spec.runtime == Runtime::Sql {
            self.sql().add_to(&mut draft)?;
        } else if let Some(given) = &self.ApplicationConfiguration {
            given.flink().apply(&mut draft)?;
            given.VpcConfigurations.iter().flatten().for_each(|it| vpc::add(&mut draft, it));
        }
        Ok(application)
    }
}

impl Configuration {
    fn unused(&self) -> UnusedSettings {
        UnusedSettings {
            rollback: self.ApplicationSystemRollbackConfiguration.clone(),
            encryption: self.ApplicationEncryptionConfiguration.clone(),
            snapshots: self.ApplicationSnapshotConfiguration.clone(),
        }
    }

    fn flink(&self) -> FlinkSettings<'_> {
        let code = self.ApplicationCodeConfiguration.as_ref();
        FlinkSettings {
            code: code.and_then(CodeConfiguration::location),
            properties: self.EnvironmentProperties.as_ref(),
            configuration: self.FlinkApplicationConfiguration.as_ref(),
            snapshots: self.ApplicationSnapshotConfiguration.as_ref(),
        }
    }
}

impl SqlConfiguration {
    fn uses(&self) -> Result<Vec<AdditionalPermission>, ApiError> {
        let inputs = self.Inputs.iter().flatten().map(Input::uses);
        let outputs = self.Outputs.iter().flatten().map(SqlOutputShape::uses);
        inputs.chain(outputs).filter_map(Result::transpose).collect()
    }

    fn add_to(&self, draft: &mut Draft<'_>) -> Result<(), ApiError> {
        for given in self.Inputs.iter().flatten() {
            draft.add_part(|input, details| given.apply(input, details))?;
        }
        for given in self.Outputs.iter().flatten() {
            draft.add_part(|output, details| given.apply(output, details))?;
        }
        for given in self.ReferenceDataSources.iter().flatten() {
            draft.add_part(|table, details| given.apply(table, details))?;
        }
        Ok(())
    }
}

impl CodeConfiguration {
    /// The code, if the request has any.
    pub(super) fn text(&self) -> Result<Option<String>, ApiError> {
        let content = self.CodeContent.clone().unwrap_or_default();
        if content.ZipFileContent.is_some() || content.S3ContentLocation.is_some() {
            return Err(invalid_argument("The code of an SQL application is TextContent."));
        }
        Ok(content.TextContent)
    }

    /// The file of a program for Flink.
    pub(super) fn location(&self) -> Option<&CodeLocation> {
        self.CodeContent.as_ref()?.S3ContentLocation.as_ref()
    }
}

/// The error for an application that cannot start.
pub(super) fn not_startable(error: ApiError) -> ApiError {
    ApiError { code: ErrorCode::InvalidApplicationConfigurationException, ..error }
}
