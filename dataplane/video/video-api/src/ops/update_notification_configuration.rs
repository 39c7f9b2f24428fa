//! UpdateNotificationConfiguration. It sets `notifications` of the resource.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, OneOf, TextRule, shapes};
use aws_service::{AdditionalPermission, Body, Permission, invalid_argument};
use http::Uri;
use model::StreamName;
use resource_catalog::VideoStream;
use resources::pods::StreamRef;
use resources::video_stream::{Notifications, VideoStreamSpec, Webhook};
use serde_json::{Value, json};

use super::{check_request, reference};
use crate::errors::no_retention;
use crate::service::VideoService;
use crate::target::{Call, VideoTarget, redirected};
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
    target = redirected(target);
    let uri = configuration.DestinationConfig.and_then(|it| it.Uri).unwrap_or_default();
    let streams = call.service.identity().arn("kinesis", format_args!("stream/"));
    let receiver = match uri.strip_prefix(&streams).and_then(|name| name.parse::<StreamName>().ok())
    {
        Some(name) => {
            target = target.requiring([AdditionalPermission::write_stream(Some(name.clone()))]);
            Receiver::Stream(name)
        }
        None if is_url(&uri) => Receiver::Webhook(uri),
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
    let update = |stream: &mut VideoStream| {
        if wanted.is_some() && stream.retention_hours() == 0 {
            return Err(no_retention());
        }
        stream.spec.notifications = changed(&stream.spec, wanted.as_ref())?;
        Ok(true)
    };
    service.change(&stream.name, update).await?;
    Ok(Body(json!({})))
}

fn is_url(text: &str) -> bool {
    let is_http = |uri: &Uri| matches!(uri.scheme_str(), Some("http" | "https"));
    text.parse::<Uri>()
        .is_ok_and(|uri| is_http(&uri) && uri.host().is_some_and(|host| !host.is_empty()))
}

/// The receivers also get the records of detectors. With detectors, only the status can therefore change.
fn changed(
    spec: &VideoStreamSpec,
    wanted: Option<&Wanted>,
) -> Result<Option<Notifications>, ApiError> {
    let Notifications { stream, webhook, .. } = spec.notifications.clone().unwrap_or_default();
    let tagged_fragments = Some(wanted.is_some_and(|wanted| wanted.is_enabled));
    let is_same = wanted.is_none_or(|wanted| match &wanted.receiver {
        Receiver::Stream(name) => stream.as_ref().is_some_and(|it| it.name == name.as_str()),
        Receiver::Webhook(url) => {
            stream.is_none() && webhook.as_ref().is_some_and(|it| it.url == *url)
        }
    });
    let (stream, webhook) = match (wanted.map(|wanted| &wanted.receiver), &spec.detectors) {
        (None, None) => return Ok(None),
        _ if is_same => (stream, webhook),
        (Some(Receiver::Stream(name)), None) => (Some(StreamRef { name: name.to_string() }), None),
        // The token of one service must not reach another one.
        (Some(Receiver::Webhook(url)), None) => {
            (None, Some(Webhook { url: url.clone(), ..Webhook::default() }))
        }
        (_, Some(_)) => {
            return Err(invalid_argument(
                "The records of detectors would go to this Uri too. Change spec.notifications of the VideoStream instead.",
            ));
        }
    };
    let has_receiver = stream.is_some() || webhook.is_some();
    Ok(has_receiver.then_some(Notifications { stream, webhook, tagged_fragments }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn change(spec: &Value, url: Option<&str>) -> Option<Value> {
        let wanted =
            url.map(|url| Wanted { receiver: Receiver::Webhook(url.to_owned()), is_enabled: true });
        changed(&serde_json::from_value(spec.clone()).unwrap(), wanted.as_ref())
            .ok()
            .map(|it| json!(it))
    }

    #[test]
    fn a_token_stays_with_its_webhook() {
        let webhook = json!({"url": "http://a", "tokenRef": {"name": "a", "key": "token"}});
        let spec = json!({"notifications": {"webhook": webhook}});
        assert_eq!(change(&spec, Some("http://a")).unwrap()["webhook"], webhook);
        assert_eq!(change(&spec, Some("http://b")).unwrap()["webhook"], json!({"url": "http://b"}));
        assert_eq!(change(&spec, None), Some(Value::Null));
    }

    #[test]
    fn detectors_keep_their_receivers() {
        let stream = json!({"name": "seen"});
        let spec = json!({"notifications": {"stream": stream}, "detectors": [{"name": "a", "motion": {}}]});
        assert_eq!(change(&spec, None), Some(json!({"stream": stream, "taggedFragments": false})));
        assert_eq!(change(&spec, Some("http://b")), None);
    }

    #[test]
    fn a_webhook_has_a_host() {
        assert_eq!(
            ["https://a/b", "http://", "ftp://a", "http://a b"].map(is_url),
            [true, false, false, false]
        );
    }
}
