//! Flink's dashboards: GET requests to the JobManager of an application, behind a token that expires.
//!
//! ```text
//!  /flink/TOKEN            from CreateApplicationPresignedUrl: for three minutes, it leads to the next one
//!  /flink/TOKEN/jobs/...   for the time of the session
//! ```
//!
//! Flink has no login, and some of its GET requests change the job, so those are refused.
//!
//! The author of an application controls all that its JobManager answers, and the console has the same host name. So the answers
//! run in a sandbox without an origin, and within a frame, from which they cannot change the address that the browser shows.

use std::collections::HashMap;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use analytics_api::DashboardLink;
use anyhow::Context;
use auth::SessionToken;
use bytes::Bytes;
use catalog_kube::ResourceCache;
use encryption::MasterKeys;
use flink_client::AppCertificate;
use futures_util::stream;
use http::header::{self, HeaderValue};
use http::{HeaderMap, Method, Request, Response, StatusCode};
use http_body_util::BodyExt;
use model::{Clock, SystemClock};
use resource_rules::names;
use resources::AnalyticsApp;
use serde::{Deserialize, Serialize};

use super::response::{ReplyBody, plain, typed};
use super::unread_body::IncomingBody;

pub(super) const PATH: &str = "/flink/";
/// The time in which the URL of a session must be opened first, as on AWS.
const OPEN_MAX: Duration = Duration::from_secs(180);
const RESPONSE_MAX: Duration = Duration::from_secs(30);
/// What a browser wants to do with the response. Pages cannot set this header.
const DESTINATION: &str = "sec-fetch-dest";
/// The URL has the token, and a cache must not give a window what was meant for the frame.
const HEADERS: [(&str, &str); 2] = [("referrer-policy", "no-referrer"), ("vary", DESTINATION)];
const FRAME_POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; frame-src 'self'";
const SANDBOX_HEADERS: [(&str, &str); 3] = [
    ("content-security-policy", "sandbox allow-scripts allow-downloads"),
    // The origin of the sandbox. Flink's page asks with credentials, for which `*` is not valid.
    ("access-control-allow-origin", "null"),
    ("access-control-allow-credentials", "true"),
];

/// By the namespaces and the names of their Secrets.
type Certificates = HashMap<(String, String), AppCertificate>;

/// The dashboards of all applications. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Dashboards {
    keys: Arc<MasterKeys>,
    /// The URL of the gateway.
    url: Arc<str>,
    certificates: Arc<RwLock<Certificates>>,
}

#[derive(Clone, Serialize, Deserialize)]
struct Session {
    namespace: String,
    /// The host name of the JobManager's pod within the namespace.
    service: String,
    expires_ms: u64,
    /// For a token that only opens a session: the end of that session.
    opens_until_ms: Option<u64>,
}

impl Dashboards {
    pub(crate) fn new(keys: Arc<MasterKeys>, url: &str) -> Dashboards {
        Dashboards { keys, url: url.trim_end_matches('/').into(), certificates: Arc::default() }
    }

    pub(crate) fn set_certificates(&self, all: Certificates) {
        *self.certificates.write().unwrap_or_else(PoisonError::into_inner) = all;
    }

    /// Creates the URLs for the applications of a namespace.
    pub(crate) fn links(
        self,
        applications: Arc<ResourceCache<resources::AnalyticsApp>>,
        namespace: &str,
    ) -> DashboardLink {
        let namespace = namespace.to_owned();
        Arc::new(move |application, duration| {
            let resource = applications.resource_name(&namespace, &application.name);
            let resource =
                resource.unwrap_or_else(|| names::resource_name(application.name.as_str()));
            let app = AnalyticsApp::new(&resource, application.spec.clone());
            let ms = |duration: Duration| u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
            let now = SystemClock.now().0;
            let session = Session {
                namespace: namespace.clone(),
                // The name of the pod cannot lead to another namespace, as an ExternalName could.
                service: format!("{}-0.{}", names::job_manager_set(&app), names::flink_set(&app)),
                expires_ms: now + ms(OPEN_MAX),
                opens_until_ms: Some(now.saturating_add(ms(duration))),
            };
            format!("{}{PATH}{}", self.url, self.token(&session))
        })
    }

    fn key(&self, session: &Session) -> Vec<u8> {
        let purpose = format!("flink dashboard of {}/{}", session.namespace, session.service);
        self.keys.derive(purpose.as_bytes()).to_vec()
    }

    fn token(&self, session: &Session) -> String {
        SessionToken::sign(session, &self.key(session))
    }

    /// The session of a valid token.
    fn open(&self, token: &str) -> Option<Session> {
        let token = SessionToken::<Session>::parse(token)?;
        let is_signed = token.is_signed_with(&self.key(&token.settings));
        Some(token.settings).filter(|it| is_signed && SystemClock.now().0 < it.expires_ms)
    }

