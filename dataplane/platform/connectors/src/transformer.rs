//! Calls the function that transforms records: a Lambda function, or a webhook that receives the same messages.

use std::sync::Arc;
use std::time::Duration;

use model::Clock;
use model::guid::{guid, guid_of};
use processing::lambda::{self, Envelope};
use processing::{FailureCode, Item, Outcome};
use resource_rules::delivery::TransformCalls;

use crate::backoff::Backoff;
use crate::environment::Environment;
use crate::function::{FailureCause, Function};
use crate::http::TransferError;
use crate::setup_error::SetupError;

pub struct Transformer {
    clock: Arc<dyn Clock>,
    random: fn() -> f64,
    envelope: Envelope,
    function: Function,
    call_bytes: usize,
    interval: Duration,
    retries: u32,
    /// True to repeat calls until the function is reached.
    waits: bool,
}

impl Transformer {
    /// # Errors
    /// An invalid setting.
    pub fn new(
        environment: &Environment,
        envelope: Envelope,
        calls: &TransformCalls,
    ) -> Result<Transformer, SetupError> {
        let region = envelope.region.clone();
        let function = Function::new(environment, &calls.function, calls.timeout, None, &region)?;
        Ok(Transformer {
            clock: Arc::clone(&environment.clock),
            random: environment.random,
            envelope,
            function,
            call_bytes: lambda::call_bytes(calls.call_size_mib),
            interval: calls.interval,
            retries: calls.retries,
            waits: false,
        })
    }

    /// Waits while the function is unreachable, instead of giving up after some retries.
    pub fn waiting(self) -> Transformer {
        Transformer { waits: true, ..self }
    }

    /// The number of waiting bytes that triggers a call.
    pub fn call_bytes(&self) -> usize {
        self.call_bytes
    }

    /// The longest time that a record waits for a call.
    pub fn interval(&self) -> Duration {
        self.interval
    }

    /// The ARN of the function; `None` for a webhook.
    pub fn function_arn(&self) -> Option<&str> {
        self.function.arn()
    }

    /// Checks the connection, without calling the function.
    ///
    /// # Errors
    /// The credentials are missing, or the server is unreachable.
    pub async fn check(&self) -> Result<(), TransferError> {
        self.function.check().await
    }

    pub async fn call(&self, items: Vec<Item>) -> Outcome {
        let calls = self.envelope.split(items, self.call_bytes);
        let mut all = Outcome { failed: calls.failed, ..Outcome::default() };
        for items in calls.calls {
            let outcome = self.one_call(items).await;
            all.passed.extend(outcome.passed);
            all.failed.extend(outcome.failed);
            all.dropped += outcome.dropped;
        }
        all
    }

    async fn one_call(&self, items: Vec<Item>) -> Outcome {
        let backoff = Backoff::endless();
        for attempt in 0.. {
            let payload = self.envelope.encode(&self.invocation_id(&items, attempt), &items);
            let failure = match self.function.call(payload).await {
                Ok(response) => return lambda::decode(&response, items),
                Err(failure) => failure,
            };
            let pause = backoff.next(attempt, Duration::ZERO, (self.random)());
            let is_waiting = self.waits && is_unreachable(failure.code);
            if is_waiting && attempt == self.retries {
                tracing::warn!("waiting for a function: {}", failure.message);
            } else if !is_waiting
                && (failure.cause == FailureCause::TooLarge || self.retries <= attempt)
            {
                return lambda::fail_all(items, failure.code, &failure.message, attempt + 1);
            }
            tokio::time::sleep(pause.unwrap_or_default()).await;
        }
        unreachable!("attempts are counted")
    }

    /// Returns a new id for each attempt. A function recognizes repeated records by their own ids.
    fn invocation_id(&self, items: &[Item], attempt: u32) -> String {
        let first = items.first().map(|item| lambda::record_id(item.record.origin));
        let (sender, now) = (&self.envelope.arn, self.clock.now());
        guid(guid_of(format!("{sender} {first:?} {now} {attempt}").as_bytes()))
    }
}

fn is_unreachable(code: FailureCode) -> bool {
    matches!(
        code,
        FailureCode::LambdaAccessDenied
            | FailureCode::LambdaNotFound
            | FailureCode::LambdaThrottled
            | FailureCode::LambdaTimedOut
            | FailureCode::LambdaUnavailable
    )
}

#[cfg(test)]
mod tests {
    use processing::lambda::Sender;
    use resource_rules::delivery::{TlsSettings, TransformFunction};
    use serde_json::{Value, json};

    use super::*;
    use crate::environment::Environment;
    use crate::testing::{Received, Server, SlowMotion, json_reply, record, reply};

    #[tokio::test(start_paused = true)]
    async fn each_attempt_has_its_own_invocation_id() {
        let _time = SlowMotion::start();
        let acts = vec![reply(500, &[], ""), json_reply(200, &json!({"records": []}))];
        let server = Server::scripted(acts).await;
        let calls = TransformCalls {
            function: TransformFunction::Webhook {
                url: server.url.clone(),
                bearer_token: None,
                tls: TlsSettings::default(),
            },
            call_size_mib: 1.0,
            interval: Duration::ZERO,
            timeout: Duration::from_secs(60),
            retries: 3,
        };
        let envelope = Envelope {
            sender: Sender::DeliveryStream,
            arn: "arn:aws:firehose:us-east-1:0:deliverystream/clicks".to_owned(),
            source_arn: None,
            region: "us-east-1".to_owned(),
        };
        let transformer = Transformer::new(&Environment::disconnected(), envelope, &calls).unwrap();
        transformer.call(vec![record(0, "a").into(), record(1, "b").into()]).await;
        let requests: Vec<Value> = server.received().iter().map(Received::json).collect();
        let [first, second] = &requests[..] else { panic!("{requests:?}") };
        assert_eq!(first["records"], second["records"]);
        assert!(first["invocationId"].is_string());
        assert_ne!(first["invocationId"], second["invocationId"]);
    }
}
