//! Directories instead of buckets. `tests/delivery` kills Leat while it delivers to one.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use e2e::cluster::wait;
use e2e::{Leat, Start};

use crate::commands::apply::pricing;
use crate::commands::{resource, run};
use crate::video::leat_with;

pub(crate) fn files_in(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().map(|entry| entry.unwrap().path());
    entries.flat_map(|path| if path.is_dir() { files_in(&path) } else { vec![path] }).collect()
}

/// Waits until the files below a folder have at least this number of lines, and returns them sorted.
pub(crate) fn wait_for_lines(folder: &Path, count: usize) -> Vec<String> {
    let read = || {
        let texts =
            files_in(folder).iter().map(fs::read_to_string).collect::<Result<Vec<_>, _>>()?;
        let mut lines: Vec<String> =
            texts.iter().flat_map(|it| it.lines()).map(Into::into).collect();
        lines.sort();
        e2e::cluster::saw(&format!("{} lines: {lines:?}", lines.len()));
        Ok(Some(lines).filter(|lines| count <= lines.len()))
    };
    wait(&format!("{count} lines in {}", folder.display()), Duration::from_secs(60), read).unwrap()
}

#[test]
fn partition_keys_stay_in_the_directory_and_a_backup_gets_copies() {
    let directory = tempfile::tempdir().unwrap();
    let lake = directory.path().join("outer/lake");
    let spec = format!(
        "
  source: {{stream: {{name: events, startingPosition: TRIM_HORIZON}}}}
  buffering: {{intervalSeconds: 1}}
  processing: {{metadataExtraction: {{query: '{{user: .user}}'}}, appendDelimiter: \"\\n\"}}
  dynamicPartitioning: {{enabled: true}}
  destination:
    directory: {{path: '{}', prefix: 'users/!{{partitionKeyFromQuery:user}}/', errorOutputPrefix: errors/}}
  backup: {{mode: AllRecords, directory: {{path: copies, prefix: all/}}}}",
        lake.display()
    );
    let yaml = resource("Stream", "events", "{}") + &resource("DeliveryStream", "d", &spec);
    let leat = leat_with(directory.path(), &yaml);
    let events =
        ["../..", "/etc", &"x".repeat(300), "ada"].map(|user| format!("{{\"user\":\"{user}\"}}"));
    run(&leat, "put events", &events.join("\n")).unwrap();
    assert_eq!(wait_for_lines(&lake.join("users"), 3).len(), 3);
    assert!(wait_for_lines(&lake.join("errors"), 1)[0].contains("'..' is between slashes"));
    assert!(
        wait_for_lines(&directory.path().join("data/files/copies/all"), 1)[0].contains("../..")
    );
    assert_eq!(fs::read_dir(directory.path().join("outer")).unwrap().count(), 1);
}

#[test]
fn a_reference_table_is_a_file() {
    let directory = tempfile::tempdir().unwrap();
    let start = |files: &Path| {
        let start = Start::on(&directory.path().join("data"));
        Leat::start(&start.with(&["--files-dir", files.to_str().unwrap()]))
    };
    let error = start(directory.path()).err().unwrap().to_string();
    assert!(error.contains("data, which clients could then read"), "{error}");
    let files = tempfile::tempdir().unwrap();
    fs::write(files.path().join("prices.csv"), "tea,4\n").unwrap();
    let leat = start(files.path()).unwrap();
    run(&leat, "apply -f -", &pricing("directory: {path: ., prefix: prices.csv}")).unwrap();
    run(&leat, "put orders", "tea").unwrap();
    assert_eq!(run(&leat, "tail priced --from oldest -n 1", "").unwrap(), "{\"PRICE\":4}\n");
}

#[test]
fn images_of_a_video_stream_are_files() {
    let directory = tempfile::tempdir().unwrap();
    let spec = "{retentionHours: 1, imageGeneration: {directory: {path: images, prefix: gate/}}}";
    let leat = leat_with(directory.path(), &resource("VideoStream", "gate", spec));
    crate::clients::succeeds(&mut crate::video::script("video/video_tagged.py", &leat));
    let folder = directory.path().join("data/files/images/gate");
    let image = wait("an image", Duration::from_secs(60), || Ok(files_in(&folder).pop())).unwrap();
    assert!(fs::read(image).unwrap().starts_with(b"\xff\xd8"));
}
