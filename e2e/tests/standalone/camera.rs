//! Cameras with RTSP. A real server, which ffmpeg feeds, is the camera.

use std::collections::BTreeSet;
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use e2e::{Leat, Start};
use model::{Clock, SystemClock};
use serde_json::{Value, json};

use crate::video::post;

/// The limit for each step on a busy machine. Leat pauses up to 30 seconds between two connections.
const STEP_MAX: Duration = Duration::from_secs(90);

/// The RTSP server.
fn server() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/mediamtx/bin/mediamtx")
}

/// The ports of the server.
#[derive(Clone, Copy)]
struct Ports {
    rtsp: u16,
    /// An even one. The next one is also free.
    rtp: u16,
}

/// The server, and the programs that send it pictures and sound.
struct Cameras(Vec<Child>);

impl Cameras {
    /// Serves `/gate` with H.264 and AAC, and `/yard` with H.265 and G.711. Both need a password.
    fn start(directory: &Path, ports: Ports) -> Cameras {
        let config = directory.join("cameras.yml");
        let address = |port: u16| format!("127.0.0.1:{port}");
        let settings = json!({
            "logLevel": "warn", "rtmp": false, "hls": false, "webrtc": false, "srt": false,
            "rtspAddress": address(ports.rtsp), "rtspAuthMethods": ["digest"],
            "rtspTransports": ["tcp", "udp"],
            "rtpAddress": address(ports.rtp), "rtcpAddress": address(ports.rtp + 1),
            "authInternalUsers": [
                {"user": "any", "ips": ["127.0.0.1"], "permissions": [{"action": "publish"}]},
                {"user": "admin", "pass": "secret", "permissions": [{"action": "read"}]},
            ],
            "paths": {"all_others": null},
        });
        std::fs::write(&config, settings.to_string()).unwrap();
        let server = Command::new(server()).arg(&config).stdout(Stdio::null()).spawn();
        let mut cameras = Cameras(vec![server.expect("run e2e/test.sh, which installs it")]);
        wait("the server listens", || TcpStream::connect(address(ports.rtsp)).ok());
        for (path, codecs) in [
            ("gate", "-c:v libx264 -preset ultrafast -c:a aac"),
            ("yard", "-c:v libx265 -preset ultrafast -x265-params log-level=none -c:a pcm_mulaw"),
        ] {
            let source = "-v error -re -f lavfi -i testsrc=size=320x180:rate=25 -f lavfi -i sine=sample_rate=8000";
            let output = "-pix_fmt yuv420p -g 25 -t 600 -f rtsp -rtsp_transport tcp";
            let sender = Command::new("ffmpeg")
                .args([source, codecs, output].iter().flat_map(|args| args.split(' ')))
                .arg(format!("rtsp://{}/{path}", address(ports.rtsp)))
                .stdin(Stdio::null())
                .spawn();
            cameras.0.push(sender.unwrap());
        }
        cameras
    }
}

