//! The files of the console, which are built from `dataplane/console`. They need no access key, because they contain no
//! data: the console signs its calls of the API in the browser.

use http::header::{self, HeaderValue};
use http::{Method, Request, Response, StatusCode};

use super::response::{ReplyBody, plain, typed};
use crate::usable_fields::usable_schema;

pub(crate) const PATH: &str = "/console/";

macro_rules! built {
    ($name:literal) => {
        include_bytes!(concat!("../../console/built/", $name))
    };
}

/// The name after [`PATH`], the content type, and the content.
const FILES: &[(&str, &str, &[u8])] = &[
    ("", "text/html; charset=utf-8", built!("index.html")),
    ("console.js", "text/javascript; charset=utf-8", built!("console.js")),
    ("editor.js", "text/javascript; charset=utf-8", built!("editor.js")),
    ("hls.js", "text/javascript; charset=utf-8", built!("hls.js")),
    ("console.css", "text/css; charset=utf-8", built!("console.css")),
    ("icon.svg", "image/svg+xml", built!("icon.svg")),
    ("licenses.txt", "text/plain; charset=utf-8", built!("licenses.txt")),
];

const HEADERS: [(&str, &str); 5] = [
    (
        "content-security-policy",
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; media-src blob:; \
         connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; \
         require-trusted-types-for 'script'",
    ),
    // A page that opens the console, such as Flink's dashboard, gets no reference to its window.
    ("cross-origin-opener-policy", "same-origin"),
    ("referrer-policy", "no-referrer"),
    ("x-content-type-options", "nosniff"),
    // The names of the files are the same in every version.
    ("cache-control", "no-cache"),
];

pub(crate) struct Console {
    pub(crate) is_enabled: bool,
    pub(crate) is_standalone: bool,
    /// False if the server accepts any access key.
    pub(crate) needs_key: bool,
    /// True if people can sign in with a token of Kubernetes.
    pub(crate) accepts_tokens: bool,
    pub(crate) region: String,
}

impl Console {
    pub(super) fn serves<B>(&self, request: &Request<B>) -> bool {
        let path = request.uri().path();
        let is_own = path.starts_with(PATH) || path == PATH.trim_end_matches('/');
        matches!(*request.method(), Method::GET | Method::HEAD)
            && (is_own || self.is_enabled && is_visit_of_root(request))
    }

    pub(super) fn respond<B>(&self, request: &Request<B>) -> Response<ReplyBody> {
        let mut response = match request.uri().path().strip_prefix(PATH) {
            _ if !self.is_enabled => plain(StatusCode::NOT_FOUND, "The console is turned off.\n"),
            None => redirect(),
            Some("settings.json") => typed("application/json", self.settings().into()),
            Some(name) => schema(name, self.is_standalone)
                .unwrap_or_else(|| file(name, request.headers().get(header::IF_NONE_MATCH))),
        };
        for (name, value) in HEADERS {
            response.headers_mut().insert(name, HeaderValue::from_static(value));
        }
        response
    }

    fn settings(&self) -> String {
        let version = env!("CARGO_PKG_VERSION");
        serde_json::json!({
            "needsKey": self.needs_key,
            "acceptsTokens": self.accepts_tokens,
            "region": self.region,
            "version": version,
        })
        .to_string()
    }
}

/// True if a browser shows `/`. Other clients get AWS's error there, and WebSockets have a query.
fn is_visit_of_root<B>(request: &Request<B>) -> bool {
    let accepted = request.headers().get(header::ACCEPT);
    request.uri().path_and_query().is_some_and(|path| path == "/")
        && accepted.is_some_and(|types| types.as_bytes().starts_with(b"text/html"))
}

/// The location is relative, so that it keeps the path prefix of a proxy.
fn redirect() -> Response<ReplyBody> {
    let mut response = plain(StatusCode::FOUND, "");
    let location = HeaderValue::from_static(PATH.trim_start_matches('/'));
    response.headers_mut().insert(header::LOCATION, location);
    response
}

/// The fields of a kind, from which the console makes its forms: `schemas/Stream.json`.
fn schema(name: &str, is_standalone: bool) -> Option<Response<ReplyBody>> {
    let kind = name.strip_prefix("schemas/")?.strip_suffix(".json")?;
    let json = usable_schema(kind, is_standalone)?.to_string();
    Some(typed("application/json", json.into()))
}

fn file(name: &str, cached: Option<&HeaderValue>) -> Response<ReplyBody> {
    let Some((_, content_type, content)) = FILES.iter().find(|(known, ..)| *known == name) else {
        return plain(StatusCode::NOT_FOUND, "The console has no such file.\n");
    };
    let tag = format!("\"{:08x}\"", crc_fast::crc32_iscsi(content));
    let tag = HeaderValue::try_from(tag).expect("hex digits in quotes");
    let mut response = match cached == Some(&tag) {
        true => plain(StatusCode::NOT_MODIFIED, ""),
        false => typed(content_type, (*content).into()),
    };
    response.headers_mut().insert(header::ETAG, tag);
    response
}
