//! The limits of a connection.

use std::time::Duration;

/// For the TCP connection to open.
pub(crate) const CONNECT_MAX: Duration = Duration::from_secs(10);
/// Without pictures for this time, the connection ends.
pub(crate) const SILENCE_MAX: Duration = Duration::from_secs(15);
/// The longest time from the first packet of video to the first key frame.
pub(crate) const KEY_FRAME_MAX: Duration = Duration::from_secs(30);
pub(crate) const REDIRECTS_MAX: usize = 5;
/// A picture must fit into a fragment.
pub(crate) const PICTURE_BYTES_MAX: usize = 32 << 20;
