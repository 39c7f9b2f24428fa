//! Merges small objects into large ones after they were delivered.
//!
//! ```text
//!  write the journal: input and output keys ─► write the large object ─► delete the small ones ─► next merge
//! ```
//!
//! Only objects of this delivery stream are merged: they have its name, and a mark in their metadata. A window
//! that is delivered again after a crash writes its objects again. Therefore its objects are merged only after
//! the position in the shard has moved past the window.
//!
//! After a crash the merge in the journal is repeated. The large object gets the same name, and the small ones
//! are deleted only when it exists. Until then a reader sees both, and the journal lists the ones to skip. The
//! journal stays after the merge and is numbered: a reader that reads it before and after listing the objects
//! knows all merges that may have affected the list.
//!
//! A delivery stream has one compaction at a time, because two would merge the same objects into different ones.
//! The process with the first share does it, and a lease guarantees that it is the only one.

mod content;
mod mark;

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use columnar::MergeError;
use connectors::text::one_line;
use connectors::{MARK, Store, StoreError, object_path, put_options};
use consumer::{HeldLease, LeaseState, Share};
use delivery_core::objects::Naming;
use delivery_core::objects::compaction::{JOURNAL_BYTES_MAX, Listed, Merge, Planner};
use futures_util::{StreamExt, TryStreamExt, stream};
use model::{Clock, Offset, ShardId};
use object_store::path::Path;
use object_store::{Attribute, GetOptions, GetResult, ObjectStore, ObjectStoreExt};
use prometheus_client::metrics::counter::Counter;
use resources::delivery_stream::ObjectCompression;
use tokio::sync::watch;

use super::memory::Memory;
use super::stop::Stop;
use content::{Content, by_columns, is_for_java};
pub(crate) use mark::Mark;

/// The pause after a failure, unless the interval is shorter.
const RETRY_PAUSE: Duration = Duration::from_secs(60);
/// Requests for metadata at the same time.
const CALLS_MAX: usize = 8;

/// Returns true when the stored position in the shard has passed the window that begins at the offset.
pub(crate) type IsDone = Arc<dyn Fn(ShardId, Offset) -> IsDoneFuture + Send + Sync>;

pub(crate) type IsDoneFuture = Pin<Box<dyn Future<Output = bool> + Send>>;

/// Claims the lease for compaction. `None` when another process holds it.
pub(crate) type ClaimLease = Box<dyn Fn() -> ClaimFuture + Send + Sync>;

pub(crate) type ClaimFuture =
    Pin<Box<dyn Future<Output = Result<Option<HeldLease>, &'static str>> + Send>>;

/// How objects are merged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MergeMethod {
    /// Joins the bytes of the objects. That is valid for text, GZIP and ZSTD.
    Concatenate,
    /// Copies the row groups of Parquet files into one file.
    RowGroups,
}

#[derive(Clone)]
pub(crate) struct Compaction {
    pub(crate) store: Arc<dyn Store>,
    pub(crate) naming: Arc<Naming>,
    pub(crate) method: MergeMethod,
    pub(crate) uid: u64,
    pub(crate) name: String,
    pub(crate) bytes_max: u64,
    pub(crate) interval: Duration,
    pub(crate) age_min: Duration,
}

