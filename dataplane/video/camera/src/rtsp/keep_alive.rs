//! The requests that keep a session from expiring.

use std::time::Duration;

use tokio::time::Instant;

use super::authentication::UNAUTHORIZED;
use super::client::Client;
use super::message::Response;
use crate::description::parameter;

/// The default timeout of a session. Longer ones are not used, because routers forget idle connections.
const TIMEOUT_MAX: Duration = Duration::from_secs(60);

pub(super) struct KeepAlive {
    /// Nearly all cameras know OPTIONS, but for some only GET_PARAMETER counts.
    method: &'static str,
    url: String,
    timeout: Duration,
    pub(super) next: Instant,
    is_repeated: bool,
}

impl KeepAlive {
    pub(super) fn new() -> KeepAlive {
        KeepAlive {
            method: "OPTIONS",
            url: String::new(),
            timeout: TIMEOUT_MAX,
            next: Instant::now(),
            is_repeated: false,
        }
    }

    /// `response` is that to OPTIONS.
    pub(super) fn choose_method(&mut self, response: &Response) {
        let is_known = |method: &&str| response.headers.all("Public").any(|it| it.contains(method));
        let better = ["GET_PARAMETER", "SET_PARAMETER"].into_iter().find(is_known);
        self.method = better.unwrap_or(self.method);
    }

    /// Reads the value of a header `Session`.
    pub(super) fn read_timeout(&mut self, session: &str) {
        let seconds = parameter(session, "timeout").and_then(|it| it.parse().ok());
        if let Some(seconds @ 1..) = seconds {
            self.timeout = self.timeout.min(Duration::from_secs(seconds));
        }
    }

    pub(super) fn start(&mut self, url: String) {
        (self.url, self.next) = (url, Instant::now() + self.timeout / 2);
    }

    pub(super) fn send(&mut self, client: &mut Client) {
        (self.is_repeated, self.next) = (false, Instant::now() + self.timeout / 2);
        client.send(self.method, &self.url, "");
    }

    /// A refusal is no error as long as pictures come.
    pub(super) fn read_response(&mut self, response: &Response, client: &mut Client) {
        if response.status < 200 {
            return;
        }
        if client.needs_new_answer(response, self.is_repeated) && !self.is_repeated {
            self.is_repeated = true;
            client.send(self.method, &self.url, "");
        } else if !matches!(response.status, 200..=399 | UNAUTHORIZED) && self.method != "OPTIONS" {
            self.method = "OPTIONS";
            self.send(client);
        }
    }
}
