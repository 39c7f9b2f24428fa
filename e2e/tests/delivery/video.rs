//! The analysis of video: detections, alerts and notifications in streams and at a webhook, images in a bucket.

use crate::{CREDENTIALS, Site};

#[test]
fn a_moving_object_is_detected_and_reported() {
    let site = Site::new();
    let port = e2e::free_port().unwrap();
    let yaml = format!(
        "apiVersion: leat.dev/v1alpha1
kind: Stream
metadata: {{name: detections}}
spec: {{shardCount: 1}}
---
apiVersion: leat.dev/v1alpha1
kind: Stream
metadata: {{name: alerts}}
spec: {{shardCount: 1}}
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
    - {{name: visitor, secondsMin: 1, stream: {{name: alerts}}, webhook: {{url: 'http://127.0.0.1:{port}/'}}}}
  notifications: {{stream: {{name: detections}}}}
  imageGeneration: {{s3: {{bucket: lake, endpoint: S3, prefix: images/, {CREDENTIALS}}}}}
"
    );
    let leat = site.leat(&yaml);
    site.python(&leat, "video_analysis.py", &[&port.to_string()]);
    leat.stop().unwrap();
}
