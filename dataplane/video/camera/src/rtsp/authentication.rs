//! Answers the challenges of a camera: Digest (RFC 7616) and Basic (RFC 7617).
//!
//! The crate `http-auth` refuses the malformed challenges that cameras send, and cannot name the algorithm as the challenge did.

use md5::Md5;
use sha2::{Digest, Sha256, Sha512_256};

use super::challenge::{Algorithm, Challenge, Hash, Scheme, next_nonce};
use super::message::Response;
use crate::settings::Credentials;

pub(super) const UNAUTHORIZED: u16 = 401;

pub(super) struct Authenticator {
    credentials: Credentials,
    challenge: Option<Challenge>,
    /// The number of answers to the nonce of `challenge`.
    uses: u32,
    /// True once the camera has accepted the password.
    is_accepted: bool,
    /// Some cameras offer an algorithm that they cannot verify, beside one that they can.
    refused: Vec<Scheme>,
}

impl Authenticator {
    pub(super) fn new(credentials: Credentials) -> Authenticator {
        let refused = Vec::new();
        Authenticator { credentials, challenge: None, uses: 0, is_accepted: false, refused }
    }

    /// False until the camera has sent a challenge that can be answered.
    pub(super) fn has_challenge(&self) -> bool {
        self.challenge.is_some()
    }

    /// Returns true if the request should be sent again. A password is tried once with each algorithm, because cameras lock an
    /// account after a few wrong ones.
    pub(super) fn read_response(&mut self, response: &Response, is_repeated: bool) -> bool {
        if response.status != UNAUTHORIZED {
            self.is_accepted |= self.has_challenge();
            let nonce = response.headers.all_bytes("Authentication-Info").find_map(next_nonce);
            if let Some((challenge, nonce)) = self.challenge.as_mut().zip(nonce) {
                self.uses = if challenge.nonce == nonce { self.uses } else { 0 };
                challenge.nonce = nonce;
            }
            return false;
        }
        let headers = response.headers.all_bytes("WWW-Authenticate");
        let mut offers: Vec<Challenge> = headers.flat_map(Challenge::parse_all).collect();
        // Basic reveals the password.
        if offers.iter().any(|offer| offer.scheme != Scheme::Basic) {
            offers.retain(|offer| offer.scheme != Scheme::Basic);
        }
        let is_stale = offers.iter().any(|offer| offer.is_stale);
        if !is_stale && !self.is_accepted {
            self.refused.extend(self.challenge.as_ref().map(|challenge| challenge.scheme));
        }
        let Some(offer) = offers.into_iter().find(|it| !self.refused.contains(&it.scheme)) else {
            return false;
        };
        // A camera refuses a count that it has seen with the same nonce.
        if self.challenge.as_ref().is_none_or(|old| old.nonce != offer.nonce) {
            self.uses = 0;
        }
        self.challenge = Some(offer);
        // Not all cameras flag an expired nonce as stale.
        is_stale || !self.is_accepted || !is_repeated
    }

    /// The value of the header `Authorization`. `client_nonce` is a random text.
    pub(super) fn answer(
        &mut self,
        method: &str,
        url: &str,
        client_nonce: &str,
    ) -> Option<Vec<u8>> {
        let challenge = self.challenge.as_ref()?;
        let Credentials { username, password } = &self.credentials;
        let Scheme::Digest(Algorithm { hash, is_per_session }) = challenge.scheme else {
            let pair = base64_simd::STANDARD.encode_to_string(format!("{username}:{password}"));
            return Some(format!("Basic {pair}").into_bytes());
        };
        self.uses = self.uses.wrapping_add(1);
        let count = format!("{:08x}", self.uses);
        let digest = |parts: &[&[u8]]| hex_digest(hash, &parts.join(&b':'));
        let [username, password, method, url, client_nonce, count] =
            [username, password, method, url, client_nonce, &count].map(str::as_bytes);
        let Challenge { realm, nonce, .. } = challenge;

        let mut secret = digest(&[username, realm, password]);
        if is_per_session {
            secret = digest(&[&secret, nonce, client_nonce]);
        }
        let request = match challenge.protection {
            Some("auth-int") => digest(&[method, url, &digest(&[])]),
            _ => digest(&[method, url]),
        };
        let response = match challenge.protection {
            Some(it) => digest(&[&secret, nonce, count, client_nonce, it.as_bytes(), &request]),
            None => digest(&[&secret, nonce, &request]),
        };

        let hashed_name = challenge.has_user_hash.then(|| digest(&[username, realm]));
        let has_client_nonce = is_per_session || challenge.protection.is_some();
        let parameters = [
            ("username", Some(quote(hashed_name.as_deref().unwrap_or(username)))),
            ("realm", Some(quote(realm))),
            ("nonce", Some(quote(nonce))),
            ("uri", Some(quote(url))),
            ("response", Some(quote(&response))),
            // Some cameras require the name, and others refuse it. Each can read its own spelling.
            ("algorithm", challenge.written_algorithm.clone()),
            ("opaque", challenge.opaque.as_deref().map(quote)),
            ("qop", challenge.protection.map(Vec::from)),
            ("nc", challenge.protection.map(|_| count.to_vec())),
            ("cnonce", has_client_nonce.then(|| quote(client_nonce))),
            ("userhash", challenge.has_user_hash.then(|| b"true".to_vec())),
        ];
        let pairs = parameters.into_iter();
        let pairs = pairs.filter_map(|(name, it)| Some([name.as_bytes(), b"=", &it?].concat()));
        Some([b"Digest ".to_vec(), pairs.collect::<Vec<_>>().join(&b", "[..])].concat())
    }
}

