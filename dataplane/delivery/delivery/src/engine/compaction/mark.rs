//! Marks in the metadata of objects, which identify the writer.

use std::fmt;
use std::str::FromStr;

use model::{Offset, ShardId};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mark {
    /// A delivery stream wrote the object as part of the window that begins at `start`. It may write the object
    /// again until its position has passed the window.
    Window { uid: u64, shard: ShardId, start: Offset },
    /// The compaction of a delivery stream wrote the object.
    Merged { uid: u64 },
}

impl fmt::Display for Mark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Mark::Window { uid, shard, start } => {
                write!(f, "{uid:016x}/{}/{}", shard.0, start.0)
            }
            Mark::Merged { uid } => write!(f, "{uid:016x}/merged"),
        }
    }
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct InvalidMark;

impl FromStr for Mark {
    type Err = InvalidMark;

    fn from_str(text: &str) -> Result<Mark, InvalidMark> {
        let (uid, rest) = text.split_once('/').ok_or(InvalidMark)?;
        let uid = u64::from_str_radix(uid, 16).map_err(|_| InvalidMark)?;
        let mark = match rest.split_once('/') {
            None if rest == "merged" => Mark::Merged { uid },
            None => return Err(InvalidMark),
            Some((shard, start)) => Mark::Window {
                uid,
                shard: ShardId(shard.parse().map_err(|_| InvalidMark)?),
                start: Offset(start.parse().map_err(|_| InvalidMark)?),
            },
        };
        // Accept only the exact format, so that no other text is mistaken for a mark.
        if mark.to_string() == text { Ok(mark) } else { Err(InvalidMark) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_valid_marks_are_parsed() {
        let window = Mark::Window { uid: 0xab, shard: ShardId(3), start: Offset(1_000) };
        let merged = Mark::Merged { uid: u64::MAX };
        for (mark, text) in
            [(window, "00000000000000ab/3/1000"), (merged, "ffffffffffffffff/merged")]
        {
            assert_eq!(mark.to_string(), text);
            assert_eq!(text.parse(), Ok(mark));
        }
        for text in
            ["", "/", "ab/3/1000", "00000000000000ab/3", "00000000000000ab/03/1", "x/merged"]
        {
            assert_eq!(text.parse::<Mark>(), Err(InvalidMark), "{text}");
        }
    }
}
