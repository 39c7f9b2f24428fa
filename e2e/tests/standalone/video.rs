//! Video streams: media in the layouts of AWS's producers, and a producer whose server is killed.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use e2e::{Leat, Start, python, repetitions};
use rand::RngExt;
use serde_json::{Value, json};

use crate::clients::succeeds;

const STREAM: &str = "camera";
/// The timecode of the first fragment. The others follow each second.
const START_MS: u64 = 1_700_000_000_000;
/// The fragments that a producer sends before it waits for their acknowledgements.
const AHEAD_MAX: u64 = 8;

#[test]
fn recorded_media_is_acknowledged_stored_and_played() {
    let directory = tempfile::tempdir().unwrap();
    let leat = Leat::start(&Start::on(&directory.path().join("data"))).unwrap();
    succeeds(script("video/video_cases.py", &leat).current_dir(directory.path()));
}

#[test]
fn ranges_of_producer_time_have_all_fragments_of_late_uploads() {
    let directory = tempfile::tempdir().unwrap();
    let leat = leat_with(directory.path(), &video_stream("gate", "retentionHours: 24"));
    succeeds(&mut script("video/video_producer_times.py", &leat));
}

/// Starts Leat with these resources.
pub(crate) fn leat_with(directory: &Path, yaml: &str) -> Leat {
    let manifest = directory.join("resources.yaml");
    std::fs::write(&manifest, yaml).unwrap();
    Leat::start(&Start::on(&directory.join("data")).with(&["-f", manifest.to_str().unwrap()]))
        .unwrap()
}

pub(crate) fn video_stream(name: &str, spec: &str) -> String {
    format!(
        "---\napiVersion: leat.dev/v1alpha1\nkind: VideoStream\nmetadata: {{name: {name}}}\nspec: {{{spec}}}\n"
    )
}

/// A script with the endpoint as its argument, and with credentials in its environment.
pub(crate) fn script(name: &str, leat: &Leat) -> Command {
    let mut script = python(name);
    script.envs([("AWS_ACCESS_KEY_ID", "any"), ("AWS_SECRET_ACCESS_KEY", "any")]);
    script.env("AWS_DEFAULT_REGION", "us-east-1").arg(leat.endpoint());
    script
}

/// Writes a file with H.264 into `directory`.
fn two_fragments(directory: &Path) -> PathBuf {
    let media = directory.join("media.mkv");
    succeeds(python("video/video_samples.py").arg(&media));
    media
}

#[test]
fn loud_sound_and_silence_are_reported() {
    let resources = ["aac", "pcm-mulaw"].map(|name| {
        let spec = format!(
            "retentionHours: 1, notifications: {{stream: {{name: {name}}}}}, \
             detectors: [{{name: ear, audio: {{silenceSeconds: 2, reportLevels: true}}}}], \
             alerts: [{{name: mute, classes: [silence], stream: {{name: {name}}}}}]"
        );
        let stream = video_stream(name, "shardCount: 1").replace("VideoStream", "Stream");
        stream + &video_stream(name, &spec)
    });
    let directory = tempfile::tempdir().unwrap();
    let leat = leat_with(directory.path(), &resources.concat());
    succeeds(&mut script("video/video_audio.py", &leat));
}

#[test]
fn unusual_video_gives_the_pictures_of_ffmpeg() {
    let events = video_stream("events", "shardCount: 1").replace("VideoStream", "Stream");
    let spec = "retentionHours: 1, detectors: [{name: eye, motion: {}, stream: {name: events}}]";
    let directory = tempfile::tempdir().unwrap();
    let leat = leat_with(directory.path(), &(events + &video_stream("watched", spec)));
    succeeds(&mut script("video/video_pictures.py", &leat));
    assert_eq!(metric(&leat, "fragments_total", "watched"), Some(10));
    assert!(Some(1_000) < metric(&leat, "bytes_total", "watched"));
    assert_eq!(metric(&leat, "producers", "watched"), Some(0));
    assert_eq!(metric(&leat, "camera_connected", "watched"), None);
    let metrics = leat.get("/metrics").unwrap();
    for name in ["leat_video_sessions_total{", "leat_video_player_requests_total{"] {
        assert!(metrics.contains(name), "{metrics}");
    }
}

