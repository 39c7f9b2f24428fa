//! StopStreamEncryption. New records are stored unencrypted. Existing records stay encrypted and readable.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Permission, invalid_argument};
use catalog::{Phase, Stream};

use crate::encryption_ops::RequestedKey;
pub(crate) use crate::encryption_ops::check;
use crate::service::StreamsService;

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    requested: RequestedKey,
) -> Result<(), ApiError> {
    service
        .change_active(&stream.name, |stream| {
            let Some(number) = stream.settings.encryption else {
                return Ok(false);
            };
            let key = stream.data_keys.iter().find(|key| key.number == number);
            if let Some(key) = key.filter(|key| key.key_id != requested.key_id) {
                return Err(invalid_argument(format!(
                    "Stream {} is encrypted with key {}, not {}.",
                    stream.name, key.key_id, requested.key_id
                )));
            }
            stream.settings.encryption = None;
            stream.phase = Phase::Updating;
            Ok(true)
        })
        .await?;
    service.wait_until_applied(&stream.name).await;
    Ok(())
}
