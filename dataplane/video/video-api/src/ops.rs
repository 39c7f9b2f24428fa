//! The operations. Each has its own file with its shapes, checks and implementation. PutMedia is in `put_media`, because its
//! request is a stream.

mod create_signaling_channel;
mod create_stream;
mod delete_signaling_channel;
mod delete_stream;
mod describe_image_generation_configuration;
mod describe_mapped_resource_configuration;
mod describe_media_storage_configuration;
mod describe_notification_configuration;
mod describe_signaling_channel;
mod describe_stream;
mod describe_stream_storage_configuration;
mod edge;
mod get_clip;
mod get_dash_streaming_session_url;
mod get_data_endpoint;
mod get_hls_streaming_session_url;
mod get_ice_server_config;
mod get_images;
mod get_media;
mod get_media_for_fragment_list;
mod get_signaling_channel_endpoint;
mod join_storage_session;
mod list_fragments;
mod list_signaling_channels;
mod list_streams;
mod list_tags_for_resource;
mod list_tags_for_stream;
mod send_alexa_offer_to_master;
mod tag_resource;
mod tag_stream;
mod untag_resource;
mod untag_stream;
mod update_data_retention;
mod update_image_generation_configuration;
mod update_media_storage_configuration;
mod update_notification_configuration;
mod update_signaling_channel;
mod update_stream;
mod update_stream_storage_configuration;

mod channels;
mod selector;
mod sessions;
mod tagged;
mod tags;

use aws_protocol::shapes::{Checks, Shape};
use aws_protocol::{ApiError, Declaration, ErrorCode};
use aws_service::{
    Authorizer, Identity, Refresh, Request, RunningOperation, Service, invalid_argument, operations,
};
use http::StatusCode;
use resource_catalog::VideoStream;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use self::edge::{
    list_edge_agent_configurations, missing_edge_configuration, start_edge_configuration_update,
};
use crate::service::VideoService;
use crate::target::{Call, StreamReference, VideoTarget, arn, video_target};

/// The protocol of Kinesis Video Streams.
pub static DECLARATION: Declaration = Declaration {
    statuses: &[
        (ErrorCode::ResourceNotFoundException, StatusCode::NOT_FOUND),
        (ErrorCode::AccessDeniedException, StatusCode::UNAUTHORIZED),
    ],
    unavailable: ErrorCode::ServiceUnavailable,
    ..Declaration::rest_json("kinesisvideo", PATHS)
};

/// Ten years.
const RETENTION_HOURS_MAX: i64 = model::limits::VIDEO_RETENTION_HOURS_MAX as i64;

operations! {
    VideoService signed "kinesisvideo"
    CreateSignalingChannel => create_signaling_channel at POST "/createSignalingChannel",
    CreateStream => create_stream at POST "/createStream",
    DeleteEdgeConfiguration => missing_edge_configuration at POST "/deleteEdgeConfiguration",
    DeleteSignalingChannel => delete_signaling_channel at POST "/deleteSignalingChannel",
    DeleteStream => delete_stream at POST "/deleteStream",
    DescribeEdgeConfiguration => missing_edge_configuration at POST "/describeEdgeConfiguration",
    DescribeImageGenerationConfiguration => describe_image_generation_configuration
        at POST "/describeImageGenerationConfiguration",
    DescribeMappedResourceConfiguration => describe_mapped_resource_configuration
        at POST "/describeMappedResourceConfiguration",
    DescribeMediaStorageConfiguration => describe_media_storage_configuration
        at POST "/describeMediaStorageConfiguration",
    DescribeNotificationConfiguration => describe_notification_configuration
        at POST "/describeNotificationConfiguration",
    DescribeSignalingChannel => describe_signaling_channel at POST "/describeSignalingChannel",
    DescribeStream => describe_stream at POST "/describeStream",
    DescribeStreamStorageConfiguration => describe_stream_storage_configuration
        at POST "/describeStreamStorageConfiguration",
    GetClip => get_clip at POST "/getClip",
    GetDASHStreamingSessionURL => get_dash_streaming_session_url at POST "/getDASHStreamingSessionURL",
    GetDataEndpoint => get_data_endpoint at POST "/getDataEndpoint",
    GetHLSStreamingSessionURL => get_hls_streaming_session_url at POST "/getHLSStreamingSessionURL",
    GetImages => get_images at POST "/getImages",
    GetIceServerConfig => get_ice_server_config at POST "/v1/get-ice-server-config",
    GetMedia => get_media at POST "/getMedia",
    GetMediaForFragmentList => get_media_for_fragment_list at POST "/getMediaForFragmentList",
    GetSignalingChannelEndpoint => get_signaling_channel_endpoint at POST "/getSignalingChannelEndpoint",
    JoinStorageSession => join_storage_session at POST "/joinStorageSession",
    JoinStorageSessionAsViewer => join_storage_session at POST "/joinStorageSessionAsViewer",
    ListEdgeAgentConfigurations => list_edge_agent_configurations at POST "/listEdgeAgentConfigurations",
    ListFragments => list_fragments at POST "/listFragments",
    ListSignalingChannels => list_signaling_channels at POST "/listSignalingChannels",
    ListStreams => list_streams at POST "/listStreams",
    ListTagsForResource => list_tags_for_resource at POST "/ListTagsForResource",
    ListTagsForStream => list_tags_for_stream at POST "/listTagsForStream",
    SendAlexaOfferToMaster => send_alexa_offer_to_master at POST "/v1/send-alexa-offer-to-master",
    StartEdgeConfigurationUpdate => start_edge_configuration_update at POST "/startEdgeConfigurationUpdate",
    TagResource => tag_resource at POST "/TagResource",
    TagStream => tag_stream at POST "/tagStream",
    UntagResource => untag_resource at POST "/UntagResource",
    UntagStream => untag_stream at POST "/untagStream",
    UpdateDataRetention => update_data_retention at POST "/updateDataRetention",
    UpdateImageGenerationConfiguration => update_image_generation_configuration
        at POST "/updateImageGenerationConfiguration",
    UpdateMediaStorageConfiguration => update_media_storage_configuration
        at POST "/updateMediaStorageConfiguration",
    UpdateNotificationConfiguration => update_notification_configuration
        at POST "/updateNotificationConfiguration",
    UpdateSignalingChannel => update_signaling_channel at POST "/updateSignalingChannel",
    UpdateStream => update_stream at POST "/updateStream",
    UpdateStreamStorageConfiguration => update_stream_storage_configuration
        at POST "/updateStreamStorageConfiguration",
}

