//! The URLs for the requests of a session (RFC 2326, appendix C.1.1).
//!
//! Few cameras resolve relative URLs as the RFC does. So each function returns several URLs, with the most common form first.
//! They are texts, because a camera expects its own URLs unchanged, also the invalid ones.

use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use url::{Position, Url};

/// These characters would end the URL in a request.
const ESCAPED: &AsciiSet = &CONTROLS.add(b' ');

pub(super) struct Urls {
    requested: Url,
    /// The header `Content-Base` or `Content-Location`, or else `requested`.
    base: String,
    /// The attribute `control` of the whole session.
    control: Option<String>,
}

impl Urls {
    pub(super) fn new(requested: &Url, base: Option<&str>, control: Option<&str>) -> Urls {
        let base = base.filter(|base| !base.is_empty()).map(escape).and_then(|base| {
            let first = base.split(['/', '?']).next().unwrap_or_default();
            let is_address = first.contains(':') || first.parse::<std::net::IpAddr>().is_ok();
            if is_absolute(&base) {
                Some(base)
            } else if is_address || Some(first) == requested.host_str() {
                // Some cameras leave out the scheme.
                Some(format!("rtsp://{base}"))
            } else {
                requested.join(&base).ok().map(String::from)
            }
        });
        Urls {
            requested: requested.clone(),
            base: base.unwrap_or_else(|| requested.to_string()),
            control: control.filter(|control| names_a_part(control)).map(escape),
        }
    }

    /// For requests that concern all tracks.
    pub(super) fn of_session(&self) -> Vec<String> {
        let control = self.control.as_ref().map(|control| match is_absolute(control) {
            true => control.clone(),
            false => append(&self.base, control),
        });
        control.into_iter().chain([self.base.clone(), self.requested.to_string()]).collect()
    }

    /// For the SETUP of a track. A position has the same form for all tracks of a camera.
    pub(super) fn of_track(&self, control: Option<&str>) -> Vec<String> {
        let Some(control) = control.filter(|control| names_a_part(control)).map(escape) else {
            return self.of_session();
        };
        if is_absolute(&control) {
            // Behind a router, a camera names an address that a relay in between may not know.
            let path = control.splitn(4, '/').nth(3).unwrap_or_default();
            let at_requested_host = format!("{}/{path}", &self.requested[..Position::BeforePath]);
            return vec![control, at_requested_host];
        }
        let base = &self.base;
        let session = self.control.as_ref().filter(|it| is_absolute(it)).unwrap_or(base);
        let (path, query) = base.split_at(base.find('?').unwrap_or(base.len()));
        let resolved = Url::parse(base).and_then(|base| base.join(&control));
        vec![
            append(session, &control),
            append(base, &control),
            append(self.requested.as_str(), &control),
            append(path, &control) + query,
            resolved.map_or_else(|_| append(base, &control), String::from),
            format!("{}/{control}", base.strip_suffix('/').unwrap_or(base)),
        ]
    }
}

/// True if `named`, from the header `RTP-Info`, means the track with this URL. It can be relative, or have another host.
pub(super) fn names_track(named: &str, track: &str) -> bool {
    let named = escape(named.trim_matches('"'));
    let path = if is_absolute(&named) { named.splitn(4, '/').nth(3) } else { Some(&*named) };
    let before = path.and_then(|path| track.strip_suffix(path.trim_start_matches('/')));
    before.is_some_and(|before| before.ends_with('/'))
}

/// Cameras expect a relative URL at the end of the whole base, also after its query.
fn append(base: &str, control: &str) -> String {
    let base = base.strip_suffix('/').unwrap_or(base);
    format!("{base}/{}", control.strip_prefix('/').unwrap_or(control))
}

fn names_a_part(control: &str) -> bool {
    !matches!(control, "" | "*")
}

fn is_absolute(url: &str) -> bool {
    url.split_once("://").is_some_and(|(scheme, _)| scheme.chars().all(char::is_alphabetic))
}

fn escape(url: &str) -> String {
    utf8_percent_encode(url, ESCAPED).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn urls(base: Option<&str>, control: Option<&str>) -> Urls {
        Urls::new(&Url::parse("rtsp://cam/live?a=1").unwrap(), base, control)
    }

    #[test]
    fn the_first_url_of_a_track_is_the_one_that_most_cameras_expect() {
        for (base, session, track, want) in [
            (None, None, "t1", "rtsp://cam/live?a=1/t1"),
            (Some("rtsp://10.0.0.5/b/"), Some("*"), "/t1", "rtsp://10.0.0.5/b/t1"),
            (Some("10.0.0.5:554/b"), None, "t 1", "rtsp://10.0.0.5:554/b/t%201"),
            (Some("b/"), None, "t1?of=rtsp://x", "rtsp://cam/b/t1?of=rtsp://x"),
            (Some("rtsp://cam/b/"), Some("rtsp://cam/c"), "t1", "rtsp://cam/c/t1"),
            (Some("rtsp://cam/b/"), None, "*", "rtsp://cam/b/"),
            (None, None, "rtsp://:554:554/./t1", "rtsp://:554:554/./t1"),
        ] {
            assert_eq!(urls(base, session).of_track(Some(track))[0], want);
        }
    }

    #[test]
    fn later_urls_have_the_other_forms() {
        let urls = urls(Some("rtsp://cam/b/c?d"), Some("all"));
        let all = urls.of_track(Some("/t1"));
        for want in ["rtsp://cam/b/c/t1?d", "rtsp://cam/t1", "rtsp://cam/b/c?d//t1"] {
            assert!(all.iter().any(|url| url == want), "{want}: {all:?}");
        }
        assert_eq!(urls.of_track(Some("rtsp://10.0.0.5/t1"))[1], "rtsp://cam/t1");
        let want = ["rtsp://cam/b/c?d/all", "rtsp://cam/b/c?d", "rtsp://cam/live?a=1"];
        assert_eq!(urls.of_session(), want);
    }

    #[test]
    fn rtp_info_names_a_track_by_the_end_of_its_url() {
        let is_named = |named| names_track(named, "rtsp://cam/live/track1");
        assert!(
            ["track1", "/live/track1", "rtsp://10.0.0.5/live/track1"].into_iter().all(is_named)
        );
        assert!(!["1", "", "track2", "rtsp://cam"].into_iter().any(is_named));
    }
}