fn hex_digest(hash: Hash, bytes: &[u8]) -> Vec<u8> {
    let digest = match hash {
        Hash::Md5 => Md5::digest(bytes).to_vec(),
        Hash::Sha256 => Sha256::digest(bytes).to_vec(),
        Hash::Sha512_256 => Sha512_256::digest(bytes).to_vec(),
    };
    digest.iter().flat_map(|byte| format!("{byte:02x}").into_bytes()).collect()
}

fn quote(text: &[u8]) -> Vec<u8> {
    let mut quoted = vec![b'"'];
    // A control character in a user name could begin a header.
    for byte in text.iter().filter(|byte| !byte.is_ascii_control()) {
        quoted.extend(matches!(byte, b'"' | b'\\').then_some(b'\\'));
        quoted.push(*byte);
    }
    quoted.push(b'"');
    quoted
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rtsp::message::{self, Message};

    fn authenticator() -> Authenticator {
        let (username, password) = ("Mufasa".to_owned(), "Circle of Life".to_owned());
        Authenticator::new(Credentials { username, password })
    }

    fn response(status: u16, header: &[u8]) -> Response {
        let text = [format!("RTSP/1.0 {status}\r\n").as_bytes(), header, b"\r\n\r\n"].concat();
        let Ok(Some(Message::Response(response))) = message::take(&mut &text[..]) else {
            panic!("no response");
        };
        response
    }

    fn refusal(challenges: &str) -> Response {
        response(UNAUTHORIZED, format!("WWW-Authenticate: {challenges}").as_bytes())
    }

    /// With the request of the example in RFC 7616, 3.9.1.
    fn next_answer(authenticator: &mut Authenticator) -> String {
        let client_nonce = "f2/wE4q74E6zIJEtWaHKaf5wv/H5QzzpXusqGemxURZJ";
        let answer = authenticator.answer("GET", "/dir/index.html", client_nonce);
        answer.unwrap().escape_ascii().to_string().replace("\\\"", "'")
    }

    fn answer(challenges: &str) -> String {
        let mut authenticator = authenticator();
        assert!(authenticator.read_response(&refusal(challenges), false));
        next_answer(&mut authenticator)
    }

    #[test]
    fn the_examples_of_the_rfc_are_answered() {
        let challenge = "Digest realm=\"http-auth@example.org\", qop=\"auth, auth-int\", \
            nonce=\"7ypf/xlj9XXwfDPEoM4URrv/xwf94BcCAzFZH4GiTo0v\", algorithm=";
        let sha = "753927fa0e85d155564e2e272a28d1802ca10daf4496794697cf8db5856cb6c1";
        for (algorithm, want) in [("MD5", "8ca523f5e9506fed4657c9700eebdbec"), ("SHA-256", sha)] {
            let answer = answer(&format!("{challenge}{algorithm}"));
            let want = format!("response='{want}', algorithm={algorithm}, qop=auth, nc=00000001");
            assert!(answer.contains(&want), "{answer}");
        }
        assert_eq!(answer("basic"), "Basic TXVmYXNhOkNpcmNsZSBvZiBMaWZl");
    }

    #[test]
    fn the_algorithm_is_named_as_in_the_challenge_and_only_then() {
        for protection in ["", ", qop=auth"] {
            let answer = |more| answer(&format!("Digest realm=a, nonce=b{protection}{more}"));
            assert!(!answer("").contains("algorithm"));
            assert!(answer(", algorithm=\"md5\"").contains("algorithm='md5'"));
            assert!(answer(", algorithm=SHA256").contains("algorithm=SHA256"));
        }
    }

    #[test]
    fn a_realm_need_not_be_utf_8() {
        let mut authenticator = authenticator();
        let refusal = response(UNAUTHORIZED, b"WWW-Authenticate: Digest realm=\"T\xFCr\", nonce=1");
        assert!(authenticator.read_response(&refusal, false));
        assert!(next_answer(&mut authenticator).contains(r"realm='T\xfcr'"));
    }

    #[test]
    fn a_password_is_tried_once_with_each_algorithm_and_not_with_basic() {
        let refusal = refusal("Basic realm=a, Digest nonce=1, algorithm=SHA-256, Digest nonce=2");
        let mut authenticator = authenticator();
        assert!(authenticator.read_response(&refusal, false));
        assert!(next_answer(&mut authenticator).contains("SHA-256"));
        assert!(authenticator.read_response(&refusal, true));
        assert!(next_answer(&mut authenticator).contains("nonce='2'"));
        assert!(!authenticator.read_response(&refusal, true));
    }

    #[test]
    fn a_new_nonce_is_taken_from_a_refusal_or_from_a_success() {
        let mut authenticator = authenticator();
        let mut read = |response: Response, is_repeated| {
            let is_sent_again = authenticator.read_response(&response, is_repeated);
            let answer = next_answer(&mut authenticator);
            let value = |name| answer.split(", ").find_map(|it| it.strip_prefix(name)).unwrap();
            format!("{is_sent_again} {} {}", value("nonce="), value("nc=0000000"))
        };
        assert_eq!(read(refusal("Digest realm=a, nonce=1, qop=auth"), false), "true '1' 1");
        assert_eq!(read(refusal("Digest nonce=2, qop=auth, stale=TRUE"), true), "true '2' 1");
        assert_eq!(read(response(200, b"CSeq: 3"), true), "false '2' 2");
        assert_eq!(read(response(200, b"Authentication-Info: nextnonce=3"), false), "false '3' 1");
        assert_eq!(read(refusal("Digest nonce=3, qop=auth"), false), "true '3' 2");
        assert_eq!(read(refusal("Digest nonce=4, qop=auth"), true), "false '4' 1");
    }
}
