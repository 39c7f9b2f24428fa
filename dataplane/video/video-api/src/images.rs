//! Images of stored fragments.

use admission::Overloaded;
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{ReplyMemory, overloaded};
use decoder_process::{DecodeError, Decoder};
use model::StreamUid;
pub(crate) use pictures::{ImageFormat, ImageSettings};
use video_store::{FragmentStore, Indexed};

use crate::service::VideoService;
pub(crate) use next_page::NextPage;
use next_page::Permitted;

mod footage;
mod next_page;

/// Makes the images of one request.
pub(crate) struct ImageMaker<'a> {
    service: &'a VideoService,
    stream: StreamUid,
    store: &'a FragmentStore,
    memory: &'a ReplyMemory,
    settings: ImageSettings,
    /// The decoder of the last images.
    decoder: Option<Permitted>,
}

impl<'a> ImageMaker<'a> {
    pub(crate) fn new(
        service: &'a VideoService,
        stream: StreamUid,
        store: &'a FragmentStore,
        memory: &'a ReplyMemory,
        settings: ImageSettings,
    ) -> ImageMaker<'a> {
        ImageMaker {
            service,
            stream,
            store,
            memory,
            settings,
            decoder: service.next_page.take(&stream),
        }
    }

    pub(crate) fn finish(self, has_next_page: bool) {
        if let Some(decoder) = self.decoder.filter(|_| has_next_page) {
            self.service.next_page.keep(self.stream, decoder);
        }
    }

    /// Makes an image for each time, in milliseconds after the start of the fragment.
    pub(crate) async fn make(
        &mut self,
        indexed: &Indexed,
        times_ms: Vec<i64>,
    ) -> Result<Vec<Option<Vec<u8>>>, ApiError> {
        let (entry, count, settings) = (&indexed.entry, times_ms.len(), self.settings);
        let start_ms = footage::start_ms(entry);
        let times_ms: Vec<i64> = times_ms.iter().map(|it| start_ms.saturating_add(*it)).collect();
        let turns = &self.service.options.store.options.image_turns;
        // For another group of pictures, the request returns its permit and waits behind other requests.
        let (mut decoder, permit, footage) = loop {
            let (decoder, permit) = match self.decoder.take() {
                Some(kept) => kept,
                None => (Decoder::default(), turns.decoding().await),
            };
            let Some(footage) = footage::read(self.store, self.memory, indexed, &times_ms).await?
            else {
                return Ok(vec![None; count]);
            };
            if !decoder.is_in_other_group(&footage, times_ms[0]) {
                break (decoder, permit, footage);
            }
        };
        let make = move || (decoder.images_at(&footage, &times_ms, &settings), decoder, permit);
        Ok(match tokio::task::spawn_blocking(make).await {
            Ok(((_, Err(DecodeError::NoMemory)), ..)) => return Err(overloaded(Overloaded)),
            Ok(((_, Err(error @ DecodeError::Start(_))), ..)) => {
                return Err(ApiError::new(ErrorCode::InternalFailure, error.to_string()));
            }
            Ok(((images, decoded), decoder, permit)) => {
                if let Err(error) = decoded {
                    tracing::warn!(fragment = %entry.number, "making images of a fragment failed: {error}");
                }
                self.decoder = decoder.has_process().then_some((decoder, permit));
                images
            }
            Err(panic) => {
                tracing::error!(fragment = %entry.number, "writing an image failed: {panic}");
                vec![None; count]
            }
        })
    }
}
