//! The `elasticsearch` and `opensearch` destinations, which receive bulk requests.
//!
//! The id of a document is derived from the origin of its record, so a record that is delivered twice is
//! stored once. With `changelog`, the id has the keys of a row instead.

mod address;
mod credentials;
mod document;
mod request;
mod response;

use std::collections::{HashMap, VecDeque};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use connectors::Secrets;
use connectors::http::{Connector, Reply, TransferError, send};
use delivery_core::objects::{ErrorOutputType, Refusal, RefusedRecord};
use futures_util::future::BoxFuture;
use model::{Clock, DeliveryRecord};
use reqwest::Url;
use reqwest::header::CONTENT_TYPE;
use resource_rules::delivery::{SearchAuthentication, SearchEngine, SearchSettings};

use self::address::DocumentAddress;
use self::credentials::Credentials;
use self::document::{Document, keep_last_changes};
use self::request::Operation;
use self::response::{BulkOutcome, DocumentOutcome};
use crate::destination::{Batch, BatchOutcome, Failure, Sink};

/// By default, a busy cluster responds after a minute, when it has waited for a shard or its master.
const TIMEOUT: Duration = Duration::from_secs(120);
/// A size that clusters handle well. Most accept up to 100 MiB, but small clusters of AWS accept less.
const BODY_BYTES_MAX: usize = 10 << 20;
/// The filter reduces the response to the fields that are used.
const PATH: &str = "/_bulk?filter_path=errors,items.*.status,items.*.error";

pub(super) struct SearchSink {
    settings: SearchSettings,
    stream: String,
    url: Result<Url, TransferError>,
    connector: Connector,
    credentials: Credentials,
    clock: Arc<dyn Clock>,
    /// Halved when the cluster rejects a request as too large.
    body_bytes_max: AtomicUsize,
    /// True after the cluster has reported that the index is a data stream.
    creates: AtomicBool,
    /// True after the cluster has refused the id of a document.
    omits_ids: AtomicBool,
}

impl SearchSink {
    /// `stream` is part of document ids. It has to differ between all delivery streams that write to the same
    /// indexes.
    #[must_use]
    pub(super) fn new(
        settings: SearchSettings,
        stream: &str,
        secrets: Arc<dyn Secrets>,
        clock: Arc<dyn Clock>,
    ) -> SearchSink {
        SearchSink::with_limits(settings, stream, secrets, clock, (TIMEOUT, BODY_BYTES_MAX))
    }

    fn with_limits(
        settings: SearchSettings,
        stream: &str,
        secrets: Arc<dyn Secrets>,
        clock: Arc<dyn Clock>,
        (timeout, body_bytes_max): (Duration, usize),
    ) -> SearchSink {
        let url = format!("{}{PATH}", settings.endpoint.trim_end_matches('/'));
        let url = Url::parse(&url).map_err(|error| TransferError::Request(error.to_string()));
        SearchSink {
            url,
            stream: stream.to_owned(),
            connector: Connector::new(settings.tls.clone(), secrets, timeout),
            credentials: Credentials::new(settings.authentication.clone()),
            clock,
            body_bytes_max: AtomicUsize::new(body_bytes_max),
            creates: AtomicBool::new(false),
            omits_ids: AtomicBool::new(false),
            settings,
        }
    }

    /// The index and the id of a record's document. `id` is that of a changed row.
    #[must_use]
    pub(super) fn document_address(
        &self,
        record: &DeliveryRecord,
        id: Option<String>,
    ) -> DocumentAddress {
        let mut address = address::document_address(&self.settings, &self.stream, record);
        address.id.take_if(|_| self.omits_ids.load(Ordering::Relaxed));
        DocumentAddress { id: id.or(address.id), ..address }
    }

    async fn attempt(&self, batch: &Batch) -> BatchOutcome {
        let mut attempt = BatchOutcome::default();
        let mut documents = Vec::new();
        for (at, record) in batch.records.iter().enumerate() {
            match Document::of(&record.data, self.settings.changelog_keys.as_deref()) {
                Ok(document) => documents.push((at, document)),
                Err(failure) => attempt.refused.push((at, failure)),
            }
        }
        keep_last_changes(&mut documents);
        let mut waiting: VecDeque<usize> = documents.iter().map(|(at, _)| *at).collect();
        let documents: HashMap<usize, Document> = documents.into_iter().collect();
        while !waiting.is_empty() {
            let operation = self.operation();
            let has_ids = !self.omits_ids.load(Ordering::Relaxed);
            let bytes_max = self.body_bytes_max.load(Ordering::Relaxed);
            let actions = waiting.iter().map(|at| {
                let Document { id, source } = &documents[at];
                (self.document_address(&batch.records[*at], id.clone()), source.as_deref())
            });
            let (body, count) = request::body(operation, bytes_max, actions);
            let body_bytes = body.len();
            let part: Vec<usize> = waiting.drain(..count).collect();
            match self.send_bulk(body, operation, part.len()).await {
                BulkOutcome::Items(outcomes) => {
                    self.apply(&mut attempt, &mut waiting, &part, outcomes, has_ids);
                }
                BulkOutcome::TooLarge(failure) if part.len() == 1 => {
                    attempt.refused.push((part[0], failure));
                }
                BulkOutcome::TooLarge(_) => {
                    // The cluster would reject requests of this size again.
                    self.body_bytes_max.store(body_bytes / 2, Ordering::Relaxed);
                    put_back(&mut waiting, &part);
                }
                BulkOutcome::Retry(failure, pause) => {
                    put_back(&mut waiting, &part);
                    attempt.retry.extend(waiting.drain(..).map(|at| (at, failure.clone())));
                    attempt.pause = pause;
                }
            }
        }
        attempt
    }

