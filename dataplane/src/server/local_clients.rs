//! Keeps the pages of other sites away from a server that accepts any access key.
//!
//! The loopback address does not protect such a server, because a browser on the same machine sends the requests of every
//! page. Browsers name the page in `Origin`. A page whose own name resolves to the loopback address (DNS rebinding)
//! can omit `Origin` in GET requests, but its name is then in `Host`.

use std::net::IpAddr;

use aws_protocol::{ApiError, ErrorCode};
use http::uri::Authority;
use http::{HeaderMap, Uri, header};

use super::video::VideoEndpoint;

/// The clients that a server without access keys answers.
pub(crate) struct LocalClients {
    /// More host names, as [`host_name`] returns them.
    pub(crate) allowed: Vec<String>,
}

impl LocalClients {
    /// Refuses a request that a page of another site can have sent.
    pub(super) fn check(&self, uri: &Uri, headers: &HeaderMap) -> Result<(), ApiError> {
        let texts = |name| headers.get_all(name).iter().map(|it| it.to_str().unwrap_or_default());
        let mut hosts = texts(header::HOST).chain(uri.authority().map(Authority::as_str));
        hosts.try_for_each(|host| self.check_header("Host", host, is_private))?;
        // A page from a file may play video. Any site can send its origin too, but has no session token.
        let is_player = |origin: &&str| *origin == "null" && VideoEndpoint::is_playback(uri.path());
        texts(header::ORIGIN)
            .filter(|origin| !is_player(origin))
            .try_for_each(|origin| self.check_header("Origin", origin, is_local))
    }

    fn check_header(
        &self,
        header: &str,
        value: &str,
        is_safe: fn(&str) -> bool,
    ) -> Result<(), ApiError> {
        let name = host_name(value);
        if name.as_ref().is_some_and(|name| is_safe(name) || self.allowed.contains(name)) {
            return Ok(());
        }
        let name = name.as_deref().unwrap_or("NAME");
        let message = format!(
            "The {header} of this request is not local. Without access keys, Leat answers only programs and pages of \
             its own machine. Start it with --allow-host {name}, or with --credentials-file."
        );
        Err(ApiError::new(ErrorCode::AccessDeniedException, message))
    }
}

/// The host name in `NAME`, `NAME:PORT` or a URL, in lower case.
pub(crate) fn host_name(text: &str) -> Option<String> {
    let uri: Uri = text.parse().ok()?;
    let name = uri.host()?.trim_start_matches('[').trim_end_matches([']', '.']);
    let is_name = |it: char| it.is_ascii_alphanumeric() || "-_.:".contains(it);
    (!name.is_empty() && name.chars().all(is_name)).then(|| name.to_ascii_lowercase())
}

/// True for the names of this machine.
fn is_local(name: &str) -> bool {
    match name.parse::<IpAddr>() {
        Ok(address) => address.to_canonical().is_loopback() || address.is_unspecified(),
        Err(_) => name == "localhost" || name.ends_with(".localhost"),
    }
}

/// True for the names whose address no site on the internet can set, such as that of a machine or a container.
fn is_private(name: &str) -> bool {
    is_local(name)
        || name.parse::<IpAddr>().is_ok()
        || !name.contains('.')
        || name.ends_with(".internal")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_answered(uri: &str, name: header::HeaderName, value: &str) -> bool {
        let clients =
            LocalClients { allowed: vec![host_name("https://Dev.Example:8443").unwrap()] };
        let headers = HeaderMap::from_iter([(name, value.parse().unwrap())]);
        clients.check(&uri.parse().unwrap(), &headers).is_ok()
    }

    #[test]
    fn only_pages_of_this_machine_and_of_allowed_hosts_are_answered() {
        for (want, origins) in [
            (
                true,
                "http://localhost:3000 https://LOCALHOST http://app.localhost http://127.0.0.2:1 http://[::1]:80",
            ),
            (true, "http://0.0.0.0:8000 localhost:4567 http://dev.example:3000"),
            (
                false,
                "https://site.example http://localhost.site.example http://127.0.0.1.site.example null",
            ),
            (
                false,
                "http://localhost@site.example http://sitelocalhost http://192.0.2.1 http://a.dev.example /",
            ),
        ] {
            for origin in origins.split(' ') {
                assert_eq!(is_answered("/", header::ORIGIN, origin), want, "{origin}");
            }
        }
    }

    #[test]
    fn a_page_from_a_file_can_only_play() {
        assert!(is_answered("/hls/v1/getHLSMasterPlaylist.m3u8", header::ORIGIN, "null"));
        assert!(!is_answered("/getHLSStreamingSessionURL", header::ORIGIN, "null"));
        assert!(!is_answered("/hls/v1/putMedia", header::ORIGIN, "null"));
    }

    #[test]
    fn hosts_that_a_site_can_lead_here_are_refused() {
        for (want, hosts) in [
            (true, "localhost:4567 localhost. 127.0.0.1:4567 [::1]:4567 192.0.2.1 laptop:4567"),
            (true, "host.docker.internal:4567 dev.example"),
            (false, "site.example:4567 site.example. 127.0.0.1.site.example internal.site.example"),
        ] {
            for host in hosts.split(' ') {
                assert_eq!(is_answered("/", header::HOST, host), want, "{host}");
                // HTTP/2 has the host in the URI.
                assert_eq!(
                    is_answered(&format!("http://{host}/"), header::ACCEPT, "*/*"),
                    want,
                    "{host}"
                );
            }
        }
    }
}
