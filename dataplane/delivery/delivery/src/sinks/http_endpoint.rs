//! The `httpEndpoint` destination, with the same requests as Firehose.
//!
//! A batch is sent as consecutive requests, and the first failure ends the attempt. Therefore the records to
//! retry are always the end of the batch. A retry splits them at the same points again, and each request has the
//! same id as before, so an endpoint can detect duplicates by the id.

mod request;
mod response;

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use connectors::Secrets;
use connectors::http::{Connector, Reply, TransferError, secret_header, send};
use delivery_core::objects::{ErrorOutputType, Refusal, RefusedRecord};
use model::{Clock, DeliveryRecord};
use reqwest::header::{CONTENT_ENCODING, CONTENT_TYPE};
use resource_rules::delivery::HttpEndpointSettings;
use resources::delivery_stream::ContentEncoding;

use self::response::RequestOutcome;
use crate::destination::{Batch, BatchId, BatchOutcome, Failure, Sink};

/// As in AWS, an endpoint has three minutes to respond.
const TIMEOUT: Duration = Duration::from_secs(180);

pub(super) struct HttpEndpointSink {
    settings: HttpEndpointSettings,
    source_arn: String,
    common_attributes: Option<String>,
    connector: Connector,
    clock: Arc<dyn Clock>,
}

impl HttpEndpointSink {
    /// `source_arn` is the ARN of the delivery stream, which endpoints receive.
    #[must_use]
    pub(super) fn new(
        settings: HttpEndpointSettings,
        source_arn: &str,
        secrets: Arc<dyn Secrets>,
        clock: Arc<dyn Clock>,
    ) -> HttpEndpointSink {
        HttpEndpointSink::with_timeout(settings, source_arn, secrets, clock, TIMEOUT)
    }

    fn with_timeout(
        settings: HttpEndpointSettings,
        source_arn: &str,
        secrets: Arc<dyn Secrets>,
        clock: Arc<dyn Clock>,
        timeout: Duration,
    ) -> HttpEndpointSink {
        HttpEndpointSink {
            source_arn: source_arn.to_owned(),
            common_attributes: settings.common_attributes.as_ref().map(request::common_attributes),
            connector: Connector::new(settings.tls.clone(), secrets, timeout),
            clock,
            settings,
        }
    }

    async fn attempt(&self, batch: &Batch) -> BatchOutcome {
        let mut attempt = BatchOutcome::default();
        for part in request::parts(&batch.records) {
            match self.deliver_part(batch.id, &batch.records[part.clone()]).await {
                RequestOutcome::Delivered => {}
                RequestOutcome::Refused(failure) => attempt.refuse(part, &failure),
                RequestOutcome::Retry(failure, pause) => {
                    attempt.retry(part.start..batch.records.len(), &failure);
                    attempt.pause = pause;
                    break;
                }
            }
        }
        attempt
    }

    async fn deliver_part(&self, batch: BatchId, records: &[DeliveryRecord]) -> RequestOutcome {
        let id = request::request_id(batch, records);
        match self.post(&id, records).await {
            Ok(reply) => response::request_outcome(&id, &reply, self.clock.now()),
            Err(error) => RequestOutcome::Retry(response::failure(&error), None),
        }
    }

    async fn post(&self, id: &str, records: &[DeliveryRecord]) -> Result<Reply, TransferError> {
        let mut post = self
            .connector
            .client()?
            .post(&self.settings.url)
            .header("X-Amz-Firehose-Protocol-Version", "1.0")
            .header("X-Amz-Firehose-Request-Id", id)
            .header("X-Amz-Firehose-Source-Arn", &self.source_arn)
            .header(CONTENT_TYPE, "application/json");
        if let Some(access_key) = &self.settings.access_key {
            let access_key = secret_header(&self.connector.secret(access_key)?)?;
            post = post.header("X-Amz-Firehose-Access-Key", access_key);
        }
        if let Some(attributes) = &self.common_attributes {
            post = post.header("X-Amz-Firehose-Common-Attributes", attributes);
        }
        let mut body = request::body(id, self.clock.now(), records);
        if self.settings.content_encoding == ContentEncoding::Gzip {
            body = gzip(body).await?;
            post = post.header(CONTENT_ENCODING, "gzip");
        }
        send(post.body(Bytes::from(body)), response::BODY_BYTES_MAX).await
    }
}

/// Compresses on a thread for blocking work, because 64 MiB take seconds.
async fn gzip(body: Vec<u8>) -> Result<Vec<u8>, TransferError> {
    let compressed = tokio::task::spawn_blocking(move || request::gzip(&body)).await;
    // The task is cancelled when the process ends.
    compressed.map_err(|error| TransferError::Request(error.to_string()))
}

impl Sink for HttpEndpointSink {
    fn deliver<'a>(
        &'a self,
        batch: &'a Batch,
    ) -> Pin<Box<dyn Future<Output = BatchOutcome> + Send + 'a>> {
        Box::pin(self.attempt(batch))
    }

    fn error_output_type(&self) -> ErrorOutputType {
        ErrorOutputType::HttpEndpointFailed
    }

    fn document(&self, _: &DeliveryRecord, _: &Failure, about: RefusedRecord<'_>) -> Vec<u8> {
        RefusedRecord { refusal: Refusal::HttpEndpoint, ..about }.line()
    }
}

#[cfg(test)]
mod tests;
