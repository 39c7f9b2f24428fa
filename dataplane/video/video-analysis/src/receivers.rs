//! Sends records to Streams and webhooks.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use connectors::{Environment, HttpService, StreamError, StreamRecord, records_per_request};
use resources::pods::StreamRef;
use resources::video_stream::Webhook as WebhookSpec;

use crate::status::StatusReport;
use crate::webhook::{Post, Webhook};

const RETRY_PAUSE: Duration = Duration::from_secs(1);
const WEBHOOK_TIMEOUT: Duration = Duration::from_secs(10);
const WEBHOOK_REPLY_MAX: usize = 64 << 10;

/// Where records go.
#[derive(Clone, Default)]
pub(crate) struct Receivers {
    stream: Option<String>,
    webhook: Option<Webhook>,
}

impl Receivers {
    pub(crate) fn new(
        environment: &Environment,
        video_stream: &str,
        stream: Option<&StreamRef>,
        webhook: Option<&WebhookSpec>,
    ) -> Receivers {
        let connect = |webhook: &WebhookSpec| {
            let (token, tls) = (webhook.token_ref.as_ref(), webhook.tls.as_ref());
            let service = HttpService::new(environment, &webhook.url, token, tls, WEBHOOK_TIMEOUT);
            let service = Arc::new(service);
            Webhook::start(video_stream, move |body| {
                let service = Arc::clone(&service);
                let headers = [("content-type", "application/json".to_owned())];
                async move { service.post("", &headers, body, WEBHOOK_REPLY_MAX).await.map(drop) }
            })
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
    pub(crate) status: &'a Arc<StatusReport>,
    /// The name of the video stream. It is the partition key of all records, which keeps them in order.
    pub(crate) video_stream: &'a str,
    /// The name of the part of the analysis.
    pub(crate) part: &'a str,
}

impl Sender<'_> {
    /// Sends messages. It returns when all Streams have accepted their records, with the posts to webhooks.
    pub(crate) async fn send(&self, messages: Vec<Message>) -> Vec<Post> {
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
        let mut posts = Vec::new();
        for message in messages {
            if let Some(webhook) = &message.receivers.webhook {
                posts.push(webhook.send(message.record.into(), self.status).await);
            }
        }
        posts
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
}
