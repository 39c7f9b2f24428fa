//! Calls a model server.

use std::time::Duration;

use connectors::Environment;
use model_pool::ServerConnection;
use pictures::{Picture, Shown};
use resources::video_stream::OpenInferenceDetector;
use vision::{DetectedObject, Model};

use crate::status::Waiting;

const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// After this many attempts, a picture is left out if the model server is there and does not analyse it.
const REFUSALS_MAX: u32 = 10;
/// Limits the memory of a batch: four pictures of 4K reach it.
const BATCH_PIXELS_MAX: usize = 30_000_000;

/// The objects in a picture were not found. The texts are for people.
#[derive(Debug, thiserror::Error)]
enum FindError {
    #[error("{0}")]
    Unreachable(String),
    /// The server has described the model, but did not analyse the picture.
    #[error("{0}")]
    Refused(String),
}

/// The connection to a model.
pub(crate) struct ModelServer {
    server: ServerConnection,
    /// `None` until the server has described the model, and after each failure.
    model: Option<Model>,
    /// The pictures that wait for the server.
    batch: Vec<Shown>,
}

impl ModelServer {
    pub(crate) fn new(environment: &Environment, settings: &OpenInferenceDetector) -> ModelServer {
        ModelServer {
            server: ServerConnection::new(environment, settings),
            model: None,
            batch: Vec::new(),
        }
    }

    /// Adds a picture to the batch, and analyses the batch if it is full.
    pub(crate) fn add(
        &mut self,
        shown: &Shown,
        waiting: &Waiting<'_>,
    ) -> Vec<(Shown, Vec<DetectedObject>)> {
        self.batch.push(shown.clone());
        let pixels: usize = self.batch.iter().map(|it| it.picture.width * it.picture.height).sum();
        let is_full =
            BATCH_PIXELS_MAX <= pixels || self.server.endpoint.batch_size() <= self.batch.len();
        if is_full { self.analyse_batch(waiting) } else { Vec::new() }
    }

    /// Returns each picture with its objects. There are none if the analysis is stopped.
    pub(crate) fn analyse_batch(
        &mut self,
        waiting: &Waiting<'_>,
    ) -> Vec<(Shown, Vec<DetectedObject>)> {
        let (times, pictures): (Vec<_>, Vec<_>) =
            self.batch.drain(..).map(|it| (it.time_ms, it.picture)).unzip();
        let mut refusals = 0;
        while !pictures.is_empty()
            && let Some(found) = waiting.run(self.find(&pictures))
        {
            match found {
                Ok(objects) => {
                    waiting.clear_error();
                    let shown = times
                        .into_iter()
                        .zip(pictures)
                        .map(|(time_ms, picture)| Shown { time_ms, picture });
                    return shown.zip(objects).collect();
                }
                Err(FindError::Refused(why)) if REFUSALS_MAX <= refusals => {
                    tracing::warn!(
                        video_stream = waiting.video_stream,
                        part = waiting.part,
                        "a picture is skipped, because the model server does not analyse it: {why}"
                    );
                    waiting
                        .status
                        .update(|status| status.skipped_pictures += pictures.len() as u64);
                    break;
                }
                Err(error) => {
                    refusals += u32::from(matches!(error, FindError::Refused(_)));
                    waiting.set_error(format!("waiting for the model server: {error}"));
                    waiting.pause(RETRY_PAUSE);
                }
            }
        }
        Vec::new()
    }

    /// Finds the objects in each picture.
    async fn find(&mut self, pictures: &[Picture]) -> Result<Vec<Vec<DetectedObject>>, FindError> {
        match self.model.take() {
            // The server may be gone since the last picture.
            Some(model) => self.ask(model, pictures).await.map_err(FindError::Unreachable),
            None => {
                let model = self.connect().await.map_err(FindError::Unreachable)?;
                self.ask(model, pictures).await.map_err(FindError::Refused)
            }
        }
    }

    async fn ask(
        &mut self,
        model: Model,
        pictures: &[Picture],
    ) -> Result<Vec<Vec<DetectedObject>>, String> {
        let request = model.request(pictures);
        let placements = request.placements.clone();
        let objects = model.read(&placements, &self.server.infer(request).await?);
        let objects = objects.map_err(|error| error.to_string())?;
        self.model = Some(model);
        Ok(objects)
    }

    async fn connect(&self) -> Result<Model, String> {
        self.server
            .endpoint
            .connect(self.server.describe().await?)
            .map_err(|error| error.to_string())
    }
}
