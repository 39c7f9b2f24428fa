//! Face collections, stream processors, and detectors with `faces`.

use e2e::{Leat, Start};

use crate::clients::succeeds;
use crate::video::script;

#[test]
fn boto3_manages_collections_and_stream_processors_and_gets_clear_errors() {
    let directory = tempfile::tempdir().unwrap();
    let leat = Leat::start(&Start::on(directory.path())).unwrap();
    succeeds(&mut script("video/video_collections.py", &leat));
}

mod real_faces {
    use std::process::Child;

    use e2e::destinations::Server;
    use e2e::{face_files, onnx_runtime, program, python};

    use super::*;
    use crate::models::Tutorial;

    /// A server with one enrolled person. A mirror serves its default models.
    struct Site {
        leat: Option<Leat>,
        start: Start,
        hub: Child,
        directory: tempfile::TempDir,
    }

    impl Site {
        fn new() -> Site {
            let (directory, port) =
                (tempfile::tempdir().unwrap(), e2e::free_port().unwrap().to_string());
            let hub = python("video/model_hub.py")
                .args(["127.0.0.1", &port])
                .arg(face_files().join("models"))
                .spawn()
                .unwrap();
            let is_ready = || Ok(std::net::TcpStream::connect(format!("127.0.0.1:{port}")).ok());
            e2e::cluster::wait("the mirror", std::time::Duration::from_secs(60), is_ready).unwrap();
            let start = Start::on(directory.path()).with_environment(&[
                ("LEAT_ONNX_RUNTIME", onnx_runtime().to_str().unwrap()),
                ("HF_ENDPOINT", &format!("http://127.0.0.1:{port}")),
                ("AWS_ACCESS_KEY_ID", "any"),
                ("AWS_SECRET_ACCESS_KEY", "any"),
            ]);
            let site = Site { leat: Some(Leat::start(&start).unwrap()), start, hub, directory };
            site.run("enrol", &[]);
            site
        }

        fn run(&self, step: &str, arguments: &[&str]) {
            let mut client = script("video/video_faces.py", self.leat.as_ref().unwrap());
            succeeds(client.arg(step).arg(program()).arg(face_files()).args(arguments));
        }

        fn data_dir(&self) -> &str {
            self.directory.path().to_str().unwrap()
        }
    }

    impl Drop for Site {
        fn drop(&mut self) {
            self.hub.kill().and_then(|()| self.hub.wait()).unwrap();
        }
    }

    #[test]
    fn faces_are_encrypted_survive_a_kill_and_are_really_deleted() {
        let mut site = Site::new();
        site.leat.take().unwrap().kill();
        let (keys, moved) =
            (site.directory.path().join("encryption.keys"), site.directory.path().join("moved"));
        std::fs::rename(&keys, &moved).unwrap();
        let refusal = format!("{:#}", Leat::start(&site.start).err().unwrap());
        assert!(refusal.contains("the faces of collection staff are encrypted"), "{refusal}");
        std::fs::rename(moved, keys).unwrap();
        site.leat = Some(Leat::start(&site.start).unwrap());
        site.run("photos_are_searched", &[]);
        site.run("storage", &[site.data_dir()]);
    }

    #[test]
    fn alerts_tell_staff_strangers_and_hidden_faces_apart() {
        let site = Site::new();
        site.run("detectors", &[site.data_dir()]);
    }

    #[test]
    fn the_parser_library_for_java_reads_the_records_of_a_stream_processor() {
        Site::new().run("processor", &[concat!(env!("CARGO_MANIFEST_DIR"), "/clients/sdk/video")]);
    }

    #[test]
    fn the_models_can_move_to_a_server_and_another_model_is_refused() {
        let (site, directory) = (Site::new(), tempfile::tempdir().unwrap());
        let file = |name: &str| face_files().join("models").join(name);
        succeeds(python("video/small_models.py").arg(directory.path()));
        let models = [
            ("people", directory.path().join("model.onnx")),
            ("detection", file("face_detection_yunet_2023mar.onnx")),
            ("recognition", file("face_recognition_sface_2021dec.onnx")),
        ];
        let server = Server::mlserver_with_onnx(directory.path(), &models).unwrap();
        site.run("model_server", &[&server.endpoint()]);
    }

    #[test]
    fn the_tutorial_names_a_person_and_reports_a_stranger() {
        let (files, photos) = (face_files(), face_files().display().to_string());
        let tutorial = Tutorial {
            page: ("docs/video/faces.md", "Tutorial: a stranger at the door"),
            manifest: "door.yaml",
            models: files.join("models"),
            before: format!("cp {photos}/staff.jpg ada.jpg"),
            camera: format!(
                "-re -loop 1 -framerate 10 -i {photos}/staff-again.jpg -loop 1 -framerate 10 -i {photos}/stranger.jpg -t 200 \
                 -filter_complex \"crop=iw:iw:0:0,scale=240:240,pad=640:360:20:60:gray[staff];[1]crop=iw:iw:0:0,scale=240:240[stranger];\
                 [staff][stranger]overlay=380:60,pad=1300:360:660:0:gray,crop=640:360:'min(660,330*mod(t,6))':0\""
            ),
        };
        let check = "for message in 'staff: Ada' 'stranger: .*1 stranger'; do
                timeout 90 sh -c \"until leat tail alerts --no-follow | jq -r .message | grep -q '^$message'; do sleep 1; done\"
            done; echo yes";
        tutorial.run(4, check);
    }
}
