//! Logs, metrics and health of a Leat process.
//!
//! Metrics are structs that each crate registers explicitly; nothing is global. Logs go to standard
//! error, as text or as JSON.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use prometheus_client::registry::Registry;
use tracing_subscriber::EnvFilter;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogFormat {
    Text,
    /// One JSON object per line.
    Json,
}

impl FromStr for LogFormat {
    type Err = String;

    fn from_str(text: &str) -> Result<LogFormat, String> {
        match text {
            "text" => Ok(LogFormat::Text),
            "json" => Ok(LogFormat::Json),
            other => Err(format!("unknown log format {other:?}, expected \"text\" or \"json\"")),
        }
    }
}

impl fmt::Display for LogFormat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            LogFormat::Text => "text",
            LogFormat::Json => "json",
        })
    }
}

/// Starts logging at the levels that the environment variable `RUST_LOG` sets, by default `info`. Only
/// the first call has an effect.
pub fn start_logging(format: LogFormat) {
    start(format, "info");
}

/// As [`start_logging`], but by default with the level `warn`. For commands that print results.
pub fn start_logging_of_warnings() {
    start(LogFormat::Text, "warn");
}

fn start(format: LogFormat, level: &str) {
    let filter = EnvFilter::try_from_default_env().unwrap_or_else(|_| EnvFilter::new(level));
    let builder = tracing_subscriber::fmt().with_env_filter(filter).with_writer(std::io::stderr);
    // An error means that logging has started already.
    let _ = match format {
        LogFormat::Text => builder.with_target(false).try_init(),
        LogFormat::Json => builder.json().try_init(),
    };
}

/// The readiness of the process for traffic, as `/readyz` reports it. Clones share the state.
#[derive(Clone, Debug, Default)]
pub struct Readiness {
    ready: Arc<AtomicBool>,
}

impl Readiness {
    pub fn set(&self, ready: bool) {
        self.ready.store(ready, Ordering::Release);
    }

    #[must_use]
    pub fn is_ready(&self) -> bool {
        self.ready.load(Ordering::Acquire)
    }
}

/// The content type of [`metrics_text`].
pub const METRICS_CONTENT_TYPE: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// All metrics in the OpenMetrics text format.
///
/// # Errors
/// A metric cannot be written as text. None of Leat's metrics causes this error.
pub fn metrics_text(registry: &Registry) -> Result<String, fmt::Error> {
    let mut text = String::new();
    prometheus_client::encoding::text::encode(&mut text, registry)?;
    Ok(text)
}

#[cfg(test)]
mod tests {
    use prometheus_client::metrics::counter::Counter;

    use super::*;

    #[test]
    fn metrics_are_written_in_the_openmetrics_format() {
        let mut registry = Registry::default();
        let counter: Counter = Counter::default();
        registry.register("leat_test", "A test", counter.clone());
        counter.inc();
        let text = metrics_text(&registry).unwrap();
        assert_eq!(
            text,
            "# HELP leat_test A test.\n# TYPE leat_test counter\nleat_test_total 1\n# EOF\n"
        );
    }
}