fn metric(leat: &Leat, name: &str, stream: &str) -> Option<u64> {
    let start = format!("leat_video_{name}{{video_stream=\"{stream}\"}} ");
    leat.get("/metrics").unwrap().lines().find_map(|line| line.strip_prefix(&start)?.parse().ok())
}

#[test]
fn metrics_show_a_camera_and_a_model_server_that_are_down() {
    let down = format!("127.0.0.1:{}", e2e::free_port().unwrap());
    let model = format!("{{url: 'http://{down}', model: m, output: {{format: Rows}}}}");
    let detectors = format!("[{{name: eye, openInference: {model}, stream: {{name: events}}}}]");
    let resources = [
        video_stream("events", "shardCount: 1").replace("VideoStream", "Stream"),
        video_stream("gate", &format!("retentionHours: 1, detectors: {detectors}")),
        video_stream(
            "door",
            &format!("retentionHours: 1, ingest: {{rtsp: {{url: 'rtsp://{down}/a'}}}}"),
        ),
    ];
    let directory = tempfile::tempdir().unwrap();
    let leat = leat_with(directory.path(), &resources.concat());
    succeeds(
        script("video/video_upload.py", &leat).arg("gate").arg(two_fragments(directory.path())),
    );
    let deadline = Instant::now() + Duration::from_secs(60);
    while metric(&leat, "behind_seconds", "gate") < Some(2) {
        assert!(Instant::now() < deadline, "the delay does not grow");
        std::thread::sleep(Duration::from_millis(100));
    }
    assert_eq!(metric(&leat, "camera_connected", "door"), Some(0));
}

#[test]
fn players_that_do_not_read_stop_no_others() {
    let directory = tempfile::tempdir().unwrap();
    let leat = Leat::start(&Start::on(directory.path())).unwrap();
    succeeds(&mut script("video/video_stalled.py", &leat));
}

#[test]
fn cameras_with_faults_lose_no_picture() {
    let port = e2e::free_port().unwrap();
    let names =
        String::from_utf8(python("video/video_cameras.py").output().unwrap().stdout).unwrap();
    let secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: camera}\n\
                  stringData: {user: admin, password: secret}\n";
    let cameras = names.split_whitespace().map(|name| {
        let transport = if name.starts_with("udp-") { "UDP" } else { "TCP" };
        let spec = format!(
            "retentionHours: 1, ingest: {{rtsp: {{url: 'rtsp://127.0.0.1:{port}/{name}', fragmentSeconds: 1, transport: {transport}, \
             credentials: {{usernameRef: {{name: camera, key: user}}, passwordRef: {{name: camera, key: password}}}}}}}}"
        );
        video_stream(name, &spec)
    });
    let directory = tempfile::tempdir().unwrap();
    let leat = leat_with(directory.path(), &(secret.to_owned() + &cameras.collect::<String>()));
    succeeds(script("video/video_cameras.py", &leat).arg(port.to_string()));
    let log = leat.stop().unwrap();
    for (camera, text) in [
        ("opus", "its format OPUS"),
        ("refused-sound", "refuses the audio track"),
        ("damaged-sound", "damaged audio packets"),
        ("paused-g711", "has silence there"),
        ("udp-losses", "set transport to TCP"),
    ] {
        let is_it = |line: &str| line.contains(text) && line.ends_with(camera);
        assert!(log.lines().any(is_it), "{camera}: {log}");
    }
    assert!(!log.contains("password") && log.matches("packets of video").count() == 1, "{log}");
}

