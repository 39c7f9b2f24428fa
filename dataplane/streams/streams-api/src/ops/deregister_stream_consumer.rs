//! DeregisterStreamConsumer. It ends the subscriptions of the consumer.

use aws_protocol::ApiError;
use aws_service::Permission;

pub(crate) use crate::consumers::check;
use crate::errors::consumer_not_found;
use crate::service::StreamsService;
use crate::target::FoundConsumer;

pub(crate) const PERMISSION: Permission = Permission::new("delete").on("consumers");

pub(crate) async fn run(
    service: &StreamsService,
    found: FoundConsumer,
    _: (),
) -> Result<(), ApiError> {
    let identity = service.identity();
    service
        .change(&found.stream.name, |stream| {
            // A concurrent request may have replaced the consumer with a new one of the same name.
            let removed = stream.consumers.remove(&found.name);
            if removed.map(|consumer| consumer.created) != Some(found.consumer.created) {
                return Err(consumer_not_found(&found.name, &stream.name, identity));
            }
            Ok(true)
        })
        .await?;
    Ok(())
}
