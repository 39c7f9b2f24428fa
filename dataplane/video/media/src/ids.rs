//! The ids of Matroska elements.

pub(crate) const EBML: u32 = 0x1A45_DFA3;
pub(crate) const VOID: u32 = 0xEC;
pub(crate) const CRC32: u32 = 0xBF;
pub(crate) const SEGMENT: u32 = 0x1853_8067;

// In a Segment.
pub(crate) const SEEK_HEAD: u32 = 0x114D_9B74;
pub(crate) const INFO: u32 = 0x1549_A966;
pub(crate) const TRACKS: u32 = 0x1654_AE6B;
pub(crate) const CLUSTER: u32 = 0x1F43_B675;
pub(crate) const CUES: u32 = 0x1C53_BB6B;
pub(crate) const CHAPTERS: u32 = 0x1043_A770;
pub(crate) const ATTACHMENTS: u32 = 0x1941_A469;
pub(crate) const TAGS: u32 = 0x1254_C367;

pub(crate) const TIMECODE_SCALE: u32 = 0x2A_D7B1;

// In a Cluster.
pub(crate) const TIMECODE: u32 = 0xE7;
pub(crate) const SIMPLE_BLOCK: u32 = 0xA3;
pub(crate) const BLOCK_GROUP: u32 = 0xA0;
pub(crate) const BLOCK: u32 = 0xA1;
pub(crate) const REFERENCE_BLOCK: u32 = 0xFB;
/// The elements of Clusters and BlockGroups that only players need: Position, PrevSize, SilentTracks, EncryptedBlock,
/// BlockDuration, BlockAdditions, DiscardPadding, ReferencePriority, CodecState, BlockVirtual, ReferenceVirtual, Slices
/// and ReferenceFrame.
pub(crate) const OTHERS_IN_CLUSTER: [u32; 14] = [
    0xA7,
    0xAB,
    0x5854,
    0xAF,
    0x9B,
    0x75A1,
    0x75A2,
    0xFA,
    0xA4,
    0xA2,
    0xFD,
    0x8E,
    0xC8,
    REFERENCE_BLOCK,
];

// In Tracks.
pub(crate) const TRACK_ENTRY: u32 = 0xAE;
pub(crate) const TRACK_NUMBER: u32 = 0xD7;
pub(crate) const TRACK_TYPE: u32 = 0x83;
pub(crate) const CODEC_ID: u32 = 0x86;
pub(crate) const CODEC_PRIVATE: u32 = 0x63A2;
pub(crate) const VIDEO: u32 = 0xE0;
pub(crate) const PIXEL_WIDTH: u32 = 0xB0;
pub(crate) const PIXEL_HEIGHT: u32 = 0xBA;
pub(crate) const AUDIO: u32 = 0xE1;
pub(crate) const SAMPLING_FREQUENCY: u32 = 0xB5;
pub(crate) const CHANNELS: u32 = 0x9F;

// In Tags.
pub(crate) const TAG: u32 = 0x7373;
pub(crate) const TARGETS: u32 = 0x63C0;
pub(crate) const SIMPLE_TAG: u32 = 0x67C8;
pub(crate) const TAG_NAME: u32 = 0x45A3;
pub(crate) const TAG_STRING: u32 = 0x4487;
