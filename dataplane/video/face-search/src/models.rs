//! Runs the models of a collection. The futures block their thread while a child process works.

use std::sync::Arc;

use connectors::Environment;
use model_pool::{Models, ServerConnection, SharedModel};
use pictures::Picture;
use resources::face_collection::{FaceCollectionSpec, FaceModel};
use resources::video_stream::{ModelDetector, OpenInferenceDetector};
use vision::{
    AlignedFace, FaceDetector, FaceRecognizer, FaceVector, FoundFace, ModelJob, ServedModel,
    Signature, Tensor,
};

const SERVER_TIMEOUT_MS: u32 = 10_000;

enum Runner {
    Local(Arc<SharedModel>),
    Served(Box<ServerConnection>, ServedModel),
}

impl Runner {
    /// Returns also the signature, and whether the model takes its input as bytes.
    async fn start(
        models: &Models,
        model: &FaceModel,
        file: Option<ModelDetector>,
    ) -> Result<(Runner, Signature, bool), String> {
        if let Some(file) = file {
            let shared = models.find(&file).await?;
            let signature = shared.with_process(|process| Ok(process.signature().clone()))?;
            return Ok((Runner::Local(shared), signature, true));
        }
        let served = model.open_inference.clone().unwrap_or_default();
        let settings = OpenInferenceDetector {
            url: served.url,
            model: served.model,
            model_version: served.model_version,
            timeout_milliseconds: Some(SERVER_TIMEOUT_MS),
            ..OpenInferenceDetector::default()
        };
        let server = ServerConnection::new(&Environment::disconnected(), &settings);
        let served = server.describe().await.map_err(of_server)?;
        let (signature, is_binary) = (served.signature.clone(), served.is_binary);
        Ok((Runner::Served(Box::new(server), served), signature, is_binary))
    }

    async fn run(&self, job: &ModelJob<'_>) -> Result<Vec<Tensor>, String> {
        match self {
            Runner::Local(shared) => {
                let input = [job.tensor()];
                shared.with_process(|process| process.run(&input, job.outputs.to_vec()))
            }
            Runner::Served(server, served) => {
                server.infer(job.request(served)).await.map_err(of_server)
            }
        }
    }
}

fn of_server(why: String) -> String {
    format!("its model server: {why}")
}

/// The models for detection and recognition. All errors are messages for people.
pub struct FaceModels {
    detection: (Runner, FaceDetector),
    recognition: (Runner, FaceRecognizer),
    /// The vector of a test pattern. It changes with the weights and with the format of the input, wherever the model runs.
    pub(crate) fingerprint: FaceVector,
}

impl FaceModels {
    /// # Errors
    /// A model is missing, or does not fit its settings.
    pub async fn load(models: &Models, spec: &FaceCollectionSpec) -> Result<FaceModels, String> {
        let [(model, file), recognition] = model_files::face_models(spec);
        let (runner, signature, is_binary) = Runner::start(models, &model, file).await?;
        let detector = FaceDetector::new(model.input.as_ref(), &signature, is_binary);
        let detection = (runner, detector.map_err(|error| error.to_string())?);

        let (model, file) = recognition;
        let (runner, signature, is_binary) = Runner::start(models, &model, file).await?;
        let recognizer = FaceRecognizer::new(model.input.as_ref(), &signature, is_binary);
        let recognition = (runner, recognizer.map_err(|error| error.to_string())?);
        let mut loaded = FaceModels { detection, recognition, fingerprint: FaceVector(Vec::new()) };
        loaded.fingerprint = loaded.vector(&test_pattern()).await?;
        Ok(loaded)
    }

    /// Returns the faces in a picture, the largest one first.
    ///
    /// # Errors
    /// The model has failed.
    pub async fn find(&self, picture: &Picture) -> Result<Vec<FoundFace>, String> {
        let (runner, detector) = &self.detection;
        let job = detector.job(picture);
        FaceDetector::faces(&job, &runner.run(&job).await?).map_err(|error| error.to_string())
    }

    /// True if the face is found best as it is. The detection model also finds faces that are sideways or upside down, but takes
    /// them for upright ones, and their vectors all resemble each other.
    ///
    /// # Errors
    /// The model has failed.
    pub async fn is_upright(&self, picture: &Picture, face: &FoundFace) -> Result<bool, String> {
        let mut confidences = Vec::new();
        for turned in face.turned(picture) {
            let is_in_middle = |it: &FoundFace| {
                (it.bounds.left..it.bounds.right()).contains(&50.0)
                    && (it.bounds.top..it.bounds.bottom()).contains(&50.0)
            };
            confidences.push(
                self.find(&turned)
                    .await?
                    .into_iter()
                    .find(is_in_middle)
                    .map_or(0.0, |it| it.confidence_percent),
            );
        }
        Ok(confidences.iter().all(|it| *it <= confidences[0]))
    }

    /// Takes the picture of an [`AlignedFace`].
    ///
    /// # Errors
    /// The model has failed.
    pub async fn vector(&self, aligned: &Picture) -> Result<FaceVector, String> {
        let (runner, recognizer) = &self.recognition;
        FaceRecognizer::vector(&runner.run(&recognizer.job(aligned)).await?)
            .map_err(|error| error.to_string())
    }
}

/// Coloured stripes. Stored fingerprints depend on them, so they never change.
fn test_pattern() -> Picture {
    let side = AlignedFace::SIDE;
    let plane = |side: usize, across: usize, down: usize| {
        (0..side * side)
            .map(|at| (48 + (at % side * across + at / side * down) % 160) as u8)
            .collect()
    };
    Picture {
        y: plane(side, 5, 3),
        u: plane(side / 2, 7, 1),
        v: plane(side / 2, 2, 9),
        ..Picture::blank(side, side)
    }
}
