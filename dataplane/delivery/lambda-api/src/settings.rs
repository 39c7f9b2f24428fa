//! The members that a mapping is created and updated with.

use std::collections::BTreeMap;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, Checks, Counted, Nested, OneOf, TextRule, Within, shapes};
use aws_service::{AdditionalPermission, Identity, ResourceType};
use model::StreamName;
use resource_catalog::DeliveryStream;
use resource_rules::delivery::BatchRules;
use resources::delivery_stream::{
    Backup, BackupMode, DeliveryStreamSpec, FunctionDestination, S3Destination,
};
use serde_json::{Value, json};

use crate::service::{Call, LambdaService, checked, invalid};
use crate::source::StreamArn;

const REPORT_FAILURES: &str = "ReportBatchItemFailures";
/// The only value of `MetricsConfig`, and its key in `aws_only`. Leat always counts events.
const EVENT_COUNT: &str = "EventCount";
const NO_LIMIT: i64 = -1;
const BUCKET_ARN: &str = "arn:aws:s3:::";

/// `KMSKeyArn` encrypts the filters, which are a readable part of the resource. The others are for other sources.
const UNSUPPORTED: [&str; 11] = [
    "KMSKeyArn",
    "AmazonManagedKafkaEventSourceConfig",
    "DocumentDBEventSourceConfig",
    "LoggingConfig",
    "ProvisionedPollerConfig",
    "Queues",
    "ScalingConfig",
    "SelfManagedEventSource",
    "SelfManagedKafkaEventSourceConfig",
    "SourceAccessConfigurations",
    "Topics",
];

static FUNCTION_NAME: TextRule = TextRule::like(
    1,
    256,
    r"((((arn:aws[a-zA-Z-]*:lambda:)?[a-z0-9-]+:)?\d{12}:)?function:)?[a-zA-Z0-9_.-]+(:[a-zA-Z0-9_.$-]+)?",
);

shapes! {
    Settings {
        FunctionName: String, OnCreate, FUNCTION_NAME;
        Enabled: bool, Never, Anything;
        // Terraform sends 0 to restore the default.
        BatchSize: i64, Never, Within(0..=10_000);
        MaximumBatchingWindowInSeconds: i64, Never, Within(0..=300);
        ParallelizationFactor: i64, Never, Within(1..=10);
        MaximumRetryAttempts: i64, Never, Within(NO_LIMIT..=10_000);
        MaximumRecordAgeInSeconds: i64, Never, Within(NO_LIMIT..=604_800);
        TumblingWindowInSeconds: i64, Never, Within(0..=900);
        BisectBatchOnFunctionError: bool, Never, Anything;
        FunctionResponseTypes: Vec<String>, Never, Counted(0..=1, OneOf(&[REPORT_FAILURES]));
        FilterCriteria: FilterCriteria, Never, Nested;
        DestinationConfig: DestinationConfig, Never, Nested;
        MetricsConfig: MetricsConfig, Never, Nested;
    }

    FilterCriteria {
        Filters: Vec<Filter>, Never, Counted(0..=10, Nested);
    }

    Filter {
        Pattern: String, Always, TextRule::any(0, 4_096);
    }

    DestinationConfig {
        OnSuccess: DestinationArn, Never, Nested;
        OnFailure: DestinationArn, Never, Nested;
    }

    DestinationArn {
        Destination: String, Never, TextRule::any(0, 350);
    }

    MetricsConfig {
        Metrics: Vec<String>, Never, Counted(0..=1, OneOf(&[EVENT_COUNT]));
    }
}

impl Settings {
    pub(crate) fn decode(call: &Call<'_>, checks: Checks) -> Result<Settings, ApiError> {
        let members: BTreeMap<String, Value> = call.decode()?;
        let empty = [json!(null), json!(""), json!([]), json!({})];
        if let Some(name) = UNSUPPORTED
            .iter()
            .find(|name| members.get(**name).is_some_and(|it| !empty.contains(it)))
        {
            return Err(invalid(format!("{name} is not supported: remove it.")));
        }
        let settings: Settings = checked(call, checks)?;
        let on_success = settings
            .DestinationConfig
            .as_ref()
            .and_then(|it| it.OnSuccess.as_ref()?.Destination.as_ref());
        if on_success.is_some_and(|arn| !arn.is_empty()) {
            return Err(invalid("DestinationConfig.OnSuccess is not for streams: remove it."));
        }
        Ok(settings)
    }

    /// A mapping gives its owner the records of the source, and a way to write into the stream for failures.
    pub(crate) fn permissions(
        &self,
        source: Option<StreamName>,
        identity: &Identity,
    ) -> Vec<AdditionalPermission> {
        let failures = self.failure_arn().and_then(|arn| StreamArn::parse(arn, identity));
        let write = failures.map(|it| AdditionalPermission::write_stream(Some(it.stream)));
        [AdditionalPermission::read_stream(source)].into_iter().chain(write).collect()
    }

    /// An empty ARN removes the destination.
    pub(crate) fn failure_arn(&self) -> Option<&str> {
        let on_failure = self.DestinationConfig.as_ref()?.OnFailure.as_ref();
        Some(on_failure.and_then(|it| it.Destination.as_deref()).unwrap_or_default())
    }

