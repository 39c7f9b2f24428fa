//! Reads what a camera sends in its connection: responses, requests, and packets between them.

use crate::error::CameraError;

/// The limit for the headers of a message, and for its body.
const BYTES_MAX: usize = 256 << 10;

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Message {
    Response(Response),
    /// With its method.
    Request(String, Headers),
    Packet {
        channel: u8,
        bytes: Vec<u8>,
    },
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Response {
    pub(super) status: u16,
    pub(super) headers: Headers,
    pub(super) body: String,
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Headers(Vec<(Vec<u8>, Vec<u8>)>);

impl Headers {
    /// A line that begins with a space continues the one before it, unless it looks like a header of its own.
    fn parse(lines: &[Vec<u8>]) -> Headers {
        let mut pairs: Vec<(Vec<u8>, Vec<u8>)> = Vec::new();
        for line in lines {
            let (is_indented, line) = (line.starts_with(b" "), line.trim_ascii());
            let name = memchr::memchr(b':', line).map(|end| &line[..end]);
            match (name.filter(|name| !name.contains(&b'=')), pairs.last_mut()) {
                (Some(name), _) => {
                    let value = line[name.len() + 1..].trim_ascii();
                    pairs.push((name.trim_ascii().to_vec(), value.to_vec()));
                }
                (None, Some((_, value))) if is_indented => value.extend(b" ".iter().chain(line)),
                (None, _) => {}
            }
        }
        Headers(pairs)
    }

    pub(super) fn all_bytes(&self, name: &str) -> impl Iterator<Item = &[u8]> {
        let named = self.0.iter().filter(move |(key, _)| key.eq_ignore_ascii_case(name.as_bytes()));
        named.map(|(_, value)| value.trim_ascii())
    }

    /// The values that are UTF-8.
    pub(super) fn all(&self, name: &str) -> impl Iterator<Item = &str> {
        self.all_bytes(name).filter_map(|value| str::from_utf8(value).ok())
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.all(name).next()
    }
}

/// Takes the first message from `bytes`. Returns `None` if it is not complete yet.
pub(super) fn take(bytes: &mut &[u8]) -> Result<Option<Message>, CameraError> {
    // Some cameras end a body with bytes that its length does not count.
    while let [b'\r' | b'\n' | b' ' | 0, rest @ ..] = *bytes {
        *bytes = rest;
    }
    match **bytes {
        [b'$', channel, high, low, ref rest @ ..] => {
            let length = u16::from_be_bytes([high, low]).into();
            let Some((packet, rest)) = rest.split_at_checked(length) else { return Ok(None) };
            *bytes = rest;
            Ok(Some(Message::Packet { channel, bytes: packet.to_vec() }))
        }
        [] | [b'$', ..] => Ok(None),
        _ => take_text(bytes),
    }
}

/// Skips at least one byte, and all up to what looks like the start of a packet.
pub(super) fn skip_to_packet(bytes: &mut &[u8]) {
    let is_start = |it: &[u8]| matches!(it, [b'$', 0..16, _, _, 0x80..0xC0]);
    let skipped = bytes.windows(5).skip(1).position(is_start);
    *bytes = &bytes[skipped.map_or(bytes.len(), |skipped| skipped + 1)..];
}

fn take_text(bytes: &mut &[u8]) -> Result<Option<Message>, CameraError> {
    let too_large = CameraError::Invalid("a message is too large");
    let (mut lines, mut head_bytes, mut is_complete) = (Vec::new(), 0, false);
    for line in bytes.split_inclusive(|byte| *byte == b'\n').filter(|it| it.ends_with(b"\n")) {
        head_bytes += line.len();
        is_complete = line.trim_ascii().is_empty();
        if is_complete {
            break;
        }
        // Values go into later requests, where a control character could begin a header.
        let line = line.iter().map(|byte| if byte.is_ascii_control() { b' ' } else { *byte });
        lines.push(line.collect::<Vec<u8>>());
    }
    let first_line = lines.first().map(|line| String::from_utf8_lossy(line)).unwrap_or_default();
    let words: Vec<&str> = first_line.split_whitespace().collect();
    if !lines.is_empty() && !words.iter().any(|word| word.starts_with("RTSP/")) {
        return Err(CameraError::Invalid("it is not RTSP; check the port of the url"));
    }
    if !is_complete || lines.is_empty() {
        return if BYTES_MAX < bytes.len() { Err(too_large) } else { Ok(None) };
    }
    let headers = Headers::parse(&lines[1..]);
    let length = headers.get("Content-Length").and_then(|it| it.parse().ok()).unwrap_or(0);
    if BYTES_MAX < length {
        return Err(too_large);
    }
    let Some((body, rest)) = bytes[head_bytes..].split_at_checked(length) else { return Ok(None) };
    *bytes = rest;
    if !words[0].starts_with("RTSP/") {
        return Ok(Some(Message::Request(words[0].to_owned(), headers)));
    }
    let status = words.get(1).and_then(|status| status.parse().ok());
    let status = status.ok_or(CameraError::Invalid("a response has no status"))?;
    let body = String::from_utf8_lossy(body).into_owned();
    Ok(Some(Message::Response(Response { status, headers, body })))
}

#[cfg(test)]
mod tests {
    use super::*;

    const SENT: &[u8] = b"RTSP/1.0 200 OK\nCseq: 1 \r\ncontent-length: 3\r\n\r\nv=0\r\n\
        $\x02\0\x02\r\nOPTIONS * RTSP/1.0\r\nCSeq: 7\r\n\r\n";

    #[test]
    fn messages_are_read_wherever_the_bytes_are_divided() {
        for cut in 0..SENT.len() {
            let (mut messages, mut first) = (Vec::new(), &SENT[..cut]);
            messages.extend(std::iter::from_fn(|| take(&mut first).unwrap()));
            let mut rest = &SENT[cut - first.len()..];
            messages.extend(std::iter::from_fn(|| take(&mut rest).unwrap()));
            let [Message::Response(response), packet, Message::Request(method, _)] = &messages[..]
            else {
                panic!("{cut}: {messages:?}");
            };
            assert_eq!((response.headers.get("CSeq"), &*response.body), (Some("1"), "v=0"));
            assert_eq!(*packet, Message::Packet { channel: 2, bytes: b"\r\n".to_vec() });
            assert_eq!(method, "OPTIONS");
        }
    }

    #[test]
    fn a_header_can_have_several_lines() {
        let lines = ["A: Digest realm=a,", "  nonce=\"1:2\"", " B : c", "no header"].map(Vec::from);
        let headers = Headers::parse(&lines);
        assert_eq!(headers.get("a"), Some("Digest realm=a, nonce=\"1:2\""));
        assert_eq!(headers.get("b"), Some("c"));
    }

    #[test]
    fn reading_can_go_on_after_stray_bytes() {
        let mut bytes = &b"\x12$stray\n$\0\0\x01\x80"[..];
        assert!(take(&mut bytes).is_err());
        skip_to_packet(&mut bytes);
        assert_eq!(take(&mut bytes), Ok(Some(Message::Packet { channel: 0, bytes: vec![0x80] })));
    }

    #[test]
    fn other_protocols_and_large_messages_are_refused() {
        let endless = vec![b'a'; BYTES_MAX + 1];
        let long = b"RTSP/1.0 200 OK\r\nContent-Length: 999999999\r\n\r\n";
        for mut bytes in [&b"HTTP/1.1 400 Bad Request\r\n"[..], &endless, long] {
            assert!(matches!(take(&mut bytes), Err(CameraError::Invalid(_))));
        }
    }
}