impl Drop for Cameras {
    fn drop(&mut self) {
        for child in &mut self.0 {
            // It may have ended by itself.
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

#[test]
fn a_camera_is_recorded_and_played_also_after_it_was_away() {
    let directory = tempfile::tempdir().unwrap();
    let ports = free_ports();
    let cameras = Cameras::start(directory.path(), ports);
    let manifest = directory.path().join("cameras.yaml");
    std::fs::write(&manifest, manifests(ports.rtsp)).unwrap();
    let start = Start::on(&directory.path().join("data")).with(&["-f", manifest.to_str().unwrap()]);
    let leat = Leat::start(&start).unwrap();

    let has_logged = |line: &str| leat.log().contains(line).then_some(());
    let stored = "storing the media of the camera video_stream=";
    wait("media arrives", || has_logged(&format!("{stored}gate")));
    let before =
        wait("a second fragment", || fragments(&leat, "gate").filter(|numbers| 2 <= numbers.len()));
    let session =
        post(leat.address(), "/getHLSStreamingSessionURL", &json!({"StreamName": "gate"}));
    let session: Value = serde_json::from_slice(&session).unwrap();
    let times = times(session["HLSStreamingSessionURL"].as_str().unwrap());
    assert!(25 <= times.len() && times.is_sorted(), "{times:?}");
    assert!(0.9 < times.last().unwrap() - times[0], "{times:?}");
    // Players get the pictures without G.711, and clips have both.
    wait("media arrives over UDP", || has_logged(&format!("{stored}yard")));
    let session =
        post(leat.address(), "/getHLSStreamingSessionURL", &json!({"StreamName": "yard"}));
    let session: Value = serde_json::from_slice(&session).unwrap();
    assert!(!self::times(session["HLSStreamingSessionURL"].as_str().unwrap()).is_empty());
    let now = SystemClock.now().0 / 1000;
    let range = json!({"StartTimestamp": now - 3600, "EndTimestamp": now + 1});
    let selector = json!({"FragmentSelectorType": "SERVER_TIMESTAMP", "TimestampRange": range});
    let clip = post(
        leat.address(),
        "/getClip",
        &json!({"StreamName": "yard", "ClipFragmentSelector": selector}),
    );
    let file = directory.path().join("yard.mp4");
    std::fs::write(&file, clip).unwrap();
    assert_eq!(codecs(&file), "hevc,pcm_mulaw");

    drop(cameras);
    wait("the loss is logged", || has_logged("the camera ended the connection video_stream=gate"));
    let _cameras = Cameras::start(directory.path(), ports);
    let after = wait("media arrives again", || {
        fragments(&leat, "gate").filter(|it| before.len() + 3 <= it.len())
    });
    assert!(before.is_subset(&after));

    let log = leat.stop().unwrap();
    let refused = "the camera refuses the user name or the password video_stream=locked";
    // The refusal is logged again only after another error, such as the restart of the server.
    let errors = log.lines().filter(|line| line.contains("video_stream=locked"));
    let is_refusal: Vec<bool> = errors.map(|line| line.contains(refused)).collect();
    assert!(is_refusal.contains(&true), "{log}");
    assert!(!is_refusal.windows(2).any(|pair| pair == [true, true]), "{log}");
}

#[test]
fn cameras_with_tls_are_refused() {
    let directory = tempfile::tempdir().unwrap();
    let manifest = directory.path().join("gate.yaml");
    let yaml = "apiVersion: leat.dev/v1alpha1\nkind: VideoStream\nmetadata: {name: gate}\n\
                spec: {ingest: {rtsp: {url: 'rtsps://127.0.0.1/gate'}}}\n";
    std::fs::write(&manifest, yaml).unwrap();
    let start = Start::on(&directory.path().join("data")).with(&["-f", manifest.to_str().unwrap()]);
    let error = Leat::start(&start).err().unwrap().to_string();
    assert!(error.contains("spec.ingest.rtsp.url: this version has no TLS for cameras"), "{error}");
}

/// A camera over TCP, one over UDP, and one with a wrong password.
fn manifests(port: u16) -> String {
    let secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: camera}\n\
                  stringData: {user: admin, password: secret, wrong: guess}\n";
    let camera = |name: &str, path: &str, password: &str, transport: &str| {
        let credentials = format!(
            "{{usernameRef: {{name: camera, key: user}}, passwordRef: {{name: camera, key: {password}}}}}"
        );
        format!(
            "---\napiVersion: leat.dev/v1alpha1\nkind: VideoStream\nmetadata: {{name: {name}}}\n\
             spec: {{retentionHours: 24, ingest: {{rtsp: {{url: 'rtsp://127.0.0.1:{port}/{path}', \
             transport: {transport}, fragmentSeconds: 1, credentials: {credentials}}}}}}}\n"
        )
    };
    [
        secret.to_owned(),
        camera("gate", "gate", "password", "TCP"),
        camera("yard", "yard", "password", "UDP"),
        camera("locked", "gate", "wrong", "TCP"),
    ]
    .concat()
}

/// The numbers of all fragments; `None` if there are none.
fn fragments(leat: &Leat, stream: &str) -> Option<BTreeSet<String>> {
    let listed = post(leat.address(), "/listFragments", &json!({"StreamName": stream}));
    let listed: Value = serde_json::from_slice(&listed).unwrap();
    let number = |fragment: &Value| fragment["FragmentNumber"].as_str().unwrap().to_owned();
    let numbers: BTreeSet<String> = listed["Fragments"].as_array()?.iter().map(number).collect();
    (!numbers.is_empty()).then_some(numbers)
}

/// The times of the pictures that a player gets in two seconds of video.
fn times(url: &str) -> Vec<f64> {
    let lines = ffprobe(&["-show_entries", "packet=pts_time", "-read_intervals", "%+2", url]);
    lines.lines().map(|line| line.trim_end_matches(',').parse().unwrap()).collect()
}

fn codecs(file: &Path) -> String {
    let all = ["-show_entries", "stream=codec_name", file.to_str().unwrap()];
    let video = ffprobe(&all);
    let sound = ffprobe(&[&["-select_streams", "a"], &all[..]].concat());
    format!("{},{}", video.trim(), sound.trim())
}

/// Reads a value of the first video track, or of the tracks that `args` select.
fn ffprobe(args: &[&str]) -> String {
    let mut probe = Command::new("ffprobe");
    probe.args(["-v", "error", "-select_streams", "v", "-of", "csv=print_section=0"]);
    let output = probe.args(args).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

fn wait<T>(what: &str, mut poll: impl FnMut() -> Option<T>) -> T {
    let deadline = Instant::now() + STEP_MAX;
    loop {
        if let Some(found) = poll() {
            return found;
        }
        assert!(Instant::now() < deadline, "not in time: {what}");
        std::thread::sleep(Duration::from_millis(50));
    }
}

fn free_ports() -> Ports {
    let [rtsp, others @ ..] = e2e::free_ports::<6>().unwrap();
    let rtp = others.into_iter().find(|port| port % 2 == 0 && others.contains(&(port + 1)));
    Ports { rtsp, rtp: rtp.unwrap() }
}
