//! The ARNs of streams and consumers.

use std::fmt::{self, Display};

use aws_protocol::validate::Violations;
use aws_protocol::{ApiError, Encoding, RequestBody, codec};
use aws_service::{Identity, invalid_argument};
use model::{ConsumerName, StreamName, UnixMillis};
use serde::Deserialize;

const STREAM_PATTERN: &str = r"arn:aws.*:kinesis:.*:\d{12}:stream/\S+";
const CONSUMER_PATTERN: &str =
    r"^(arn):aws.*:kinesis:.*:\d{12}:.*stream\/[a-zA-Z0-9_.-]+\/consumer\/[a-zA-Z0-9_.-]+:[0-9]+";
const RESOURCE_PATTERN: &str = r"arn:aws.*:kinesis:.*:\d{12}:.*(stream|channel|queue)/\S+";
const ARN_CHARS_MAX: usize = 2048;

/// A parsed ARN, without region and account. [`aws_service::Call::authorize`] checks those. With several accounts,
/// [`account_of_request`] has already selected the account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Arn {
    pub(crate) resource: Resource,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Resource {
    Stream(StreamName),
    Consumer(ConsumerId),
    /// A channel or a queue, which Leat does not support.
    Other,
}

/// A registered consumer. The second of its registration distinguishes it from earlier consumers with the same name.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct ConsumerId {
    pub(crate) stream: StreamName,
    pub(crate) name: ConsumerName,
    pub(crate) created_seconds: u64,
}

/// The members of requests that can contain an ARN.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Named {
    #[serde(rename = "StreamARN")]
    stream: Option<String>,
    #[serde(rename = "ConsumerARN")]
    consumer: Option<String>,
    #[serde(rename = "ResourceARN")]
    resource: Option<String>,
}

/// The account in the ARN of a request, if there is one. Invalid requests return `None`; the operation reports their
/// errors.
#[must_use]
pub(crate) fn account_of_request(encoding: Encoding, body: &RequestBody) -> Option<String> {
    // Most requests have no ARN. This search avoids decoding them twice.
    body.contains(b"arn:aws").then_some(())?;
    let named: Named = codec::decode(encoding, body.bytes()).ok()?;
    let arn = named.stream.or(named.consumer).or(named.resource)?;
    split(&arn).map(|(account, _)| account.to_owned())
}

/// The account and the resource in a Kinesis ARN.
fn split(arn: &str) -> Option<(&str, &str)> {
    let mut parts = arn.splitn(6, ':');
    let mut next = || parts.next();
    let (prefix, partition, service) = (next()?, next()?, next()?);
    let (_region, account, resource) = (next()?, next()?, next()?);
    let fits = prefix == "arn"
        && partition.starts_with("aws")
        && service == "kinesis"
        && account.len() == 12
        && account.bytes().all(|digit| digit.is_ascii_digit());
    fits.then_some((account, resource))
}

impl Arn {
    fn parse(text: &str) -> Option<Arn> {
        let (_, resource) = split(text)?;
        Resource::parse(resource).map(|resource| Arn { resource })
    }

    /// Checks a member with the ARN of a stream.
    pub(crate) fn check_stream(
        checks: &mut Violations,
        path: &str,
        text: Option<&str>,
    ) -> Option<StreamName> {
        let found = Self::check(checks, path, text, STREAM_PATTERN, |resource| {
            matches!(resource, Resource::Stream(_))
        });
        match found?.resource {
            Resource::Stream(name) => Some(name),
            _ => None,
        }
    }

    /// Checks a member with the ARN of a consumer.
    pub(crate) fn check_consumer(
        checks: &mut Violations,
        path: &str,
        text: Option<&str>,
    ) -> Option<ConsumerId> {
        let found = Self::check(checks, path, text, CONSUMER_PATTERN, |resource| {
            matches!(resource, Resource::Consumer(_))
        });
        match found?.resource {
            Resource::Consumer(consumer) => Some(consumer),
            _ => None,
        }
    }

    /// Checks the member `ResourceARN`, which can be the ARN of any resource.
    pub(crate) fn check_resource(checks: &mut Violations, text: Option<&str>) -> Option<Arn> {
        checks.required("resourceARN", text);
        Self::check(checks, "resourceARN", text, RESOURCE_PATTERN, |_| true)
    }

    /// Returns the ARN that [`check_resource`](Self::check_resource) parsed, if there are no violations.
    pub(crate) fn found(checks: Violations, arn: Option<Arn>) -> Result<Arn, ApiError> {
        checks.finish()?;
        arn.ok_or_else(|| invalid_argument("ResourceARN is required."))
    }

