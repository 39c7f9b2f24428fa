//! Video streams and signaling channels as resources. Media that a gateway has acknowledged survives the end of the pod that
//! stores it. Clients of a channel meet, whichever gateways they reach.

use std::time::{Duration, Instant};

use e2e::SignalingPeer;
use e2e::cluster::{NAMESPACE, wait};
use serde_json::json;

use crate::deliveries::{Site, host, python, succeeds};
use crate::{Fixture, READY_MAX, installed};

#[test]
fn gateways_play_parts_and_fragments_in_warm_storage() {
    let site = Site::new("warm");
    let (fixture, s3) = (&site.fixture, site.s3.endpoint());
    let video = "apiVersion: leat.dev/v1alpha1\nkind: VideoStream";
    let yaml = format!(
        "{video}\nmetadata: {{name: live}}\n\
         spec: {{retentionHours: 24, pool: all, lowLatency: {{}}}}\n---\n\
         {video}\nmetadata: {{name: archive}}\n\
         spec: {{retentionHours: 24, pool: all, retentionSizeMiB: 64, \
         warmStorage: {{s3: {{bucket: lake, endpoint: '{s3}', credentials: \
         {{accessKeyIdRef: {{name: s3, key: id}}, secretAccessKeyRef: {{name: s3, key: secret}}}}}}}}}}\n"
    );
    fixture.namespace.apply(&yaml).unwrap();
    fixture.kubectl(&["wait", "--for=condition=Ready", "videostream", "--all", "--timeout=300s"]);
    let warm = "video/video_warm_storage.py";
    for (script, step) in
        [(warm, Some("send")), (warm, Some("read")), ("video/video_low_latency.py", None)]
    {
        let mut client = python(fixture, script);
        client.arg(&installed().endpoint).args(step);
        let done = client.env("AWS_ENDPOINT_URL_S3", &s3).output().unwrap();
        assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    }
    let delete = ["delete", "videostream", "archive", "--yes", "--endpoint", &fixture.endpoint];
    fixture.run_client(&e2e::program(), &delete);
    let is_erased =
        || Ok(site.s3.keys("lake")?.iter().all(|it| it.ends_with(".txt")).then_some(()));
    wait("the erasure of the fragments", READY_MAX, is_erased).unwrap();
}

#[test]
fn clients_of_a_signaling_channel_meet_through_any_gateway() {
    let fixture = Fixture::new("signaling");
    let pods = ["get", "pods", "-l", "app.kubernetes.io/component=gateway", "-n", NAMESPACE];
    let pods = [&pods[..], &["-o", "jsonpath={.items[*].status.podIP}"]].concat();
    let gateways = installed().cluster.kubectl(&pods).unwrap();
    let gateways: Vec<String> =
        gateways.split_whitespace().map(|ip| format!("{ip}:4567")).collect();
    assert_eq!(gateways.len(), 2, "{gateways:?}");
    // For each gateway.
    let urls = |channel: &str, role: &str| -> anyhow::Result<Vec<String>> {
        let mut client = python(&fixture, "video/signaling_urls.py");
        client.args([&installed().endpoint, channel, role]).args(&gateways);
        Ok(serde_json::from_slice(&client.output()?.stdout)?)
    };
    // Until the gateways know the access key, they refuse it.
    wait("an accepted access key", READY_MAX, || Ok(urls("door-0", "MASTER").ok())).unwrap();
    // Each gateway has some of them.
    for channel in (0..6).map(|at| format!("door-{at}")) {
        let viewers = urls(&channel, "VIEWER").unwrap();
        let mut viewer = SignalingPeer::connect(&viewers[0]).unwrap();
        viewer.send(&json!({"action": "SDP_OFFER", "messagePayload": "b2ZmZXI="}));
        let masters = urls(&channel, "MASTER").unwrap();
        let mut master = SignalingPeer::connect(&masters[1]).unwrap();
        assert_eq!(master.receive().unwrap()["senderClientId"], "phone");
        let mut second = SignalingPeer::connect(&masters[0]).unwrap();
        assert_eq!(master.receive(), None);
        let answer = json!({
            "action": "SDP_ANSWER", "messagePayload": "YW5zd2Vy", "recipientClientId": "phone",
        });
        second.send(&answer);
        assert_eq!(viewer.receive().unwrap()["messageType"], "SDP_ANSWER");
        let mut offer = python(&fixture, "video/signaling_offer.py");
        second.answer_offer_of(offer.args([&format!("http://{}", gateways[0]), &channel]));
        fixture.kubectl(&["delete", "signalingchannel", &channel]);
        assert_eq!((viewer.receive(), second.receive()), (None, None));
    }
}

