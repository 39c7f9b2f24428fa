//! UpdateNotificationConfiguration. It sets `notifications` of the resource.

use std::sync::Arc;

use aws_protocol::shapes::{Nested, OneOf, TextRule, shapes};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Body, Permission, invalid_argument};
use model::StreamName;
use resources::pods::StreamRef;
use resources::video_stream::{Notifications, VideoStreamSpec, Webhook};
use serde_json::{Value, json};
use video_catalog::VideoStream;

use super::{check_request, reference};
use crate::errors::no_retention;
use crate::service::VideoService;
use crate::target::{Call, VideoTarget};
use crate::texts::{ARN, NAME};

static URI: TextRule = TextRule::any(1, 255);

shapes! {
    Request {
        StreamName: String, Never, NAME;
        StreamARN: String, Never, ARN;
        /// Without it, the configuration is removed.
        NotificationConfiguration: Configuration, Never, Nested;
    }

    Configuration {
        Status: String, Always, OneOf(&["ENABLED", "DISABLED"]);
        DestinationConfig: Destination, Always, Nested;
    }

    Destination {
        Uri: String, Always, URI;
    }
}

pub(crate) struct Wanted {
    receiver: Receiver,
    is_enabled: bool,
}

enum Receiver {
    Stream(StreamName),
    Webhook(String),
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(VideoTarget, Option<Wanted>), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let mut target = reference(call, request.StreamName.as_ref(), request.StreamARN.as_ref())?;
    let Some(configuration) = request.NotificationConfiguration else { return Ok((target, None)) };
    let uri = configuration.DestinationConfig.and_then(|it| it.Uri).unwrap_or_default();
    let streams = call.service.identity().arn("kinesis", format_args!("stream/"));
    let receiver = match uri.strip_prefix(&streams).and_then(|name| name.parse::<StreamName>().ok())
    {
        Some(name) => {
            target.written_stream = Some(name.clone());
            Receiver::Stream(name)
        }
        None if uri.starts_with("http://") || uri.starts_with("https://") => Receiver::Webhook(uri),
        None => {
            return Err(invalid_argument(format!(
                "Uri must be the ARN of a stream, as in {streams}NAME, or the URL of a webhook. Leat has no SNS."
            )));
        }
    };
    let is_enabled = configuration.Status.as_deref() == Some("ENABLED");
    Ok((target, Some(Wanted { receiver, is_enabled })))
}

pub(crate) async fn run(
    service: &VideoService,
    stream: Arc<VideoStream>,
    wanted: Option<Wanted>,
) -> Result<Body<Value>, ApiError> {
    if wanted.is_some() && !cfg!(feature = "images") {
        let why =
            "This build of Leat sends no notifications: install it without --no-default-features.";
        return Err(ApiError::new(ErrorCode::UnsupportedOperationException, why));
    }
    let update = |stream: &mut VideoStream| {
        if wanted.is_some() && stream.retention_hours() == 0 {
            return Err(no_retention());
        }
        stream.spec.notifications = changed(&stream.spec, wanted.as_ref());
        Ok(true)
    };
    service.change(&stream.name, update).await?;
    Ok(Body(json!({})))
}

/// Receivers that also get the records of detectors are not removed.
fn changed(spec: &VideoStreamSpec, wanted: Option<&Wanted>) -> Option<Notifications> {
    let before = spec.notifications.clone().unwrap_or_default();
    let kept = spec.notifications.clone().filter(|_| spec.detectors.is_some());
    let Some(Wanted { receiver, is_enabled }) = wanted else {
        return kept.map(|kept| Notifications { tagged_fragments: Some(false), ..kept });
    };
    let mut now = Notifications { tagged_fragments: Some(*is_enabled), ..kept.unwrap_or_default() };
    match receiver {
        Receiver::Stream(name) => now.stream = Some(StreamRef { name: name.to_string() }),
        Receiver::Webhook(url) => {
            // The token of one service must not reach another one.
            let same = before.webhook.filter(|webhook| webhook.url == *url);
            now.webhook = same.or_else(|| Some(Webhook { url: url.clone(), ..Webhook::default() }));
        }
    }
    Some(now)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(spec: &Value, url: Option<&str>, want: &Value) {
        let wanted =
            url.map(|url| Wanted { receiver: Receiver::Webhook(url.to_owned()), is_enabled: true });
        let spec = serde_json::from_value(spec.clone()).unwrap();
        assert_eq!(json!(changed(&spec, wanted.as_ref())), *want);
    }

    #[test]
    fn a_token_stays_with_its_webhook() {
        let webhook = json!({"url": "http://a", "tokenRef": {"name": "a", "key": "token"}});
        let spec = json!({"notifications": {"webhook": webhook}});
        check(&spec, Some("http://a"), &json!({"webhook": webhook, "taggedFragments": true}));
        check(
            &spec,
            Some("http://b"),
            &json!({"webhook": {"url": "http://b"}, "taggedFragments": true}),
        );
        check(&spec, None, &Value::Null);
    }

    #[test]
    fn detectors_keep_their_stream() {
        let stream = json!({"name": "seen"});
        let spec = json!({"notifications": {"stream": stream}, "detectors": [{"name": "a", "motion": {}}]});
        check(&spec, None, &json!({"stream": stream, "taggedFragments": false}));
        check(
            &spec,
            Some("http://b"),
            &json!({"stream": stream, "webhook": {"url": "http://b"}, "taggedFragments": true}),
        );
    }
}
