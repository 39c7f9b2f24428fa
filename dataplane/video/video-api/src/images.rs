//! Images of stored fragments. Builds without the feature `images` have no decoders.

use aws_protocol::ApiError;
#[cfg(feature = "images")]
pub(crate) use pictures::{ImageFormat, ImageSettings};

use crate::service::VideoService;
use crate::store::{FragmentStore, Indexed};

#[cfg(feature = "images")]
mod footage;

#[cfg(not(feature = "images"))]
#[derive(Clone, Copy, Debug)]
pub(crate) enum ImageFormat {
    Jpeg(#[expect(dead_code, reason = "no decoder reads it")] u8),
    Png,
}

#[cfg(not(feature = "images"))]
#[derive(Clone, Copy, Debug)]
#[expect(dead_code, reason = "no decoder reads it")]
pub(crate) struct ImageSettings {
    pub(crate) format: ImageFormat,
    pub(crate) width: Option<usize>,
    pub(crate) height: Option<usize>,
}

impl VideoService {
    /// Makes an image for each time, in milliseconds after the start of the fragment.
    #[cfg(feature = "images")]
    pub(crate) async fn images(
        &self,
        store: &FragmentStore,
        indexed: &Indexed,
        times_ms: Vec<i64>,
        settings: ImageSettings,
    ) -> Result<Vec<Option<Vec<u8>>>, ApiError> {
        let decoding = self.options.memory.decoding().await;
        let (entry, count) = (&indexed.entry, times_ms.len());
        let start_ms = footage::start_ms(entry);
        let times_ms: Vec<i64> = times_ms.iter().map(|it| start_ms.saturating_add(*it)).collect();
        let Some(footage) = footage::read(store, indexed, &times_ms).await? else {
            return Ok(vec![None; count]);
        };
        let make = move || {
            let _held = decoding;
            decoder_process::images_at(&footage, &times_ms, &settings)
        };
        Ok(match tokio::task::spawn_blocking(make).await {
            Ok((images, decoded)) => {
                if let Err(error) = decoded {
                    tracing::warn!(fragment = %entry.number, "making images of a fragment failed: {error}");
                }
                images
            }
            Err(panic) => {
                tracing::error!(fragment = %entry.number, "writing an image failed: {panic}");
                vec![None; count]
            }
        })
    }

    #[cfg(not(feature = "images"))]
    #[expect(clippy::unused_async, reason = "the same signature as with decoders")]
    pub(crate) async fn images(
        &self,
        _: &FragmentStore,
        _: &Indexed,
        _: Vec<i64>,
        _: ImageSettings,
    ) -> Result<Vec<Option<Vec<u8>>>, ApiError> {
        Err(aws_service::invalid_argument(
            "This build of Leat cannot decode video. Install it with its default features.",
        ))
    }
}
