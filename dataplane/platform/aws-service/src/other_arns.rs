//! Refuses the ARNs of other accounts and regions.
//!
//! Services find a resource by the name in its ARN, so programs from AWS can keep their settings. But a script that is meant
//! for AWS, and reaches Leat by mistake, must not change Leat's resource of the same name.

use std::fmt;

use aws_protocol::{ApiError, codec};
use serde::Deserialize;
use serde::de::{self, IgnoredAny, MapAccess, SeqAccess, Visitor};

use crate::errors::invalid_argument;
use crate::identity::Identity;
use crate::permission::Permission;
use crate::service::Request;

/// The members of requests that can name a resource of Leat.
const MEMBERS: [&str; 8] = [
    "ChannelARN",
    "ConsumerARN",
    "Destination",
    "EventSourceArn",
    "KinesisStreamARN",
    "ResourceARN",
    "ResourceARNUpdate",
    "StreamARN",
];
/// The members whose content is the user's own.
const DATA_MEMBERS: [&str; 3] = ["PropertyMap", "Records", "Tags"];
/// The services whose resources these members find by name. They can also name functions and buckets.
const SERVICES: [&str; 4] = ["firehose", "kinesis", "kinesisanalytics", "kinesisvideo"];

/// Checks the ARNs of a request for an operation with this permission.
pub(crate) fn check_request(
    identity: &Identity,
    request: &Request<'_>,
    permission: Permission,
) -> Result<(), ApiError> {
    let is_change = matches!(permission.verb, "update" | "delete");
    if !is_change && !identity.refuses_other_arns {
        return Ok(());
    }
    let Request { encoding, body, .. } = *request;
    // The parameter of Lambda's operations on tags.
    body.parameters("Resource").try_for_each(|arn| identity.check_owns(arn))?;
    // A request for records has one ARN at most, and is too large to be decoded twice.
    let is_own = || body.contains(format!(":{}:{}:", identity.region, identity.account).as_bytes());
    if !body.contains(b"arn:") || permission.subresource == Some("records") && is_own() {
        return Ok(());
    }
    let Arns { of_members, deeper, .. } = codec::decode(encoding, body.bytes()).unwrap_or_default();
    // The deeper ones are sources and outputs, which the operation does not change.
    let deeper = deeper.iter().filter(|_| identity.refuses_other_arns);
    let is_served = |arn: &&String| arn.split(':').nth(2).is_some_and(|it| SERVICES.contains(&it));
    of_members.iter().chain(deeper).filter(is_served).try_for_each(|arn| identity.check_owns(arn))
}

impl Identity {
    /// Checks an ARN in a header or a URL, for a request that changes no resource.
    ///
    /// # Errors
    /// The ARN is of another account or region, and the server refuses all of those.
    pub fn check_arn(&self, arn: &str) -> Result<(), ApiError> {
        if self.refuses_other_arns { self.check_owns(arn) } else { Ok(()) }
    }

    fn check_owns(&self, arn: &str) -> Result<(), ApiError> {
        let Identity { region, account, .. } = self;
        match Vec::from_iter(arn.splitn(6, ':'))[..] {
            [_, _, _, in_region, of, _] if in_region != region || of != account => {
                Err(invalid_argument(format!(
                    "{arn} belongs to another account or region. This endpoint is Leat, with the account {account} in \
                     {region}. Check the endpoint, or use the ARN that Leat returns for the resource."
                )))
            }
            // The operation reports a malformed ARN.
            _ => Ok(()),
        }
    }
}

/// The ARNs in a value of a request.
#[derive(Default)]
struct Arns {
    /// The value itself, if it is an ARN.
    text: Option<String>,
    of_members: Vec<String>,
    deeper: Vec<String>,
}

impl Arns {
    fn add_nested(&mut self, nested: Arns) {
        self.deeper.extend(nested.of_members.into_iter().chain(nested.deeper));
    }
}

impl<'de> Deserialize<'de> for Arns {
    fn deserialize<D: de::Deserializer<'de>>(deserializer: D) -> Result<Arns, D::Error> {
        deserializer.deserialize_any(Arns::default())
    }
}

macro_rules! without_arns {
    ($($visit:ident($($value:ty)?),)*) => {
        $(fn $visit<E>(self $(, _: $value)?) -> Result<Arns, E> { Ok(self) })*
    };
}

impl<'de> Visitor<'de> for Arns {
    type Value = Arns;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("any value")
    }

    without_arns! {
        visit_bool(bool), visit_bytes(&[u8]), visit_f64(f64), visit_i64(i64), visit_none(), visit_u64(u64), visit_unit(),
    }

    fn visit_str<E>(self, text: &str) -> Result<Arns, E> {
        Ok(Arns { text: text.starts_with("arn:").then(|| text.to_owned()), ..self })
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut items: A) -> Result<Arns, A::Error> {
        while let Some(item) = items.next_element()? {
            self.add_nested(item);
        }
        Ok(self)
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut members: A) -> Result<Arns, A::Error> {
        while let Some(name) = members.next_key::<String>()? {
            if DATA_MEMBERS.contains(&name.as_str()) {
                members.next_value::<IgnoredAny>()?;
                continue;
            }
            let mut value: Arns = members.next_value()?;
            self.of_members.extend(value.text.take().filter(|_| MEMBERS.contains(&name.as_str())));
            self.add_nested(value);
        }
        Ok(self)
    }
}

#[cfg(test)]
mod tests {
    use aws_protocol::Encoding;

    use super::*;

    #[test]
    fn arns_are_found_in_cbor_beside_values_of_all_types() {
        // A time, bytes, null, true, -1 and 1.5, and then the ARN.
        let body =
            b"\xbf\x61a\x86\xc1\x01\x41x\xf6\xf5\x20\xfa\x3f\xc0\0\0\x69StreamARN\x65arn:x\xff";
        let arns: Arns = codec::decode(Encoding::Cbor, body).unwrap();
        assert_eq!(arns.of_members, ["arn:x"]);
    }
}
