//! The requests of Kinesis Video Streams that are not operations with a JSON body: PutMedia, and the URLs of players.

use std::sync::Arc;
use std::time::Duration;

use auth::{Caller, User};
use aws_protocol::{ApiError, Encoding};
use bytes::Bytes;
use futures_util::stream;
use http::{Method, Request, Response, StatusCode, header};
use http_body_util::BodyExt;
use model::{Clock, SystemClock};
use tokio::sync::mpsc;
use video_api::{DECLARATION, Progress, PutMedia, VideoService, session_account};

use super::caller::{caller_of, signed_headers, signed_request};
use super::response::{ReplyBody, error, media, plain, typed};
use super::revocation::UsedKey;
use super::unread_body::IncomingBody;
use super::{ClientInfo, Connection, RequestMemory};
use crate::accounts::Accounts;

/// Producers can append the path of PutMedia to an endpoint that already has it.
const PUT_MEDIA: &str = "/putMedia";
const PLAYBACK: [&str; 2] = ["/hls/v1/", "/dash/v1/"];
/// The acknowledgements that wait for the client.
const ACKS_MAX: usize = 64;
/// The interval of IDLE acknowledgements while the producer sends nothing.
const IDLE_INTERVAL: Duration = Duration::from_secs(10);
/// The number of these intervals after which the connection is closed.
const IDLE_INTERVALS_MAX: u32 = 3;
/// The time to read on after media was refused. Some clients read the reason only when they can send.
const REFUSED_READ_MAX: Duration = Duration::from_secs(1);
/// AWS's embedded client discards the response if it arrives together with "100 Continue".
const AFTER_CONTINUE: Duration = Duration::from_millis(5);

/// Serves the video streams of all accounts. Cheap to clone.
#[derive(Clone)]
pub(super) struct VideoEndpoint {
    pub(super) accounts: Arc<dyn Accounts>,
    pub(super) memory: RequestMemory,
}

/// How a PutMedia request ended.
enum End {
    /// The body ended, and all fragments are stored.
    Complete,
    Refused,
    /// The connection must be closed without a response. The producer then sends its last fragments again.
    Broken,
}

impl VideoEndpoint {
    /// True if this endpoint answers the request.
    pub(super) fn serves(method: &Method, path: &str) -> bool {
        match *method {
            Method::POST => path.ends_with(PUT_MEDIA),
            Method::GET | Method::HEAD => page(path).is_some(),
            _ => false,
        }
    }

    /// True for the paths that only take a session token.
    pub(super) fn is_playback(path: &str) -> bool {
        page(path).is_some() && !path.ends_with(PUT_MEDIA)
    }

    pub(super) async fn respond(
        &self,
        request: Request<IncomingBody>,
        connection: &Connection,
    ) -> Response<ReplyBody> {
        if let Some(page) = page(request.uri().path()) {
            return self.play(page, request.uri().query().unwrap_or_default(), connection).await;
        }
        let response = self.put_media(request, connection).await;
        response.unwrap_or_else(|refusal| {
            error(&refusal, DECLARATION.status(refusal.code), Encoding::RestJson)
        })
    }

    async fn play(&self, page: &str, query: &str, connection: &Connection) -> Response<ReplyBody> {
        let service = session_account(query).and_then(|account| self.accounts.video(&account));
        let Some(service) = service else {
            return plain(StatusCode::FORBIDDEN, "The streaming session token is not valid.\n");
        };
        let budgets = self.memory.replies.video.clone();
        match service.play(page, query, budgets, Arc::clone(&connection.admitted)).await {
            Ok(reply) => media(reply, ReplyBody::Events),
            Err(refusal) => plain(refusal.status, refusal.message + "\n"),
        }
    }

