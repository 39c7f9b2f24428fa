//! Requests without TLS to a server that has it.

use std::net::IpAddr;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use aws_protocol::{ApiError, Encoding, ErrorCode};
use http::{Response, StatusCode};

use super::response::{ReplyBody, error};

const WARNING_PAUSE: Duration = Duration::from_secs(60);

/// The clients that may leave out TLS.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PlainText {
    Refused,
    /// Those of a forwarded port. Kubernetes encrypts their bytes up to the node, and connects from within the pod.
    #[cfg_attr(not(feature = "kubernetes"), allow(dead_code))]
    Forwarded,
    Allowed,
}

impl PlainText {
    /// Also logs clients on the network, so that an administrator can find those that have yet to change.
    pub(super) fn admits(self, client: IpAddr, is_local: bool) -> bool {
        if is_local && self != PlainText::Refused {
            return true;
        }
        let is_admitted = self == PlainText::Allowed;
        static WARNED: Mutex<Option<Instant>> = Mutex::new(None);
        let mut warned = WARNED.lock().unwrap_or_else(PoisonError::into_inner);
        if warned.is_none_or(|time| WARNING_PAUSE <= time.elapsed()) {
            *warned = Some(Instant::now());
            tracing::warn!(%client, is_admitted, "a client sends requests without TLS");
        }
        is_admitted
    }
}

pub(super) fn refusal() -> Response<ReplyBody> {
    let message = "This endpoint needs TLS: change its URL to https://. On Kubernetes, the ConfigMap \
                   leat-root-ca.crt of your namespace has its certificate authority.";
    let refusal = ApiError::new(ErrorCode::AccessDeniedException, message);
    error(&refusal, StatusCode::FORBIDDEN, Encoding::Json)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_forwarded_port_needs_no_tls_by_default() {
        for (rule, admitted) in [
            (PlainText::Refused, [false, false]),
            (PlainText::Forwarded, [true, false]),
            (PlainText::Allowed, [true, true]),
        ] {
            let admits = |is_local| rule.admits([10, 0, 0, 1].into(), is_local);
            assert_eq!([true, false].map(admits), admitted, "{rule:?}");
        }
    }
}
