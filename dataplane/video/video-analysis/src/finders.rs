//! The models and services of a detector, once they work. All errors are messages for people.

use std::sync::Arc;

use model_pool::SharedModel;
use pictures::Picture;
use resources::video_stream::{Detector, ModelDetector};
use vision::{DetectedObject, OnnxModel, SeenFace, add_votes, face_objects, has_people};

use crate::amazon::Amazon;
use crate::context::Context;
use crate::faces::FaceFinder;

/// Each is `Some` if the detector has its settings. The futures block their thread while a child process works.
pub(crate) struct Finders {
    local: Option<(Arc<SharedModel>, OnnxModel)>,
    labels: Option<Amazon>,
    faces: Option<FaceFinder>,
}

async fn load(
    context: &Context,
    settings: &ModelDetector,
) -> Result<(Arc<SharedModel>, OnnxModel), String> {
    let shared = context.models.find(settings).await?;
    let signature = shared.with_process(|process| Ok(process.signature().clone()))?;
    let model = OnnxModel::new(settings, signature, shared.description()?);
    Ok((shared, model.map_err(|error| error.to_string())?))
}

impl Finders {
    /// Analyses a blank picture, so that a mistake in the settings shows at once, and not only when something moves.
    pub(crate) async fn start(context: &Context, settings: &Detector) -> Result<Finders, String> {
        let (mut finders, blank) =
            (Finders { local: None, labels: None, faces: None }, Picture::blank(160, 90));
        if let Some(model) = &settings.model {
            finders.local = Some(load(context, model).await?);
        }
        if let Some(labels) = &settings.detect_labels {
            finders.labels = Some(Amazon::new(&context.environment, &labels.rekognition)?);
        }
        finders.objects(settings, &blank).await?;
        if let Some(search) = &settings.faces {
            if finders.local().is_some_and(|model| !model.reports_people()) {
                return Err("faces: the model has no class person; correct model.labels".to_owned());
            }
            finders
                .faces
                .insert(FaceFinder::new(context, search).await?)
                .search(context, search, &blank)
                .await?;
        }
        Ok(finders)
    }

    pub(crate) fn local(&self) -> Option<&OnnxModel> {
        self.local.as_ref().map(|(_, model)| model)
    }

    /// `served` has the objects that a model server has found.
    pub(crate) async fn find(
        &mut self,
        (context, settings): (&Context, &Detector),
        picture: &Picture,
        served: &[DetectedObject],
    ) -> Result<(Vec<DetectedObject>, Vec<SeenFace>), String> {
        let mut objects = [served, &self.objects(settings, picture).await?].concat();
        let search = self.faces.as_mut().zip(settings.faces.as_ref());
        let Some((finder, search)) =
            search.filter(|_| settings.follows_faces() || has_people(&objects))
        else {
            return Ok((objects, Vec::new()));
        };
        let faces = finder.search(context, search, picture).await?;
        match settings.follows_faces() {
            true => objects = face_objects(&faces),
            false => add_votes(&mut objects, &faces),
        }
        Ok((objects, faces))
    }

    async fn objects(
        &self,
        settings: &Detector,
        picture: &Picture,
    ) -> Result<Vec<DetectedObject>, String> {
        if let Some((amazon, labels)) = self.labels.as_ref().zip(settings.detect_labels.as_ref()) {
            return amazon.objects(labels, picture).await;
        }
        let Some((shared, model)) = &self.local else { return Ok(Vec::new()) };
        let (placement, inputs) = model.inputs(picture).map_err(|error| error.to_string())?;
        let outputs = shared.with_process(|it| it.run(&inputs, model.output_names()))?;
        model.objects(&placement, &outputs).map_err(|error| error.to_string())
    }
}
