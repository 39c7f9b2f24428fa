//! The work that producers request with tags: notifications, and images in a bucket.

use resources::video_stream::{ImageGeneration, Notifications, VideoStreamSpec};
use serde_json::{Map, Value, json};
use video_store::StoredFragment;

use crate::images::{Image, Images};
use crate::receivers::{Message, Receivers};

const NOTIFICATION: &str = "AWS_KINESISVIDEO_NOTIFICATION";
const IMAGE: &str = "AWS_KINESISVIDEO_IMAGE_GENERATION";
const IMAGE_PREFIX: &str = "AWS_KINESISVIDEO_IMAGE_PREFIX";

/// What one video stream does with tagged fragments.
pub(crate) struct Tagged {
    pub(crate) arn: String,
    pub(crate) receivers: Option<Receivers>,
    pub(crate) images: Option<Images>,
}

type Tags = Vec<(String, String)>;

/// The tags of a group that are not for the service.
fn own_tags(group: &Tags) -> impl Iterator<Item = &(String, String)> {
    group.iter().filter(|(name, _)| !name.starts_with("AWS_"))
}

fn has(group: &Tags, name: &str) -> bool {
    group.iter().any(|(tag, _)| tag == name)
}

/// The settings for images, if they are not switched off.
pub(crate) fn image_generation(spec: &VideoStreamSpec) -> Option<&ImageGeneration> {
    spec.image_generation.as_ref().filter(|images| images.enabled != Some(false))
}

/// The receivers of notifications about tagged fragments, if they are not switched off.
pub(crate) fn notifications(spec: &VideoStreamSpec) -> Option<&Notifications> {
    spec.notifications.as_ref().filter(|it| it.tagged_fragments != Some(false))
}

/// True if a video stream does something with tagged fragments.
pub(crate) fn is_wanted(spec: &VideoStreamSpec) -> bool {
    notifications(spec).is_some() || image_generation(spec).is_some()
}

impl Tagged {
    /// The notifications about a fragment, as AWS sends them.
    pub(crate) fn notifications(&self, fragment: &StoredFragment, groups: &[Tags]) -> Vec<Message> {
        let Some(receivers) = &self.receivers else { return Vec::new() };
        let message = |group: &Tags| {
            let pairs = own_tags(group).map(|(name, value)| (name.clone(), json!(value)));
            let record = json!({
                "StreamArn": self.arn,
                "FragmentNumber": fragment.number,
                "FragmentStartProducerTimestamp": fragment.producer_ms,
                "FragmentStartServerTimestamp": fragment.server_ms,
                "NotificationType": "PERSISTED",
                "NotificationPayload": pairs.collect::<Map<String, Value>>(),
            });
            Message { receivers: receivers.clone(), record: record.to_string().into_bytes() }
        };
        groups.iter().filter(|group| has(group, NOTIFICATION)).map(message).collect()
    }

    /// Makes the images that a fragment requests.
    pub(crate) fn images(&mut self, fragment: &StoredFragment, groups: &[Tags]) -> Vec<Image> {
        let group = groups.iter().find(|group| has(group, IMAGE));
        let (Some(images), Some(group)) = (&mut self.images, group) else { return Vec::new() };
        let prefix = group.iter().find(|(name, _)| name == IMAGE_PREFIX);
        let prefix = prefix.map_or("", |(_, prefix)| prefix);
        images.make(fragment, prefix, own_tags(group))
    }

    /// Receives each fragment, with tags or without.
    pub(crate) fn advance(&mut self, fragment: &StoredFragment, groups: &[Tags]) {
        let Some(images) = &mut self.images else { return };
        images.advance(fragment);
        if !groups.iter().any(|group| has(group, IMAGE)) {
            images.end_decoder();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn notifications_have_the_other_tags_of_their_group() {
        let tagged = Tagged {
            arn: "arn:aws:kinesisvideo:us-east-1:000000000000:stream/gate/1".to_owned(),
            receivers: Some(Receivers::default()),
            images: None,
        };
        let tag = |name: &str, value: &str| (name.to_owned(), value.to_owned());
        let groups =
            [vec![tag("door", "open")], vec![tag(NOTIFICATION, ""), tag("reason", "bell \"1\"")]];
        let messages = tagged.notifications(&StoredFragment::default(), &groups);
        let record: Value = serde_json::from_slice(&messages[0].record).unwrap();
        assert_eq!((messages.len(), &record["StreamArn"]), (1, &json!(tagged.arn)));
        assert_eq!(record["NotificationPayload"], json!({"reason": "bell \"1\""}));
    }
}
