//! A session with a catalog: its settings for clients, and the token of requests.

use std::collections::BTreeMap;

use model::UnixMillis;
use percent_encoding::percent_decode_str;
use reqwest::Url;
use reqwest::header::HeaderValue;
use serde::Deserialize;

use crate::destination::TableName;

/// Separates the levels of a namespace in a URL, unless the catalog names another text.
const SEPARATOR: &str = "\u{1f}";

#[derive(Clone)]
pub(super) struct Session {
    /// The beginning of all paths except `config` and `oauth`, as the catalog has encoded it.
    prefix: String,
    separator: String,
    pub(super) token: Option<HeaderValue>,
    pub(super) expires: Option<UnixMillis>,
}

/// The catalog's settings for its clients.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct CatalogConfig {
    defaults: BTreeMap<String, Option<String>>,
    overrides: BTreeMap<String, Option<String>>,
}

impl CatalogConfig {
    fn get(&self, name: &str) -> Option<&str> {
        let found = [&self.overrides, &self.defaults].into_iter().find_map(|of| of.get(name));
        found?.as_deref()
    }
}

impl Session {
    pub(super) fn new(token: Option<HeaderValue>, expires: Option<UnixMillis>) -> Session {
        Session { prefix: String::new(), separator: SEPARATOR.to_owned(), token, expires }
    }

    pub(super) fn configure(&mut self, config: &CatalogConfig) {
        let prefix = config.get("prefix").unwrap_or_default();
        prefix.trim_matches('/').clone_into(&mut self.prefix);
        if let Some(separator) = config.get("namespace-separator") {
            self.separator = percent_decode_str(separator).decode_utf8_lossy().into_owned();
        }
    }

    /// `base` ends with the version of the protocol.
    pub(super) fn url(&self, mut base: Url, parts: &[&str]) -> Url {
        if !self.prefix.is_empty() {
            base.set_path(&format!("{}/{}", base.path(), self.prefix));
        }
        if let Ok(mut segments) = base.path_segments_mut() {
            segments.extend(parts);
        }
        base
    }

    /// The name of a table's namespace in URLs.
    pub(super) fn namespace(&self, table: &TableName) -> String {
        table.database.replace('.', &self.separator)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn paths_follow_the_configuration_of_the_catalog() {
        let check = |config: serde_json::Value, want: &str| {
            let mut session = Session::new(None, None);
            session.configure(&serde_json::from_value(config).unwrap());
            let table = TableName { database: "air.port".into(), table: "a/b".into() };
            let base = Url::parse("http://c/iceberg/v1").unwrap();
            let url = session.url(base, &["namespaces", &session.namespace(&table), &table.table]);
            assert_eq!(url.path(), want);
        };
        check(json!({}), "/iceberg/v1/namespaces/air%1Fport/a%2Fb");
        check(
            json!({"defaults": {"prefix": "x", "namespace-separator": "%2E"}, "overrides": {"prefix": "/main%7Cs3:%2F%2Flake/"}}),
            "/iceberg/v1/main%7Cs3:%2F%2Flake/namespaces/air.port/a%2Fb",
        );
        check(
            json!({"overrides": {"prefix": "arn%3Aaws%3As3tables%3Aeu-west-1%3A1%3Abucket%2Flake"}}),
            "/iceberg/v1/arn%3Aaws%3As3tables%3Aeu-west-1%3A1%3Abucket%2Flake/namespaces/air%1Fport/a%2Fb",
        );
    }
}
