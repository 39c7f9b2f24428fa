//! The video streams of the cluster, and the streams that store their fragments.

use std::collections::BTreeMap;
use std::sync::Arc;

use catalog::{Change, ChangeError, Entries, Stream as CatalogStream};
use k8s_openapi::api::core::v1::ObjectReference;
use kube::{Resource, ResourceExt};
use model::{StreamName, StreamUid, UnixMillis};
use resource_catalog::{SessionKey, VideoStream as CatalogVideoStream};
use resource_rules::names;
use resources::{Stream, VideoStream};
use tokio::sync::watch;

use crate::aws_only;
use crate::cache::{CatalogResource, ResourceCache, ResourceEdit};
use crate::namespace::Namespace;

/// Members of the AWS API that the resource has no field for.
const TAGS: &str = "Tags";
const DEVICE_NAME: &str = "DeviceName";

impl CatalogResource for VideoStream {
    type Value = CatalogVideoStream;

    fn to_catalog(&self) -> Result<CatalogVideoStream, String> {
        let metadata = &self.metadata;
        let created = metadata.creation_timestamp.as_ref().map(|time| time.0.as_millisecond());
        let aws_only = aws_only::read(self);
        let name = metadata.name.clone().unwrap_or_default();
        let name = aws_only.get(NAME).cloned().unwrap_or(name);
        Ok(CatalogVideoStream {
            name: name.parse().map_err(|error| format!("name: {error}"))?,
            uid: StreamUid(resource_rules::uid(metadata).ok_or("metadata.uid is no UUID")?),
            version: self.resource_version().unwrap_or_default().parse().unwrap_or_default(),
            revision: aws_only::revision(self),
            created: UnixMillis(created.and_then(|ms| u64::try_from(ms).ok()).unwrap_or_default()),
            spec: self.spec.clone(),
            tags: aws_only
                .get(TAGS)
                .and_then(|it| serde_json::from_str(it).ok())
                .unwrap_or_default(),
            device_name: aws_only.get(DEVICE_NAME).cloned(),
            // Gateways derive it from the master keys, because many users may read the resource.
            session_key: SessionKey([0; 4]),
        })
    }

    fn new_in(namespace: &str, value: &CatalogVideoStream) -> VideoStream {
        let name = names::resource_name(value.name.as_str());
        let mut resource = VideoStream::new(&name, value.spec.clone());
        resource.metadata.namespace = Some(namespace.to_owned());
        write_aws_only(&mut resource, value);
        resource
    }

    fn edit(
        &self,
        current: &CatalogVideoStream,
        wanted: &CatalogVideoStream,
    ) -> ResourceEdit<VideoStream> {
        let rest = (current != wanted).then(|| {
            let mut changed = VideoStream { spec: wanted.spec.clone(), ..self.clone() };
            write_aws_only(&mut changed, wanted);
            if current.revision != wanted.revision && changed.spec == self.spec {
                aws_only::count_update(&mut changed);
            }
            changed
        });
        ResourceEdit { status: None, rest }
    }

    /// The API does not show video streams that are being deleted.
    fn is_deleting(_: &CatalogVideoStream) -> bool {
        false
    }

    fn into_deleting(value: CatalogVideoStream) -> CatalogVideoStream {
        value
    }

    fn is_internal(&self) -> bool {
        self.metadata.deletion_timestamp.is_some()
    }
}

/// The name in the AWS API, if Kubernetes does not allow it as a name.
const NAME: &str = "StreamName";

fn write_aws_only(resource: &mut VideoStream, value: &CatalogVideoStream) {
    let mut members = aws_only::read(resource);
    members.remove(TAGS);
    if !value.tags.is_empty() {
        let tags = serde_json::to_string(&value.tags).expect("texts have a JSON form");
        members.insert(TAGS.to_owned(), tags);
    }
    members.extend(value.device_name.iter().map(|name| (DEVICE_NAME.to_owned(), name.clone())));
    if resource.name_any() != value.name.as_str() {
        members.insert(NAME.to_owned(), value.name.to_string());
    }
    aws_only::write(resource, &members);
}

