//! The requests and results of STS. Leat has no roles: a temporary key has the permissions of whoever asked for it.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use auth::{Caller, TemporaryKey};
use aws_protocol::{ApiError, Encoding, ErrorCode, query};
use aws_service::{Declaration, not_served};
use base64_simd::URL_SAFE_NO_PAD;
use model::UnixMillis;
use serde_json::{Value, json};

pub static DECLARATION: Declaration = Declaration {
    encodings: &[Encoding::Query],
    takes_unsigned_forms: true,
    xml_namespace: "https://sts.amazonaws.com/doc/2011-06-15/",
    ..Declaration::json("sts", "")
};

const OPERATIONS: [&str; 3] = ["AssumeRole", "AssumeRoleWithWebIdentity", "GetCallerIdentity"];
const DURATION_SECONDS: RangeInclusive<u64> = 900..=43_200;
const DEFAULT_DURATION: Duration = Duration::from_secs(3_600);
/// The `ProviderId` with which people sign in.
const CLUSTER_PROVIDER: &str = "kubernetes";

pub enum StsRequest {
    GetCallerIdentity,
    AssumeRole(RoleRequest),
    AssumeRoleWithWebIdentity(RoleRequest, WebIdentity),
}

pub struct RoleRequest {
    /// The account in `RoleArn`: an id, or the name of a namespace.
    pub account: String,
    duration: Duration,
}

/// A token of Kubernetes that has not been verified.
pub struct WebIdentity {
    pub token: String,
    /// True if the caller presents a token for the Kubernetes API, and chooses the namespace.
    pub is_sign_in: bool,
}

impl StsRequest {
    /// # Errors
    /// The operation is unknown, or a parameter is missing, invalid or not supported.
    pub fn parse(operation: &str, body: &[u8]) -> Result<StsRequest, ApiError> {
        let mut form = StsForm(query::decode(body)?);
        let request = match operation {
            "GetCallerIdentity" => return Ok(StsRequest::GetCallerIdentity),
            "AssumeRole" => StsRequest::AssumeRole(form.role()?),
            "AssumeRoleWithWebIdentity" => {
                StsRequest::AssumeRoleWithWebIdentity(form.role()?, form.web_identity()?)
            }
            _ => return Err(not_served("STS", operation, &OPERATIONS)),
        };
        // On AWS too, `ExternalId` has no effect unless the role demands one.
        match form
            .0
            .keys()
            .find(|name| !matches!(name.as_str(), "Action" | "Version" | "ExternalId"))
        {
            None => Ok(request),
            Some(name) => Err(invalid(format!(
                "{name:.100} is not supported: a temporary key has exactly the permissions of its user. Remove the parameter."
            ))),
        }
    }
}

/// The parameters that have not been read yet.
struct StsForm(BTreeMap<String, Value>);

impl StsForm {
    fn take(&mut self, name: &str) -> Option<String> {
        let text = self.0.get(name)?.as_str()?.trim().to_owned();
        self.0.remove(name);
        Some(text)
    }

    fn require(&mut self, name: &str, lengths: RangeInclusive<usize>) -> Result<String, ApiError> {
        self.take(name).filter(|text| lengths.contains(&text.len())).ok_or_else(|| {
            invalid(format!(
                "{name} must have {} to {} characters.",
                lengths.start(),
                lengths.end()
            ))
        })
    }

    fn role(&mut self) -> Result<RoleRequest, ApiError> {
        let arn = self.require("RoleArn", 20..=2_048)?;
        let ["arn", _, "iam", "", account, _] = arn.splitn(6, ':').collect::<Vec<_>>()[..] else {
            return Err(invalid("RoleArn must have the form arn:aws:iam::ACCOUNT:role/NAME."));
        };
        self.require("RoleSessionName", 2..=64)?;
        let duration = match self.take("DurationSeconds").map(|text| text.parse()) {
            None => DEFAULT_DURATION,
            Some(Ok(seconds)) if DURATION_SECONDS.contains(&seconds) => {
                Duration::from_secs(seconds)
            }
            Some(_) => {
                let (min, max) = DURATION_SECONDS.into_inner();
                return Err(invalid(format!("DurationSeconds must be {min} to {max}.")));
            }
        };
        Ok(RoleRequest { account: account.to_owned(), duration })
    }

    fn web_identity(&mut self) -> Result<WebIdentity, ApiError> {
        let provider = self.take("ProviderId");
        if provider.as_ref().is_some_and(|provider| provider != CLUSTER_PROVIDER) {
            return Err(invalid(format!("ProviderId must be {CLUSTER_PROVIDER}, or absent.")));
        }
        Ok(WebIdentity {
            token: self.require("WebIdentityToken", 4..=20_000)?,
            is_sign_in: provider.is_some(),
        })
    }
}

fn invalid(message: impl Into<String>) -> ApiError {
    ApiError::new(ErrorCode::ValidationError, message)
}

impl RoleRequest {
    /// The end of the new key, which never outlasts the token or key that it is made from.
    #[must_use]
    pub fn expires(&self, now: UnixMillis, source_expires: Option<UnixMillis>) -> UnixMillis {
        let requested = now.saturating_add(self.duration);
        source_expires.map_or(requested, |source| source.min(requested))
    }
}