#[test]
fn the_status_has_what_the_recording_of_a_camera_lacks() {
    let fixture = Fixture::new("camera");
    let (host, port) = (host(), e2e::free_port().unwrap().to_string());
    let yaml = format!(
        "apiVersion: v1\nkind: Secret\nmetadata: {{name: camera}}\nstringData: {{user: admin, password: secret}}\n---\n\
         apiVersion: leat.dev/v1alpha1\nkind: VideoStream\nmetadata: {{name: door}}\n\
         spec: {{retentionHours: 24, pool: all, ingest: {{rtsp: {{url: 'rtsp://{host}:{port}/door', credentials: \
         {{usernameRef: {{name: camera, key: user}}, passwordRef: {{name: camera, key: password}}}}}}}}}}\n"
    );
    fixture.namespace.apply(&yaml).unwrap();
    let mut camera = python(&fixture, "video/video_camera_on_kubernetes.py");
    succeeds(camera.args([&installed().endpoint, &host, &port]).spawn().unwrap());
    let left_out = ["get", "videostream/door", "--output", "jsonpath={.status.analysis.leftOut}"];
    let is_reported = || Ok(fixture.kubectl(&left_out).contains("its format OPUS").then_some(()));
    wait("the omission in the status", READY_MAX, is_reported).unwrap();
}

#[test]
fn a_pod_downloads_its_model_and_runs_it_with_the_runtime_of_the_image() {
    let (fixture, folder) = (Fixture::new("model"), tempfile::tempdir().unwrap());
    let (host, port) = (host(), e2e::free_port().unwrap().to_string());
    succeeds(python(&fixture, "video/small_models.py").arg(folder.path()).spawn().unwrap());
    let mut hub = python(&fixture, "video/model_hub.py");
    let mut hub = hub.args([&host, &port]).arg(folder.path()).spawn().unwrap();
    let yaml = format!(
        "apiVersion: leat.dev/v1alpha1\nkind: VideoStream\nmetadata: {{name: gate}}\n\
         spec: {{retentionHours: 24, pool: all, alerts: [{{name: visitor, event: true}}], detectors: [{{name: people, model: \
         {{always: true, huggingFace: {{repository: owner/small, endpoint: 'http://{host}:{port}'}}}}}}]}}\n"
    );
    let alerted = fixture.namespace.apply(&yaml).and_then(|_| {
        fixture.wait_for_condition("videostream/gate", "Ready", &["True"]);
        send_to_gate(&fixture);
        let events = ["get", "events", "--field-selector", "reason=Alert"];
        wait("the alert", READY_MAX, || {
            Ok(fixture.kubectl(&events).contains("visitor: 1 person").then_some(()))
        })
    });
    hub.kill().and_then(|()| hub.wait()).unwrap();
    alerted.unwrap();
}

#[test]
fn a_gateway_enrols_a_face_and_a_pod_finds_it() {
    let fixture = Fixture::new("faces");
    let (host, port) = (host(), e2e::free_port().unwrap().to_string());
    let mut hub = python(&fixture, "video/model_hub.py");
    let mut hub = hub.args([&host, &port]).arg(e2e::face_files().join("models")).spawn().unwrap();
    let model = |file| {
        format!(
            "{{huggingFace: {{repository: owner/faces, file: {file}.onnx, endpoint: 'http://{host}:{port}'}}}}"
        )
    };
    let (detection, recognition) =
        (model("face_detection_yunet_2023mar"), model("face_recognition_sface_2021dec"));
    let yaml = format!(
        "apiVersion: leat.dev/v1alpha1\nkind: FaceCollection\nmetadata: {{name: staff}}\n\
         spec: {{detection: {detection}, recognition: {recognition}}}\n"
    );
    fixture.namespace.apply(&yaml).unwrap();
    let key = e2e::cluster::leat::access_key(&fixture.namespace, "guard", "ClusterRole/leat-edit")
        .unwrap();
    let account = format!("{}:guard", fixture.namespace.name());
    let user = format!("--as=system:serviceaccount:{account}");
    let may_list = fixture.namespace.kubectl(&[
        "auth",
        "can-i",
        "list",
        "facecollections",
        "--subresource=faces",
        &user,
    ]);
    fixture.kubectl(&[
        "create",
        "rolebinding",
        "faces",
        "--clusterrole=leat-faces",
        "--serviceaccount",
        &account,
    ]);
    let mut script = python(&fixture, "video/video_faces_on_kubernetes.py");
    script.envs([("AWS_ACCESS_KEY_ID", &key.id), ("AWS_SECRET_ACCESS_KEY", &key.secret)]);
    std::thread::sleep(Duration::from_secs(2));
    let output = script.arg(e2e::face_files()).output().unwrap();
    hub.kill().and_then(|()| hub.wait()).unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    assert!(may_list.is_err(), "leat-edit must not include faces");
    // The manifest leaves the faces alone, and its readers learn no name.
    fixture.namespace.apply(&yaml).unwrap();
    let stored = fixture.kubectl(&["get", "facecollection/staff", "-o", "yaml"]);
    assert!(stored.contains("count: 1") && !stored.contains("Grace"), "{stored}");
}