/// Why a compaction failed. No record is lost, and readers that follow the journal see none twice.
#[derive(Debug, thiserror::Error)]
enum CompactionError {
    #[error(transparent)]
    Open(#[from] StoreError),
    #[error("bucket request failed")]
    Objects(#[from] object_store::Error),
    #[error("writing a merged object failed")]
    Write(#[from] std::io::Error),
    #[error(
        "{key} is not a valid journal of this delivery stream: check the object, and remove it"
    )]
    Journal { key: String },
    #[error("an object became shorter while it was read")]
    Short,
    #[error("the objects have different formats")]
    Formats(#[from] MergeError),
}

pub(crate) struct Compactor {
    pub(crate) compaction: Compaction,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) memory: Arc<Memory>,
    pub(crate) is_done: IsDone,
    /// Only the process with the first share compacts.
    pub(crate) share: watch::Receiver<Share>,
    pub(crate) compacted: Counter,
}

enum ObjectState {
    /// This delivery stream wrote the object.
    Ours {
        bytes: u64,
        /// True when the object will not be written again.
        is_done: bool,
    },
    Other,
    Gone,
}

impl Compactor {
    /// Compacts at each interval until it is stopped. A merge that has begun is finished first.
    pub(crate) async fn run(self, claim: ClaimLease, mut stopped: watch::Receiver<Stop>) {
        // Uploads of an earlier process may still arrive.
        let mut pause = RETRY_PAUSE.min(self.compaction.age_min);
        let stream = &self.compaction.name;
        loop {
            tokio::select! {
                () = tokio::time::sleep(pause) => {}
                _ = stopped.wait_for(|stop| *stop != Stop::No) => return,
            }
            if self.share.borrow().ordinal != 0 {
                pause = self.compaction.interval;
                continue;
            }
            let claimed = claim().await.unwrap_or_else(|why| {
                tracing::warn!(delivery_stream = %stream, "compaction lease request failed, retrying: {why}");
                None
            });
            let Some(held) = claimed else {
                pause = RETRY_PAUSE.min(self.compaction.interval);
                continue;
            };
            let mut lease = held.state();
            let merged = tokio::select! {
                merged = self.round(&stopped) => merged,
                // The process that holds the lease now repeats the merge in the journal.
                _ = lease.wait_for(|state| *state == LeaseState::Lost) => Ok(0),
            };
            pause = match merged {
                Ok(count) => {
                    if 0 < count {
                        tracing::info!(delivery_stream = %stream, "merged {count} objects into larger ones");
                    }
                    self.compaction.interval
                }
                Err(error) => {
                    let error = one_line(&error);
                    tracing::warn!(delivery_stream = %stream, "compaction failed, retrying: {error}");
                    RETRY_PAUSE.min(self.compaction.interval)
                }
            };
        }
    }

    /// Repeats an interrupted merge, and then merges all objects that can be merged. Returns the number of
    /// merged objects.
    async fn round(&self, stopped: &watch::Receiver<Stop>) -> Result<usize, CompactionError> {
        let Compaction { store, naming, bytes_max, age_min, .. } = &self.compaction;
        let store = store.objects().await?;
        let (mut number, mut count) = self.recover(&store).await?;
        let now = self.clock.now();
        let mut listed = store.list(Some(&object_path(naming.folder())));
        let mut planner = Planner::new(naming, *bytes_max);
        while let Some(object) = listed.try_next().await? {
            if *stopped.borrow() != Stop::No {
                return Ok(count);
            }
            let written =
                u64::try_from(object.last_modified.timestamp_millis()).unwrap_or(u64::MAX);
            if u128::from(now.0.saturating_sub(written)) < age_min.as_millis() {
                continue;
            }
            let object = Listed { key: object.location.into(), bytes: object.size };
            if let Some(group) = planner.push(object) {
                count += self.merge(&store, &mut number, group).await?;
            }
        }
        if let Some(group) = planner.end() {
            count += self.merge(&store, &mut number, group).await?;
        }
        Ok(count)
    }

    /// Merges the objects of a group that will not be written again. Returns their number.
    async fn merge(
        &self,
        store: &Arc<dyn ObjectStore>,
        number: &mut u64,
        group: Vec<Listed>,
    ) -> Result<usize, CompactionError> {
        let keys = group.iter().map(|object| object.key.as_str());
        let states = self.states(store, keys).await?;
        // An object with another size was written again after it was listed.
        let ours = group.into_iter().zip(states);
        let ours = ours.filter(
            |(object, seen)| matches!(seen, ObjectState::Ours { bytes, is_done: true } if *bytes == object.bytes),
        );
        let ours: Vec<Listed> = ours.map(|(object, _)| object).collect();
        let mut count = 0;
        for objects in self.by_format(store, ours).await? {
            match self.merge_final(store, number, objects.clone()).await {
                // The columns were changed, or an earlier version wrote them with other types.
                Err(CompactionError::Formats(MergeError::Schema)) => {
                    for objects in by_columns(store, objects).await? {
                        count += self.merge_final(store, number, objects).await?;
                    }
                }
                merged => count += merged?,
            }
        }
        Ok(count)
    }

