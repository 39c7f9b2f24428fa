//! What the splitter returns.

pub(crate) const TRACKS_MAX: usize = 3;
pub(crate) const TAGS_MAX: usize = 10;
/// The limit for the frames of a fragment. The reader of a fragment needs some memory for each.
pub(crate) const FRAMES_MAX: usize = 100_000;

/// The limits of fragments.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    pub fragment_bytes_max: u64,
    pub fragment_ms_max: i64,
    /// For everything before the first Cluster, and for the tags of a fragment.
    pub header_bytes_max: usize,
    /// The size from which a part of a fragment is returned before the fragment has ended.
    pub part_bytes: usize,
}

impl Limits {
    /// The limits of AWS.
    pub const STANDARD: Limits = Limits {
        fragment_bytes_max: 50 << 20,
        fragment_ms_max: 20_000,
        header_bytes_max: 256 << 10,
        part_bytes: 512 << 10,
    };
}

/// A step in the media of a producer.
#[derive(Clone, Debug, PartialEq)]
pub enum Event {
    /// A fragment began. `timecode` is that of its Cluster, in milliseconds.
    Started { timecode: u64 },
    /// The next bytes of the fragment.
    Part(Vec<u8>),
    /// The next bytes of the fragment, which end a partial segment of low-latency HLS, and the fragment until there.
    PartialSegment(Vec<u8>, FragmentSummary),
    /// The fragment is complete.
    Ended(FragmentSummary),
    /// The media is invalid. The current fragment must not be stored, and no event follows.
    Refused(Refusal),
}

/// The properties of a complete fragment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FragmentSummary {
    /// In milliseconds.
    pub timecode: u64,
    /// The end of the last frame, in milliseconds after the timecode.
    pub length_ms: u64,
    /// The size of all parts.
    pub bytes: u64,
    /// The size of the header in the first part.
    pub header_bytes: usize,
    /// Differs when a player needs a new initialization.
    pub tracks_hash: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    pub error: MediaError,
    /// The timecode of the refused fragment, in milliseconds.
    pub timecode: Option<u64>,
}

/// An error in the media of a producer.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MediaError {
    #[error("not valid Matroska at byte {at}: {what}")]
    InvalidMatroska { at: u64, what: &'static str },
    /// AWS's producer library for C begins so after it has lost a connection.
    #[error("the media begins within a stream, without an EBML header")]
    NoHeader,
    #[error("the fragment is larger than 50 MB or has more than {FRAMES_MAX} frames")]
    FragmentTooLarge,
    #[error("the fragment is longer than 20 seconds")]
    FragmentTooLong,
    #[error("the timecode is earlier than the timecode of the previous fragment")]
    TimecodeWentBack,
    #[error("the fragment has more than {TAGS_MAX} tags, or a tag is too long")]
    TooManyTags,
    #[error("a frame belongs to track {0}, which the header does not declare")]
    UnknownTrack(u64),
    #[error("the fragment has no frame of track {0}")]
    MissingFrames(u64),
    #[error("the header has more than {TRACKS_MAX} tracks")]
    TooManyTracks,
}