    pub(super) async fn respond(&self, request: Request<IncomingBody>) -> Response<ReplyBody> {
        if *request.method() != Method::GET {
            return plain(StatusCode::METHOD_NOT_ALLOWED, "The dashboard is read-only.\n");
        }
        let path = request.uri().path().strip_prefix(PATH).unwrap_or_default();
        let (token, path) = path.split_once('/').unwrap_or((path, ""));
        let Some(session) = self.open(token) else {
            let message =
                "The URL is not valid or has expired. Call CreateApplicationPresignedUrl again.\n";
            return plain(StatusCode::FORBIDDEN, message);
        };
        if let Some(expires_ms) = session.opens_until_ms {
            let session = Session { expires_ms, opens_until_ms: None, ..session };
            let mut response = plain(StatusCode::FOUND, "");
            let location = HeaderValue::try_from(format!("{PATH}{}/", self.token(&session)));
            let location = location.expect("a token is valid in headers");
            response.headers_mut().insert(header::LOCATION, location);
            return response;
        }
        if !is_read_only(path) {
            return plain(StatusCode::FORBIDDEN, "The dashboard is read-only.\n");
        }
        let query = request.uri().query().map(|query| format!("?{query}")).unwrap_or_default();
        let mut response = match is_for_window(request.headers(), path) {
            true => frame(token, &session),
            false => {
                self.forward(&session, &format!("/{path}{query}")).await.unwrap_or_else(|error| {
                    tracing::debug!(session.service, "the JobManager does not answer: {error:#}");
                    plain(
                        StatusCode::BAD_GATEWAY,
                        "The application does not run, or is starting.\n",
                    )
                })
            }
        };
        add_headers(&mut response, HEADERS);
        response
    }

    async fn forward(&self, session: &Session, path: &str) -> anyhow::Result<Response<ReplyBody>> {
        let secret = (session.namespace.clone(), session.set().to_owned());
        let certificate =
            self.certificates.read().unwrap_or_else(PoisonError::into_inner).get(&secret).cloned();
        let certificate = certificate.context("the application has no certificate")?;
        let host = format!("{}.{}.svc", session.service, session.namespace);
        let response = certificate.send(&host, Request::get(path).body(Bytes::new())?);
        let response =
            tokio::time::timeout(RESPONSE_MAX, response).await.context("no response")??;
        let (parts, body) = response.into_parts();
        // Logs can be long, so they are passed on piece by piece.
        let pieces = stream::unfold(body, |mut body| async move {
            let frame = body.frame().await?.ok()?;
            Some((frame.into_data().unwrap_or_default(), body))
        });
        let mut reply = Response::new(ReplyBody::Events(Box::pin(pieces)));
        *reply.status_mut() = parts.status;
        // Browsers need no others.
        for name in [header::CONTENT_TYPE, header::CONTENT_LENGTH, header::LAST_MODIFIED] {
            if let Some(value) = parts.headers.get(&name) {
                reply.headers_mut().insert(name, value.clone());
            }
        }
        add_headers(&mut reply, SANDBOX_HEADERS);
        Ok(reply)
    }
}

impl Session {
    /// The name of the application's Service and of its Secret.
    fn set(&self) -> &str {
        self.service.rsplit('.').next().unwrap_or_default()
    }
}

/// Without TLS, browsers do not send the destination. Then only the first page gets the frame.
fn is_for_window(headers: &HeaderMap, path: &str) -> bool {
    let has = |name, start: &str| Some(headers.get(name)?.as_bytes().starts_with(start.as_bytes()));
    has(DESTINATION, "document")
        .unwrap_or(path.is_empty() && has("accept", "text/html") == Some(true))
}

/// The page around the dashboard. Tokens and the names of Kubernetes have no characters with a meaning in HTML.
fn frame(token: &str, session: &Session) -> Response<ReplyBody> {
    let name = format!("{}/{}", session.namespace, session.set().trim_end_matches("-flink"));
    let page = format!(
        "<!doctype html><html lang=\"en\"><title>{name}</title>\
         <body style=\"margin: 0; height: 100vh; display: flex; flex-direction: column; font: 14px sans-serif\">\
         <header style=\"padding: 8px 16px; background: #ffe8a3\">The page below comes from the application \
         <b>{name}</b>. Never enter a key or a token there.</header>\
         <iframe title=\"Flink's dashboard\" src=\"{PATH}{token}/index.html\" style=\"flex: 1; border: 0\"></iframe>"
    );
    let mut response = typed("text/html; charset=utf-8", page.into());
    add_headers(&mut response, [("content-security-policy", FRAME_POLICY)]);
    response
}

fn add_headers<const N: usize>(
    response: &mut Response<ReplyBody>,
    headers: [(&'static str, &'static str); N],
) {
    for (name, value) in headers {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
}

/// False for the GET requests with which Flink stops a job, `/jobs/ID/yarn-cancel` and `/jobs/ID/yarn-stop`. The dashboard
/// needs no escaped characters in paths, which could hide them.
fn is_read_only(path: &str) -> bool {
    let stops_job = |part: &str| matches!(part, "yarn-cancel" | "yarn-stop");
    !path.contains('%') && !path.to_ascii_lowercase().split('/').any(stops_job)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_that_stop_a_job_are_refused() {
        for path in
            ["", "main.js", "jobs/overview", "taskmanagers/yarn-flink-taskmanager-0/logs/x.log"]
        {
            assert!(is_read_only(path), "{path}");
        }
        for path in [
            "jobs/1/yarn-cancel",
            "jobs/1/yarn-stop",
            "jobs//1/yarn-stop/",
            "jobs/1/%79arn-cancel",
            "v1/jobs/1/Yarn-cancel",
        ] {
            assert!(!is_read_only(path), "{path}");
        }
    }
}
