//! The entry of the fuzz target to the texts of RTSP.

use url::Url;

use super::authentication::Authenticator;
use super::message::{self, Message};
use super::urls::Urls;
use crate::description::Description;
use crate::settings::Credentials;

/// Reads the bytes of a connection. Returns what a client would copy from them into its requests: URLs and authorizations.
#[must_use]
pub fn read_connection(mut bytes: &[u8]) -> Vec<Vec<u8>> {
    let Ok(url) = &Url::parse("rtsp://camera/live?stream=1") else { return Vec::new() };
    let credentials = Credentials { username: "admin".into(), password: "secret".into() };
    let (mut authenticator, mut copied) = (Authenticator::new(credentials), Vec::new());
    while let Some(message) = message::take(&mut bytes).transpose() {
        match message {
            Ok(Message::Response(response)) => {
                authenticator.read_response(&response, false);
                copied.extend(authenticator.answer("DESCRIBE", url.as_str(), "0"));
                let Description { control, tracks } = Description::parse(&response.body);
                let urls = Urls::new(url, response.headers.get("Content-Base"), control.as_deref());
                let of_tracks =
                    tracks.iter().take(2).flat_map(|it| urls.of_track(it.control.as_deref()));
                copied.extend(of_tracks.chain(urls.of_session()).map(String::into_bytes));
            }
            Ok(_) => {}
            Err(_) => message::skip_to_packet(&mut bytes),
        }
    }
    copied
}
