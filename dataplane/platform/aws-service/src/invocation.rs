//! Recognizes the retries of AWS's SDKs, which send the same id with all attempts of a call.

use auth::Caller;
use aws_protocol::RequestBody;
use http::HeaderMap;
use model::{Attempt, RequestKey};
use planted::{Bug, is_planted};

const ID: &str = "amz-sdk-invocation-id";
/// Such as `attempt=2; max=3`.
const ATTEMPT: &str = "amz-sdk-request";
/// The SDKs send a UUID. A shorter id is probably not unique.
const ID_BYTES_MIN: usize = 32;

/// One call of an SDK.
#[derive(Clone, Copy, Debug)]
pub struct Invocation<'a> {
    pub id: &'a [u8],
    pub is_retry: bool,
}

impl<'a> Invocation<'a> {
    #[must_use]
    pub fn of(headers: &'a HeaderMap) -> Option<Invocation<'a>> {
        let id = Some(headers.get(ID)?.as_bytes()).filter(|id| ID_BYTES_MIN <= id.len())?;
        let fields = headers.get(ATTEMPT).and_then(|value| value.to_str().ok()).unwrap_or_default();
        let number = fields.split(';').find_map(|field| field.trim().strip_prefix("attempt="));
        Some(Invocation { id, is_retry: number.is_some_and(|number| number != "1") })
    }

    /// With another caller or body, the same id is another request. The caller's temporary keys may change.
    #[must_use]
    pub fn attempt(&self, caller: &Caller, body: &RequestBody) -> Attempt {
        let chunks = if is_planted(Bug::KeyWithoutBody) { &[] } else { body.chunks() };
        // The hash need not resist an attacker, who could only lose records of their own.
        let body = body_hash::fingerprint(chunks).to_le_bytes();
        let fields = [self.id, caller.account.as_bytes(), caller.user.as_bytes(), &body];
        Attempt { key: RequestKey::of(&fields), is_retry: self.is_retry }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const UUID: &str = "4349aa6e-7762-43a4-9a5e-bf8cae79e32b";

    #[test]
    fn the_headers_of_the_sdks_are_understood() {
        for (id, attempt, want) in [
            (Some(UUID), None, Some(false)),
            (Some(UUID), Some("attempt=1; max=3"), Some(false)),
            (Some(UUID), Some("ttl=20270105T090000Z; attempt=10; max=11"), Some(true)),
            (Some(UUID), Some("attempt=2;max=4"), Some(true)),
            (Some("1"), Some("attempt=2"), None),
            (None, Some("attempt=2"), None),
        ] {
            let mut headers = HeaderMap::new();
            for (name, value) in [(ID, id), (ATTEMPT, attempt)] {
                value.map(|value| headers.insert(name, value.parse().unwrap()));
            }
            assert_eq!(Invocation::of(&headers).map(|it| it.is_retry), want, "{id:?}, {attempt:?}");
        }
    }

    #[test]
    fn a_key_depends_on_id_caller_and_body_but_not_on_their_transport() {
        let key = |id: &str, account: &str, user: &str, address: u8, chunks: &[&'static str]| {
            let (account, user, source_ip) =
                (account.into(), user.into(), [127, 0, 0, address].into());
            let caller = Caller { account, user, cluster_user: None, source_ip, is_secure: false };
            let body = RequestBody::new(chunks.iter().map(|chunk| (*chunk).into()).collect());
            Invocation { id: id.as_bytes(), is_retry: 1 < address }.attempt(&caller, &body).key
        };
        let first = key("id", "1", "ann", 1, &["body"]);
        assert_eq!(key("id", "1", "ann", 2, &["bo", "dy"]), first);
        for other in [
            key("other", "1", "ann", 1, &["body"]),
            key("id", "2", "ann", 1, &["body"]),
            key("id", "1", "bob", 1, &["body"]),
            key("id", "1", "ann", 1, &["body "]),
        ] {
            assert_ne!(other, first);
        }
    }
}
