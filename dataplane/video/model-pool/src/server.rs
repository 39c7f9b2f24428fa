//! Sends the requests of the Open Inference Protocol.

use std::time::Duration;

use connectors::{Environment, HttpService};
use resources::video_stream::OpenInferenceDetector;
use vision::{Endpoint, InferRequest, RESPONSE_BYTES_MAX, ServedModel, Tensor, read_tensors};

const TIMEOUT_MS: u32 = 1_000;
const METADATA_BYTES_MAX: usize = 1 << 20;
const JSON_LENGTH: &str = "inference-header-content-length";

/// The connection to a model on a server.
pub struct ServerConnection {
    service: HttpService,
    pub endpoint: Endpoint,
}

impl ServerConnection {
    #[must_use]
    pub fn new(environment: &Environment, settings: &OpenInferenceDetector) -> ServerConnection {
        let timeout = settings.timeout_milliseconds.unwrap_or(TIMEOUT_MS);
        let timeout = Duration::from_millis(timeout.into());
        let (token, tls) = (settings.token_ref.as_ref(), settings.tls.as_ref());
        let service = HttpService::new(environment, &settings.url, token, tls, timeout);
        ServerConnection { service, endpoint: Endpoint::new(settings) }
    }

    /// # Errors
    /// The server is unreachable, or does not know the model.
    pub async fn describe(&self) -> Result<ServedModel, String> {
        // Not all servers describe themselves.
        let server = self.service.get(Endpoint::SERVER_PATH, METADATA_BYTES_MAX).await;
        let server = server.map(|reply| reply.body).unwrap_or_default();
        let model = self.service.get(&self.endpoint.model_path(), METADATA_BYTES_MAX).await;
        let model = model.map_err(|failure| failure.to_string())?;
        self.endpoint.describe(&server, &model.body).map_err(|error| error.to_string())
    }

    /// # Errors
    /// The server is unreachable, or reports an error.
    pub async fn infer(
        &self,
        InferRequest { path, json_length, body, .. }: InferRequest,
    ) -> Result<Vec<Tensor>, String> {
        let content = if json_length.is_some() { "octet-stream" } else { "json" };
        let mut headers = vec![("content-type", format!("application/{content}"))];
        headers.extend(json_length.map(|length| (JSON_LENGTH, length.to_string())));
        let reply = self.service.post(&path, &headers, body.into(), RESPONSE_BYTES_MAX).await;
        let reply = reply.map_err(|failure| failure.to_string())?;
        let length = reply.headers.get(JSON_LENGTH).and_then(|it| it.to_str().ok()?.parse().ok());
        read_tensors(length, &reply.body).map_err(|error| error.to_string())
    }
}
