//! The acknowledgements of PutMedia: lines of JSON.

use bytes::Bytes;
use media::MediaError;
use video_store::FragmentNumber;

/// The acknowledgement of a step of a fragment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AckStage {
    Buffering,
    Received,
    Persisted,
}

pub(crate) fn of_step(step: AckStage, timecode: u64, number: FragmentNumber) -> Bytes {
    let step = match step {
        AckStage::Buffering => "BUFFERING",
        AckStage::Received => "RECEIVED",
        AckStage::Persisted => "PERSISTED",
    };
    line(&format!(
        r#""EventType":"{step}","FragmentTimecode":{timecode},"FragmentNumber":"{number}""#
    ))
}

pub(crate) fn of_error(
    error: &MediaError,
    timecode: Option<u64>,
    number: Option<FragmentNumber>,
) -> Bytes {
    let (id, code) = match error {
        MediaError::FragmentTooLarge => (4001, "MAX_FRAGMENT_SIZE_REACHED"),
        MediaError::FragmentTooLong => (4002, "MAX_FRAGMENT_DURATION_REACHED"),
        MediaError::TimecodeWentBack => (4004, "FRAGMENT_TIMECODE_LESSER_THAN_PREVIOUS"),
        MediaError::InvalidMatroska { .. } | MediaError::NoHeader => (4006, "INVALID_MKV_DATA"),
        MediaError::TooManyTags => (4009, "FRAGMENT_METADATA_LIMIT_REACHED"),
        MediaError::UnknownTrack(_) => (4010, "TRACK_NUMBER_MISMATCH"),
        MediaError::MissingFrames(_) => (4011, "FRAMES_MISSING_FOR_TRACK"),
        MediaError::TooManyTracks => (4012, "TRACK_LIMIT_REACHED"),
    };
    let timecode = timecode.map(|timecode| format!(r#","FragmentTimecode":{timecode}"#));
    let number = number.filter(|_| timecode.is_some());
    let number = number.map(|number| format!(r#","FragmentNumber":"{number}""#));
    line(&format!(
        r#""EventType":"ERROR"{}{},"ErrorCode":"{code}","ErrorId":{id}"#,
        timecode.unwrap_or_default(),
        number.unwrap_or_default()
    ))
}

/// Tells the client that the connection is open while it sends nothing.
pub(crate) fn idle() -> Bytes {
    line(r#""EventType":"IDLE""#)
}

/// An object with these members, as a line. Each line is sent as one HTTP chunk, whose size is written in hex. Some clients
/// read only lower-case digits there, and the HTTP library writes upper-case ones. So spaces after the first comma make the
/// size one without letters.
fn line(members: &str) -> Bytes {
    let (first, rest) = members.split_once(',').unwrap_or((members, ""));
    let comma = if rest.is_empty() { "" } else { "," };
    let least = members.len() + "{}\n".len();
    let has_letters =
        |length: &usize| format!("{length:x}").bytes().any(|digit| digit.is_ascii_alphabetic());
    let length = (least..).find(|length| !has_letters(length)).unwrap_or(least);
    format!("{{{first}{comma}{}{rest}}}\n", " ".repeat(length - least)).into()
}

#[cfg(test)]
mod tests {
    use model::StreamUid;

    use super::*;

    #[test]
    fn acks_have_sizes_without_letters_in_hex() {
        let number = FragmentNumber::new(1_700_000_000_000, 0, StreamUid(7));
        let errors = [MediaError::TimecodeWentBack, MediaError::TooManyTracks];
        let errors = errors.iter().map(|error| of_error(error, Some(5), Some(number)));
        let steps = [0, 1000, 1_700_000_000_000].map(|at| of_step(AckStage::Received, at, number));
        for ack in errors.chain(steps).chain([idle()]) {
            let size = format!("{:X}", ack.len());
            assert!(size.bytes().all(|digit| digit.is_ascii_digit()), "{size}");
            assert!(ack.len() < 1024 && ack.ends_with(b"}\n"));
            serde_json::from_slice::<serde_json::Value>(&ack).unwrap();
        }
    }
}