impl ResourceCache<VideoStream> {
    /// The video streams that the pod of `stateful_set` analyses, with the names of their resources.
    #[must_use]
    pub fn of_set(&self, stateful_set: &str) -> Vec<(String, Arc<CatalogVideoStream>)> {
        let read = self.read();
        let entries = read.values().flat_map(BTreeMap::values);
        let ours = entries.filter(|entry| names::video_set(&entry.resource) == stateful_set);
        ours.map(|entry| (entry.resource.name_any(), Arc::clone(&entry.value))).collect()
    }

    /// The resource of a video stream, for events.
    #[must_use]
    pub fn reference(&self, namespace: &str, name: &StreamName) -> Option<ObjectReference> {
        Some(self.read().get(namespace)?.get(name)?.resource.object_ref(&()))
    }
}

/// The streams that store the fragments of the video streams in one namespace, by [`CatalogVideoStream::media_stream`]. They
/// are read-only here: only the operator changes them.
pub struct MediaStreams {
    streams: Namespace<Stream>,
    videos: Namespace<VideoStream>,
}

impl MediaStreams {
    #[must_use]
    pub fn new(
        streams: Arc<ResourceCache<Stream>>,
        videos: Arc<ResourceCache<VideoStream>>,
        namespace: &str,
    ) -> MediaStreams {
        let streams = Namespace::new(streams, namespace);
        MediaStreams { streams, videos: Namespace::new(videos, namespace) }
    }
}

fn reject_change<T>() -> Result<T, ChangeError> {
    let why = "the storage of a video stream cannot be changed; change the video stream instead";
    Err(ChangeError::Refused(why.to_owned()))
}

impl Entries<CatalogStream> for MediaStreams {
    fn get(&self, name: &StreamName) -> Option<Arc<CatalogStream>> {
        let videos = self.videos.list(None, usize::MAX);
        let video = videos.iter().find(|video| video.media_stream() == *name)?;
        let resource = self.videos.entry(&video.name)?.resource.name_any();
        let media = names::media_stream(&resource).parse().ok()?;
        let entry = self.streams.entry(&media).filter(|entry| entry.resource.is_internal())?;
        Some(entry.value)
    }

    fn list(&self, _: Option<&str>, _: usize) -> Vec<Arc<CatalogStream>> {
        // Unused: callers know the names.
        Vec::new()
    }

    fn changes(&self) -> watch::Receiver<u64> {
        self.streams.changes()
    }

    fn create(&self, _: CatalogStream) -> Change<'_, Arc<CatalogStream>> {
        Box::pin(async { reject_change() })
    }

    fn replace(&self, _: CatalogStream) -> Change<'_, Arc<CatalogStream>> {
        Box::pin(async { reject_change() })
    }

    fn remove(&self, _: StreamName, _: u64) -> Change<'_, ()> {
        Box::pin(async { reject_change() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_video_stream_survives_the_conversion_to_a_resource_and_back() {
        let value = CatalogVideoStream {
            name: "Gate_1".parse().unwrap(),
            uid: StreamUid(0x6f96_19ff_8b86_d011),
            version: 7,
            revision: 1,
            created: UnixMillis(0),
            spec: serde_json::from_str(r#"{"retentionHours": 24}"#).unwrap(),
            tags: BTreeMap::from([("site".to_owned(), "north".to_owned())]),
            device_name: Some("camera".to_owned()),
            session_key: SessionKey([0; 4]),
        };
        let mut resource = VideoStream::new_in("shop", &value);
        resource.metadata.uid = Some("6f9619ff-8b86-d011-b42d-00cf4fc964ff".to_owned());
        resource.metadata.resource_version = Some("7".to_owned());
        assert_eq!(resource.to_catalog().unwrap(), value);
        let changed = CatalogVideoStream { tags: BTreeMap::new(), ..value.clone() };
        let edited = resource.edit(&value, &changed).rest.unwrap();
        assert_eq!(edited.to_catalog().unwrap(), changed);
        let renamed = CatalogVideoStream {
            device_name: Some("door".to_owned()),
            revision: 2,
            ..value.clone()
        };
        let edited = resource.edit(&value, &renamed).rest.unwrap();
        assert_eq!(edited.to_catalog().unwrap(), renamed);
    }
}
