//! The camera at the door of the shop. It sends a clip in a loop, as fast as the clip plays.

use std::time::Duration;

use anyhow::ensure;
use kinesis_client::Client;
use model::{Clock, SystemClock};

/// `door.sh` draws it.
const CLIP: &[u8] = include_bytes!("door.mkv");
const FRAGMENT_DURATION: Duration = Duration::from_secs(1);
/// The id of a Matroska cluster, which is a fragment. The pictures of the clip do not contain these bytes.
const CLUSTER_ID: [u8; 4] = [0x1f, 0x43, 0xb6, 0x75];

/// Runs until a fragment is refused.
pub(super) async fn run(client: &Client) -> anyhow::Result<()> {
    let (header, fragments) = split(CLIP);
    loop {
        let start = format!("{:.3}", SystemClock.now().0 as f64 / 1_000.0);
        let headers = [
            ("x-amzn-stream-name", "door"),
            ("x-amzn-fragment-timecode-type", "RELATIVE"),
            ("x-amzn-producer-start-timestamp", &start),
        ];
        let mut due = tokio::time::Instant::now();
        for fragment in &fragments {
            due += FRAGMENT_DURATION;
            tokio::time::sleep_until(due).await;
            let acks =
                client.send("PutMedia", &headers, [header, fragment].concat().into()).await?;
            let acks = String::from_utf8_lossy(&acks);
            ensure!(acks.contains("PERSISTED"), "a fragment was not stored: {acks}");
        }
    }
}

fn split(clip: &[u8]) -> (&[u8], Vec<&[u8]>) {
    let starts = (0..clip.len()).filter(|at| clip[*at..].starts_with(&CLUSTER_ID));
    let bounds: Vec<usize> = starts.chain([clip.len()]).collect();
    (&clip[..bounds[0]], bounds.windows(2).map(|pair| &clip[pair[0]..pair[1]]).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_clip_has_a_fragment_for_each_of_its_seconds() {
        assert_eq!(split(CLIP).1.len(), 20);
    }
}
