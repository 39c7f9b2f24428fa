//! Secrets of destinations. They are in the request, or in a Secret that a binding offers.
//!
//! Leat derives a name from the ARN of an AWS Secrets Manager secret, and bindings match this name. The keys of the Secret are
//! those that AWS requires in the JSON of a secret.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, shapes};
use resource_catalog::DeliveryStream;
use resource_rules::bindings::Bindings;
use resource_rules::delivery::DestinationSettings;
use resource_rules::names::{is_secret_name, secret_of_aws};
use resources::pods::SecretRef;

use crate::draft::{DescribedStream, Draft};
use crate::errors::invalid_argument;
use crate::texts::{ROLE_ARN, SECRET_ARN};

const MEMBER: &str = "SecretsManagerConfiguration";

shapes! {
    SecretsManagerConfiguration {
        SecretARN: String, Never, SECRET_ARN;
        RoleARN: String, Never, ROLE_ARN;
        Enabled: bool, Always, Anything;
    }
}

impl SecretsManagerConfiguration {
    /// Returns the name of the Secret to use, if the configuration is enabled.
    pub(crate) fn apply(
        given: Option<&SecretsManagerConfiguration>,
        draft: &mut Draft<'_>,
    ) -> Result<Option<String>, ApiError> {
        let Some(manager) = given else { return Ok(None) };
        draft.set_aws_only(MEMBER, Some(manager));
        if manager.Enabled != Some(true) {
            return Ok(None);
        }
        let Some(name) = manager.SecretARN.as_deref().map(secret_of_aws) else {
            return Err(invalid_argument(
                "SecretARN is required when SecretsManagerConfiguration is enabled.",
            ));
        };
        if !is_secret_name(&name) {
            return Err(invalid_argument(format!(
                "SecretARN ends with {name}, which is no name of a Kubernetes Secret: give the ARN that ends with the name of one."
            )));
        }
        Ok(Some(name))
    }

    /// Describes the Secret, unless it is the delivery stream's own one with the secrets from requests.
    pub(crate) fn describe(
        described: &DescribedStream<'_>,
        secret: Option<&SecretRef>,
    ) -> Option<SecretsManagerConfiguration> {
        let stored: Option<SecretsManagerConfiguration> = described.aws_only(MEMBER);
        let own = DeliveryStream::secret_name(&described.stream.name);
        let Some(secret) = secret.filter(|secret| secret.name != own) else {
            return stored.filter(|stored| stored.Enabled == Some(false));
        };
        let has_name = |arn: &String| secret_of_aws(arn) == secret.name;
        let (region, account) = (&described.identity.region, &described.identity.account);
        let arn = stored.as_ref().and_then(|stored| stored.SecretARN.clone()).filter(has_name);
        Some(SecretsManagerConfiguration {
            SecretARN: Some(arn.unwrap_or_else(|| {
                format!("arn:aws:secretsmanager:{region}:{account}:secret:{}", secret.name)
            })),
            RoleARN: stored.and_then(|stored| stored.RoleARN),
            Enabled: Some(true),
        })
    }
}

/// Returns a reference to key `entry` of an existing Secret, or stores the secret of the request under `key` in the
/// delivery stream's own Secret. Returns `None` when the request has neither.
pub(crate) fn resolve_secret(
    secret: Option<&String>,
    entry: &str,
    given: Option<&String>,
    key: &str,
    draft: &mut Draft<'_>,
) -> Option<SecretRef> {
    match (secret, given) {
        (Some(name), _) => {
            draft.stream.secrets.remove(key);
            Some(SecretRef::new(name.clone(), entry))
        }
        (None, Some(given)) => Some(draft.set_secret(key, given)),
        (None, None) => None,
    }
}

/// Checks that a request sends no secret to an address that the secret's owner has not chosen. `given` has the keys of the
/// secrets in the request. The bindings check the addresses of their own secrets.
pub(crate) fn check_addresses(
    before: Option<&DeliveryStream>,
    after: &DeliveryStream,
    given: &[String],
    bindings: &Bindings,
) -> Result<(), ApiError> {
    let earlier = before.map(sent_secrets).unwrap_or_default();
    let own = DeliveryStream::secret_name(&after.name);
    for sent @ (secret, url) in &sent_secrets(after) {
        let SecretRef { name, key, .. } = secret;
        if *name == own && given.contains(key)
            || earlier.contains(sent)
            || bindings.has_secret(secret)
        {
            continue;
        }
        return Err(invalid_argument(match *name == own {
            true => format!(
                "The stored secret {key} was given for another address than {url}: give it again in this request."
            ),
            false => format!(
                "The secret {name} is not offered for {url}: ask the administrator of Leat to add it to bindings[].secrets, \
                 give the credentials in the request, or change the manifest of the delivery stream."
            ),
        }));
    }
    Ok(())
}

/// The secrets that the server of the destination gets, each with its URL.
fn sent_secrets(stream: &DeliveryStream) -> Vec<(SecretRef, String)> {
    let Ok(mut settings) = stream.settings() else { return Vec::new() };
    // A COPY contains the key of its bucket.
    let key = match &settings.destination {
        DestinationSettings::Redshift(redshift) => redshift.bucket.credentials.clone(),
        _ => None,
    };
    let Some(server) = settings.destination.server() else { return Vec::new() };
    let secrets = server.secrets.into_iter().map(|it| it.clone());
    let secrets = secrets.chain(key.map(|it| it.secret_access_key_ref));
    secrets.map(|it| (it, server.url.trim_end_matches('/').to_owned())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_arn_loses_its_suffix_unless_it_ends_with_a_valid_name() {
        let name = |end| secret_of_aws(&format!("arn:aws:secretsmanager:r:0:secret:{end}"));
        let ends = ["collector-Qx7LmB", "/Prod/hec_token-abc123", "splunk-tokens", "ApiKey"];
        assert_eq!(ends.map(name), ["collector", "prod-hec-token", "splunk-tokens", "apikey"]);
    }

    #[test]
    fn secret_names_are_dns_subdomains() {
        for good in ["a", "splunk", "my-secret.v2", "0"] {
            assert!(is_secret_name(good), "{good}");
        }
        for bad in ["", "Splunk", "a/b", "-a", "a-", "a..b", "splunk-AbCdEf", &"a".repeat(254)] {
            assert!(!is_secret_name(bad), "{bad}");
        }
    }
}