    /// Responds at once with the acknowledgements, while a task reads the media.
    async fn put_media(
        &self,
        request: Request<IncomingBody>,
        connection: &Connection,
    ) -> Result<Response<ReplyBody>, ApiError> {
        let (parts, body) = request.into_parts();
        let headers = signed_headers(&parts);
        let signed = signed_request(&parts, &headers, &DECLARATION)?;
        let authenticator = self.accounts.authenticator();
        let user = authenticator.authenticate_stream(&signed, SystemClock.now())?;
        let memory = (&self.memory.video_producers, &connection.client(Some(user.clone())));
        let (service, caller) = service_of(&*self.accounts, user, connection.peer).await?;
        let (acks, received) = mpsc::channel(ACKS_MAX);
        let media = service.put_media(&caller, &parts.headers, acks.clone(), memory).await?;
        let stopped = service.stopped();
        let request = Arc::new((service, caller, parts.headers.clone()));
        let revoked = UsedKey::new(&self.accounts, &authenticator, &signed).revoked(move || {
            let request = Arc::clone(&request);
            async move {
                let (service, caller, headers) = &*request;
                service.authorize_producer(caller, headers).await
            }
        });
        let connection = connection.clone();
        tokio::spawn(async move {
            let mut body = body;
            let end = tokio::select! {
                end = receive(&mut body, media) => end,
                () = stopped => End::Broken,
                () = revoked => End::Broken,
            };
            finish(end, body, acks, &connection).await;
        });
        if parts.headers.contains_key(header::EXPECT) {
            tokio::time::sleep(AFTER_CONTINUE).await;
        }
        // Each acknowledgement is sent by itself, because some clients expect one in each read.
        let next = |mut received: mpsc::Receiver<Bytes>| async {
            tokio::task::yield_now().await;
            let ack = received.recv().await?;
            Some((ack, received))
        };
        let acks = ReplyBody::Events(Box::pin(stream::unfold(received, next)));
        let mut response = typed(Encoding::RestJson.content_type(), acks);
        *response.status_mut() = StatusCode::OK;
        Ok(response)
    }
}

/// The video streams and channels of a user's own account, and the user as their caller.
pub(super) async fn service_of(
    accounts: &dyn Accounts,
    user: User,
    peer: ClientInfo,
) -> Result<(VideoService, Caller), ApiError> {
    let caller = caller_of(accounts, user, peer).await?;
    let services = accounts.find(&|| caller.account.clone())?;
    Ok((services.video, caller))
}

/// The page that a player requests.
fn page(path: &str) -> Option<&str> {
    PLAYBACK.iter().find_map(|prefix| path.strip_prefix(prefix))
}

/// Reads the media of a producer until its end.
async fn receive(body: &mut IncomingBody, mut media: PutMedia) -> End {
    let mut idle_intervals = 0;
    loop {
        let progress = match tokio::time::timeout(IDLE_INTERVAL, body.frame()).await {
            Ok(Some(Ok(frame))) => {
                idle_intervals = 0;
                let data = frame.into_data().unwrap_or_default();
                media.push(&data).await
            }
            Ok(None) => match media.finish().await {
                Ok(Progress::Continues) => return End::Complete,
                Ok(Progress::Refused) => return End::Refused,
                Err(error) => return broken(&error),
            },
            // The connection was lost.
            Ok(Some(Err(_))) => return End::Broken,
            Err(_) => {
                idle_intervals += 1;
                if IDLE_INTERVALS_MAX <= idle_intervals {
                    return End::Broken;
                }
                media.idle().await;
                continue;
            }
        };
        match progress {
            Ok(Progress::Continues) => {}
            Ok(Progress::Refused) => return End::Refused,
            Err(error) => return broken(&error),
        }
    }
}

fn broken(error: &video_store::StorageError) -> End {
    tracing::warn!("closing the connection of a video producer, which will send again: {error}");
    End::Broken
}

/// Ends the response. `acks` keeps it open until here.
async fn finish(
    end: End,
    mut body: IncomingBody,
    acks: mpsc::Sender<Bytes>,
    connection: &Connection,
) {
    match end {
        End::Complete => {}
        End::Refused => {
            drop(acks);
            let rest = async {
                loop {
                    match body.frame().await {
                        Some(Ok(_)) => {}
                        Some(Err(_)) => return false,
                        None => return true,
                    }
                }
            };
            // A client that has sent everything needs only the end of the response.
            let has_ended = tokio::time::timeout(REFUSED_READ_MAX, rest).await;
            if !has_ended.unwrap_or(false) {
                connection.close();
            }
        }
        End::Broken => {
            connection.close();
            acks.closed().await;
        }
    }
}
