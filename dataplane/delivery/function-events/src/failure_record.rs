//! The document about a discarded batch.

use bytes::Bytes;
use model::UnixMillis;
use model::guid::{guid, guid_of};
use serde_json::json;

use crate::event::{Mapping, time};
use crate::task::{Discard, RecordSpan};

impl Mapping {
    /// Lambda's document, with one more member: `responseContext.errorMessage`.
    #[must_use]
    pub fn failure_record(
        &self,
        discard: &Discard,
        event: Option<&[u8]>,
        now: UnixMillis,
    ) -> Bytes {
        let RecordSpan { first, last, count } = discard.span;
        let text = |at| format!("{:.3}", time(at));
        let mut document = json!({
            "version": "1.0",
            "timestamp": text(now),
            "requestContext": {
                "requestId": self.request_id(discard, now),
                "functionArn": self.function_arn,
                "condition": discard.condition(),
                "approximateInvokeCount": discard.attempts,
            },
            "KinesisBatchInfo": {
                "shardId": first.shard.to_string(),
                "startSequenceNumber": first.sequence_number.to_string(),
                "endSequenceNumber": last.sequence_number.to_string(),
                "approximateArrivalOfFirstRecord": text(first.arrival),
                "approximateArrivalOfLastRecord": text(last.arrival),
                "batchSize": count,
                "streamArn": self.stream_arn,
            },
        });
        if let Some(error) = discard.error.as_ref().filter(|_| !discard.is_too_old) {
            document["responseContext"] = json!({
                "statusCode": 200,
                "executedVersion": "$LATEST",
                "functionError": (!error.is_handled).then_some("Unhandled"),
                "errorMessage": error.message,
            });
        }
        if let Some(event) = event {
            document["payload"] = String::from_utf8_lossy(event).into();
        }
        document.to_string().into()
    }

    /// The key of the document in a bucket.
    #[must_use]
    pub fn failure_key(&self, discard: &Discard, now: UnixMillis) -> String {
        let (shard, id) = (discard.span.first.shard, self.request_id(discard, now));
        format!(
            "aws/lambda/{}/{shard}/{}-{id}",
            self.uuid,
            time(now).strftime("%Y/%m/%d/%Y-%m-%dT%H.%M.%S")
        )
    }

    fn request_id(&self, discard: &Discard, now: UnixMillis) -> String {
        guid(guid_of(format!("{} {:?} {now}", self.uuid, discard.span).as_bytes()))
    }
}
