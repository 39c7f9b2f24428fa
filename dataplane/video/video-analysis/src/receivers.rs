//! Sends records to Streams and webhooks.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use connectors::{Environment, HttpService, StreamError, StreamRecord, records_per_request};
use resources::pods::StreamRef;
use resources::video_stream::Webhook;
use tokio::time::Instant;

use crate::status::StatusReport;

const RETRY_PAUSE: Duration = Duration::from_secs(1);
const WEBHOOK_TIMEOUT: Duration = Duration::from_secs(10);
/// After this time, the messages about a fragment are dropped, because the analysis cannot wait for ever.
const WEBHOOK_MAX: Duration = Duration::from_secs(30);
const WEBHOOK_REPLY_MAX: usize = 64 << 10;

/// Where records go.
#[derive(Clone, Default)]
pub(crate) struct Receivers {
    stream: Option<String>,
    webhook: Option<Arc<HttpService>>,
}

impl Receivers {
    pub(crate) fn new(
        environment: &Environment,
        stream: Option<&StreamRef>,
        webhook: Option<&Webhook>,
    ) -> Receivers {
        let connect = |webhook: &Webhook| {
            let (token, tls) = (webhook.token_ref.as_ref(), webhook.tls.as_ref());
            let service = HttpService::new(environment, &webhook.url, token, tls, WEBHOOK_TIMEOUT);
            Arc::new(service)
        };
        Receivers { stream: stream.map(|it| it.name.clone()), webhook: webhook.map(connect) }
    }
}

/// A record for its receivers.
pub(crate) struct Message {
    pub(crate) receivers: Receivers,
    pub(crate) record: Vec<u8>,
}

/// Sends the records of one video stream.
pub(crate) struct Sender<'a> {
    pub(crate) environment: &'a Environment,
    pub(crate) status: &'a StatusReport,
    /// The name of the video stream. It is the partition key of all records, which keeps them in order.
    pub(crate) video_stream: &'a str,
    /// The name of the part of the analysis.
    pub(crate) part: &'a str,
}

impl Sender<'_> {
    /// Sends messages. It returns when all Streams have accepted their records.
    pub(crate) async fn send(&self, messages: Vec<Message>) {
        let mut left: &[Message] = &messages;
        while let Some(first) = left.first() {
            let same = left.iter().take_while(|it| it.receivers.stream == first.receivers.stream);
            let (now, later) = left.split_at(same.count());
            if let Some(stream) = &first.receivers.stream {
                let record = |message: &Message| StreamRecord {
                    number: None,
                    partition_key: self.video_stream.to_owned(),
                    data: Bytes::copy_from_slice(&message.record),
                };
                self.put(stream, now.iter().map(record).collect()).await;
            }
            left = later;
        }
        let until = Instant::now() + WEBHOOK_MAX;
        for message in messages {
            if let Some(webhook) = &message.receivers.webhook {
                self.post(webhook, message.record.into(), until).await;
            }
        }
    }

    async fn put(&self, stream: &str, mut records: Vec<StreamRecord>) {
        while !records.is_empty() {
            let sizes = records.iter().map(|it| it.data.len() + it.partition_key.len());
            let rest = records.split_off(records_per_request(sizes));
            let results = self.environment.streams.put(stream, &records).await;
            let (mut refused, mut reason) = (Vec::new(), None);
            for (record, result) in records.into_iter().zip(results) {
                match result {
                    Ok(()) => {}
                    Err(StreamError::TooLarge(why)) => {
                        tracing::error!(
                            video_stream = self.video_stream,
                            stream,
                            "a record is lost, because it is too large for the Stream: {why}"
                        );
                    }
                    Err(StreamError::Busy(why) | StreamError::Unavailable(why)) => {
                        reason = Some(why);
                        refused.push(record);
                    }
                }
            }
            if let Some(why) = reason {
                let error = format!("waiting for the Stream {stream}: {why}");
                self.status.set_error(self.video_stream, self.part, error);
                tokio::time::sleep(RETRY_PAUSE).await;
            }
            refused.extend(rest);
            records = refused;
        }
    }

    async fn post(&self, webhook: &HttpService, body: Bytes, until: Instant) {
        let headers = [("content-type", "application/json".to_owned())];
        loop {
            let posted = webhook.post("", &headers, body.clone(), WEBHOOK_REPLY_MAX).await;
            let Err(failure) = posted else { return };
            if !failure.is_temporary || until <= Instant::now() {
                tracing::error!(
                    video_stream = self.video_stream,
                    "a notification is lost, because the webhook does not accept it: {failure}"
                );
                return;
            }
            let error = format!("waiting for the webhook: {failure}");
            self.status.set_error(self.video_stream, self.part, error);
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }
}
