//! `LeatNumbers` is a member of PutRecords that AWS does not have. `leat mirror` sends the number of each record in it.

use auth::Caller;
use aws_protocol::{ApiError, Blob};
use aws_service::invalid_argument;
use catalog::Distribution;
use model::{ProducerId, RecordNumber};

/// Decodes a number for each of `count` records. The ids become those of the caller, who so cannot hide the records of others.
pub(super) fn decode(
    blob: &Blob<'_>,
    count: usize,
    caller: &Caller,
) -> Result<Vec<RecordNumber>, ApiError> {
    let bytes = count * RecordNumber::ENCODED_BYTES;
    if blob.byte_count() != bytes {
        return Err(invalid_argument(format!(
            "LeatNumbers must have {bytes} bytes for {count} records."
        )));
    }
    let mut encoded = Vec::with_capacity(bytes);
    blob.append_to(&mut encoded);
    let mut rest = &encoded[..];
    let own = |number: RecordNumber| {
        let fields = [&number.producer.0, caller.account.as_bytes(), caller.user.as_bytes()];
        RecordNumber { producer: ProducerId::of(&fields), ..number }
    };
    Ok(std::iter::from_fn(|| RecordNumber::decode(&mut rest)).map(own).collect())
}

/// With another distribution, a record has another hash key, and so needs another producer.
pub(super) fn vary(numbers: &mut [RecordNumber], distribution: Distribution) {
    let is_automatic = distribution == Distribution::Auto;
    numbers.iter_mut().for_each(|it| it.producer = it.producer.varied(is_automatic.into()));
}