#[test]
fn tags_leave_the_version_alone() {
    let directory = tempfile::tempdir().unwrap();
    let start = Start::on(directory.path());
    let call = |leat: &Leat, path: &str, request: Value| -> Value {
        serde_json::from_slice(&post(leat.address(), path, &request)).unwrap()
    };
    let versions = |leat: &Leat| {
        let stream = call(leat, "/describeStream", json!({"StreamName": "gate"}));
        let channel = call(leat, "/describeSignalingChannel", json!({"ChannelName": "door"}));
        [stream["StreamInfo"]["Version"].clone(), channel["ChannelInfo"]["Version"].clone()]
    };
    let leat = Leat::start(&start).unwrap();
    call(&leat, "/createStream", json!({"StreamName": "gate"}));
    let door =
        &call(&leat, "/createSignalingChannel", json!({"ChannelName": "door"}))["ChannelARN"];
    let before = versions(&leat);
    call(&leat, "/tagStream", json!({"StreamName": "gate", "Tags": {"a": "1"}}));
    call(&leat, "/TagResource", json!({"ResourceARN": door, "Tags": [{"Key": "a", "Value": "1"}]}));
    leat.stop().unwrap();

    let leat = Leat::start(&start).unwrap();
    assert_eq!(versions(&leat), before);
    call(&leat, "/updateStream", json!({"StreamName": "gate", "CurrentVersion": before[0]}));
    call(
        &leat,
        "/updateSignalingChannel",
        json!({"ChannelARN": door, "CurrentVersion": before[1]}),
    );
    let after = versions(&leat);
    assert!(after[0] != before[0] && after[1] != before[1], "{after:?}");
}

#[test]
fn all_operations_of_boto3_get_an_answer() {
    let directory = tempfile::tempdir().unwrap();
    let leat = Leat::start(&Start::on(directory.path())).unwrap();
    succeeds(&mut script("video/video_operations.py", &leat));
}

#[test]
fn a_new_generation_ends_the_sessions_of_a_video_stream() {
    let directory = tempfile::tempdir().unwrap();
    let start = |generation: u32| {
        let spec = format!("retentionHours: 1, sessionGeneration: {generation}");
        leat_with(directory.path(), &video_stream("gate", &spec))
    };
    let leat = start(0);
    succeeds(
        script("video/video_upload.py", &leat).arg("gate").arg(two_fragments(directory.path())),
    );
    let session =
        post(leat.address(), "/getHLSStreamingSessionURL", &json!({"StreamName": "gate"}));
    let session: Value = serde_json::from_slice(&session).unwrap();
    let (_, page) =
        session["HLSStreamingSessionURL"].as_str().unwrap().split_once("/hls/").unwrap();
    leat.stop().unwrap();
    for (generation, want) in [(0, "#EXTM3U"), (1, "was revoked")] {
        let leat = start(generation);
        let mut socket = TcpStream::connect(leat.address()).unwrap();
        write!(socket, "GET /hls/{page} HTTP/1.0\r\n\r\n").unwrap();
        let response = std::io::read_to_string(socket).unwrap();
        assert!(response.contains(want), "{response}");
        let log = leat.log();
        assert!(!log.contains(page.split_once('=').unwrap().1), "{log}");
        leat.stop().unwrap();
    }
}

#[test]
fn manifests_create_and_change_video_streams() {
    let directory = tempfile::tempdir().unwrap();
    let manifest = directory.path().join("gate.yaml");
    let start = Start::on(&directory.path().join("data")).with(&["-f", manifest.to_str().unwrap()]);
    for (hours, done) in [(24, "created"), (24, "unchanged"), (48, "configured")] {
        let yaml = format!(
            "apiVersion: leat.dev/v1alpha1\nkind: VideoStream\nmetadata: {{name: gate}}\nspec: {{retentionHours: {hours}}}\n"
        );
        std::fs::write(&manifest, yaml).unwrap();
        let leat = Leat::start(&start).unwrap();
        assert!(leat.log().contains(&format!("videostream/gate {done}")), "{}", leat.log());
        let described = post(leat.address(), "/describeStream", &json!({"StreamName": "gate"}));
        let described: Value = serde_json::from_slice(&described).unwrap();
        assert_eq!(described["StreamInfo"]["DataRetentionInHours"], hours);
        leat.stop().unwrap();
    }
}

