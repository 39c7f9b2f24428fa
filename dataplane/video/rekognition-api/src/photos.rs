//! Analyses the photos of requests. A process analyses one at a time, because decoder and models take much memory.

use std::sync::Arc;
use std::time::Duration;

use aws_protocol::{ApiError, ErrorCode};
use aws_service::internal;
use decoder_process::DecodeError;
use face_search::FaceModels;
use model_pool::Models;
use pictures::Picture;
use resource_catalog::FaceCollection;
use resources::face_collection::FaceCollectionSpec;
use tokio::runtime::Handle;
use tokio::sync::Mutex;
use tokio::task::AbortHandle;
use tokio::time::timeout;
use vision::{AlignedFace, FaceVector, Flaw};

use crate::errors::unusable;

/// SDKs wait 60 seconds for a response.
const WAIT_MAX: Duration = Duration::from_secs(30);
/// The limit for the downloads and the models of one photo.
const WORK_MAX: Duration = Duration::from_secs(120);
/// The processes of the models end after this time without a photo.
const IDLE: Duration = Duration::from_secs(60);
/// AWS's limit for a photo.
const FACES_MAX: usize = 100;

/// The queue of all accounts of a process.
pub struct PhotoQueue {
    models: Arc<Models>,
    /// The lock is the turn of a photo.
    last: Arc<Mutex<Option<LastModels>>>,
}

/// Keeps the processes for the next photo.
struct LastModels {
    spec: FaceCollectionSpec,
    _models: Arc<FaceModels>,
    idle_timer: AbortHandle,
}

/// Which faces of a photo get a vector.
#[derive(Clone, Copy)]
pub(crate) struct Selection {
    pub(crate) count_max: usize,
    pub(crate) needs_quality: bool,
}

pub(crate) struct AnalysedPhoto {
    pub(crate) models: Arc<FaceModels>,
    /// The largest one comes first.
    pub(crate) faces: Vec<(AlignedFace, Option<FaceVector>)>,
}

impl PhotoQueue {
    #[must_use]
    pub fn new(models: Arc<Models>) -> PhotoQueue {
        PhotoQueue { models, last: Arc::default() }
    }

    /// Each account has one photo in the queue at most, so that accounts take turns. `account` is its lock.
    pub(crate) async fn analyse(
        &self,
        account: &Arc<Mutex<()>>,
        collection: &Arc<FaceCollection>,
        (file, selection): (Vec<u8>, Selection),
    ) -> Result<AnalysedPhoto, ApiError> {
        let turn = async {
            (Arc::clone(account).lock_owned().await, Arc::clone(&self.last).lock_owned().await)
        };
        let busy = |_| {
            ApiError::new(
                ErrorCode::ProvisionedThroughputExceededException,
                "Too many images are waiting; try again.",
            )
        };
        let (account, mut last) = timeout(WAIT_MAX, turn).await.map_err(busy)?;
        let (pool, slot, collection) =
            (Arc::clone(&self.models), Arc::clone(&self.last), Arc::clone(collection));
        // The thread keeps the turn, also if the client goes away.
        let work = move || {
            let (_account, spec) = (account, collection.spec.clone());
            let picture = decoder_process::photo(&file).map_err(|error| photo_error(&error))?;
            let before = last.take().inspect(|it| it.idle_timer.abort());
            let _same_models = before.filter(|it| {
                (&it.spec.detection, &it.spec.recognition) == (&spec.detection, &spec.recognition)
            });
            let analysed = Handle::current().block_on(async {
                timeout(WORK_MAX, analyse(&pool, &spec, &picture, selection)).await
            });
            let too_slow =
                |_| Err(format!("its models needed more than {} seconds", WORK_MAX.as_secs()));
            let analysed =
                analysed.unwrap_or_else(too_slow).map_err(|why| unusable(&collection, why))?;
            let idle_timer = tokio::spawn(async move {
                tokio::time::sleep(IDLE).await;
                slot.lock().await.take();
            });
            *last = Some(LastModels {
                spec,
                _models: Arc::clone(&analysed.models),
                idle_timer: idle_timer.abort_handle(),
            });
            Ok(analysed)
        };
        tokio::task::spawn_blocking(work).await.map_err(|error| internal(&error))?
    }
}

async fn analyse(
    pool: &Models,
    spec: &FaceCollectionSpec,
    picture: &Picture,
    selection: Selection,
) -> Result<AnalysedPhoto, String> {
    let models = Arc::new(FaceModels::load(pool, spec).await?);
    let (mut faces, mut count) = (Vec::new(), 0);
    for found in models.find(picture).await?.into_iter().take(FACES_MAX) {
        let mut face = AlignedFace::new(picture, found);
        let is_wanted = count < selection.count_max && face.details.flaws.is_empty();
        if is_wanted && selection.needs_quality && !models.is_upright(picture, &face.found).await? {
            face.details.flaws.push(Flaw::TurnedAway);
        }
        let is_selected = count < selection.count_max
            && (face.details.flaws.is_empty() || !selection.needs_quality);
        count += usize::from(is_selected);
        let vector = if is_selected { Some(models.vector(&face.picture).await?) } else { None };
        faces.push((face, vector));
    }
    Ok(AnalysedPhoto { models, faces })
}

fn photo_error(error: &DecodeError) -> ApiError {
    let code = match error {
        DecodeError::Start(_) => return internal(error),
        DecodeError::NoMemory => ErrorCode::ServiceUnavailableException,
        DecodeError::TooLarge(_) => ErrorCode::ImageTooLargeException,
        _ => ErrorCode::InvalidImageFormatException,
    };
    ApiError::new(code, format!("The image cannot be read: {error}"))
}
