use connectors::testing::NOW;
use model::{Offset, ShardId};
use resources::delivery_stream::Objects;

use super::*;
use crate::testing::{PLAIN_OBJECTS, TestBucket, object_output};

const WINDOW: WindowId =
    WindowId { stream_uid: 7, settings_hash: 1, version: 1, shard: ShardId(0), start: Offset(0) };

fn document(output: ErrorOutputType, below: &str, line: &str) -> Document {
    Document {
        output,
        prefix: Some(TableErrorPrefix::Appended(below.into())),
        line: line.into(),
        arrival: NOW,
    }
}

/// The keys and contents of the objects for these documents. The first object of each series has this number.
fn objects(documents: Vec<Document>, first_number: u32) -> Vec<(String, String)> {
    let objects = Objects { error_output_prefix: Some("e/"), ..PLAIN_OBJECTS };
    let to = object_output(&TestBucket::default(), &objects);
    let mut refused = RefusedObjects::default();
    let mut all = Vec::new();
    for document in documents {
        let full = refused.push(&to, WINDOW, document, || first_number, 4).unwrap();
        all.extend(full.unwrap());
    }
    all.extend(refused.end(&to).unwrap());
    assert!(refused.end(&to).unwrap().is_empty(), "nothing is written twice");
    let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).unwrap();
    all.into_iter().map(|object| (object.key, text(&object.bytes))).collect()
}

#[test]
fn documents_are_grouped_by_error_type_and_table() {
    use ErrorOutputType::{IcebergFailed, ProcessingFailed};
    let found = objects(
        vec![
            document(ProcessingFailed, "", "a\n"),
            document(IcebergFailed, "t/", "b\n"),
            document(ProcessingFailed, "", "c\n"),
            document(IcebergFailed, "u/", "d\n"),
        ],
        0,
    );
    let contents: Vec<&str> = found.iter().map(|(_, content)| content.as_str()).collect();
    assert_eq!(contents, ["a\nc\n", "b\n", "d\n"]);
    assert!(found[1].0.contains("t/") && found[2].0.contains("u/"), "{found:?}");
}

#[test]
fn objects_with_other_numbers_do_not_replace_each_other() {
    let key = |number| {
        let documents = vec![document(ErrorOutputType::ProcessingFailed, "", "a\n")];
        objects(documents, number).remove(0).0
    };
    assert_eq!(key(0), key(0));
    assert_ne!(key(0), key(1));
}

#[test]
fn tables_can_replace_the_prefix_and_never_share_a_key() {
    let of_table = |prefix: Option<&str>| Document {
        prefix: prefix.map(|text| TableErrorPrefix::Replacing(text.into())),
        ..document(ErrorOutputType::IcebergFailed, "", "a\n")
    };
    let prefixes =
        [None, Some("e/"), Some("t/!{firehose:error-output-type}/"), Some("u/!{timestamp:yyyy}/")];
    let found = objects(prefixes.map(of_table).into(), 0);
    let folders = Vec::from_iter(found.iter().map(|(key, _)| key.rsplit_once('/').unwrap().0));
    let default = "e/iceberg-failed/2026/01/01/00";
    assert_eq!(folders, [default, default, "t/iceberg-failed", "u/2026"]);
    assert_ne!(found[0].0, found[1].0);
}
