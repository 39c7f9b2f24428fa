//! The *format level* of a data directory: the newest format that Leat may write there. It is never lowered.

use std::fmt;
use std::str::FromStr;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum FormatLevel {
    #[default]
    First = 1,
    /// Sealed segments are packed.
    Packs = 2,
    /// Logs store receipts.
    Receipts = 3,
    /// Small commits share the flushes of a journal.
    Journal = 4,
}

impl FormatLevel {
    pub const NEWEST: FormatLevel = FormatLevel::Journal;
    /// The environment variable with the level for stream pods. Earlier versions in `pods.image` would refuse a flag.
    pub const VARIABLE: &str = "LEAT_FORMAT_LEVEL";

    /// The highest level of this version that is not above `number`.
    #[must_use]
    pub fn at_most(number: u32) -> FormatLevel {
        match number {
            ..2 => FormatLevel::First,
            2 => FormatLevel::Packs,
            3 => FormatLevel::Receipts,
            4.. => FormatLevel::Journal,
        }
    }
}

impl fmt::Display for FormatLevel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (*self as u8).fmt(f)
    }
}

impl FromStr for FormatLevel {
    type Err = String;

    fn from_str(text: &str) -> Result<FormatLevel, String> {
        let level = text.parse().ok().map(FormatLevel::at_most);
        level.filter(|level| level.to_string() == text).ok_or_else(|| {
            format!("this version has the format levels 1 to {}", FormatLevel::NEWEST)
        })
    }
}
