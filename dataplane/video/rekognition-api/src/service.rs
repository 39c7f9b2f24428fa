//! The collections and the stream processors of one account.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Authorizer, Changes, Identity, ResourceTarget, ResourceType};
use encryption::MasterKeys;
use face_search::{FacesError, StoredFaces};
use model::{Clock, StreamName};
use resource_catalog::{CollectionCatalog, FaceCollection, VideoCatalog, VideoStream};
use resources::video_stream::{FaceSearch, VideoAnalysisProgress};
use serde_json::Value;
use tokio::sync::Mutex;
use video_api::VideoService;
use vision::{FaceVector, Gallery, rekognition};

use crate::errors::{faces_error, invalid};
use crate::photos::{AnalysedPhoto, PhotoQueue, Selection};
use crate::shapes::{CollectionInput, SearchInput};
use crate::writes::{Edit, WriteLimit, Writes};

pub(crate) const COLLECTIONS: ResourceType =
    ResourceType::new("Collection", "facecollections", "rekognition", "collection");
const MATCHES_MAX: i64 = 4_096;

pub(crate) type Call<'a> = aws_service::Call<'a, RekognitionService>;
pub(crate) type CollectionTarget = ResourceTarget<Arc<FaceCollection>>;
type FindProgress = Arc<dyn Fn(&VideoStream) -> Option<VideoAnalysisProgress> + Send + Sync>;

pub struct RekognitionOptions {
    pub collections: Arc<CollectionCatalog>,
    /// The [keys of faces](MasterKeys::of_faces).
    pub keys: Arc<MasterKeys>,
    pub photos: Arc<PhotoQueue>,
    /// `None` if the catalog keeps no earlier revisions.
    pub write_limit: Option<Arc<WriteLimit>>,
    pub video: VideoService,
    pub progress: FindProgress,
    pub clock: Arc<dyn Clock>,
    pub authorizer: Arc<dyn Authorizer>,
}

pub struct RekognitionService {
    pub(crate) options: RekognitionOptions,
    changes: Changes,
    writes: Writes<FaceCollection>,
    photo_turn: Arc<Mutex<()>>,
    /// Held while a stream processor is created, because its name must be unique among all video streams.
    pub(crate) creating_processor: Mutex<()>,
}

pub(crate) fn collection_name(id: Option<&str>) -> Result<StreamName, ApiError> {
    id.unwrap_or_default().parse().map_err(|error| invalid(format!("CollectionId: {error}")))
}

/// The collection that a request names.
pub(crate) fn collection_target(call: &Call<'_>) -> Result<CollectionTarget, ApiError> {
    Ok(call
        .service
        .collection(collection_name(call.checked::<CollectionInput>()?.CollectionId.as_deref())?))
}

/// The member `FaceMatches`, without the face `except`.
pub(crate) fn face_matches(
    gallery: &Gallery,
    vector: &FaceVector,
    input: &SearchInput,
    except: Option<&str>,
) -> Value {
    let matches =
        gallery.search(vector, input.FaceMatchThreshold.unwrap_or(FaceSearch::SIMILARITY_PERCENT));
    let others = matches.iter().filter(|it| Some(&*it.face.id) != except);
    others
        .take(input.MaxFaces.unwrap_or(MATCHES_MAX) as usize)
        .map(rekognition::face_match)
        .collect()
}

/// The approximate size of the collection's resource.
fn stored_bytes(collection: &FaceCollection) -> usize {
    2_048 + collection.faces.as_ref().map_or(0, |faces| faces.data.len())
}

impl RekognitionService {
    #[must_use]
    pub fn new(options: RekognitionOptions) -> RekognitionService {
        RekognitionService {
            writes: Writes::new(options.write_limit.clone()),
            options,
            changes: Changes::new(COLLECTIONS.kind),
            photo_turn: Arc::default(),
            creating_processor: Mutex::default(),
        }
    }

    pub(crate) fn identity(&self) -> &Identity {
        self.options.video.identity()
    }

    pub(crate) fn videos(&self) -> &VideoCatalog {
        &**self.options.video.catalog()
    }

    pub(crate) fn collection(&self, name: StreamName) -> CollectionTarget {
        let found = self.options.collections.get(&name);
        COLLECTIONS.existing(name, found)
    }

    /// The newest version, because another gateway may just have changed it. While the API server is down, the last known one.
    pub(crate) async fn newest(
        &self,
        collection: &FaceCollection,
    ) -> Result<Arc<FaceCollection>, ApiError> {
        let _ = self.options.collections.refresh().await;
        self.last_known(collection)
    }

    fn last_known(&self, collection: &FaceCollection) -> Result<Arc<FaceCollection>, ApiError> {
        self.options
            .collections
            .get(&collection.name)
            .ok_or_else(|| COLLECTIONS.kind.not_found(&collection.name, self.identity()))
    }

    /// The last known faces. After the analysis of a photo they are new enough, because a watch is faster than the models.
    pub(crate) fn faces(&self, collection: &FaceCollection) -> Result<StoredFaces, ApiError> {
        StoredFaces::open(&*self.last_known(collection)?, &self.options.keys)
            .map_err(|error| faces_error(collection, &error))
    }

    pub(crate) async fn newest_faces(
        &self,
        collection: &FaceCollection,
    ) -> Result<StoredFaces, ApiError> {
        self.faces(&*self.newest(collection).await?)
    }

    /// Changes the newest version of a collection.
    pub(crate) async fn change(
        &self,
        collection: &FaceCollection,
        edit: impl Fn(&mut FaceCollection) -> Result<(), ApiError>,
    ) -> Result<(), ApiError> {
        let _turn = self.writes.turn(stored_bytes(collection)).await?;
        self.write(&collection.name, edit).await
    }

    /// Like [`change`](Self::change), but concurrent calls share a write.
    pub(crate) async fn change_faces(
        &self,
        collection: &FaceCollection,
        edit: impl Fn(StoredFaces) -> Result<StoredFaces, FacesError> + Send + Sync + 'static,
    ) -> Result<(), ApiError> {
        let (keys, name) = (Arc::clone(&self.options.keys), &collection.name);
        let (created, deleted) =
            (collection.created, COLLECTIONS.kind.not_found(name, self.identity()));
        let edit: Edit<FaceCollection> = Box::new(move |newest| {
            if newest.created != created {
                return Err(deleted.clone());
            }
            let faces = StoredFaces::open(newest, &keys).and_then(&edit);
            faces.and_then(|it| it.store(newest, &keys)).map_err(|it| faces_error(newest, &it))
        });
        self.writes.merge((name, stored_bytes(collection)), edit, |all| self.write(name, all)).await
    }

    async fn write(
        &self,
        name: &StreamName,
        edit: impl Fn(&mut FaceCollection) -> Result<(), ApiError>,
    ) -> Result<(), ApiError> {
        let decide = |newest: &mut FaceCollection| edit(newest).map(|()| true);
        self.changes
            .change(&*self.options.collections, self.identity(), name, decide)
            .await
            .map(drop)
    }

    pub(crate) async fn analyse(
        &self,
        collection: &Arc<FaceCollection>,
        photo: (Vec<u8>, Selection),
    ) -> Result<AnalysedPhoto, ApiError> {
        self.options.photos.analyse(&self.photo_turn, collection, photo).await
    }
}
