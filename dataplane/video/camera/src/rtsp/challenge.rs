//! Reads the challenges in the header `WWW-Authenticate`, also without the commas and quotes that RFC 9110 requires.
//!
//! Values stay bytes, because they go into the digest, and a realm can have any encoding.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Scheme {
    Basic,
    Digest(Algorithm),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Algorithm {
    pub(super) hash: Hash,
    /// True for a name that ends with `-sess`.
    pub(super) is_per_session: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Hash {
    Md5,
    Sha256,
    Sha512_256,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Challenge {
    pub(super) scheme: Scheme,
    pub(super) realm: Vec<u8>,
    pub(super) nonce: Vec<u8>,
    pub(super) opaque: Option<Vec<u8>>,
    /// With its quotes, if it had any.
    pub(super) written_algorithm: Option<Vec<u8>>,
    /// The chosen value of `qop`.
    pub(super) protection: Option<&'static str>,
    pub(super) is_stale: bool,
    pub(super) has_user_hash: bool,
}

/// A parameter, or without a value the name of a scheme.
struct Item<'a> {
    name: &'a [u8],
    value: Option<Vec<u8>>,
    written_value: &'a [u8],
}

impl Item<'_> {
    fn is_named(&self, name: &str) -> bool {
        self.name.eq_ignore_ascii_case(name.as_bytes())
    }
}

impl Challenge {
    /// The challenges of one header that can be answered.
    pub(super) fn parse_all(header: &[u8]) -> Vec<Challenge> {
        let items: Vec<Item<'_>> = items(header).collect();
        // Another word is more often a part of a value without quotes than the name of a scheme.
        let is_scheme = |it: &Item<'_>| it.is_named("Digest") || it.is_named("Basic");
        let challenges = items.chunk_by(|_, next| !is_scheme(next));
        challenges.filter(|items| is_scheme(&items[0])).filter_map(Challenge::parse).collect()
    }

    fn parse(items: &[Item<'_>]) -> Option<Challenge> {
        let item = |name| items.iter().find(|item| item.is_named(name));
        let value = |name| item(name).and_then(|item| item.value.clone());
        let is_true = |name| value(name).is_some_and(|it| it.eq_ignore_ascii_case(b"true"));
        let algorithm = value("algorithm").filter(|name| !name.is_empty());
        let (scheme, nonce) = if items[0].is_named("Basic") {
            (Scheme::Basic, Vec::new())
        } else {
            let name = algorithm.as_deref().unwrap_or(b"MD5");
            (Scheme::Digest(Algorithm::parse(name)?), value("nonce")?)
        };
        let offered = value("qop").unwrap_or_default();
        let is_offered = |protection: &&str| {
            offered.split(is_separator).any(|it| it.eq_ignore_ascii_case(protection.as_bytes()))
        };
        Some(Challenge {
            scheme,
            realm: value("realm").unwrap_or_default(),
            nonce,
            opaque: value("opaque"),
            written_algorithm: algorithm.and(item("algorithm")).map(|it| it.written_value.to_vec()),
            protection: ["auth", "auth-int"].into_iter().find(is_offered),
            is_stale: is_true("stale"),
            has_user_hash: is_true("userhash"),
        })
    }
}

impl Algorithm {
    fn parse(name: &[u8]) -> Option<Algorithm> {
        let mut name = name.to_ascii_lowercase();
        name.retain(u8::is_ascii_alphanumeric);
        let per_session = name.strip_suffix(b"sess");
        let hash = match per_session.unwrap_or(&name) {
            b"md5" => Hash::Md5,
            b"sha256" => Hash::Sha256,
            b"sha512256" => Hash::Sha512_256,
            _ => return None,
        };
        Some(Algorithm { hash, is_per_session: per_session.is_some() })
    }
}

/// The nonce for the next request, from the header `Authentication-Info`.
pub(super) fn next_nonce(header: &[u8]) -> Option<Vec<u8>> {
    items(header).find(|item| item.is_named("nextnonce"))?.value
}

fn is_separator(byte: &u8) -> bool {
    b" ,;".contains(byte)
}

fn items(mut rest: &[u8]) -> impl Iterator<Item = Item<'_>> {
    std::iter::from_fn(move || {
        rest = &rest[rest.iter().position(|byte| !is_separator(byte))?..];
        let name = take_until(&mut rest, |byte| is_separator(byte) || *byte == b'=');
        let Some(after) = rest.trim_ascii_start().strip_prefix(b"=") else {
            return Some(Item { name, value: None, written_value: &[] });
        };
        let start = after.trim_ascii_start();
        rest = start;
        let value = take_value(&mut rest);
        Some(Item { name, value: Some(value), written_value: &start[..start.len() - rest.len()] })
    })
}

fn take_value(rest: &mut &[u8]) -> Vec<u8> {
    let Some(quoted) = rest.strip_prefix(b"\"") else {
        return take_until(rest, is_separator).to_vec();
    };
    let (mut value, mut bytes) = (Vec::new(), quoted.iter());
    while let Some(byte) = bytes.next().filter(|byte| **byte != b'"') {
        value.extend(if *byte == b'\\' { bytes.next() } else { Some(byte) });
    }
    *rest = bytes.as_slice();
    value
}

fn take_until<'a>(rest: &mut &'a [u8], is_end: impl Fn(&u8) -> bool) -> &'a [u8] {
    let (taken, after) = rest.split_at(rest.iter().position(is_end).unwrap_or(rest.len()));
    *rest = after;
    taken
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn malformed_challenges_are_read_like_correct_ones() {
        let want = Challenge::parse_all(br#"Digest realm="a", nonce="bm8=", qop="auth""#);
        assert_eq!((&*want[0].nonce, want[0].protection), (&b"bm8="[..], Some("auth")));
        for header in [
            r#"digest REALM = "a" nonce="bm8=" qop="auth-int auth""#,
            r#"Digest qop=auth,auth-int, realm=a,, nonce=bm8=,"#,
            r#"Digest realm="\a"; nonce="bm8="; qop="AUTH"; stale="FALSE"; algorithm="";"#,
            r#"Negotiate, Digest nonce=1, algorithm=SHA-1, Digest realm="a",qop="auth",nonce="bm8="#,
        ] {
            assert_eq!(Challenge::parse_all(header.as_bytes()), want, "{header}");
        }
    }

    #[test]
    fn a_quoted_value_can_have_separators_and_the_name_of_a_scheme() {
        let challenges =
            Challenge::parse_all(br#"Digest realm="a, Basic \"b\"", nonce="", qop="""#);
        let [Challenge { realm, protection: None, .. }] = &challenges[..] else {
            panic!("{challenges:?}");
        };
        assert_eq!(realm, br#"a, Basic "b""#);
    }
}
