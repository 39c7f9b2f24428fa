//! CreateEventSourceMapping.

use std::time::Duration;

use aws_protocol::shapes::{Anything, Checks, OneOf, TextRule, shapes};
use aws_protocol::{ApiError, ErrorCode, Timestamp};
use aws_service::{Body, Permission, ResourceTarget};
use catalog::ChangeError;
use model::guid::guid_of;
use model::{StreamName, StreamUid};
use resource_catalog::DeliveryStream;
use resources::delivery_stream::{Source, StreamSource};

use crate::description::MappingDescription;
use crate::service::{Call, LambdaService, MAPPINGS, checked, invalid};
use crate::settings::Settings;
use crate::source::{SOURCE_ARN, StreamArn};
use crate::tags::TagMap;

const CLOCK_SKEW_MAX: Duration = Duration::from_secs(60);

shapes! {
    /// The members that cannot be updated.
    SourceMembers {
        EventSourceArn: String, Always, TextRule::any(1, 512);
        StartingPosition: String, Always, OneOf(&["TRIM_HORIZON", "LATEST", "AT_TIMESTAMP"]);
        StartingPositionTimestamp: Timestamp, Never, Anything;
    }
}

pub(crate) struct NewMapping {
    source: StreamArn,
    members: SourceMembers,
    settings: Settings,
    tags: TagMap,
}

pub(crate) const PERMISSION: Permission = Permission::new("create");

pub(crate) fn check(call: &Call<'_>) -> Result<(ResourceTarget<()>, NewMapping), ApiError> {
    let identity = &call.service.options.identity;
    let settings = Settings::decode(call, Checks::of_configuration())?;
    let members: SourceMembers = checked(call, Checks::of_configuration())?;
    let tags = checked(call, Checks::of_configuration())?;
    let source = members.EventSourceArn.as_ref().and_then(|arn| StreamArn::parse(arn, identity)).ok_or_else(|| {
        invalid(format!("EventSourceArn must be the ARN of a Kinesis stream of account {}, or of its consumer.", identity.account))
    })?;
    let target =
        MAPPINGS.all().requiring(settings.permissions(Some(source.stream.clone()), identity));
    Ok((target, NewMapping { source, members, settings, tags }))
}

pub(crate) async fn run(
    service: &LambdaService,
    (): (),
    new: NewMapping,
) -> Result<Body<MappingDescription>, ApiError> {
    let NewMapping { source, members, settings, tags } = new;
    let (options, arn) = (&service.options, members.EventSourceArn.clone().unwrap_or_default());
    service.check_exists(&arn).await?;
    service.check_exists(settings.failure_arn().unwrap_or_default()).await?;
    if members
        .StartingPositionTimestamp
        .is_some_and(|time| CLOCK_SKEW_MAX < time.0.since(options.clock.now()))
    {
        return Err(invalid("StartingPositionTimestamp must not be in the future."));
    }
    let name = free_name(service, &arn, settings.FunctionName.as_deref().unwrap_or_default());
    let mut mapping = DeliveryStream::new(name, StreamUid((options.random)()), options.clock.now());
    mapping.spec.source =
        Some(Source { stream: Some(members.into_source(&source.stream)), ..Source::default() });
    mapping.aws_only.insert(SOURCE_ARN.to_owned(), arn);
    tags.add_to(&mut mapping.spec.tags)?;
    settings.apply(&mut mapping, service)?;
    mapping.spec.destination.function.get_or_insert_default().deaggregate =
        source.consumer.map(|_| true);
    service.validate(&mapping)?;
    service.check_unique(&mapping)?;
    match options.catalog.create(mapping).await {
        Ok(stored) => Ok(Body(MappingDescription::of(&stored, service))),
        Err(ChangeError::Exists(_)) => Err(ApiError::new(
            ErrorCode::ResourceConflictException,
            "Another request has just created this mapping.",
        )),
        Err(error) => Err(MAPPINGS.kind.not_changed(&error, &options.identity)),
    }
}

/// The function's name and a hash. Concurrent requests for the same mapping choose the same name, so only one succeeds.
fn free_name(service: &LambdaService, source_arn: &str, function_name: &str) -> StreamName {
    let function_arn = service.whole_arn(function_name);
    let function = function_arn.split(':').nth(6).unwrap_or_default();
    let mut names = (0_u64..).map(|number| {
        let hash = guid_of(format!("{source_arn} {function_arn} {number}").as_bytes()) as u32;
        format!("{function:.40}-{hash:08x}")
            .parse()
            .expect("functions and streams have names of the same characters")
    });
    names
        .find(|name| service.options.catalog.get(name).is_none())
        .expect("there are fewer mappings than names")
}

impl SourceMembers {
    fn into_source(self, stream: &StreamName) -> StreamSource {
        let text = |Timestamp(time)| {
            (jiff::Timestamp::UNIX_EPOCH + Duration::from_millis(time.0)).to_string()
        };
        StreamSource {
            name: stream.to_string(),
            starting_position: serde_json::from_value(self.StartingPosition.into()).ok(),
            starting_timestamp: self.StartingPositionTimestamp.map(text),
        }
    }
}
