//! What the response of a function says about its batch.

use std::sync::Arc;

use model::SequenceNumber;
use resource_rules::delivery::BatchRules;
use serde::Deserialize;
use serde_json::value::RawValue;

use crate::task::Task;

/// The bodies that are no objects, and still mean that no record has failed.
const EMPTY_BODIES: [&[u8]; 4] = [b"", b"null", b"\"\"", b"[]"];

/// The end of a call. The texts are for people.
#[derive(Clone, Debug)]
pub enum CallResult {
    /// The function has processed this many records at the start of the batch. The next one has failed, if there is one.
    Processed {
        count: usize,
        state: Option<Arc<RawValue>>,
    },
    /// The whole batch counts as failed.
    InvalidResponse(String),
    Failed(String),
    TooLarge(String),
    LostConnection(String),
    /// The function has not run.
    Unreachable(String),
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Response<'a> {
    /// Go and .NET write capitals for types without annotations. Ignoring such a list would skip failed records.
    #[serde(borrow, alias = "BatchItemFailures")]
    batch_item_failures: Option<&'a RawValue>,
    state: Option<Box<RawValue>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ItemFailure<'a> {
    #[serde(alias = "ItemIdentifier")]
    item_identifier: &'a str,
}

impl CallResult {
    /// For a call in which the function has returned `body`.
    #[must_use]
    pub fn of_response(body: &[u8], task: &Task, rules: &BatchRules) -> CallResult {
        let invalid = |why| {
            CallResult::InvalidResponse(format!(
                "the function returned an invalid response: {why:.300}"
            ))
        };
        parse(body.trim_ascii(), task, rules).unwrap_or_else(invalid)
    }
}

fn parse(body: &[u8], task: &Task, rules: &BatchRules) -> Result<CallResult, String> {
    let mut count = task.records.len();
    if count == 0 || !(rules.reports_item_failures || task.window.is_some()) {
        return Ok(CallResult::Processed { count, state: None });
    }
    let Response { batch_item_failures, state } = match body {
        [b'{', ..] => serde_json::from_slice(body).map_err(|error| error.to_string())?,
        _ if EMPTY_BODIES.contains(&body) => Response::default(),
        _ => return Err("it is not a JSON object".to_owned()),
    };
    if let Some(list) = batch_item_failures.filter(|_| rules.reports_item_failures) {
        let failures: Vec<ItemFailure<'_>> = serde_json::from_str(list.get())
            .map_err(|error| format!("batchItemFailures: {error}"))?;
        for ItemFailure { item_identifier } in failures {
            let unknown = || format!("the batch has no sequence number {item_identifier:?}");
            count = count.min(index_of(item_identifier, task).ok_or_else(unknown)?);
        }
    }
    if task.window.is_some() && state.is_none() && 0 < count {
        return Err("it has no state, which a tumbling window needs".to_owned());
    }
    Ok(CallResult::Processed { count, state: state.map(Arc::from) })
}

/// The parts of an aggregated record share their number, so the first of them counts.
fn index_of(identifier: &str, task: &Task) -> Option<usize> {
    let number: SequenceNumber = identifier.parse().ok()?;
    let at = task.records.partition_point(|record| record.origin.sequence_number < number);
    (task.records.get(at)?.origin.sequence_number == number).then_some(at)
}
