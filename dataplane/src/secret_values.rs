//! Hides the secrets that users can write into a spec, although it has references to Secrets for them.

use serde_json::Value;

pub(crate) const HIDDEN: &str = "HIDDEN_PASSWORD";

/// Hides the passwords in all URLs.
pub(crate) fn hide_passwords(value: &mut Value) {
    visit_texts(value, "", &mut |_, text| {
        if text.contains("://") && !text.contains(char::is_whitespace) {
            *text = without_passwords(text);
        }
    });
}

/// Also hides what only may be a secret, judged by its name. Returns the paths of all fields with a hidden part.
pub(crate) fn hide_all(spec: &mut Value) -> Vec<String> {
    hide_passwords(spec);
    let mut paths = Vec::new();
    visit_texts(spec, "spec", &mut |path, text| {
        let of_user = [".propertyGroups.", ".commonAttributes.", ".configuration."];
        let name = of_user.iter().find_map(|map| Some(path.split_once(map)?.1));
        if name.is_some_and(is_secret_setting) {
            HIDDEN.clone_into(text);
        } else if path.ends_with(".webhook.url") {
            *text = without_path(text);
        } else if [".code", ".sql", ".copyOptions"].iter().any(|field| path.ends_with(field)) {
            *text = without_secret_literals(text);
        }
        if text.contains(HIDDEN) {
            paths.push(path.to_owned());
        }
    });
    paths
}

fn visit_texts(value: &mut Value, path: &str, visit: &mut dyn FnMut(&str, &mut String)) {
    match value {
        Value::Object(fields) => fields
            .iter_mut()
            .for_each(|(name, it)| visit_texts(it, &format!("{path}.{name}"), visit)),
        Value::Array(items) => {
            let items = items.iter_mut().enumerate();
            items.for_each(|(at, it)| visit_texts(it, &format!("{path}[{at}]"), visit));
        }
        Value::String(text) => visit(path, text),
        _ => {}
    }
}

/// Unlike in a URL, `key` alone is mostly harmless here, as in `partition.key`.
fn is_secret_setting(name: &str) -> bool {
    let name = name.to_lowercase().replace(['.', '-', '_'], "");
    let words = ["passw", "passphrase", "pwd", "secret", "token", "jaas", "authorization"];
    words.iter().chain(&["apikey", "accesskey", "privatekey"]).any(|word| name.contains(word))
}

/// Chat services have the secret of a webhook in its path.
fn without_path(url: &str) -> String {
    match url.match_indices('/').nth(2) {
        Some((at, _)) if at + 1 < url.len() => format!("{}/{HIDDEN}", &url[..at]),
        _ => url.to_owned(),
    }
}

/// Hides the values of options in Flink SQL, as in `'password' = '...'`, and the credentials in Redshift's COPY.
fn without_secret_literals(sql: &str) -> String {
    let mut parts = Vec::from_iter(sql.split('\'').map(str::to_owned));
    // An apostrophe in a comment shifts the quoted parts, so each part is examined.
    for at in 1..parts.len().saturating_sub(1) {
        let before = parts[at - 1].trim().to_uppercase();
        let is_name = |it: &str| !it.contains(char::is_whitespace) && is_secret_setting(it);
        let is_option = before == "=" && 2 <= at && is_name(&parts[at - 2]);
        let keywords =
            ["CREDENTIALS", "SECRET_ACCESS_KEY", "SESSION_TOKEN", "MASTER_SYMMETRIC_KEY"];
        if is_option
            || keywords.iter().any(|keyword| before.trim_end_matches(" AS").ends_with(keyword))
        {
            HIDDEN.clone_into(&mut parts[at]);
        } else if parts[at].contains("://") && !parts[at].contains(char::is_whitespace) {
            parts[at] = without_passwords(&parts[at]);
        }
    }
    parts.join("'")
}

/// Hides the password before the host, and those in parameters, where cameras and databases have them.
fn without_passwords(url: &str) -> String {
    let (scheme, rest) = url.split_once("://").unwrap_or_default();
    let (authority, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
    let authority = match authority.rsplit_once('@') {
        Some((user, host)) => {
            format!("{}:{HIDDEN}@{host}", user.split_once(':').unwrap_or_default().0)
        }
        None => authority.to_owned(),
    };
    // Some cameras join their parameters with `_`, so a part can have several names.
    let parameter = |part: &str| {
        let mut ends = part.match_indices('=').map(|(at, _)| at);
        let Some(end) = ends.find(|end| is_secret(&part[..*end])) else { return part.to_owned() };
        let separator = part.trim_start_matches(|c| !matches!(c, '&' | ';'));
        format!("{}={HIDDEN}{separator}", &part[..end])
    };
    let path: String = path.split_inclusive(['?', '&', ';']).map(parameter).collect();
    format!("{scheme}://{authority}{path}")
}

fn is_secret(parameter: &str) -> bool {
    let parameter = parameter.to_lowercase();
    ["pass", "pwd", "secret", "token", "key", "sig"].iter().any(|word| parameter.contains(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passwords_in_urls_are_hidden() {
        for (url, want) in [
            ("https://ada:p@ss@host:8443/a?b=c", "https://ada:#@host:8443/a?b=c"),
            ("https://token@host", "https://:#@host"),
            (
                "rtsp://host/user=admin&password=x&channel=1",
                "rtsp://host/user=admin&password=#&channel=1",
            ),
            ("jdbc:postgresql://host/db?user=a;PWD=x", "jdbc:postgresql://host/db?user=a;PWD=#"),
            ("rtsp://host/user=a_password=x_channel=1", "rtsp://host/user=a_password=#"),
            ("http://host?apiKey=a=b", "http://host?apiKey=#"),
            ("http://host/keys/a@b", "http://host/keys/a@b"),
        ] {
            assert_eq!(without_passwords(url), want.replace('#', HIDDEN));
        }
    }

    #[test]
    fn values_that_may_be_secrets_are_hidden() {
        let spec = |secret: &str| {
            serde_json::json!({
                "flink": {
                    "propertyGroups": {"db": {"jdbc.Password": secret, "api-key": secret, "partition.key": "id"}},
                    "sql": format!("-- Ada's table\nWITH ('password' = '{secret}', 'url' = 'jdbc:x://h/d?pwd={secret}') WHERE token = 'a'"),
                },
                "redshift": {"copyOptions": format!("credentials as '{secret}' JSON 'auto'")},
                "alerts": [{"webhook": {"url": format!("https://chat/{secret}")}}, {"webhook": {"url": "http://h/"}}],
            })
        };
        let mut hidden = spec("s3/cret");
        assert_eq!(hide_all(&mut hidden).len(), 5);
        assert_eq!(hidden, spec(HIDDEN));
    }
}
