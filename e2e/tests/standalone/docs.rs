//! Runs the commands in the README and in the guide for new users exactly as they are written
//! there.

use std::fmt::Write;
use std::path::Path;
use std::process::Command;

use e2e::manual::{Block, Page};

/// Printed before the output of each block.
const MARK: &str = "@@ block\n";

fn run_as_pasted(page: &str) {
    run_blocks(&Page::read(page).blocks().collect::<Vec<_>>());
}

/// Runs the `sh` blocks in one shell, in an empty directory. If a `text` block follows,
/// it must be the output of the commands before it.
///
/// Leat uses free ports instead of those on the page, and is not installed again.
pub(crate) fn run_blocks(blocks: &[Block<'_>]) {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").canonicalize().unwrap();
    let [first, second] = e2e::free_ports().unwrap().map(|port| format!("127.0.0.1:{port}"));
    let mut script = format!(
        "set -euo pipefail
        trap 'kill $(jobs -p) || true' EXIT
        cargo() {{ [ \"$1\" = install ]; }}
        leat() {{
            case \"$*\" in
                standalone*--listen*) ;;
                standalone*) set -- \"$@\" --listen {first} ;;
                demo) command leat demo --listen {first} --seconds 1; return ;;
                *) AWS_ENDPOINT_URL=http://{first} command leat \"$@\"; return ;;
            esac
            exec leat \"$@\"
        }}\n"
    );
    for block in blocks.iter().filter(|block| block.language == "sh") {
        let commands = block.text.replace("127.0.0.1:4567", &first);
        let commands = commands.replace("127.0.0.1:4568", &second);
        writeln!(script, "printf '%s' '{MARK}'\n{commands}").unwrap();
    }
    let programs = e2e::program();
    let path = [
        programs.parent().unwrap().to_str().unwrap(),
        root.join("e2e/.venv/bin").to_str().unwrap(),
        root.join("target/mediamtx/bin").to_str().unwrap(),
        &std::env::var("PATH").unwrap(),
    ]
    .join(":");
    let directory = tempfile::tempdir().unwrap();
    let output = Command::new("bash")
        .args(["-c", &script])
        .current_dir(directory.path())
        .env("PATH", path)
        // Without the AWS settings of this machine's user.
        .env("HOME", directory.path())
        // Without requests to the metadata service of a cloud.
        .env("AWS_EC2_METADATA_DISABLED", "true")
        .env("AWS_METADATA_ENDPOINT", "http://127.0.0.1:1")
        .output()
        .unwrap();
    let printed = String::from_utf8_lossy(&output.stdout);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{script}\n{printed}\n{errors}");
    let mut printed = printed.split(MARK).skip(1);
    let mut last = "";
    let mut compared = 0;
    for block in blocks {
        match block.language {
            "sh" => last = printed.next().unwrap(),
            "text" => {
                assert_eq!(last.trim(), block.text.trim(), "{errors}");
                compared += 1;
            }
            _ => {}
        }
    }
    assert!(0 < compared, "the page shows no output");
}

#[test]
fn the_commands_of_the_readme_work_as_pasted() {
    run_as_pasted("README.md");
}

#[test]
fn a_backup_is_restored_with_the_commands_of_the_manual() {
    let readme = Page::read("README.md");
    let page = Page::read("docs/recovery.md").section("Back up one process");
    let page = page.replace("--data-dir restored", "--data-dir restored &");
    let mut blocks: Vec<_> = readme.blocks().collect();
    blocks.extend(page.blocks());
    blocks.insert(blocks.len() - 1, Block { language: "sh", text: "kill %1; wait" });
    // Reads the record again.
    blocks.extend(readme.blocks().skip(readme.blocks().count() - 2));
    run_blocks(&blocks);
}

#[test]
fn the_commands_for_sql_applications_work_as_pasted() {
    run_as_pasted("docs/analytics.md");
    run_as_pasted("docs/analytics/examples.md");
    run_as_pasted("docs/analytics/flink-sql.md");
}

#[test]
fn the_commands_for_new_users_work_as_pasted() {
    run_as_pasted("docs/getting-started.md");
    run_as_pasted("docs/commands.md");
    run_as_pasted("docs/analytics/queries.md");
    run_as_pasted("docs/delivery/directory.md");
}

#[test]
fn commands_for_video_streams_work_as_pasted() {
    run_as_pasted("docs/video.md");
    run_as_pasted("docs/video/webrtc.md");
}

mod camera {
    #[test]
    fn commands_for_cameras_work_as_pasted() {
        super::run_as_pasted("docs/video/cameras.md");
    }
}
