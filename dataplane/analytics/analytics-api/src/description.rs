//! `ApplicationDetail` and `ApplicationSummary`, with the members of both versions of the API.

use aws_protocol::Timestamp;
use aws_service::Identity;
use resource_catalog::Application;
use resources::analytics_app::{ApplicationStatus, FlinkApp, SqlDialect};
use serde::Serialize;
use serde_json::Value;

use crate::configuration::{Described, SERVICE_ROLE};
use crate::flink::{self, CodeLocation, FlinkConfiguration, Properties, Run, SnapshotSettings};
use crate::input::Input;
use crate::logging::{self, LoggingOption};
use crate::maintenance;
use crate::output::Output;
use crate::reference::Reference;
use crate::service::AnalyticsService;
use crate::target::arn;
use crate::unused::UnusedSettings;
use crate::vpc::{self, VpcConfiguration};

pub(crate) const RUNTIME: &str = "SQL-1_0";
pub(crate) const DESCRIPTION: &str = "ApplicationDescription";

/// AWS's `ApplicationSummary`.
#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Summary {
    application_name: String,
    #[serde(rename = "ApplicationARN")]
    application_arn: String,
    application_status: ApplicationStatus,
    application_version_id: u64,
    runtime_environment: String,
    application_mode: &'static str,
}

