//! Shell scripts stand in for decoders that crash, hang or lie. The tests of `e2e` run the real ones.

use std::process::Command;
use std::time::Duration;

use super::*;
use child_process::message;

/// The command with which a script sends a reply, and the planes of 2 × 2 pixels if the reply is a picture.
fn send(reply: &Reply) -> String {
    let mut bytes = Vec::new();
    message::write(&mut bytes, reply).unwrap();
    if matches!(reply, Reply::Picture { .. }) {
        bytes.extend([1; 6]);
    }
    format!("printf '{}';", bytes.iter().map(|byte| format!("\\{byte:03o}")).collect::<String>())
}

fn picture(time_ms: i64, width: u32) -> String {
    send(&Reply::Picture { time_ms, width, height: 2, matrix: 1, is_full_range: false })
}

/// Asks for the pictures at 0 and 40 ms. Returns the times of those that arrive, and the error.
fn run(script: &str, time_max: Duration, pause: Duration) -> (Vec<i64>, String) {
    let mut command = Command::new("sh");
    let mut job = Vec::new();
    message::write(
        &mut job,
        &Job::Pictures { fragments: vec![], times: [0, 40].into(), is_exact: true },
    )
    .unwrap();
    command.arg("-c").arg(format!("head -c {} >/dev/null; {script}", job.len()));
    let mut times = Vec::new();
    let each = |shown: Shown| {
        times.push(shown.time_ms);
        std::thread::sleep(pause);
    };
    let mut running = Program { command, time_max }.start().unwrap();
    let decoded = pictures_from(
        &mut running,
        &Footage::default(),
        [0, 40].into(),
        pictures::Accuracy::Exact,
        each,
    );
    (times, decoded.err().map(|error| error.to_string()).unwrap_or_default())
}

#[track_caller]
fn check_failure(script: &str, want: &str) {
    let script = format!("{}{script}", picture(0, 2));
    let (times, error) = run(&script, Duration::from_secs(60), Duration::ZERO);
    assert_eq!(times, [0]);
    assert!(error.contains(want), "{error}");
}

#[test]
fn a_crash_keeps_the_pictures_before_it() {
    check_failure("kill -SEGV $$", "has crashed, or needed too much memory (signal: 11");
    check_failure(&picture(40, 64), "has crashed");
    check_failure(&send(&Reply::End(Err("two\nlines".to_owned()))), "two lines");
}

#[test]
fn invalid_output_is_refused_before_it_takes_memory() {
    check_failure(&picture(0, 2), "nobody has asked");
    check_failure(&picture(40, 0), "a picture has 0 × 2 pixels");
    check_failure(&picture(40, u32::MAX), "a picture has 4294967295 × 2 pixels");
    check_failure("printf '\\377\\377\\377\\377'", "a message is too long");
}

#[test]
fn a_decoder_that_hangs_is_ended() {
    let (_, error) = run("exec sleep 600", Duration::from_millis(100), Duration::ZERO);
    assert!(error.contains("needed more than"), "{error}");
}

#[test]
fn the_time_of_the_receiver_does_not_count() {
    let script = format!("{}sleep 0.2;{}", picture(0, 2), send(&Reply::End(Ok(()))));
    let limit = Duration::from_secs(3);
    assert_eq!(run(&script, limit, limit + Duration::from_millis(100)), (vec![0], String::new()));
}
