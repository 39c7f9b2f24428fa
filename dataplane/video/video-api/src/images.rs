//! Images of stored fragments.

use aws_protocol::ApiError;
use decoder_process::Decoder;
pub(crate) use pictures::{ImageFormat, ImageSettings};
use tokio::sync::OwnedSemaphorePermit;
use video_store::{FragmentStore, Indexed, VideoMemory};

mod footage;

/// Makes the images of one request.
pub(crate) struct ImageMaker<'a> {
    store: &'a FragmentStore,
    memory: &'a VideoMemory,
    settings: ImageSettings,
    /// The decoder of the last images, and the permit for its memory.
    decoder: Option<(Decoder, OwnedSemaphorePermit)>,
}

impl<'a> ImageMaker<'a> {
    pub(crate) fn new(
        store: &'a FragmentStore,
        memory: &'a VideoMemory,
        settings: ImageSettings,
    ) -> ImageMaker<'a> {
        ImageMaker { store, memory, settings, decoder: None }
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
        // For another group of pictures, the request returns its permit and waits behind other requests.
        let (mut decoder, permit, footage) = loop {
            let (decoder, permit) = match self.decoder.take() {
                Some(kept) => kept,
                None => (Decoder::default(), self.memory.decoding().await),
            };
            let Some(footage) = footage::read(self.store, indexed, &times_ms).await? else {
                return Ok(vec![None; count]);
            };
            if !decoder.is_in_other_group(&footage, times_ms[0]) {
                break (decoder, permit, footage);
            }
        };
        let make = move || (decoder.images_at(&footage, &times_ms, &settings), decoder, permit);
        Ok(match tokio::task::spawn_blocking(make).await {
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
