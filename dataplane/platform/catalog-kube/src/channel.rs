//! The signaling channels of the cluster.

use std::time::Duration;

use kube::{Resource, ResourceExt};
use model::UnixMillis;
use resource_catalog::SignalingChannel as CatalogChannel;
use resource_rules::names;
use resources::{SignalingChannel, SignalingChannelSpec};

use crate::aws_only;
use crate::cache::{CatalogResource, ResourceEdit};

/// Members of the AWS API that the resource has no field for.
const TAGS: &str = "Tags";
/// The name in the AWS API, if Kubernetes does not allow it as a name.
const NAME: &str = "ChannelName";

impl CatalogResource for SignalingChannel {
    type Value = CatalogChannel;

    fn to_catalog(&self) -> Result<CatalogChannel, String> {
        let created = self.meta().creation_timestamp.as_ref();
        let created = created.and_then(|time| u64::try_from(time.0.as_millisecond()).ok());
        let aws_only = aws_only::read(self);
        let name = aws_only.get(NAME).cloned().unwrap_or_else(|| self.name_any());
        let message_ttl = self.spec.message_ttl_seconds;
        Ok(CatalogChannel {
            name: name.parse().map_err(|error| format!("name: {error}"))?,
            version: self.resource_version().unwrap_or_default().parse().unwrap_or_default(),
            revision: aws_only::revision(self),
            created: UnixMillis(created.unwrap_or_default()),
            message_ttl: message_ttl
                .map_or(CatalogChannel::MESSAGE_TTL, |ttl| Duration::from_secs(ttl.into())),
            tags: aws_only
                .get(TAGS)
                .and_then(|it| serde_json::from_str(it).ok())
                .unwrap_or_default(),
        })
    }

    fn new_in(namespace: &str, value: &CatalogChannel) -> SignalingChannel {
        let name = names::resource_name(value.name.as_str());
        let mut resource = SignalingChannel::new(&name, SignalingChannelSpec::default());
        resource.metadata.namespace = Some(namespace.to_owned());
        write(&mut resource, value);
        resource
    }

    fn edit(
        &self,
        current: &CatalogChannel,
        wanted: &CatalogChannel,
    ) -> ResourceEdit<SignalingChannel> {
        let rest = (current != wanted).then(|| {
            let mut changed = self.clone();
            write(&mut changed, wanted);
            if current.revision != wanted.revision && changed.spec == self.spec {
                aws_only::count_update(&mut changed);
            }
            changed
        });
        ResourceEdit { status: None, rest }
    }

    /// The API does not show channels that are being deleted.
    fn is_deleting(_: &CatalogChannel) -> bool {
        false
    }

    fn into_deleting(value: CatalogChannel) -> CatalogChannel {
        value
    }

    fn is_internal(&self) -> bool {
        self.metadata.deletion_timestamp.is_some()
    }
}

fn write(resource: &mut SignalingChannel, value: &CatalogChannel) {
    resource.spec.message_ttl_seconds = u32::try_from(value.message_ttl.as_secs()).ok();
    let mut members = aws_only::read(resource);
    members.remove(TAGS);
    if !value.tags.is_empty() {
        let tags = serde_json::to_string(&value.tags).expect("texts have a JSON form");
        members.insert(TAGS.to_owned(), tags);
    }
    if resource.name_any() != value.name.as_str() {
        members.insert(NAME.to_owned(), value.name.to_string());
    }
    aws_only::write(resource, &members);
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn a_channel_survives_the_conversion_to_a_resource_and_back() {
        let value = CatalogChannel {
            name: "Front_Door".parse().unwrap(),
            version: 7,
            revision: 1,
            created: UnixMillis(0),
            message_ttl: Duration::from_secs(30),
            tags: BTreeMap::from([("site".to_owned(), "north".to_owned())]),
        };
        let mut resource = SignalingChannel::new_in("shop", &value);
        resource.metadata.resource_version = Some("7".to_owned());
        assert_eq!(resource.to_catalog().unwrap(), value);
        let changed = CatalogChannel { tags: BTreeMap::new(), ..value.clone() };
        let edited = resource.edit(&value, &changed).rest.unwrap();
        assert_eq!(edited.to_catalog().unwrap(), changed);
    }
}