    /// Collects the outcome of each document. Documents that the index needs in another form go back to the queue.
    fn apply(
        &self,
        attempt: &mut BatchOutcome,
        waiting: &mut VecDeque<usize>,
        part: &[usize],
        outcomes: Vec<DocumentOutcome>,
        has_ids: bool,
    ) {
        let mut again = Vec::new();
        for (at, outcome) in part.iter().copied().zip(outcomes) {
            match outcome {
                DocumentOutcome::Done => {}
                DocumentOutcome::Retry(failure) => attempt.retry.push((at, failure)),
                DocumentOutcome::NeedsCreate | DocumentOutcome::IdRefused(_)
                    if self.settings.changelog_keys.is_some() =>
                {
                    let why = "The index is a data stream or refuses ids, so it can only append. changelog needs a plain index.";
                    attempt.retry.push((at, Failure::new("OS.ServiceException", why)));
                }
                DocumentOutcome::NeedsCreate => {
                    self.creates.store(true, Ordering::Relaxed);
                    again.push(at);
                }
                DocumentOutcome::IdRefused(_) if has_ids => {
                    if !self.omits_ids.swap(true, Ordering::Relaxed) {
                        tracing::warn!(delivery_stream = %self.stream, "the index refuses document ids, so a repeated delivery stores records twice");
                    }
                    again.push(at);
                }
                DocumentOutcome::Refused(failure) | DocumentOutcome::IdRefused(failure) => {
                    attempt.refused.push((at, failure))
                }
            }
        }
        put_back(waiting, &again);
    }

    fn operation(&self) -> Operation {
        match self.creates.load(Ordering::Relaxed) {
            true => Operation::Create,
            false => Operation::Index,
        }
    }

    async fn send_bulk(&self, body: Vec<u8>, operation: Operation, sent: usize) -> BulkOutcome {
        match self.post(body).await {
            Ok(reply) => response::bulk_outcome(&reply, operation, sent, self.clock.now()),
            Err(error) => BulkOutcome::Retry(response::failure(&error), None),
        }
    }

    async fn post(&self, body: Vec<u8>) -> Result<Reply, TransferError> {
        let url = self.url.clone()?;
        let now = self.clock.now();
        let headers = self.credentials.headers(&self.connector, &url, &body, now).await?;
        let post = self.connector.client()?.post(url).headers(headers);
        let post = post.header(CONTENT_TYPE, "application/x-ndjson").body(Bytes::from(body));
        send(post, response::BODY_BYTES_MAX).await
    }
}

/// Puts records back to the front of the queue.
fn put_back(waiting: &mut VecDeque<usize>, part: &[usize]) {
    part.iter().rev().for_each(|at| waiting.push_front(*at));
}

impl Sink for SearchSink {
    fn deliver<'a>(
        &'a self,
        batch: &'a Batch,
    ) -> Pin<Box<dyn Future<Output = BatchOutcome> + Send + 'a>> {
        Box::pin(self.attempt(batch))
    }

    fn check(&self) -> BoxFuture<'_, Result<(), String>> {
        let sign = async {
            self.credentials
                .headers(&self.connector, &self.url.clone()?, &[], self.clock.now())
                .await
        };
        Box::pin(async { sign.await.map(drop).map_err(|error| error.to_string()) })
    }

    fn error_output_type(&self) -> ErrorOutputType {
        match self.settings.engine {
            SearchEngine::Elasticsearch => ErrorOutputType::ElasticsearchFailed,
            SearchEngine::OpenSearch => ErrorOutputType::OpenSearchFailed,
        }
    }

    fn document(&self, record: &DeliveryRecord, _: &Failure, about: RefusedRecord<'_>) -> Vec<u8> {
        let document = Document::of(&record.data, self.settings.changelog_keys.as_deref());
        let address = self.document_address(record, document.ok().and_then(|it| it.id));
        let authentication = &self.settings.authentication;
        let refusal = Refusal::Search {
            engine: self.settings.engine,
            is_serverless: matches!(
                authentication,
                Some(SearchAuthentication::Aws { is_serverless: true, .. })
            ),
            document_id: address.id.as_deref(),
            index: &address.index,
            type_name: address.type_name.as_deref(),
        };
        RefusedRecord { refusal, ..about }.line()
    }
}

#[cfg(test)]
mod tests;