/// AWS's `ApplicationDetail`.
#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Detail {
    #[serde(flatten)]
    summary: Summary,
    #[serde(skip_serializing_if = "Option::is_none")]
    application_description: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    service_execution_role: Option<String>,
    conditional_token: String,
    create_timestamp: Timestamp,
    #[serde(skip_serializing_if = "Option::is_none")]
    application_version_updated_from: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    application_version_rolled_back_from: Option<u64>,
    last_update_timestamp: Timestamp,
    #[serde(skip_serializing_if = "Option::is_none")]
    application_configuration_description: Option<ConfigurationDescription>,
    /// Why an SQL application does not go on. AWS has no such member.
    #[serde(skip_serializing_if = "Option::is_none")]
    failure_description: Option<String>,
    cloud_watch_logging_option_descriptions: Vec<LoggingOption>,
    #[serde(skip_serializing_if = "Option::is_none")]
    application_maintenance_configuration_description: Option<Value>,
    /// For version 1.
    #[serde(flatten)]
    sql: SqlDescription,
    /// For version 1.
    application_code: String,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct ConfigurationDescription {
    application_code_configuration_description: CodeDescription,
    #[serde(skip_serializing_if = "Option::is_none")]
    sql_application_configuration_description: Option<SqlDescription>,
    #[serde(flatten)]
    flink: Option<FlinkDescription>,
    #[serde(flatten)]
    unused: UnusedSettings,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct FlinkDescription {
    flink_application_configuration_description: FlinkConfiguration,
    environment_property_descriptions: Properties,
    application_snapshot_configuration_description: SnapshotSettings,
    run_configuration_description: Run,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    vpc_configuration_descriptions: Vec<VpcConfiguration>,
}

#[derive(Clone, Serialize)]
#[serde(rename_all = "PascalCase")]
struct SqlDescription {
    input_descriptions: Vec<Input>,
    output_descriptions: Vec<Output>,
    reference_data_source_descriptions: Vec<Reference>,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct CodeDescription {
    code_content_type: &'static str,
    code_content_description: CodeContent,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct CodeContent {
    #[serde(skip_serializing_if = "Option::is_none")]
    text_content: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    s3_application_code_location_description: Option<CodeLocation>,
}

impl Summary {
    pub(crate) fn of(service: &AnalyticsService, application: &Application) -> Summary {
        Summary {
            application_name: application.name.to_string(),
            application_arn: arn(service.identity(), &application.name),
            application_status: (service.options.status)(application),
            application_version_id: application.application_version,
            runtime_environment: match &application.spec.flink_program() {
                Some(flink) => flink::runtime(flink),
                None => RUNTIME.to_owned(),
            },
            application_mode: "STREAMING",
        }
    }
}

impl Detail {
    pub(crate) fn of(service: &AnalyticsService, application: &Application) -> Detail {
        let identity: &Identity = service.identity();
        let described = Described { application, identity };
        let code = application.spec.sql.as_ref().map(|sql| sql.code.clone()).unwrap_or_default();
        let description = SqlDescription::of(described);
        let operations = service.flink_state(application).operations;
        // The version from which an operation has led to this one.
        let from = |name: &str| {
            let mut changes = operations.iter().rev().filter(|it| it.operation == name);
            changes.find(|it| it.to_version == Some(application.application_version))?.from_version
        };
        Detail {
            summary: Summary::of(service, application),
            application_description: described.aws_only(DESCRIPTION),
            service_execution_role: described.aws_only(SERVICE_ROLE),
            conditional_token: application.application_version.to_string(),
            create_timestamp: Timestamp(application.created),
            application_version_updated_from: from("UpdateApplication"),
            application_version_rolled_back_from: from("RollbackApplication"),
            last_update_timestamp: Timestamp(application.updated.unwrap_or(application.created)),
            application_configuration_description: match &application.spec.flink_program() {
                Some(flink) => {
                    Some(ConfigurationDescription::of_flink(service, application, flink))
                }
                None => ConfigurationDescription::of_sql(described, &code, &description),
            },
            failure_description: (service.options.error)(application)
                .filter(|_| application.should_run()),
            cloud_watch_logging_option_descriptions: logging::all(described),
            application_maintenance_configuration_description: maintenance::describe(described),
            sql: description,
            application_code: code,
        }
    }
}

impl ConfigurationDescription {
    /// Leaves out what is empty. Terraform would plan to remove it.
    fn of_sql(
        described: Described<'_>,
        code: &str,
        sql: &SqlDescription,
    ) -> Option<ConfigurationDescription> {
        // The inputs of Flink SQL are in the code.
        let is_flink = described
            .application
            .spec
            .sql
            .as_ref()
            .is_some_and(|it| it.dialect == Some(SqlDialect::Flink));
        let sql = Some(sql.clone()).filter(|sql| is_flink || !sql.is_empty());
        let unused = UnusedSettings::describe(described);
        (!code.is_empty() || sql.is_some() || !unused.is_empty()).then(|| {
            ConfigurationDescription {
                application_code_configuration_description: CodeDescription {
                    code_content_type: "PLAINTEXT",
                    code_content_description: CodeContent {
                        text_content: Some(code.to_owned()),
                        s3_application_code_location_description: None,
                    },
                },
                sql_application_configuration_description: sql,
                flink: None,
                unused,
            }
        })
    }

    fn of_flink(
        service: &AnalyticsService,
        application: &Application,
        flink: &FlinkApp,
    ) -> ConfigurationDescription {
        let (spec, state) = (&application.spec, service.flink_state(application));
        let snapshots = spec.snapshots.clone().unwrap_or_default();
        let described = Described { application, identity: service.identity() };
        ConfigurationDescription {
            application_code_configuration_description: CodeDescription {
                code_content_type: if flink.sql.is_some() { "PLAINTEXT" } else { "ZIPFILE" },
                code_content_description: CodeContent {
                    text_content: flink.sql.clone(),
                    s3_application_code_location_description: CodeLocation::describe(flink),
                },
            },
            sql_application_configuration_description: None,
            flink: Some(FlinkDescription {
                flink_application_configuration_description: FlinkConfiguration::describe(
                    spec, &state,
                ),
                environment_property_descriptions: Properties::describe(flink),
                application_snapshot_configuration_description: SnapshotSettings::describe(
                    &snapshots, described,
                ),
                run_configuration_description: Run::describe(service, &snapshots),
                vpc_configuration_descriptions: vpc::all(described),
            }),
            unused: UnusedSettings::describe(described),
        }
    }
}

impl SqlDescription {
    fn of(described: Described<'_>) -> SqlDescription {
        SqlDescription {
            input_descriptions: Input::describe_all(described),
            output_descriptions: Output::describe_all(described),
            reference_data_source_descriptions: Reference::describe_all(described),
        }
    }

    fn is_empty(&self) -> bool {
        self.input_descriptions.is_empty()
            && self.output_descriptions.is_empty()
            && self.reference_data_source_descriptions.is_empty()
    }
}
