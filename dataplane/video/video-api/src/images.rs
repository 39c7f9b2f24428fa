//! Images of stored fragments.

use aws_protocol::ApiError;
pub(crate) use pictures::{ImageFormat, ImageSettings};

use video_store::{FragmentStore, Indexed};

use crate::service::VideoService;

mod footage;

impl VideoService {
    /// Makes an image for each time, in milliseconds after the start of the fragment.
    pub(crate) async fn images(
        &self,
        store: &FragmentStore,
        indexed: &Indexed,
        times_ms: Vec<i64>,
        settings: ImageSettings,
    ) -> Result<Vec<Option<Vec<u8>>>, ApiError> {
        let decoding = self.options.store.options.memory.decoding().await;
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
}
