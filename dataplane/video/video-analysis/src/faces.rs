//! Searches the faces of a picture in a collection. All errors are messages for people.

use std::sync::Arc;

use face_search::{FaceModels, StoredFaces};
use pictures::Picture;
use resource_catalog::FaceCollection;
use resources::video_stream::FaceSearch;
use vision::{AlignedFace, Gallery, SeenFace};

use crate::amazon::Amazon;
use crate::context::Context;

/// Only the largest faces of a picture are searched, because each one takes a run of the model.
const FACES_MAX: usize = 20;

pub(crate) enum FaceFinder {
    Own(Box<OpenCollection>),
    Amazon(Box<Amazon>),
}

pub(crate) struct OpenCollection {
    collection: Arc<FaceCollection>,
    models: FaceModels,
    gallery: Gallery,
}

fn collection(context: &Context, name: &str) -> Result<Arc<FaceCollection>, String> {
    let found = name.parse().ok().and_then(|name| context.collections.get(&name));
    found.ok_or_else(|| {
        format!("FaceCollection {name} does not exist; create it, or correct faces.collection")
    })
}

impl OpenCollection {
    async fn open(
        context: &Context,
        collection: Arc<FaceCollection>,
    ) -> Result<OpenCollection, String> {
        let explain =
            |why: &dyn std::fmt::Display| format!("FaceCollection {}: {why}", collection.name);
        let models = FaceModels::load(&context.models, &collection.spec)
            .await
            .map_err(|why| explain(&why))?;
        let faces = StoredFaces::open(&collection, &(context.face_keys)()?)
            .and_then(|it| it.for_models(&models));
        let gallery = faces.map_err(|why| explain(&why))?.gallery;
        Ok(OpenCollection { collection, models, gallery })
    }

    async fn search(&self, picture: &Picture, threshold: f64) -> Result<Vec<SeenFace>, String> {
        let mut seen = Vec::new();
        for found in self.models.find(picture).await?.into_iter().take(FACES_MAX) {
            let AlignedFace { found, details, picture } = AlignedFace::new(picture, found);
            let matches = match details.flaws.is_empty() {
                true => Some(self.gallery.search(&self.models.vector(&picture).await?, threshold)),
                false => None,
            };
            seen.push(SeenFace {
                bounds: found.bounds,
                confidence_percent: found.confidence_percent,
                details: Some(details),
                matches,
            });
        }
        Ok(seen)
    }
}

impl FaceFinder {
    pub(crate) async fn new(
        context: &Context,
        settings: &FaceSearch,
    ) -> Result<FaceFinder, String> {
        Ok(match &settings.rekognition {
            Some(service) => {
                FaceFinder::Amazon(Box::new(Amazon::new(&context.environment, service)?))
            }
            None => FaceFinder::Own(Box::new(
                OpenCollection::open(context, collection(context, &settings.collection)?).await?,
            )),
        })
    }

    /// A change of the collection counts from the next picture on.
    pub(crate) async fn search(
        &mut self,
        context: &Context,
        settings: &FaceSearch,
        picture: &Picture,
    ) -> Result<Vec<SeenFace>, String> {
        match self {
            FaceFinder::Amazon(amazon) => Ok(Vec::from_iter(amazon.face(settings, picture).await?)),
            FaceFinder::Own(open) => {
                let current = collection(context, &settings.collection)?;
                if !Arc::ptr_eq(&current, &open.collection) {
                    **open = OpenCollection::open(context, current).await?;
                }
                open.search(picture, settings.threshold()).await
            }
        }
    }
}
