//! The streams that an application uses, as the permissions that its author needs.

use aws_protocol::ApiError;
use aws_service::{AdditionalPermission, invalid_argument};
use model::StreamName;
use resources::analytics_app::{AnalyticsAppSpec, Runtime, SqlDialect};

/// What an application can read and write.
pub(crate) fn of(spec: &AnalyticsAppSpec) -> Vec<AdditionalPermission> {
    let sql = spec.sql.as_ref().filter(|sql| sql.dialect != Some(SqlDialect::Flink));
    let Some(sql) = sql.filter(|_| spec.runtime == Runtime::Sql) else { return any_stream() };
    // An invalid name stands for all streams.
    let mut uses = Vec::new();
    for input in &sql.inputs {
        let (stream, delivery) = (input.stream.iter(), input.delivery_stream.iter());
        uses.extend(stream.map(|it| AdditionalPermission::read_stream(it.name.parse().ok())));
        uses.extend(
            delivery.map(|it| AdditionalPermission::read_delivery_stream(it.name.parse().ok())),
        );
    }
    for output in sql.outputs.iter().flatten() {
        let (stream, delivery) = (output.stream.iter(), output.delivery_stream.iter());
        uses.extend(stream.map(|it| AdditionalPermission::write_stream(it.name.parse().ok())));
        uses.extend(
            delivery.map(|it| AdditionalPermission::write_delivery_stream(it.name.parse().ok())),
        );
    }
    uses
}

/// For programs on Apache Flink and for SQL in its dialect, whose code and properties can name any stream.
pub(crate) fn any_stream() -> Vec<AdditionalPermission> {
    vec![
        AdditionalPermission::read_stream(None),
        AdditionalPermission::write_stream(None),
        AdditionalPermission::write_delivery_stream(None),
    ]
}

/// Parses the name of a stream or a delivery stream in a request.
pub(crate) fn stream_name(name: &str) -> Result<StreamName, ApiError> {
    name.parse().map_err(|_| invalid_argument(format!("{name:?} is not the name of a stream.")))
}
