//! Reads the fragments of a video stream for one part of its analysis.

use std::convert::Infallible;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use connectors::Store;
use media::Fragment;
use model::UnixMillis;
use resource_catalog::VideoStream;
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, watch};
use video_store::{FragmentReaderError, StoredFragment, WarmBucket};

use crate::context::Context;
use crate::detectors::{Detectors, Found};
use crate::receivers::Sender;
use crate::status::{StatusReport, Waiting};
use crate::tagged::Tagged;
use crate::webhook::{Post, Unfinished};

const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// How long a part waits for a fragment before it reports that it is not behind.
const WAIT: Duration = Duration::from_secs(5);
/// After this time without a fragment, the producer has stopped.
const IDLE: Duration = Duration::from_secs(30);

/// The parts that decode at a time, because each needs up to 200 MB for pictures of 4K.
static DECODING: Semaphore = Semaphore::const_new(2);
/// The start of the names of parts with a model.
pub(crate) const MODEL_PREFIX: &str = "model-";

/// What a part does with each fragment.
pub(crate) enum Work {
    Detectors(Arc<Mutex<Detectors>>),
    /// With the bucket for images, if the video stream has one.
    Tagged(Arc<Mutex<Tagged>>, Option<Arc<dyn Store>>),
    Copy(WarmBucket),
}

/// A part of the analysis of a video stream, with a position of its own.
pub(crate) struct Part {
    pub(crate) context: Arc<Context>,
    pub(crate) stream: Arc<VideoStream>,
    /// The name of the consumer whose position the video stream stores.
    pub(crate) name: String,
    pub(crate) work: Work,
    /// Programs act on the records of a stream processor at once, so it must not report faces from before its start.
    pub(crate) is_processor: bool,
    pub(crate) status: Arc<StatusReport>,
    pub(crate) is_stopped: watch::Receiver<bool>,
}