/// Clients sign PutMedia in different ways, and none signs the media.
#[test]
fn signatures_of_all_producers_are_verified() {
    let directory = tempfile::tempdir().unwrap();
    let credentials = directory.path().join("credentials");
    let keys = "[camera]\naws_access_key_id = AKID\naws_secret_access_key = secret\n";
    std::fs::write(&credentials, keys).unwrap();
    let start = Start::on(&directory.path().join("data"));
    let leat = Leat::start(&start.with(&["--credentials-file", credentials.to_str().unwrap()]));
    let leat = leat.unwrap();
    let media = two_fragments(directory.path());
    let send = |client: &str, secret: &str| {
        let mut sender = script("video/video_upload.py", &leat);
        sender.envs([("AWS_ACCESS_KEY_ID", "AKID"), ("AWS_SECRET_ACCESS_KEY", secret)]);
        sender.arg(format!("camera-{client}")).arg(&media).args(["--like", client]);
        sender
    };
    for client in ["plain", "c-sdk", "java-v1", "browser"] {
        succeeds(send(client, "secret").arg("--create"));
        let refused = send(client, "wrong").output().unwrap();
        let printed = String::from_utf8_lossy(&refused.stderr).into_owned();
        assert!(printed.contains("InvalidSignatureException"), "{client}: {printed}");
    }
}

/// The persisted fragments by their timecodes, with their numbers.
type Persisted = Arc<Mutex<BTreeMap<u64, String>>>;

#[test]
fn kill_9_loses_no_persisted_fragment() {
    let directory = tempfile::tempdir().unwrap();
    let start = Start::on(directory.path());
    let persisted = Persisted::default();
    let mut random = e2e::seeded_rng(21);
    let kills = repetitions(10, 30);
    for kill in 0..kills {
        let leat = Leat::start(&start).unwrap();
        if kill == 0 {
            let create = json!({"StreamName": STREAM, "DataRetentionInHours": 1});
            post(leat.address(), "/createStream", &create);
        }
        let (address, ledger) = (leat.address().to_owned(), Arc::clone(&persisted));
        let before = persisted.lock().unwrap().len();
        let producer = std::thread::spawn(move || produce(&address, &ledger));
        let deadline = Instant::now() + Duration::from_secs(20);
        while persisted.lock().unwrap().len() < before + 3 {
            assert!(Instant::now() < deadline, "the server persists nothing");
            std::thread::sleep(Duration::from_millis(2));
        }
        std::thread::sleep(Duration::from_millis(random.random_range(0..100)));
        leat.kill();
        producer.join().unwrap();
    }

    let leat = Leat::start(&start).unwrap();
    let mut listed: BTreeMap<String, u64> = BTreeMap::new();
    let mut request = json!({"StreamName": STREAM, "MaxResults": 100});
    loop {
        let page: Value =
            serde_json::from_slice(&post(leat.address(), "/listFragments", &request)).unwrap();
        for fragment in page["Fragments"].as_array().unwrap() {
            let number = fragment["FragmentNumber"].as_str().unwrap().to_owned();
            let producer = (fragment["ProducerTimestamp"].as_f64().unwrap() * 1000.0).round();
            assert!(listed.insert(number, producer as u64).is_none(), "listed twice: {fragment}");
        }
        match page.get("NextToken") {
            Some(token) => request["NextToken"] = token.clone(),
            None => break,
        }
    }
    let persisted = persisted.lock().unwrap();
    assert!(3 * kills as usize <= persisted.len());
    for (at, (timecode, number)) in persisted.iter().enumerate() {
        assert_eq!(*timecode, START_MS + 1000 * at as u64, "the producer left out a fragment");
        assert_eq!(listed.get(number), Some(timecode), "fragment {number} is missing");
    }
    for (timecode, number) in &*persisted {
        let request = json!({"StreamName": STREAM, "Fragments": [number]});
        let media = post(leat.address(), "/getMediaForFragmentList", &request);
        let frame = frame(*timecode);
        let has_frame = media.windows(frame.len()).any(|window| window == frame);
        assert!(has_frame, "fragment {number} is damaged");
    }
}

