//! Reads what a camera sends: no text can add a line to a request, and any packets become fragments that the server accepts.
#![no_main]

use std::time::Duration;

use camera::Transport;
use camera::fuzz::{ArrivingPacket, read_connection, record};
use libfuzzer_sys::fuzz_target;
use media::{Event, Fragment, Limits, Splitter};

/// Random bytes rarely get past the start of a response or of a description.
const RESPONSES: [&str; 4] = [
    "",
    "RTSP/1.0 401\r\nWWW-Authenticate: Digest nonce=",
    "RTSP/1.0 200\r\nContent-Length: 32\r\nContent-Base: ",
    "RTSP/1.0 200\r\nContent-Length: 32\r\n\r\nm=video\r\na=control:",
];
const VIDEOS: [&str; 3] = [
    "H264/90000\na=fmtp:96 sprop-parameter-sets=Z0LAKNoB4AiflhAAAAMAEAAAAwMg8YMq,aME=",
    "H265/90000\na=fmtp:96 sprop-max-don-diff=1",
    "H264/",
];
const SOUNDS: [&str; 5] = [
    "MPEG4-GENERIC/16000\na=fmtp:96 config=1408;",
    "MPEG4-GENERIC/16000\na=fmtp:96 config=",
    "MP4A-LATM/16000\na=fmtp:96 config=40002810",
    "MP4A-LATM/16000\na=fmtp:96 config=",
    "PCMA/",
];

/// The start of a text, and the rest of it.
type Text<'a> = (u8, &'a str);
/// The flags, the steps of the number, of the timestamp and of the time, and the payload.
type Packet<'a> = (u8, i8, i16, u8, &'a [u8]);

fn choose(starts: &[&'static str], at: u8) -> &'static str {
    starts[usize::from(at) % starts.len()]
}

fn arriving(packets: &[Packet<'_>]) -> impl Iterator<Item = ArrivingPacket> {
    let mut last = [(0_u16, 0_u32); 2];
    packets.iter().map(move |&(flags, number_step, time_step, pause, payload)| {
        let (is_sound, is_raw, source) = (flags & 1 == 1, flags & 6 == 6, flags & 0x78 == 0x78);
        let (number, timestamp) = &mut last[usize::from(is_sound)];
        *number = number.wrapping_add_signed(1 + i16::from(number_step));
        *timestamp = timestamp.wrapping_add_signed(64 * i32::from(time_step));
        let head = [
            &[0x80, flags & 0x80 | 96][..],
            &number.to_be_bytes(),
            &timestamp.to_be_bytes(),
            &u32::from(source).to_be_bytes(),
        ];
        let bytes = [&if is_raw { Vec::new() } else { head.concat() }, payload].concat();
        ArrivingPacket { is_sound, pause: Duration::from_millis(20 * u64::from(pause)), bytes }
    })
}

fuzz_target!(|input: ((u8, &[u8]), Text<'_>, Text<'_>, bool, Vec<Packet<'_>>)| {
    let (response, video, sound, is_udp, packets) = input;
    let connection =
        [choose(&RESPONSES, response.0).as_bytes(), response.1, b"\r\n\r\n", &[b' '; 32]];
    for copied in read_connection(&connection.concat()) {
        assert!(!copied.iter().any(u8::is_ascii_control), "{}", copied.escape_ascii());
    }

    let track = |kind, starts, (start, rest): Text<'_>| {
        format!("m={kind} 0 RTP/AVP 96\na=rtpmap:96 {}{rest}\n", choose(starts, start))
    };
    let description = track("video", &VIDEOS[..], video) + &track("audio", &SOUNDS, sound);
    let transport = if is_udp { Transport::Udp } else { Transport::Tcp };
    for fragment in record(&description, transport, arriving(&packets)) {
        let mut splitter = Splitter::new(Limits::STANDARD);
        splitter.push(&fragment);
        splitter.finish();
        let last = std::iter::from_fn(|| splitter.next_event()).last();
        assert!(matches!(last, Some(Event::Ended(_))), "{last:?}");
        Fragment::parse(&fragment).unwrap();
    }
});
