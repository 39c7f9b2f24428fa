//! The analysis of video: detections, alerts and notifications in streams and at a webhook, images in a bucket.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use e2e::destinations::{Server, servers};

use crate::{CREDENTIALS, Site};

const STREAMS: &str = "apiVersion: leat.dev/v1alpha1
kind: Stream
metadata: {name: detections}
spec: {shardCount: 1}
---
apiVersion: leat.dev/v1alpha1
kind: Stream
metadata: {name: alerts}
spec: {shardCount: 1}";

#[test]
fn a_moving_object_is_detected_and_reported() {
    let site = Site::new();
    let port = e2e::free_port().unwrap();
    let yaml = format!(
        "{STREAMS}
---
apiVersion: leat.dev/v1alpha1
kind: VideoStream
metadata: {{name: gate}}
spec:
  retentionHours: 1
  detectors:
    - name: motion
      motion: {{}}
      sampling: {{intervalMilliseconds: 200}}
      lines: [{{name: door, start: {{xPercent: 50, yPercent: 0}}, end: {{xPercent: 50, yPercent: 100}}}}]
  alerts:
    - {{name: unheard, webhook: {{url: 'http://127.0.0.1:1/'}}}}
    - {{name: visitor, secondsMin: 1, stream: {{name: alerts}}, webhook: {{url: 'http://127.0.0.1:{port}/'}}}}
  notifications: {{stream: {{name: detections}}}}
  imageGeneration: {{s3: {{bucket: lake, endpoint: S3, prefix: images/, {CREDENTIALS}}}}}
"
    );
    let leat = site.leat(&yaml);
    site.python(&leat, "video/video_analysis.py", &[&port.to_string()]);
    assert!(leat.stop().unwrap().contains("waiting for the webhook"));
}

#[test]
fn fragments_that_have_left_the_disk_are_read_from_warm_storage() {
    use_warm_storage("", ".mkv");
}

#[test]
fn warm_storage_keeps_encrypted_fragments_encrypted() {
    use_warm_storage("encryption: {keyId: alias/aws/kinesis}", ".encrypted");
}

fn use_warm_storage(setting: &str, extension: &str) {
    let mut site = Site::new();
    let leat = site.leat(&format!(
        "apiVersion: leat.dev/v1alpha1
kind: VideoStream
metadata: {{name: archive}}
spec:
  retentionHours: 1
  retentionSizeMiB: 64
  {setting}
  warmStorage: {{s3: {{bucket: lake, endpoint: S3, prefix: video/, {CREDENTIALS}}}}}
"
    ));
    site.s3.kill();
    site.python(&leat, "video/video_warm_storage.py", &[&leat.endpoint(), "send"]);
    leat.kill();
    let leat = e2e::Leat::start(&site.start(&[])).unwrap();
    site.s3.restart().unwrap();
    site.python(&leat, "video/video_warm_storage.py", &[&leat.endpoint(), "read"]);
    assert!(site.s3.keys("lake").unwrap().pop().unwrap().ends_with(extension));
    leat.stop().unwrap();

    // The fragments go with the last of the original and its copy, also if the bucket is down at first.
    let (original, copy) = (site.directory.path().join("data"), site.directory.path().join("copy"));
    assert!(Command::new("cp").arg("-r").args([&original, &copy]).status().unwrap().success());
    let with_secret = site.start(&[]);
    let start = |data_dir: &Path| {
        e2e::Leat::start(&e2e::Start { data_dir: data_dir.to_owned(), ..with_secret.clone() })
            .unwrap()
    };
    let delete = |site: &Site, leat: &e2e::Leat| {
        let mut command = Command::new(e2e::program());
        command.args(["delete", "videostream", "archive", "--yes", "--endpoint", &leat.endpoint()]);
        assert!(site.client(command, &leat.endpoint()).status().unwrap().success());
    };
    let wait_for_keys = |site: &Site, is_wanted: &dyn Fn(&[String]) -> bool| {
        let look = || Ok(Some(site.s3.keys("lake")?).filter(|keys| is_wanted(keys)));
        e2e::cluster::wait("the objects", Duration::from_secs(60), look).unwrap()
    };
    let of_copy = start(&copy);
    let shared = wait_for_keys(&site, &|keys| keys.iter().any(|it| it.contains("/shared/copy-")));
    let of_original = start(&original);
    delete(&site, &of_original);
    let kept = wait_for_keys(&site, &|keys| keys.iter().any(|it| it.ends_with("/no-original")));
    assert_eq!(kept.len(), shared.len() + 1);
    site.s3.kill();
    delete(&site, &of_copy);
    of_copy.stop().unwrap();
    site.s3.restart().unwrap();
    let _of_copy = start(&copy);
    wait_for_keys(&site, &|keys| matches!(keys, [foreign] if foreign.ends_with("/0-notes.txt")));
}

mod model {
    use super::*;

    #[test]
    fn a_model_finds_people_in_real_footage() {
        let site = Site::new();
        let server = Server::mlserver(&site.directory.path().join("mlserver")).unwrap();
        let (url, port) = (server.endpoint(), e2e::free_port().unwrap());
        let yaml = format!(
        "{STREAMS}
---
apiVersion: leat.dev/v1alpha1
kind: VideoStream
metadata: {{name: gate}}
spec:
  retentionHours: 1
  detectors:
    - name: people
      stream: {{name: detections}}
      openInference:
        url: {url}
        model: detector
        timeoutMilliseconds: 60000
        batchSize: 3
        input: {{values: ZeroTo255, fit: Stretch}}
        output: {{format: Rows}}
        labels: [unused, person]
        classes: [person]
        confidencePercentMin: 35
  alerts:
    - {{name: walkers, objectsMin: 2, secondsMin: 1, stream: {{name: alerts}}, webhook: {{url: 'http://127.0.0.1:{port}/'}}}}
"
    );
        let leat = site.leat(&yaml);
        let footage = servers().join("vtest.avi");
        site.python(
            &leat,
            "video/video_people.py",
            &[footage.to_str().unwrap(), &port.to_string()],
        );
        leat.stop().unwrap();
    }
}