/// The frame of a fragment, with a size and a content of its own. Some need several records.
fn frame(timecode: u64) -> Vec<u8> {
    let at = (timecode - START_MS) / 1000;
    let size = if at.is_multiple_of(7) { 700_000 } else { 1000 + 37 * at as usize };
    let mut frame = format!("frame {timecode} ").into_bytes();
    frame.resize(size, at as u8);
    frame
}

/// Sends fragments until the connection ends. Like AWS's producers, it begins with the first one that is not persisted.
fn produce(address: &str, persisted: &Persisted) {
    let first = START_MS + 1000 * persisted.lock().unwrap().len() as u64;
    let Ok(mut socket) = TcpStream::connect(address) else { return };
    let acks = BufReader::new(socket.try_clone().unwrap());
    let acknowledged = Arc::new(AtomicU64::new(first));
    let (ledger, next) = (Arc::clone(persisted), Arc::clone(&acknowledged));
    let reader = std::thread::spawn(move || {
        for line in acks.lines().map_while(Result::ok).filter(|line| line.starts_with('{')) {
            let ack: Value = serde_json::from_str(&line).unwrap();
            assert_ne!(ack["EventType"], "ERROR", "{ack}");
            if ack["EventType"] == "PERSISTED" {
                let timecode = ack["FragmentTimecode"].as_u64().unwrap();
                let number = ack["FragmentNumber"].as_str().unwrap().to_owned();
                assert!(ledger.lock().unwrap().insert(timecode, number).is_none(), "{ack}");
                next.store(timecode + 1000, Ordering::Relaxed);
            }
        }
        // The connection ended, so the producer must not wait for acknowledgements.
        next.store(u64::MAX / 2, Ordering::Relaxed);
    });
    let head = write!(
        socket,
        "POST /putMedia HTTP/1.1\r\n{}transfer-encoding: chunked\r\nx-amzn-stream-name: {STREAM}\r\n\
         x-amzn-fragment-timecode-type: ABSOLUTE\r\n\r\n",
        headers()
    );
    head.unwrap();
    let mut chunk = |bytes: &[u8]| {
        write!(socket, "{:x}\r\n", bytes.len())?;
        socket.write_all(bytes)?;
        socket.write_all(b"\r\n")
    };
    // An EBML header, a Segment of unknown size, and Tracks with track 1.
    let header = [
        &[0x1A, 0x45, 0xDF, 0xA3, 0x80, 0x18, 0x53, 0x80, 0x67, 0xFF][..],
        &[0x16, 0x54, 0xAE, 0x6B, 0x85, 0xAE, 0x83, 0xD7, 0x81, 1],
    ];
    let mut sending = || -> std::io::Result<()> {
        chunk(&header.concat())?;
        for timecode in (first..).step_by(1000) {
            while acknowledged.load(Ordering::Relaxed) + 1000 * AHEAD_MAX < timecode {
                std::thread::sleep(Duration::from_millis(1));
            }
            let frame = frame(timecode);
            let mut cluster = vec![0x1F, 0x43, 0xB6, 0x75, 0xFF, 0xE7, 0x88];
            cluster.extend_from_slice(&timecode.to_be_bytes());
            cluster.extend_from_slice(&[0xA3, 0x01]);
            cluster.extend_from_slice(&(frame.len() as u64 + 4).to_be_bytes()[1..]);
            cluster.extend_from_slice(&[0x81, 0, 0, 0x80]);
            chunk(&cluster)?;
            chunk(&frame)?;
        }
        Ok(())
    };
    // The server is killed while the producer sends.
    let _ = sending();
    reader.join().unwrap();
}

/// The headers that every request needs. The server accepts any credentials.
fn headers() -> &'static str {
    "host: leat\r\nx-amz-date: 20260101T000000Z\r\nauthorization: AWS4-HMAC-SHA256 \
     Credential=any/20260101/us-east-1/kinesisvideo/aws4_request, SignedHeaders=host, Signature=00\r\n"
}