    /// Changes the members that the request has. A function or a destination that stays the same keeps what only a
    /// manifest can set, such as its URL.
    pub(crate) fn apply(
        &self,
        mapping: &mut DeliveryStream,
        service: &LambdaService,
    ) -> Result<(), ApiError> {
        let identity = &service.options.identity;
        let current =
            mapping.spec.destination.function.is_some().then(|| service.function_arn(mapping));
        let function = mapping.spec.destination.function.get_or_insert_default();
        if let Some(name) =
            self.FunctionName.as_ref().filter(|name| Some(service.whole_arn(name)) != current)
        {
            (function.function_arn, function.url, function.token_ref, function.tls) =
                (Some(name.clone()), None, None, None);
        }
        self.apply_to_calls(function);
        if let Some(arn) = self
            .failure_arn()
            .filter(|arn| *arn != failure_arn(&mapping.spec, identity).unwrap_or_default())
        {
            set_failure_arn(&mut mapping.spec, arn, identity)?;
        }
        if let Some(MetricsConfig { Metrics: metrics }) = &self.MetricsConfig {
            mapping.aws_only.remove(EVENT_COUNT);
            mapping
                .aws_only
                .extend(metrics.iter().flatten().map(|name| (name.clone(), true.to_string())));
        }
        Ok(())
    }

    fn apply_to_calls(&self, function: &mut FunctionDestination) {
        for (given, field) in [
            (self.BatchSize, &mut function.batch_size),
            (self.MaximumBatchingWindowInSeconds, &mut function.batching_window_seconds),
            (self.ParallelizationFactor, &mut function.parallelization_factor),
            (self.MaximumRetryAttempts, &mut function.retry_attempts_max),
            (self.MaximumRecordAgeInSeconds, &mut function.record_age_seconds_max),
            (self.TumblingWindowInSeconds, &mut function.tumbling_window_seconds),
        ] {
            *field = given.map_or(*field, |number| u32::try_from(number).ok());
        }
        function.batch_size.take_if(|size| *size == 0);
        for (given, field) in [
            (self.Enabled, &mut function.enabled),
            (self.BisectBatchOnFunctionError, &mut function.bisect_batch_on_error),
            (
                self.FunctionResponseTypes.as_ref().map(|types| !types.is_empty()),
                &mut function.report_batch_item_failures,
            ),
        ] {
            *field = given.or(*field);
        }
        if let Some(FilterCriteria { Filters: filters }) = &self.FilterCriteria {
            function.filters =
                filters.iter().flatten().filter_map(|it| it.Pattern.clone()).collect();
        }
    }

    /// The members of a description, with defaults.
    pub(crate) fn of(
        mapping: &DeliveryStream,
        function: &FunctionDestination,
        identity: &Identity,
    ) -> Settings {
        let rules = BatchRules::from(function);
        let limit = |given: Option<u32>| Some(given.map_or(NO_LIMIT, i64::from));
        let filters =
            Vec::from_iter(function.filters.iter().map(|it| Filter { Pattern: Some(it.clone()) }));
        let on_failure = DestinationArn { Destination: failure_arn(&mapping.spec, identity) };
        Settings {
            FunctionName: None,
            Enabled: None,
            BatchSize: Some(rules.batch_size.into()),
            MaximumBatchingWindowInSeconds: rules.batching_window.as_secs().try_into().ok(),
            ParallelizationFactor: Some(rules.parallelization_factor.into()),
            MaximumRetryAttempts: limit(function.retry_attempts_max),
            MaximumRecordAgeInSeconds: limit(function.record_age_seconds_max),
            TumblingWindowInSeconds: rules
                .tumbling_window
                .unwrap_or_default()
                .as_secs()
                .try_into()
                .ok(),
            BisectBatchOnFunctionError: Some(rules.bisects),
            FunctionResponseTypes: Some(Vec::from_iter(
                rules.reports_item_failures.then(|| REPORT_FAILURES.to_owned()),
            )),
            FilterCriteria: (!filters.is_empty())
                .then_some(FilterCriteria { Filters: Some(filters) }),
            DestinationConfig: Some(DestinationConfig {
                OnSuccess: None,
                OnFailure: Some(on_failure),
            }),
            MetricsConfig: mapping
                .aws_only
                .get(EVENT_COUNT)
                .map(|_| MetricsConfig { Metrics: Some(vec![EVENT_COUNT.to_owned()]) }),
        }
    }
}

fn failure_arn(spec: &DeliveryStreamSpec, identity: &Identity) -> Option<String> {
    match &spec.destination.function.as_ref()?.failure_stream {
        Some(stream) => Some(ResourceType::STREAM.arn(identity, stream)),
        None => {
            let backup = spec.backup.as_ref().filter(|it| it.mode != Some(BackupMode::Disabled))?;
            Some(format!("{BUCKET_ARN}{}", backup.s3.as_ref()?.bucket))
        }
    }
}

fn set_failure_arn(
    spec: &mut DeliveryStreamSpec,
    arn: &str,
    identity: &Identity,
) -> Result<(), ApiError> {
    let stream = StreamArn::parse(arn, identity).filter(|it| it.consumer.is_none());
    let bucket = arn.strip_prefix(BUCKET_ARN).filter(|name| !name.contains('/'));
    if !arn.is_empty() && stream.is_none() && bucket.is_none() {
        return Err(invalid(format!(
            "DestinationConfig.OnFailure must be the ARN of an S3 bucket, or of a stream of account {}. Leat has no SQS or SNS.",
            identity.account
        )));
    }
    spec.destination.function.get_or_insert_default().failure_stream =
        stream.map(|it| it.stream.to_string());
    let s3 =
        bucket.map(|name| S3Destination { bucket: name.to_owned(), ..S3Destination::default() });
    spec.backup = s3.map(|s3| Backup { s3: Some(s3), ..Backup::default() });
    Ok(())
}
