//! What a running application keeps when its settings change.

use std::collections::BTreeMap;
use std::time::Duration;

use resources::analytics_app::SqlApp;
use tokio::time::Instant;

use crate::app::App;

/// Tools change an output by deleting it and adding another one. An application waits this long for the second request.
pub(crate) const REPLACEMENT_WAIT: Duration = Duration::from_secs(20);

/// An application that was stopped to run with other settings.
pub(crate) struct PreviousRun {
    /// False if the application has not run since it was started.
    pub(crate) has_run: bool,
    pub(crate) outputs: ExpectedOutputs,
}

/// The outputs that an application has, or had a moment ago.
#[derive(Clone)]
pub(crate) struct ExpectedOutputs {
    /// The number of outputs of each stream of the code.
    counts: BTreeMap<String, usize>,
    /// The largest numbers in recent settings.
    recent: BTreeMap<String, usize>,
    /// The end of the wait for replacements.
    until: Instant,
}

impl ExpectedOutputs {
    pub(crate) fn new(
        sql: &SqlApp,
        previous: Option<&ExpectedOutputs>,
        now: Instant,
    ) -> ExpectedOutputs {
        let mut counts = BTreeMap::new();
        for output in sql.outputs.iter().flatten() {
            *counts.entry(output.name.clone()).or_default() += 1;
        }
        let mut recent = counts.clone();
        for (name, count) in
            previous.iter().flat_map(|it| if now < it.until { &it.recent } else { &it.counts })
        {
            let most = recent.entry(name.clone()).or_default();
            *most = *count.max(most);
        }
        ExpectedOutputs { counts, recent, until: now + REPLACEMENT_WAIT }
    }

    /// A stream of the code that has lost an output, and the end of the wait for another one.
    pub(crate) fn missing(&self, app: &App, now: Instant) -> Option<(&str, Instant)> {
        let has_rows = |name: &str| {
            name == analytics::ERROR_STREAM || app.application.streams().any(|it| it.name == name)
        };
        let mut lost =
            self.recent.iter().filter(|(name, count)| self.counts.get(*name) < Some(count));
        let (name, _) = lost.find(|(name, _)| now < self.until && has_rows(name))?;
        Some((name, self.until))
    }
}

#[cfg(test)]
mod tests {
    use model::UnixMillis;

    use super::*;

    #[test]
    fn a_deleted_output_is_expected_until_it_is_replaced_or_its_stream_is_gone() {
        let (mut previous, mut now) = (None, Instant::now());
        let mut change = |seconds, streams: &str, outputs: &str| {
            let code: String =
                streams.chars().map(|name| format!("CREATE STREAM {name} (N INT); ")).collect();
            let outputs: String = outputs
                .chars()
                .map(|name| format!("{{name: {name}, stream: {{name: b}}}}, "))
                .collect();
            let sql: SqlApp =
                serde_yaml::from_str(&format!("{{code: {code}, outputs: [{outputs}]}}")).unwrap();
            now += Duration::from_secs(seconds);
            let expected = ExpectedOutputs::new(&sql, previous.as_ref(), now);
            let app = App::new(&sql, UnixMillis(0)).unwrap();
            assert_eq!(expected.missing(&app, now + REPLACEMENT_WAIT), None);
            let missing = expected.missing(&app, now).map(|(name, _)| name.to_owned());
            previous = Some(expected);
            missing.unwrap_or_default()
        };
        assert_eq!(change(0, "AB", "AAB"), "");
        assert_eq!(change(60, "AB", "AB"), "A");
        assert_eq!(change(15, "AB", "A"), "A");
        assert_eq!(change(15, "AB", "AA"), "B");
        assert_eq!(change(1, "A", "AA"), "");
        assert_eq!(change(1, "A", "A"), "A");
        assert_eq!(change(21, "AC", "AC"), "");
    }
}