    fn check(
        checks: &mut Violations,
        path: &str,
        text: Option<&str>,
        pattern: &str,
        is_expected: impl Fn(&Resource) -> bool,
    ) -> Option<Arn> {
        checks.length(path, text, 1..=ARN_CHARS_MAX);
        let arn = text.and_then(Arn::parse).filter(|arn| is_expected(&arn.resource));
        checks.pattern(path, text, pattern, arn.is_some());
        arn
    }
}

impl Resource {
    fn parse(text: &str) -> Option<Resource> {
        let (kind, name) = text.split_once('/')?;
        match kind {
            "channel" | "queue" => return Some(Resource::Other),
            "stream" => {}
            _ => return None,
        }
        match name.split_once('/') {
            None => name.parse().ok().map(Resource::Stream),
            Some((stream, rest)) => {
                let (name, seconds) = rest.strip_prefix("consumer/")?.split_once(':')?;
                Some(Resource::Consumer(ConsumerId {
                    stream: stream.parse().ok()?,
                    name: name.parse().ok()?,
                    created_seconds: seconds.parse().ok()?,
                }))
            }
        }
    }
}

/// The last part of the ARN of a stream.
pub(crate) fn stream_resource(name: &StreamName) -> impl Display {
    fmt::from_fn(move |f| write!(f, "stream/{name}"))
}

pub(crate) fn consumer_arn(
    identity: &Identity,
    stream: &StreamName,
    name: &ConsumerName,
    created: UnixMillis,
) -> String {
    let seconds = created.as_seconds();
    identity.arn("kinesis", format_args!("stream/{stream}/consumer/{name}:{seconds}"))
}

impl ConsumerId {
    pub(crate) fn arn(&self, identity: &Identity) -> String {
        let created = UnixMillis(self.created_seconds.saturating_mul(1_000));
        consumer_arn(identity, &self.stream, &self.name, created)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arns_of_streams_and_consumers_are_parsed() {
        let check = |text: &str, want: &str| {
            let got = match Arn::parse(text).map(|arn| arn.resource) {
                None => "nothing".to_owned(),
                Some(Resource::Other) => "other".to_owned(),
                Some(Resource::Stream(name)) => format!("stream {name}"),
                Some(Resource::Consumer(consumer)) => {
                    let ConsumerId { stream, name, created_seconds } = consumer;
                    format!("consumer {name} of {stream} at {created_seconds}")
                }
            };
            assert_eq!(got, want, "{text}");
        };
        const OURS: &str = "arn:aws:kinesis:us-east-1:000000000000:";
        let of = |resource: &str| format!("{OURS}{resource}");
        check(&of("stream/clicks"), "stream clicks");
        check("arn:aws-cn:kinesis:cn-north-1:123456789012:stream/a.b", "stream a.b");
        check(&of("stream/a/consumer/b:17"), "consumer b of a at 17");
        check(&of("queue/x"), "other");
        check(&of("channel/x-1"), "other");
        for bad in ["stream/", "stream/a b", "stream/a/consumer/b", "stream/a/consumer/b:", "x/a"] {
            check(&of(bad), "nothing");
        }
        check("arn:aws:kinesis:us-east-1:12345:stream/a", "nothing");
        check("arn:aws:s3:::stream/a", "nothing");
        check("", "nothing");
    }

    #[test]
    fn the_account_is_read_from_arns() {
        let check = |body: &str, want: Option<&str>| {
            assert_eq!(
                account_of_request(Encoding::Json, &body.to_string().into()).as_deref(),
                want,
                "{body}"
            );
        };
        let named = |member: &str, arn: &str| format!(r#"{{"Limit":1,"{member}":"{arn}"}}"#);
        let arn = "arn:aws:kinesis:eu-west-1:123456789012:stream/clicks";
        for member in ["StreamARN", "ConsumerARN", "ResourceARN"] {
            check(&named(member, arn), Some("123456789012"));
        }
        check(&named("StreamARN", "arn:aws:s3:::bucket"), None);
        check(&named("StreamName", arn), None);
        check(&named("StreamName", "clicks"), None);
        check("arn:aws", None);
        check("", None);
        let cbor = [&b"\xa1\x69StreamARN\x78\x34"[..], arn.as_bytes()].concat();
        let account = account_of_request(Encoding::Cbor, &cbor.into());
        assert_eq!(account.as_deref(), Some("123456789012"));
    }

    #[test]
    fn consumer_arns_can_be_parsed() {
        let identity = Identity::new("eu-west-1", "123456789012");
        let (stream, name) = ("clicks".parse().unwrap(), "fraud".parse().unwrap());
        let arn = consumer_arn(&identity, &stream, &name, UnixMillis(1_700_000_000_999));
        let consumer = ConsumerId { stream, name, created_seconds: 1_700_000_000 };
        assert_eq!(consumer.arn(&identity), arn);
        assert_eq!(Arn::parse(&arn).map(|arn| arn.resource), Some(Resource::Consumer(consumer)));
    }
}