impl Part {
    /// Runs until it is dropped.
    pub(crate) async fn run(self) {
        // The position stays, so no fragment is skipped.
        let decodes = matches!(self.work, Work::Detectors(_) | Work::Tagged(_, Some(_)));
        while decodes && let Err(why) = decoder_process::check_sandbox() {
            self.status.set_error(self.stream.name.as_str(), &self.name, why.to_string());
            tokio::time::sleep(RETRY_PAUSE).await;
        }
        loop {
            let Err(error) = self.follow().await;
            // A new video stream has no storage yet.
            if !matches!(error, FragmentReaderError::NotReady(_)) {
                self.status.set_error(self.stream.name.as_str(), &self.name, error.to_string());
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }

    async fn follow(&self) -> Result<Infallible, FragmentReaderError> {
        let Context { video, holder, .. } = &*self.context;
        let mut reader = match self.work {
            Work::Copy(_) => video.read_warm_fragments(&self.stream, &self.name, *holder).await?,
            _ if self.is_processor => {
                video.read_new_fragments(&self.stream, &self.name, *holder).await?
            }
            _ => video.read_fragments(&self.stream, &self.name, *holder).await?,
        };
        if let Work::Detectors(detectors) = &self.work {
            self.with_detectors(detectors, Detectors::prepare).await;
        }
        let (mut waited, mut last) = (Duration::ZERO, None::<StoredFragment>);
        let mut unfinished = Unfinished::new();
        loop {
            let next = reader.next(WAIT).await?;
            let expired = reader.take_expired();
            video.metrics().expired.of(&self.stream).inc_by(expired);
            if 0 < expired {
                tracing::warn!(video_stream = %self.stream.name, part = self.name, "{expired} fragments expired before they were processed");
            }
            let Some(fragment) = next else {
                self.status.update(|status| status.waiting_since = None);
                waited += WAIT;
                if IDLE <= waited {
                    self.end_decoder();
                    if let (Work::Detectors(detectors), Some(last)) = (&self.work, last.take()) {
                        let ended = last.clone();
                        let found =
                            self.with_detectors(detectors, move |it, _| it.end_people(&ended));
                        unfinished
                            .add(last, self.send_found(found.await.unwrap_or_default()).await)
                            .await;
                    }
                }
                if let Some(finished) = unfinished.take_finished() {
                    reader.finish(&finished).await?;
                }
                continue;
            };
            waited = Duration::ZERO;
            let fragment = Arc::new(fragment);
            let arrived = UnixMillis(fragment.server_ms + fragment.length_ms);
            self.status.update(|status| status.waiting_since = Some(arrived));
            let posts = self.process(&fragment).await;
            // Only its number and its times are needed later.
            let mut fragment = Arc::unwrap_or_clone(fragment);
            fragment.bytes = Vec::new();
            last = Some(fragment.clone());
            unfinished.add(fragment, posts).await;
            if let Some(finished) = unfinished.take_finished() {
                reader.finish(&finished).await?;
            }
            self.status.update(|status| {
                status.fragments += 1;
                status.error = None;
                if reader.backlog() == 0 {
                    status.waiting_since = None;
                }
            });
        }
    }

    fn end_decoder(&self) {
        match &self.work {
            Work::Detectors(detectors) => {
                detectors.lock().unwrap_or_else(PoisonError::into_inner).end_decoder();
            }
            Work::Tagged(tagged, _) => {
                if let Some(images) =
                    &mut tagged.lock().unwrap_or_else(PoisonError::into_inner).images
                {
                    images.end_decoder();
                }
            }
            Work::Copy(_) => {}
        }
    }

    /// Analyses a fragment, and returns when all results have been accepted, except by webhooks.
    async fn process(&self, fragment: &Arc<StoredFragment>) -> Vec<Post> {
        match &self.work {
            Work::Detectors(detectors) => {
                let fragment = Arc::clone(fragment);
                let found = self
                    .with_detectors(detectors, move |it, waiting| it.analyse(&fragment, waiting));
                self.send_found(found.await.unwrap_or_default()).await
            }
            Work::Tagged(tagged, bucket) => {
                let Ok(parsed) = Fragment::parse(&fragment.bytes) else { return Vec::new() };
                let notifications = {
                    let mut tagged = tagged.lock().unwrap_or_else(PoisonError::into_inner);
                    tagged.advance(fragment, &parsed.tags);
                    tagged.notifications(fragment, &parsed.tags)
                };
                if parsed.tags.is_empty() {
                    return Vec::new();
                }
                let (made, fragment) = (Arc::clone(tagged), Arc::clone(fragment));
                let make = move || {
                    let mut tagged = made.lock().unwrap_or_else(PoisonError::into_inner);
                    tagged.images(&fragment, &parsed.tags)
                };
                let images = self.blocking(make).await.unwrap_or_default();
                for image in &images {
                    let Some(bucket) = bucket else { break };
                    while let Err(why) = image.write(&**bucket).await {
                        let error = format!("waiting for the bucket of images: {why}");
                        self.status.set_error(self.stream.name.as_str(), &self.name, error);
                        tokio::time::sleep(RETRY_PAUSE).await;
                    }
                }
                self.sender().send(notifications).await
            }
            Work::Copy(bucket) => {
                while let Err(why) = bucket.write(fragment).await {
                    let error = format!("waiting for the bucket of warm storage: {why}");
                    self.status.set_error(self.stream.name.as_str(), &self.name, error);
                    tokio::time::sleep(RETRY_PAUSE).await;
                }
                Vec::new()
            }
        }
    }

    fn sender(&self) -> Sender<'_> {
        Sender {
            environment: &self.context.environment,
            status: &self.status,
            video_stream: self.stream.name.as_str(),
            part: &self.name,
        }
    }

    async fn send_found(&self, found: Found) -> Vec<Post> {
        let detections = found.messages.len() as u64;
        for alert in &found.alerts {
            let alerts = self.stream.spec.alerts.as_deref().unwrap_or_default();
            if let Some(rule) = alerts.get(alert.index).filter(|it| it.event == Some(true)) {
                let link = alert.link.as_ref().map(|link| format!(": {link}"));
                let text = alert.message.clone() + &link.unwrap_or_default();
                (self.context.announce)(&self.stream, &rule.name, &text);
            }
        }
        let posts = self.sender().send(found.messages).await;
        self.status.update(|status| status.detections += detections);
        posts
    }

    async fn with_detectors<T: Send + 'static>(
        &self,
        detectors: &Arc<Mutex<Detectors>>,
        code: impl FnOnce(&mut Detectors, &Waiting<'_>) -> T + Send + 'static,
    ) -> Option<T> {
        let (detectors, stream) = (Arc::clone(detectors), Arc::clone(&self.stream));
        let (runtime, is_stopped) = (Handle::current(), self.is_stopped.clone());
        let (status, part) = (Arc::clone(&self.status), self.name.clone());
        let run = move || {
            let waiting = Waiting {
                runtime: &runtime,
                is_stopped: &is_stopped,
                status: &status,
                video_stream: stream.name.as_str(),
                part: &part,
            };
            code(&mut detectors.lock().unwrap_or_else(PoisonError::into_inner), &waiting)
        };
        self.blocking(run).await
    }

    /// Runs code that computes on a thread of its own. Returns `None` if it panicked.
    async fn blocking<T: Send + 'static>(
        &self,
        code: impl FnOnce() -> T + Send + 'static,
    ) -> Option<T> {
        // A part with a model can wait for it for a long time.
        let _permit = match self.name.starts_with(MODEL_PREFIX) {
            true => None,
            false => DECODING.acquire().await.ok(),
        };
        let done = tokio::task::spawn_blocking(code).await;
        done.inspect_err(|error| {
            tracing::error!(video_stream = %self.stream.name, part = self.name, "a fragment is skipped, because its analysis failed: {error}");
        })
        .ok()
    }
}
