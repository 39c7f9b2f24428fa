//! StartStreamEncryption. New records are encrypted on disk with a data key of the stream.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Permission, invalid_argument};
use catalog::{Phase, Stream};

use crate::data_keys::set_master_key;
use crate::encryption_ops::{self, RequestedKey};
use crate::errors::key_error;
use crate::service::StreamsService;
use crate::target::{Call, StreamTarget};

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, RequestedKey), ApiError> {
    let (target, key) = encryption_ops::check(call)?;
    if !key.is_kms {
        return Err(invalid_argument(
            "EncryptionType NONE starts no encryption; StopStreamEncryption ends it.",
        ));
    }
    Ok((target, key))
}

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    requested: RequestedKey,
) -> Result<(), ApiError> {
    let (key_id, namespace) = (requested.key_id, service.catalog().namespace());
    service
        .change_active(&stream.name, |stream| {
            let changed = set_master_key(stream, &service.options.keys, &key_id, namespace);
            if !changed.map_err(|error| key_error(&error))? {
                return Ok(false);
            }
            stream.phase = Phase::Updating;
            Ok(true)
        })
        .await?;
    service.wait_until_applied(&stream.name).await;
    Ok(())
}