impl WebIdentity {
    /// The end that a JSON Web Token states. Any other token counts for the default duration.
    ///
    /// # Errors
    /// The token has expired, or is malformed. Kubernetes accepts a token for another minute, and tolerates changes of its
    /// Base64 that would hide its end here.
    pub fn expires(&self, now: UnixMillis) -> Result<UnixMillis, ApiError> {
        let decode =
            |part| serde_json::from_slice::<Value>(&URL_SAFE_NO_PAD.decode_to_vec(part).ok()?).ok();
        let claims = self.token.split('.').nth(1).and_then(decode);
        // This is the Base64 of a JSON object.
        let is_jwt = self.token.starts_with("ey") && self.token.split('.').count() == 3;
        if is_jwt && claims.is_none() || self.token.contains(['\r', '\n', '{']) {
            let message = "The token is malformed. Copy it whole, and without line breaks.";
            return Err(ApiError::new(ErrorCode::InvalidIdentityToken, message));
        }
        let stated = || {
            let end = claims.as_ref()?.get("exp")?;
            let seconds = end.as_f64().or_else(|| end.as_str()?.parse().ok())?;
            Some(UnixMillis(0).saturating_add(Duration::try_from_secs_f64(seconds).ok()?))
        };
        match stated() {
            Some(expires) if expires <= now => {
                let message = format!("The token expired at {}. Get a new one.", iso_time(expires));
                Err(ApiError::new(ErrorCode::ExpiredTokenException, message))
            }
            expires => Ok(expires.unwrap_or(now.saturating_add(DEFAULT_DURATION))),
        }
    }
}

fn iso_time(time: UnixMillis) -> String {
    jiff::Timestamp::from_second(time.as_seconds().cast_signed()).unwrap_or_default().to_string()
}

/// The result of GetCallerIdentity. The KPL and Terraform build ARNs from it.
#[must_use]
pub fn identity_result(caller: &Caller) -> Value {
    json!({"UserId": caller.user, "Account": caller.account, "Arn": caller.arn()})
}

/// The result of both operations that make a key. It has the ARN by which policies know the key.
#[must_use]
pub fn key_result(key: &TemporaryKey, owner: &Caller) -> Value {
    json!({
        "Credentials": {
            "AccessKeyId": key.id,
            "SecretAccessKey": key.secret,
            "SessionToken": key.session_token,
            "Expiration": iso_time(key.expires),
        },
        "AssumedRoleUser": {"Arn": owner.arn(), "AssumedRoleId": owner.user},
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_name_the_parameter() {
        let role = "RoleArn=arn:aws:iam::shop:role/any&RoleSessionName=test";
        for (form, want) in [
            (String::new(), "RoleArn must have 20 to"),
            ("RoleArn=the-name-of-a-role-alone".to_owned(), "RoleArn must have the form"),
            (format!("{role}&WebIdentityToken=++++%0A"), "WebIdentityToken must have 4 to"),
            (format!("{role}&DurationSeconds=43201"), "DurationSeconds must be 900 to 43200"),
            (format!("{role}&ProviderId=example.com"), "ProviderId must be kubernetes"),
            (format!("{role}&WebIdentityToken=token&Policy=x"), "Policy is not supported"),
            (
                format!("{role}&WebIdentityToken=token&PolicyArns.member.1.arn=x"),
                "PolicyArns is not",
            ),
        ] {
            let error =
                StsRequest::parse("AssumeRoleWithWebIdentity", form.as_bytes()).err().unwrap();
            assert!(error.message.starts_with(want), "{form}: {error}");
        }
    }

    #[test]
    fn other_spellings_of_a_token_cannot_hide_its_end() {
        let code = |token: &str| {
            WebIdentity { token: token.to_owned(), is_sign_in: false }
                .expires(UnixMillis(99_000))
                .unwrap_err()
                .code
        };
        assert_eq!(code("eyJ9.eyJleHAiOjEwfQ.c"), ErrorCode::ExpiredTokenException);
        for token in
            ["eyJ9.eyJleHAiOjEwfR.c", "eyJ9.eyJleHAiOjEwfQ==.c", "e\nyJ9.eyJl\neHAiOjEwfQ.c"]
        {
            assert_eq!(code(token), ErrorCode::InvalidIdentityToken, "{token}");
        }
    }

    #[test]
    fn a_key_ends_with_its_token_at_the_latest() {
        let now = UnixMillis(1_000_000);
        let role = RoleRequest { account: String::new(), duration: Duration::from_secs(7_200) };
        for (claims, want) in [
            (r#"{"exp": 1000}"#, None),
            (r#"{"exp": 1001}"#, Some(1_001)),
            (r#"{"exp": "1002"}"#, Some(1_002)),
            (r#"{"exp": 1.5e3}"#, Some(1_500)),
            (r#"{"exp": 99999}"#, Some(8_200)),
            ("no claims", Some(4_600)),
        ] {
            let token = format!("a.{}.c", URL_SAFE_NO_PAD.encode_to_string(claims));
            let of_token = WebIdentity { token, is_sign_in: false }.expires(now).ok();
            assert_eq!(
                of_token.map(|end| role.expires(now, Some(end)).as_seconds()),
                want,
                "{claims}"
            );
        }
    }
}
