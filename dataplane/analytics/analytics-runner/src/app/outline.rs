//! What an application reads, calculates and writes, for people.

use model::UnixMillis;
use resources::analytics_app::SqlApp;
use serde::{Deserialize, Serialize};

use super::{App, AppInput, AppOutput};
use crate::output::Destination;
use crate::source::InputSource;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Outline {
    pub inputs: Vec<Endpoint>,
    pub outputs: Vec<Endpoint>,
    /// The operators, as `EXPLAIN` shows them.
    pub plan: String,
}

/// A source or a destination of records, by its name.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Endpoint {
    Stream(String),
    DeliveryStream(String),
    Function(String),
}

/// `None` if Leat's engine cannot plan the application.
pub(crate) fn outline(sql: &SqlApp) -> Option<Outline> {
    let App { application, inputs, outputs, .. } = App::new(sql, UnixMillis(0)).ok()?;
    let input = |input: AppInput| match input.source {
        InputSource::Stream(name) => Endpoint::Stream(name.to_string()),
        InputSource::DeliveryStream(name) => Endpoint::DeliveryStream(name.to_string()),
    };
    let output = |output: AppOutput| match output.destination {
        Destination::Stream(name) => Endpoint::Stream(name),
        Destination::DeliveryStream(name) => Endpoint::DeliveryStream(name),
        Destination::Function(function) => Endpoint::Function(function.function_arn),
    };
    Some(Outline {
        inputs: inputs.into_iter().map(input).collect(),
        outputs: outputs.into_iter().map(output).collect(),
        plan: application.to_string(),
    })
}
