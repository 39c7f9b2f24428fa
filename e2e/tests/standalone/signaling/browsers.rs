//! Calls between browsers, directly and through a TURN server.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};

use e2e::{Leat, Start, python};

use crate::clients::{certificate, succeeds};

/// A TURN server, which stops when it is dropped.
struct Turn {
    process: Child,
    port: u16,
}

impl Turn {
    fn start(secret: &str) -> Turn {
        let program = Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/turn/turn");
        let mut command = Command::new(program);
        command.arg(secret).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut process = command.spawn().expect("run e2e/test.sh, which builds the TURN server");
        let mut line = String::new();
        BufReader::new(process.stdout.take().unwrap()).read_line(&mut line).unwrap();
        Turn { process, port: line.trim().parse().unwrap() }
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        drop(self.process.stdin.take());
        let _ = self.process.wait();
    }
}

#[test]
fn browsers_with_the_library_of_aws_call_each_other() {
    let directory = tempfile::tempdir().unwrap();
    let (certificate, key) = certificate(directory.path());
    let file = |name: &str, content: &str| {
        let path = directory.path().join(name);
        std::fs::write(&path, content).unwrap();
        path.to_str().unwrap().to_owned()
    };
    let keys = "[door]\naws_access_key_id = AKID\naws_secret_access_key = secret\n";
    let turn = Turn::start("north");
    let leat = Leat::start(&Start::on(&directory.path().join("data")).with(&[
        "--credentials-file",
        &file("credentials", keys),
        "--tls-cert",
        &certificate,
        "--tls-key",
        &key,
        "--turn-server",
        &format!("turn:127.0.0.1:{}?transport=udp", turn.port),
        "--turn-secret-file",
        &file("turn", "north\n"),
    ]));
    let leat = leat.unwrap();
    let mut client = python("video/video_signaling.py");
    client.arg(format!("https://{}", leat.address())).env("AWS_CA_BUNDLE", certificate);
    succeeds(client.env("AWS_ACCESS_KEY_ID", "AKID").env("AWS_SECRET_ACCESS_KEY", "secret"));
}