/// Sends a sample to the video stream `gate`, and returns its file.
fn send_to_gate(fixture: &Fixture) -> tempfile::NamedTempFile {
    let media = tempfile::NamedTempFile::new().unwrap();
    succeeds(python(fixture, "video/video_samples.py").arg(media.path()).spawn().unwrap());
    let mut sender = python(fixture, "video/video_upload.py");
    sender.args([&installed().endpoint, "gate"]).arg(media.path());
    // Until the gateways know the access key, they refuse it.
    let deadline = Instant::now() + READY_MAX;
    loop {
        let sent = sender.output().unwrap();
        if sent.status.success() {
            break;
        }
        assert!(Instant::now() < deadline, "{}", String::from_utf8_lossy(&sent.stderr));
        std::thread::sleep(Duration::from_millis(500));
    }
    media
}

#[test]
fn replicated_media_is_played_after_the_loss_of_each_volume() {
    let fixture = Fixture::new("copies");
    let yaml = "apiVersion: leat.dev/v1alpha1\nkind: VideoStream\nmetadata: {name: gate}\n\
                spec: {retentionHours: 24, replicas: 3}\n";
    fixture.namespace.apply(yaml).unwrap();
    fixture.wait_for_condition("videostream/gate", "Ready", &["True"]);
    let media = send_to_gate(&fixture);
    fixture.wait_for_replicas("gate-video", 3);
    for ordinal in 0..3 {
        fixture.replace_volume(&format!("gate-video-stream-{ordinal}"));
    }
    let mut check = python(&fixture, "video/video_on_kubernetes.py");
    succeeds(check.arg(&installed().endpoint).arg(media.path()).spawn().unwrap());
}

mod smoke {
    use super::*;

    #[test]
    fn acknowledged_media_is_played_after_its_pod_was_killed() {
        let fixture = Fixture::new("video");
        let yaml = "apiVersion: leat.dev/v1alpha1\nkind: Stream\nmetadata: {name: seen}\n\
                    spec: {shardCount: 1, storage: {size: 1Gi}}\n---\n\
                    apiVersion: leat.dev/v1alpha1\nkind: VideoStream\nmetadata: {name: gate}\n\
                    spec: {retentionHours: 24, storage: {size: 1Gi}, \
                    detectors: [{name: motion, motion: {}, stream: {name: seen}}]}\n";
        fixture.namespace.apply(yaml).unwrap();
        fixture.kubectl(&["wait", "--for=condition=Ready", "videostream/gate", "--timeout=300s"]);
        let media = send_to_gate(&fixture);
        // The pod with the detector reads the fragments from the pod that stores them.
        let analysed = || {
            let path = "jsonpath={.status.analysis.fragments}";
            fixture.kubectl(&["get", "videostream/gate", "--output", path])
        };
        let deadline = Instant::now() + READY_MAX;
        while analysed().trim().parse::<u64>().unwrap_or(0) < 2 {
            assert!(Instant::now() < deadline, "no fragment was analysed");
            std::thread::sleep(Duration::from_secs(1));
        }
        fixture.kubectl(&["delete", "pod", "gate-video-stream-0", "--grace-period=0", "--force"]);
        let mut check = python(&fixture, "video/video_on_kubernetes.py");
        succeeds(check.arg(&installed().endpoint).arg(media.path()).spawn().unwrap());
    }
}

/// The SDK's archive has its native library only for this processor.
#[cfg(target_arch = "x86_64")]
mod java {
    use super::*;

    #[test]
    #[ignore = "30 deletions: run it with e2e/test.sh --long"]
    fn media_of_the_producer_sdk_plays_without_a_gap_after_deletions_of_its_pod() {
        let fixture = Fixture::new("producer");
        let yaml = "apiVersion: leat.dev/v1alpha1\nkind: VideoStream\nmetadata: {name: camera}\n\
                spec: {retentionHours: 24, storage: {size: 1Gi}}\n";
        fixture.namespace.apply(yaml).unwrap();
        fixture.kubectl(&["wait", "--for=condition=Ready", "videostream/camera", "--timeout=300s"]);
        let (directory, endpoint) = (tempfile::tempdir().unwrap(), &installed().endpoint);
        // GetDataEndpoint returns the name of the Service, which only pods know.
        let ip = endpoint.trim_start_matches("http://").trim_end_matches(":4567");
        let (key, hosts) =
            ((&*fixture.key.id, &*fixture.key.secret), format!("{ip} leat.{NAMESPACE}"));
        let producer = e2e::VideoProducer::start(directory.path(), endpoint, key, &hosts).unwrap();
        for _ in 0..30 {
            producer.wait_for_progress().unwrap();
            fixture.delete_pod("camera-video-stream-0");
        }
        producer.wait_for_progress().unwrap();
        producer.check().unwrap();
    }
}
