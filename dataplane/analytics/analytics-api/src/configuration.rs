//! Parts that inputs, outputs and reference tables share: ARNs, roles and ids.

use std::collections::BTreeMap;

use aws_protocol::ApiError;
use aws_protocol::shapes::shapes;
use aws_service::{Identity, invalid_argument};
use resource_catalog::Application;
use resource_rules::names;
use resources::analytics_app::SqlApp;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;

use crate::texts::ARN;

shapes! {
    /// A stream, a delivery stream or a function, with the role that version 1 of the API wants.
    Resource {
        ResourceARN / "ResourceARNUpdate" / "ResourceARN": String, OnCreate, ARN;
        RoleARN / "RoleARNUpdate" / "RoleARN": String, Never, ARN;
    }
}

/// Earlier versions of Leat stored roles in this member, by the ARNs of their resources.
const ROLES: &str = "RoleARNs";
pub(crate) const SERVICE_ROLE: &str = "ServiceExecutionRole";

/// An application that a request creates or changes.
pub(crate) struct Draft<'a> {
    pub(crate) application: &'a mut Application,
    pub(crate) identity: &'a Identity,
}

/// An application for which a description is built.
#[derive(Clone, Copy)]
pub(crate) struct Described<'a> {
    pub(crate) application: &'a Application,
    pub(crate) identity: &'a Identity,
}

impl Draft<'_> {
    pub(crate) fn sql(&mut self) -> &mut SqlApp {
        self.application.spec.sql.get_or_insert_default()
    }

    /// Stores a member that Leat does not use, so that descriptions return it. Does nothing without a value.
    pub(crate) fn set_aws_only(&mut self, member: &str, given: Option<&impl Serialize>) {
        if let Some(given) = given {
            self.application.aws_only.insert(member.to_owned(), json!(given).to_string());
        }
    }

    pub(crate) fn described(&self) -> Described<'_> {
        Described { application: self.application, identity: self.identity }
    }
}

impl Resource {
    /// The name in the ARN, which is of the kind in `prefix`, such as `stream/`. `None` without an ARN.
    pub(crate) fn name(&self, prefix: &str) -> Result<Option<String>, ApiError> {
        let Some(arn) = &self.ResourceARN else { return Ok(None) };
        let name = arn.splitn(6, ':').nth(5).and_then(|resource| resource.strip_prefix(prefix));
        let wrong = || {
            invalid_argument(format!("{arn} is not the ARN of a {}.", &prefix[..prefix.len() - 1]))
        };
        name.map(|name| Some(name.to_owned())).ok_or_else(wrong)
    }

    /// Takes the members that a request has.
    pub(crate) fn update(&mut self, given: &Resource) {
        self.ResourceARN = given.ResourceARN.clone().or(self.ResourceARN.take());
        self.RoleARN = given.RoleARN.clone().or(self.RoleARN.take());
    }
}

/// The name of a stream, or else that of a delivery stream.
pub(crate) fn stream_names(
    stream: Option<&Resource>,
    delivery_stream: Option<&Resource>,
) -> Result<(Option<String>, Option<String>), ApiError> {
    let name = |given: Option<&Resource>, prefix| given.map_or(Ok(None), |it| it.name(prefix));
    Ok((name(stream, "stream/")?, name(delivery_stream, "deliverystream/")?))
}

impl Described<'_> {
    /// A member that [`Draft::set_aws_only`] stored.
    pub(crate) fn aws_only<T: DeserializeOwned>(&self, member: &str) -> Option<T> {
        serde_json::from_str(self.application.aws_only.get(member)?).ok()
    }

    /// Describes the resource with this ARN. `given` is what requests have said, which can have another region or account.
    pub(crate) fn resource(&self, arn: String, given: &Resource) -> Resource {
        let without_owner = |arn: &str| arn.splitn(6, ':').nth(5).map(str::to_owned);
        let given_arn =
            given.ResourceARN.clone().filter(|given| without_owner(given) == without_owner(&arn));
        let earlier_role = || self.aws_only::<BTreeMap<String, String>>(ROLES)?.remove(&arn);
        Resource {
            RoleARN: given.RoleARN.clone().or_else(earlier_role),
            ResourceARN: given_arn.or(Some(arn)),
        }
    }

    pub(crate) fn stream(&self, name: &str, given: &Resource) -> Resource {
        self.resource(self.identity.arn("kinesis", format_args!("stream/{name}")), given)
    }

    pub(crate) fn delivery_stream(&self, name: &str, given: &Resource) -> Resource {
        self.resource(self.identity.arn("firehose", format_args!("deliverystream/{name}")), given)
    }
}

/// The id of a part of an application, such as an output. It is a hash of what identifies the part, so that an id never means
/// another part after one was deleted.
pub(crate) fn part_id(identity: &impl Serialize) -> String {
    names::hash(&json!(identity).to_string())
}