/// Calls an operation, and returns the body of its response.
pub(crate) fn post(address: &str, path: &str, request: &Value) -> Vec<u8> {
    let body = request.to_string();
    let mut socket = TcpStream::connect(address).unwrap();
    let head = format!(
        "POST {path} HTTP/1.1\r\n{}content-length: {}\r\nconnection: close\r\n\r\n{body}",
        headers(),
        body.len()
    );
    socket.write_all(head.as_bytes()).unwrap();
    let mut response = BufReader::new(socket);
    let (mut status, mut is_chunked) = (String::new(), false);
    response.read_line(&mut status).unwrap();
    loop {
        let mut line = String::new();
        response.read_line(&mut line).unwrap();
        is_chunked |= line.to_lowercase().starts_with("transfer-encoding: chunked");
        if line.trim().is_empty() {
            break;
        }
    }
    let mut content = Vec::new();
    while is_chunked {
        let mut size = String::new();
        response.read_line(&mut size).unwrap();
        let size = usize::from_str_radix(size.trim(), 16).unwrap();
        let mut chunk = vec![0; size + 2];
        response.read_exact(&mut chunk).unwrap();
        content.extend_from_slice(&chunk[..size]);
        is_chunked = 0 < size;
    }
    response.read_to_end(&mut content).unwrap();
    assert!(status.contains(" 200 "), "{status}{}", String::from_utf8_lossy(&content));
    content
}

mod browsers {
    use super::*;

    #[test]
    fn browsers_show_the_right_pictures_with_sound() {
        let directory = tempfile::tempdir().unwrap();
        let leat = Leat::start(&Start::on(directory.path())).unwrap();
        succeeds(&mut script("video/video_players.py", &leat));
    }

    #[test]
    fn players_read_parts_of_a_fragment_while_it_arrives() {
        let directory = tempfile::tempdir().unwrap();
        let leat =
            leat_with(directory.path(), &video_stream("live", "retentionHours: 1, lowLatency: {}"));
        succeeds(script("video/video_low_latency.py", &leat).arg("browser"));
    }
}

mod java {
    use super::*;

    #[test]
    fn java_clients_of_aws_send_and_read_media() {
        let directory = tempfile::tempdir().unwrap();
        let leat = Leat::start(&Start::on(&directory.path().join("data"))).unwrap();
        let root = Path::new(env!("CARGO_MANIFEST_DIR"));
        let media = two_fragments(directory.path());
        let mut client = Command::new("java");
        client.args([
            "-XX:TieredStopAtLevel=1",
            "-cp",
            "target/classes:target/dependency/*",
            "Video",
        ]);
        client.arg(leat.endpoint()).arg(media).arg("2").current_dir(root.join("clients/sdk/video"));
        succeeds(&mut client);
    }

    /// The SDK's archive has its native library only for this processor.
    #[cfg(target_arch = "x86_64")]
    #[test]
    fn media_of_the_producer_sdk_plays_without_a_gap_after_kills() {
        let directory = tempfile::tempdir().unwrap();
        let listen = format!("127.0.0.1:{}", e2e::free_port().unwrap());
        let start = Start::on(&directory.path().join("data")).with(&["--listen", &listen]);
        let mut leat = Leat::start(&start).unwrap();
        let producer =
            e2e::VideoProducer::start(directory.path(), &leat.endpoint(), ("any", "any"), "");
        let producer = producer.unwrap();
        let mut random = e2e::seeded_rng(21);
        for _ in 0..repetitions(2, 30) {
            producer.wait_for_progress().unwrap();
            std::thread::sleep(Duration::from_millis(random.random_range(0..1000)));
            let restart = || {
                leat.kill();
                Leat::start(&start).unwrap()
            };
            leat = producer.paused(restart).unwrap();
        }
        producer.wait_for_progress().unwrap();
        producer.check().unwrap();
    }
}
