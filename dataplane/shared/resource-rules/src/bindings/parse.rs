//! Reads and validates bindings. Errors are messages for administrators.

use std::str::FromStr;

use serde::Deserialize;

use super::form::{Bindings, FunctionBinding, NAME};
use super::pattern::selects;
use crate::manifest::Manifest;
use crate::names::is_secret_name;
use crate::validate::Refusals;

/// The bindings of all namespaces.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ClusterBindings(Vec<Bindings>);

impl ClusterBindings {
    /// True if a binding of any namespace uses this Secret of Leat's own namespace.
    #[must_use]
    pub fn uses_secret(&self, name: &str) -> bool {
        self.0.iter().flat_map(Bindings::secret_entries).any(|entry| entry.name == name)
    }

    #[must_use]
    pub fn of_namespace(&self, namespace: &str) -> Bindings {
        let visible =
            self.0.iter().map(|item| match selects(Some(&item.namespaces), &[namespace]) {
                true => item.clone(),
                false => item.for_others(),
            });
        visible.fold(Bindings::default(), Bindings::with)
    }
}

impl FromStr for ClusterBindings {
    type Err = String;

    fn from_str(json: &str) -> Result<ClusterBindings, String> {
        validated(serde_json::from_str(json).map_err(|error| error.to_string())?)
            .map(ClusterBindings)
    }
}

/// Reads a list for a process that has no namespaces, so all items apply.
///
/// # Errors
/// The list is invalid.
pub fn parse_json(json: &str) -> Result<Bindings, String> {
    Ok(json.parse::<ClusterBindings>()?.0.into_iter().fold(Bindings::default(), Bindings::with))
}

/// The same for a file in the form of the chart's values, of which only `bindings` is read.
///
/// # Errors
/// The file has no valid list.
pub fn parse_file(file: &[u8]) -> Result<Bindings, String> {
    #[derive(Deserialize)]
    #[serde(expecting = "a mapping with the key `bindings`")]
    struct Values {
        bindings: Vec<Bindings>,
    }
    let yaml = Manifest::decode(file).map_err(|error| error.to_string())?;
    let values: Values = serde_yaml::from_str(&yaml).map_err(|error| error.to_string())?;
    Ok(validated(values.bindings)?.into_iter().fold(Bindings::default(), Bindings::with))
}

fn validated(mut items: Vec<Bindings>) -> Result<Vec<Bindings>, String> {
    let mut refusals = Refusals::default();
    for (at, item) in items.iter_mut().enumerate() {
        check(&format!("bindings[{at}]"), item, &mut refusals);
        item.references().into_iter().for_each(|it| it.is_bound = true);
    }
    let mut errors = Vec::from_iter(refusals.into_errors().iter().map(ToString::to_string));
    errors.dedup();
    if errors.is_empty() { Ok(items) } else { Err(errors.join("; ")) }
}

fn check(path: &str, item: &Bindings, refusals: &mut Refusals) {
    let mut urls = Vec::new();
    for (at, it) in item.buckets.iter().flatten().enumerate() {
        urls.push((format!("{path}.buckets[{at}].endpoint"), it.endpoint.as_ref()));
        let has_path = it.names.iter().flatten().any(|name| name.contains('/'));
        refusals.refuse_if(
            has_path,
            &format!("{path}.buckets[{at}].names"),
            "has a slash; name only the bucket",
        );
    }
    for (at, it) in item.functions.iter().flatten().enumerate() {
        let path = format!("{path}.functions[{at}]");
        check_function(&path, it, refusals);
        urls.push((path, it.url.as_ref().or(it.endpoint.as_ref())));
    }
    for (at, it) in item.catalogs.iter().flatten().enumerate() {
        let path = format!("{path}.catalogs[{at}]");
        let is_mixed = it.rest.is_some() && (it.endpoint.is_some() || it.credentials.is_some());
        refusals.refuse_if(is_mixed, &path, "set either rest, or endpoint and credentials");
        let has_two =
            it.rest.as_ref().is_some_and(|it| it.credential_ref.is_some() && it.signing.is_some());
        refusals.refuse_if(has_two, &path, "set rest.credentialRef or rest.signing, not both");
        urls.push((path, it.rest.as_ref().map(|rest| &rest.uri).or(it.endpoint.as_ref())));
    }
    for (at, it) in item.domains.iter().enumerate() {
        urls.push((format!("{path}.domains[{at}].endpoint"), Some(&it.endpoint)));
        let Some(of) = &it.credentials else { continue };
        let parts = [
            ("basic", of.basic.is_some()),
            ("apiKeyRef", of.api_key_ref.is_some()),
            ("aws", of.aws.is_some()),
        ];
        refusals.exactly_one(&format!("{path}.domains[{at}].credentials"), &parts);
    }
    for (at, url) in item.identity_urls.iter().enumerate() {
        if !url.starts_with("jdbc:redshift://") {
            urls.push((format!("{path}.identityUrls[{at}]"), Some(url)));
        }
    }
    for (field, url) in urls {
        if let Some(url) = url.filter(|url| host(url).is_none()) {
            refusals.refuse(
                field,
                format!("{url:?} is not a URL; write it as http://HOST or https://HOST"),
            );
        }
    }
    for entry in item.secret_entries().iter().filter(|it| !is_secret_name(&it.name)) {
        refusals.refuse(
            path.to_owned(),
            format!("{:?} is not a valid name for a Secret; correct it", entry.name),
        );
    }
}

fn check_function(path: &str, it: &FunctionBinding, refusals: &mut Refusals) {
    let has_other = it.url.as_ref().is_some_and(|url| url.replace(NAME, "").contains('{'));
    refusals.refuse_if(has_other, path, "url has an unknown placeholder; use {name}");
    let is_mixed = match it.url {
        Some(_) => it.endpoint.is_some() || it.credentials.is_some(),
        None => it.token_ref.is_some() || it.tls.is_some(),
    };
    refusals.refuse_if(
        is_mixed,
        path,
        "set either url with tokenRef and tls, or endpoint with credentials",
    );
    refusals.refuse_if(
        it.token_ref.is_some() && it.url.as_deref().and_then(host).is_some_and(|host| host.contains(NAME)),
        path,
        "callers would choose the host that receives the token; move {name} to the path, or remove tokenRef",
    );
}

fn host(url: &str) -> Option<&str> {
    let rest = url.strip_prefix("http://").or(url.strip_prefix("https://"))?;
    rest.split('/').next().filter(|host| !host.is_empty() && !url.contains(char::is_whitespace))
}
