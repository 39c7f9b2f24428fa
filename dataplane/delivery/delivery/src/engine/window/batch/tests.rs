use connectors::testing::record;
use model::ShardId;
use processing::Metadata;

use super::*;

const WINDOW: WindowId =
    WindowId { stream_uid: 7, settings_hash: 1, version: 1, shard: ShardId(0), start: Offset(0) };

fn item(offset: u64, table: Option<TableMetadata>) -> Item {
    let metadata = table.map(|table| Metadata { table: Some(table), ..Metadata::default() });
    let mut item = Item::from(record(offset, "ab"));
    item.metadata = metadata.map(Box::new);
    item
}

fn buffer(offsets: std::ops::Range<u64>) -> BatchBuffer {
    let mut buffer = BatchBuffer::default();
    offsets.for_each(|offset| buffer.push(item(offset, None)));
    buffer
}

#[test]
fn a_batch_takes_all_records_and_their_tables() {
    let mut buffer = buffer(0..2);
    buffer.push(item(2, Some(TableMetadata::default())));
    assert_eq!((buffer.len(), buffer.bytes(), buffer.has_begun()), (3, 6, false));
    let first = record(0, "").origin;
    let batch = buffer.take(WINDOW, Some(first)).unwrap();
    assert_eq!((batch.records.len(), batch.since), (3, Some(first)));
    assert_eq!(batch.tables.keys().copied().collect::<Vec<_>>(), [(Offset(2), 0)]);
    assert_eq!((buffer.len(), buffer.bytes(), buffer.has_begun()), (0, 0, true));
    assert!(buffer.take(WINDOW, Some(first)).is_none());
}

#[test]
fn a_batch_that_is_rebuilt_after_a_crash_has_the_same_id() {
    let first = Some(record(0, "").origin);
    let ids = |window: WindowId, first| {
        let mut buffer = buffer(0..1);
        let one = buffer.take(window, first).unwrap().id;
        buffer.push(item(1, None));
        [one, buffer.take(window, first).unwrap().id]
    };
    let [one, two] = ids(WINDOW, first);
    assert_eq!(ids(WINDOW, first), [one, two]);
    assert_ne!(one, two);
    assert_ne!(ids(WindowId { settings_hash: 2, ..WINDOW }, first)[0], one);
    assert_ne!(ids(WINDOW, Some(record(1, "").origin))[0], one);
}