impl Service for VideoService {
    fn declaration(&self) -> &'static Declaration {
        &DECLARATION
    }

    fn identity(&self) -> &Identity {
        &self.options.identity
    }

    fn authorizer(&self) -> Option<&dyn Authorizer> {
        self.options.authorizer.as_deref()
    }

    fn start<'a>(&'a self, request: Request<'a>) -> Option<RunningOperation<'a>> {
        start(self, request)
    }

    fn refresh(&self) -> Refresh<'_> {
        Box::pin(self.read_new_resources())
    }

    fn stop(&self) {
        self.end_responses();
    }
}

/// Checks the model's constraints on a request. AWS has no ValidationException in this service.
fn check_request(request: &impl Shape) -> Result<(), ApiError> {
    let mut checks = Checks::of_configuration();
    request.check(&mut checks, "");
    checks
        .finish()
        .map_err(|error| ApiError::new(ErrorCode::InvalidArgumentException, error.message))
}

/// The video stream that a request names.
fn reference(
    call: &Call<'_>,
    name: Option<&String>,
    arn: Option<&String>,
) -> Result<VideoTarget, ApiError> {
    let reference = StreamReference::parse(name.map(String::as_str), arn.map(String::as_str))?;
    Ok(video_target(call.service, reference))
}

/// The version in the API has only letters and digits.
fn version(stream: &VideoStream) -> String {
    format!("v{:019}", stream.revision)
}

fn check_version(stream: &VideoStream, expected: Option<&String>) -> Result<(), ApiError> {
    let current = version(stream);
    match expected {
        Some(expected) if *expected != current => Err(ApiError::new(
            ErrorCode::VersionMismatchException,
            format!("The stream was changed: its current version is {current}."),
        )),
        _ => Ok(()),
    }
}

/// AWS's StreamInfo.
fn describe(service: &VideoService, stream: &VideoStream) -> Value {
    let mut info = json!({
        "DeviceName": stream.device_name,
        "StreamName": stream.name.as_str(),
        "StreamARN": arn(service.identity(), stream),
        "MediaType": stream.spec.media_type,
        "Version": version(stream),
        "Status": if service.store(stream).is_ok() { "ACTIVE" } else { "CREATING" },
        "CreationTime": stream.created.0 as f64 / 1000.0,
        "DataRetentionInHours": stream.retention_hours(),
    });
    if let Some(encryption) = &stream.spec.encryption {
        info["KmsKeyId"] = json!(encryption.key_id);
    }
    info
}

/// Encodes where the next page begins.
fn page_token(page: &impl Serialize) -> String {
    let json = serde_json::to_vec(page).expect("plain data has a JSON form");
    base64_simd::STANDARD.encode_to_string(json)
}

fn parse_page_token<T: DeserializeOwned>(token: Option<&String>) -> Result<Option<T>, ApiError> {
    let Some(token) = token.filter(|token| !token.is_empty()) else { return Ok(None) };
    let json = base64_simd::STANDARD.decode_to_vec(token).ok();
    let page = json.and_then(|json| serde_json::from_slice(&json).ok());
    page.map(Some).ok_or_else(|| invalid_argument("NextToken is invalid."))
}
