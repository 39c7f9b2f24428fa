//! Creates data keys for streams whose encryption was enabled by `kubectl apply`. StartStreamEncryption creates them
//! itself. Without any data key, a stream that should be encrypted refuses writes.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use catalog::{Catalog, ChangeError, Entries, Stream};
use catalog_kube::{Namespace, Streams};
use encryption::MasterKeys;
use model::StreamUid;

/// The interval between attempts.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Starts a background task that follows the catalog.
pub(super) fn start(streams: Arc<Streams>, keys: Arc<MasterKeys>) {
    let mut changes = streams.changes();
    tokio::spawn(async move {
        // The errors of the last attempt. Each is logged once: a wrong key id can stay in a manifest for days.
        let mut errors: HashMap<StreamUid, String> = HashMap::new();
        loop {
            let logged = std::mem::take(&mut errors);
            for (namespace, stream, key_id) in streams.without_data_key() {
                let catalog = Namespace::new(&streams, &namespace);
                match add_key(&catalog, &keys, &stream, &key_id).await {
                    // Another gateway has already created the key, or the operator has changed the stream.
                    Ok(()) | Err(Failed::Change(ChangeError::Conflict(_))) => {}
                    Err(error) => {
                        let error = format!("{:#}", anyhow::Error::from(error));
                        if logged.get(&stream.uid) != Some(&error) {
                            tracing::warn!(
                                stream = %stream.name, namespace, key_id,
                                "creating a data key failed, retrying; until it exists, the stream encrypts new records with an earlier data key or refuses them: {error}"
                            );
                        }
                        errors.insert(stream.uid, error);
                    }
                }
            }
            let retry = tokio::time::sleep(RETRY_PAUSE);
            tokio::select! {
                changed = changes.changed() => if changed.is_err() { return },
                () = retry, if !errors.is_empty() => {}
            }
        }
    });
}

#[derive(Debug, thiserror::Error)]
enum Failed {
    #[error(transparent)]
    Key(#[from] encryption::UnwrapError),
    #[error(transparent)]
    Change(#[from] ChangeError),
}

async fn add_key(
    catalog: &Namespace<resources::Stream>,
    keys: &MasterKeys,
    stream: &Stream,
    key_id: &str,
) -> Result<(), Failed> {
    let mut changed = stream.clone();
    streams_api::set_master_key(&mut changed, keys, key_id, catalog.namespace())?;
    catalog.replace(changed).await?;
    Ok(())
}
