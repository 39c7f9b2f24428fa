//! Calls a model server.

use std::time::Duration;

use connectors::{Environment, HttpService};
use pictures::Picture;
use resources::video_stream::OpenInferenceDetector;
use vision::{DetectedObject, Endpoint, InferRequest, Model, RESPONSE_BYTES_MAX};

const TIMEOUT_MS: u32 = 1_000;
const METADATA_BYTES_MAX: usize = 1 << 20;
const JSON_LENGTH: &str = "inference-header-content-length";

/// The objects in a picture were not found. The texts are for people.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FindError {
    #[error("{0}")]
    Unreachable(String),
    /// The server has described the model, but did not analyse the picture.
    #[error("{0}")]
    Refused(String),
}

/// The connection to a model.
pub(crate) struct ModelServer {
    service: HttpService,
    endpoint: Endpoint,
    /// `None` until the server has described the model, and after each failure.
    model: Option<Model>,
}

impl ModelServer {
    pub(crate) fn new(
        environment: &Environment,
        settings: &OpenInferenceDetector,
        endpoint: Endpoint,
    ) -> ModelServer {
        let timeout = settings.timeout_milliseconds.unwrap_or(TIMEOUT_MS);
        let timeout = Duration::from_millis(timeout.into());
        let (token, tls) = (settings.token_ref.as_ref(), settings.tls.as_ref());
        let service = HttpService::new(environment, &settings.url, token, tls, timeout);
        ModelServer { service, endpoint, model: None }
    }

    pub(crate) fn batch_size(&self) -> usize {
        self.endpoint.batch_size()
    }

    /// Finds the objects in each picture.
    pub(crate) async fn find(
        &mut self,
        pictures: &[Picture],
    ) -> Result<Vec<Vec<DetectedObject>>, FindError> {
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
        let InferRequest { path, json_length, body, placements } = model.request(pictures);
        let content = if json_length.is_some() { "octet-stream" } else { "json" };
        let mut headers = vec![("content-type", format!("application/{content}"))];
        headers.extend(json_length.map(|length| (JSON_LENGTH, length.to_string())));
        let reply = self.service.post(&path, &headers, body.into(), RESPONSE_BYTES_MAX).await;
        let reply = reply.map_err(|failure| failure.to_string())?;
        let length = reply.headers.get(JSON_LENGTH).and_then(|it| it.to_str().ok()?.parse().ok());
        let objects = model.read(&placements, length, &reply.body);
        let objects = objects.map_err(|error| error.to_string())?;
        self.model = Some(model);
        Ok(objects)
    }

    async fn connect(&self) -> Result<Model, String> {
        // Not all servers describe themselves.
        let server = self.service.get(Endpoint::SERVER_PATH, METADATA_BYTES_MAX).await;
        let server = server.map(|reply| reply.body).unwrap_or_default();
        let model = self.service.get(&self.endpoint.model_path(), METADATA_BYTES_MAX).await;
        let model = model.map_err(|failure| failure.to_string())?;
        self.endpoint.connect(&server, &model.body).map_err(|error| error.to_string())
    }
}
