//! The streams that store the records of other resources. They are read-only here: only the operator changes them.

use std::sync::Arc;

use catalog::{Account, Catalog, Change, ChangeError, Entries, Stream};
use kube::ResourceExt;
use model::StreamName;
use resource_catalog::CatalogResource;
use resource_rules::names;
use resources::{DeliveryStream, LeaseTable, VideoStream};
use tokio::sync::watch;

use crate::cache::ResourceCache;
use crate::namespace::Namespace;

type FindStream = Box<dyn Fn(&StreamName) -> Option<String> + Send + Sync>;

/// The hidden streams of one kind of owner in one namespace, by the names that they have in a single process.
pub struct HiddenStreams {
    streams: Namespace<resources::Stream>,
    /// Finds the name of the Stream resource.
    find: FindStream,
}

impl HiddenStreams {
    /// The streams with the records of producers, by the names of their delivery streams.
    #[must_use]
    pub fn of_deliveries(
        streams: &Arc<ResourceCache<resources::Stream>>,
        deliveries: &Arc<ResourceCache<DeliveryStream>>,
        namespace: &str,
    ) -> HiddenStreams {
        let deliveries = Namespace::new(deliveries, namespace);
        let find = move |name: &StreamName| {
            Some(names::source_stream(&deliveries.entry(name)?.resource.name_any()))
        };
        HiddenStreams { streams: Namespace::new(streams, namespace), find: Box::new(find) }
    }

    /// The streams with fragments, by [`resource_catalog::VideoStream::media_stream`].
    #[must_use]
    pub fn of_videos(
        streams: &Arc<ResourceCache<resources::Stream>>,
        videos: &Arc<ResourceCache<VideoStream>>,
        namespace: &str,
    ) -> HiddenStreams {
        let videos = Namespace::new(videos, namespace);
        let find = move |name: &StreamName| {
            let all = videos.list(None, usize::MAX);
            let video = all.iter().find(|video| video.media_stream() == *name)?;
            Some(names::media_stream(&videos.entry(&video.name)?.resource.name_any()))
        };
        HiddenStreams { streams: Namespace::new(streams, namespace), find: Box::new(find) }
    }
}

/// Finds the stream with the items of a lease table. The stream of a deleted table with the same name does not count.
pub fn table_streams(
    streams: &Arc<ResourceCache<resources::Stream>>,
    tables: &Arc<ResourceCache<LeaseTable>>,
    namespace: &str,
) -> impl Fn(&resource_catalog::LeaseTable) -> Option<Arc<Stream>> + use<> {
    let (streams, tables) = (Namespace::new(streams, namespace), Namespace::new(tables, namespace));
    move |table| {
        let resource =
            tables.entry(&table.name).filter(|entry| entry.value.uid == table.uid)?.resource;
        let stream = streams.entry(&names::table_stream(&resource.name_any()).parse().ok()?)?;
        let is_own = stream
            .resource
            .owner_references()
            .iter()
            .any(|owner| Some(&owner.uid) == resource.metadata.uid.as_ref());
        is_own.then_some(stream.value)
    }
}

fn reject_change<'a, T>() -> Change<'a, T> {
    let why = "the storage of a resource cannot be changed; change the resource instead";
    Box::pin(async { Err(ChangeError::Refused(why.to_owned())) })
}

impl Entries<Stream> for HiddenStreams {
    fn get(&self, name: &StreamName) -> Option<Arc<Stream>> {
        let entry = self.streams.entry(&(self.find)(name)?.parse().ok()?)?;
        entry.resource.is_hidden().then_some(entry.value)
    }

    fn list(&self, _: Option<&str>, _: usize) -> Vec<Arc<Stream>> {
        // Unused: callers know the names.
        Vec::new()
    }

    fn changes(&self) -> watch::Receiver<u64> {
        self.streams.changes()
    }

    fn create(&self, _: Stream) -> Change<'_, Arc<Stream>> {
        reject_change()
    }

    fn replace(&self, _: Stream) -> Change<'_, Arc<Stream>> {
        reject_change()
    }

    fn remove(&self, _: StreamName, _: u64) -> Change<'_, ()> {
        reject_change()
    }
}

impl Catalog for HiddenStreams {
    fn account(&self) -> Account {
        Account::default()
    }

    fn replace_account(&self, _: Account) -> Change<'_, Account> {
        reject_change()
    }
}
