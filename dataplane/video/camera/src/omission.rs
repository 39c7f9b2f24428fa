//! What a recording lacks, although its camera is connected.

/// A part of a camera's media that is not stored.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub enum Omission {
    #[error(
        "audio is not recorded, because Leat cannot read its format {0}: choose AAC in the camera"
    )]
    SoundCodec(String),
    #[error(
        "audio is not recorded, because the camera's description has no AAC configuration that Leat can read: choose AAC-LC or G.711 in the camera"
    )]
    SoundConfiguration,
    #[error("audio is not recorded, because the camera refuses the audio track: {0}")]
    SoundRefused(String),
    #[error("damaged audio packets are dropped")]
    DamagedSound,
    #[error("the camera sent no sound for a while, so the recording has silence there")]
    SoundPause,
    #[error(
        "packets of video were lost or damaged, which damages pictures up to the next key frame"
    )]
    DamagedVideo,
    #[error(
        "packets of video were lost or damaged, which damages pictures up to the next key frame: set transport to TCP, or raise net.core.rmem_max to 4 MiB"
    )]
    LostDatagrams,
}
