//! The headers by which Leat recognizes a retry. AWS's SDKs send the same ones.

use model::guid::guid;

/// One call, which may take several attempts with the same body.
pub struct Invocation {
    id: String,
    attempts: u32,
    attempt: String,
}

impl Invocation {
    #[must_use]
    pub fn random() -> Invocation {
        Invocation { id: guid(rand::random()), attempts: 0, attempt: String::new() }
    }

    /// Returns the headers of the next attempt.
    pub fn next_attempt(&mut self) -> [(&str, &str); 2] {
        self.attempts += 1;
        self.attempt = format!("attempt={}", self.attempts);
        [("amz-sdk-invocation-id", &self.id), ("amz-sdk-request", &self.attempt)]
    }
}