    /// Separates objects that cannot be joined. Earlier versions wrote Snappy in another format.
    async fn by_format(
        &self,
        store: &Arc<dyn ObjectStore>,
        objects: Vec<Listed>,
    ) -> Result<[Vec<Listed>; 2], CompactionError> {
        let Compaction { method, naming, .. } = &self.compaction;
        let mut formats = [Vec::new(), Vec::new()];
        if *method != MergeMethod::Concatenate || naming.compression() != ObjectCompression::Snappy
        {
            formats[0] = objects;
            return Ok(formats);
        }
        let calls: Vec<_> = objects.iter().map(|object| is_for_java(store, object)).collect();
        let are_for_java: Vec<bool> = stream::iter(calls).buffered(CALLS_MAX).try_collect().await?;
        for (object, is_for_java) in objects.into_iter().zip(are_for_java) {
            formats[usize::from(is_for_java)].push(object);
        }
        Ok(formats)
    }

    /// Merges objects that will not be written again. Returns their number.
    async fn merge_final(
        &self,
        store: &Arc<dyn ObjectStore>,
        number: &mut u64,
        objects: Vec<Listed>,
    ) -> Result<usize, CompactionError> {
        let merge = Merge::of(&self.compaction.naming, *number, objects);
        let Some((merge, inputs)) = merge else { return Ok(0) };
        let content = match Content::of(self.compaction.method, store, inputs).await {
            Err(CompactionError::Formats(error)) if !matches!(error, MergeError::Schema) => {
                let (stream, error) = (&self.compaction.name, one_line(&error));
                tracing::warn!(delivery_stream = %stream, first = merge.inputs[0], "merge skipped, the small objects stay: {error}");
                return Ok(0);
            }
            content => content?,
        };
        store.put(&self.journal(), merge.journal().into()).await?;
        *number += 1;
        self.write(store, &merge, content).await
    }

    /// Repeats the last merge if it was interrupted. Returns the number of the next merge, and the number of
    /// merged objects.
    async fn recover(&self, store: &Arc<dyn ObjectStore>) -> Result<(u64, usize), CompactionError> {
        let journal = self.journal();
        let found = match store.get(&journal).await {
            Err(object_store::Error::NotFound { .. }) => return Ok((0, 0)),
            found => found?,
        };
        let unknown = || CompactionError::Journal { key: journal.to_string() };
        if (JOURNAL_BYTES_MAX as u64) < found.meta.size {
            return Err(unknown());
        }
        let merge = Merge::from_journal(&found.bytes().await?).ok_or_else(unknown)?;
        let next = merge.number.checked_add(1).ok_or_else(unknown)?;
        // The inputs were final when the journal was written. They cannot be checked again now, because the
        // shards may not run yet.
        match self.state(store, &merge.output).await? {
            ObjectState::Other => return Err(unknown()),
            ObjectState::Ours { .. } => return Ok((next, self.remove(store, &merge).await?)),
            ObjectState::Gone => {}
        }
        let states = self.states(store, merge.inputs.iter().map(String::as_str)).await?;
        let input = |(key, seen): (&String, ObjectState)| match seen {
            ObjectState::Ours { bytes, .. } => Some(Listed { key: key.clone(), bytes }),
            ObjectState::Other | ObjectState::Gone => None,
        };
        let inputs: Option<Vec<Listed>> = merge.inputs.iter().zip(states).map(input).collect();
        let is_ours_now = self.compaction.naming.parse(&merge.output).is_some();
        let Some(inputs) = inputs.filter(|_| is_ours_now) else {
            // The configuration was changed, and objects may have another format. Or another program has deleted
            // some of them.
            return Ok((next, 0));
        };
        let content = Content::of(self.compaction.method, store, inputs).await?;
        Ok((next, self.write(store, &merge, content).await?))
    }

