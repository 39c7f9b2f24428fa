//! Detectors whose ONNX models Leat runs itself.

use std::path::{Path, PathBuf};

use e2e::manual::{Block, Page};
use e2e::{Leat, Start, onnx_runtime, program};

use crate::clients::succeeds;
use crate::docs::run_blocks;
use crate::video::{script, video_stream};

fn leat_with_runtime(data_dir: &Path) -> Leat {
    let runtime = onnx_runtime();
    Leat::start(
        &Start::on(data_dir).with_environment(&[("LEAT_ONNX_RUNTIME", runtime.to_str().unwrap())]),
    )
    .unwrap()
}

#[test]
fn models_are_downloaded_and_run_and_their_faults_stop_no_recording() {
    let directory = tempfile::tempdir().unwrap();
    let leat = leat_with_runtime(directory.path());
    let mut client = script("video/video_models.py", &leat);
    client.arg(program()).arg(leat.pid().to_string()).arg(directory.path());
    succeeds(client.env("LEAT_ONNX_RUNTIME", onnx_runtime()));
    assert!(leat.stop().unwrap().contains(r#"the alert never fires for the class "people""#));
}

#[test]
fn the_log_has_the_command_that_installs_the_runtime() {
    let directory = tempfile::tempdir().unwrap();
    let spec = "detectors: [{name: a, model: {path: a.onnx}}], alerts: [{name: b, event: true}]";
    let leat = crate::video::leat_with(directory.path(), &video_stream("gate", spec));
    let advice =
        format!("run: leat pull --runtime-only --data-dir {}/data", directory.path().display());
    let is_logged = || Ok(leat.log().contains(&advice).then_some(()));
    e2e::cluster::wait("the advice", std::time::Duration::from_secs(60), is_logged).unwrap();
    let log = leat.stop().unwrap();
    assert!(!log.contains("panicked"), "{log}");
}

/// A section of the manual with one manifest, a camera and commands.
pub(crate) struct Tutorial {
    /// The file and the title.
    pub(crate) page: (&'static str, &'static str),
    /// The file name that the commands use.
    pub(crate) manifest: &'static str,
    /// The folder that a mirror of the hub serves.
    pub(crate) models: PathBuf,
    /// Commands for the files that the reader has.
    pub(crate) before: String,
    /// The inputs and filters of ffmpeg.
    pub(crate) camera: String,
}

impl Tutorial {
    /// Runs the first `commands`, and then `check`, which must print `yes`.
    pub(crate) fn run(&self, commands: usize, check: &str) {
        let Tutorial { page: (page, section), manifest: file, models, before, camera: inputs } =
            self;
        let [hub, camera] = e2e::free_ports().unwrap();
        let (models, clients) = (models.display(), concat!(env!("CARGO_MANIFEST_DIR"), "/clients"));
        let page = Page::read(page)
            .section(section)
            .replace("192.168.1.20", &format!("127.0.0.1:{camera}"));
        let [manifest] = page.code("yaml").collect::<Vec<_>>()[..] else { panic!("one manifest") };
        let lines =
            page.code("sh").flat_map(str::lines).take(commands).collect::<Vec<_>>().join("\n");
        let script = format!(
            "cat > {file} <<'END'\n{manifest}\nEND
            {before}
            python {clients}/video/model_hub.py 127.0.0.1 {hub} {models} &
            export HF_ENDPOINT=http://127.0.0.1:{hub}
            echo '{{rtspAddress: \"127.0.0.1:{camera}\", rtspTransports: [tcp], rtmp: no, hls: no, webrtc: no, srt: no,
                paths: {{stream: }}}}' > camera.yml
            mediamtx camera.yml > camera.log &
            timeout 60 sh -c 'until grep -qs RTSP camera.log; do sleep 1; done'
            ffmpeg -nostdin -v error {inputs} -c:v libx264 -preset ultrafast -pix_fmt yuv420p -g 20 \
                -f rtsp -rtsp_transport tcp rtsp://127.0.0.1:{camera}/stream &
            {lines}"
        );
        let block = |language, text| Block { language, text };
        run_blocks(&[block("sh", &script), block("sh", check), block("text", "yes")]);
    }
}

/// The tests with a real model.
mod detr {
    use e2e::destinations::servers;

    use super::*;

    #[test]
    fn boxes_equal_those_of_its_own_code_and_a_slow_model_skips_pictures() {
        let directory = tempfile::tempdir().unwrap();
        let files = directory.path().join("files");
        std::fs::create_dir(&files).unwrap();
        std::os::unix::fs::symlink(servers().join("detr-onnx"), files.join("detr")).unwrap();
        let leat = leat_with_runtime(directory.path());
        succeeds(script("video/video_detr.py", &leat).arg(program()).arg(servers()));
        assert!(leat.stop().unwrap().contains("the model skips pictures: it needs"));
    }

    /// The camera sends the footage of pedestrians through ffmpeg's `filter`. DETR takes the place of the default model.
    fn tutorial(filter: &str) -> Tutorial {
        Tutorial {
            page: ("docs/video/models.md", "Tutorial: a person in the yard"),
            manifest: "yard.yaml",
            models: servers().join("detr-onnx"),
            before: String::new(),
            camera: format!(
                "-re -stream_loop 3 -i {}/vtest.avi -filter_complex \"{filter}\"",
                servers().display()
            ),
        }
    }

    #[test]
    fn the_tutorial_saves_the_picture_of_a_person() {
        let check = "ffprobe -v error -show_entries stream=codec_name,width -of csv visitor.jpg | grep -q mjpeg,640
            leat tail alerts --no-follow | jq -r .message | grep -Eq '^visitor: [0-9]+ (person|people)$' && echo yes";
        let (page, section) = tutorial("").page;
        assert_eq!(Page::read(page).section(section).code("sh").flat_map(str::lines).count(), 3);
        tutorial("null").run(3, check);
    }

    #[test]
    fn the_tutorial_has_no_alert_for_rain_and_cars() {
        // The parked cars of the first picture drive across its lawn, in drawn rain.
        let filter = "trim=end_frame=1,loop=-1:1,setpts=N/10/TB,realtime,split[a][b];[a]crop=420:270:0:306,scale=768:576[lawn];\
            [b]crop=130:70:638:35,scale=260:140[cars];[lawn][cars]overlay=x='mod(60*t,500)':y=100,format=gbrp[dry];\
            nullsrc=384x30:r=10,format=gray,geq='140*lt(random(0),0.02)',scale=768:576,format=gbrp[rain];\
            [dry]setsar=1[c];[rain]setsar=1[d];[c][d]blend=all_mode=screen";
        let check = "timeout 180 sh -c 'until curl -s 127.0.0.1:4567/metrics | grep -Eq \"analysed_pictures_total.* [0-9]{2}\"; do sleep 1; done'
            [ -z \"$(leat tail alerts --no-follow)\" ] && echo yes";
        tutorial(filter).run(2, check);
    }
}
