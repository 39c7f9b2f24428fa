//! A Lambda function that receives the results of an SQL application.

use std::collections::HashSet;
use std::sync::Arc;

use model::Clock;
use model::guid::{guid, guid_of};
use processing::lambda::application::{decode_outputs, encode_outputs};
use resource_rules::delivery::TransformCalls;
use resources::delivery_stream::{Destination, LambdaTransform};

use crate::environment::Environment;
use crate::function::Function;
use crate::setup_error::SetupError;
use crate::streams::StreamRecord;

pub struct OutputFunction {
    clock: Arc<dyn Clock>,
    function: Function,
    arn: String,
}

impl OutputFunction {
    /// `arn` is that of the application.
    ///
    /// # Errors
    /// An invalid setting.
    pub fn new(
        environment: &Environment,
        lambda: &LambdaTransform,
        arn: String,
        region: &str,
    ) -> Result<OutputFunction, SetupError> {
        let calls = TransformCalls::to_lambda(lambda, &Destination::default());
        let function = Function::new(environment, &calls.function, calls.timeout, None, region)?;
        Ok(OutputFunction { clock: Arc::clone(&environment.clock), function, arn })
    }

    /// Calls the function once. The partition key of a result is its id. Returns the ids that the function has
    /// accepted. `attempt` counts from 0.
    ///
    /// # Errors
    /// The function is unreachable, or its response does not have the required format. The text is for people.
    pub async fn deliver(
        &self,
        results: &[StreamRecord],
        attempt: u32,
    ) -> Result<HashSet<String>, String> {
        let results: Vec<(&str, &[u8])> =
            results.iter().map(|it| (&*it.partition_key, &*it.data)).collect();
        let id = format!("{} {} {attempt}", self.arn, self.clock.now());
        let payload = encode_outputs(&self.arn, &guid(guid_of(id.as_bytes())), &results, attempt);
        let response = self.function.call(payload).await.map_err(|failure| failure.message)?;
        decode_outputs(&response).map_err(|error| format!("the response is invalid: {error}"))
    }
}