    async fn write(
        &self,
        store: &Arc<dyn ObjectStore>,
        merge: &Merge,
        content: Content,
    ) -> Result<usize, CompactionError> {
        let _holder = self.memory.hold();
        let mark = Mark::Merged { uid: self.compaction.uid };
        let mut options = put_options(Some(&mark.to_string()));
        // The newest object decides, because those of earlier versions have no Content-Encoding.
        if let Some(newest) = merge.inputs.last() {
            let found = head(store, newest).await?;
            if let Some(encoding) = found.attributes.get(&Attribute::ContentEncoding) {
                options.attributes.insert(Attribute::ContentEncoding, encoding.clone());
            }
        }
        content.write(store, &object_path(&merge.output), options).await?;
        self.remove(store, merge).await
    }

    /// Deletes the small objects once the large one exists.
    async fn remove(
        &self,
        store: &Arc<dyn ObjectStore>,
        merge: &Merge,
    ) -> Result<usize, CompactionError> {
        let states = self.states(store, merge.inputs.iter().map(String::as_str)).await?;
        let ours = merge.inputs.iter().zip(states);
        let ours = ours.filter(|(_, seen)| matches!(seen, ObjectState::Ours { .. }));
        let ours: Vec<_> = ours.map(|(key, _)| Ok(object_path(key))).collect();
        let count = ours.len();
        let mut removals = store.delete_stream(stream::iter(ours).boxed());
        while let Some(removed) = removals.next().await {
            if !matches!(removed, Ok(_) | Err(object_store::Error::NotFound { .. })) {
                removed?;
            }
        }
        self.compacted.inc_by(count as u64);
        Ok(count)
    }

    /// The states of objects, in the order of their keys.
    async fn states(
        &self,
        store: &Arc<dyn ObjectStore>,
        keys: impl Iterator<Item = &str>,
    ) -> Result<Vec<ObjectState>, CompactionError> {
        let calls: Vec<_> = keys.map(|key| self.state(store, key)).collect();
        stream::iter(calls).buffered(CALLS_MAX).try_collect().await
    }

    async fn state(
        &self,
        store: &Arc<dyn ObjectStore>,
        key: &str,
    ) -> Result<ObjectState, CompactionError> {
        let found = match head(store, key).await {
            Err(object_store::Error::NotFound { .. }) => return Ok(ObjectState::Gone),
            found => found?,
        };
        let mark = found.attributes.get(&Attribute::Metadata(MARK.into()));
        let (uid, is_done) = match mark.and_then(|mark| mark.parse::<Mark>().ok()) {
            Some(Mark::Merged { uid }) => (uid, true),
            Some(Mark::Window { uid, shard, start }) => (uid, (self.is_done)(shard, start).await),
            None => return Ok(ObjectState::Other),
        };
        let bytes = found.meta.size;
        Ok(if uid == self.compaction.uid {
            ObjectState::Ours { bytes, is_done }
        } else {
            ObjectState::Other
        })
    }

    /// The journal's path. Its folder begins with `_`, so that programs that read whole folders skip it.
    fn journal(&self) -> Path {
        let Compaction { naming, name, uid, .. } = &self.compaction;
        object_path(&format!("{}_leat-compaction/{name}-{uid:016x}.json", naming.folder()))
    }
}

/// Reads the metadata of an object.
async fn head(store: &Arc<dyn ObjectStore>, key: &str) -> object_store::Result<GetResult> {
    let head = GetOptions { head: true, ..GetOptions::default() };
    store.get_opts(&object_path(key), head).await
}

#[cfg(test)]
mod tests;
