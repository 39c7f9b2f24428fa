//! Pins, roots, and the comparison of a manifest with its bucket.

use bytes::Bytes;
use model::{Offset, StreamUid, UnixMillis};
use tier::{Folder, Manifest, Pin, RootWriter, TierError};

use crate::{Memory, SMALL, batch, read, upload};

/// Uploads this number of objects, with two records each. Returns the manifest before and after each.
async fn history(folder: &Folder, objects: u64) -> Vec<Manifest> {
    let mut manifests = vec![Manifest::default()];
    for number in 0..objects {
        let mut next = manifests.last().unwrap().clone();
        upload(folder, &mut next, &[batch(number, 1)]).await;
        manifests.push(next);
    }
    manifests
}

fn packs(memory: &Memory) -> Vec<String> {
    memory.lock().0.keys().filter(|key| key.ends_with(".pack")).cloned().collect()
}

async fn check_readable(folder: &Folder, manifest: &Manifest, offsets: std::ops::Range<u64>) {
    for from in offsets {
        let read = read(folder, manifest, from, 1).await.unwrap();
        assert_eq!(read[0].header().base_offset, Offset(from - from % 2));
    }
}

#[tokio::test]
async fn pinned_objects_stay_until_their_last_reader_has_gone_or_its_records_have_expired() {
    let memory = Memory::default();
    let (folder, now) = (memory.folder(SMALL), UnixMillis(50));
    let manifests = history(&folder, 9).await;
    for (reader, end, until) in [(1, 4, 100), (2, 12, 100), (3, 18, 49)] {
        let pin = Pin { reader: StreamUid(reader), end: Offset(end), until: UnixMillis(until) };
        folder.pin(pin).await.unwrap();
    }
    assert_eq!(folder.delete_up_to(Offset(14), now).await, Ok(false));
    assert_eq!(packs(&memory).len(), 8);
    assert_eq!(folder.delete_shard(now).await, Ok(false));
    check_readable(&memory.folder(SMALL), &manifests[6], 0..12).await;
    folder.unpin(StreamUid(2), now).await.unwrap();
    assert_eq!(packs(&memory).len(), 2);
    folder.unpin(StreamUid(1), now).await.unwrap();
    assert!(memory.lock().0.is_empty());
}

#[tokio::test]
async fn any_earlier_manifest_is_completed_from_the_listing() {
    let memory = Memory::default();
    let folder = memory.folder(SMALL);
    for mut manifest in history(&folder, 13).await {
        assert_eq!(
            folder.add_later_objects(&mut manifest, Offset(26), UnixMillis(0)).await,
            Ok(Vec::new())
        );
        check_readable(&memory.folder(SMALL), &manifest, 0..26).await;
    }
    let mut shorter = Manifest::default();
    folder.add_later_objects(&mut shorter, Offset(15), UnixMillis(0)).await.unwrap();
    assert_eq!(shorter.end(), Offset(14));
    check_readable(&memory.folder(SMALL), &shorter, 0..14).await;

    let lost = packs(&memory).remove(5);
    memory.lock().0.retain(|key, _| key.ends_with(".pack") && *key != lost);
    let mut manifest = Manifest::default();
    let missing = folder.add_later_objects(&mut manifest, Offset(26), UnixMillis(0)).await.unwrap();
    assert_eq!(missing, Vec::from([Offset(10)..Offset(12); 1]));
    check_readable(&memory.folder(SMALL), &manifest, 0..10).await;
    check_readable(&memory.folder(SMALL), &manifest, 12..26).await;
}

#[tokio::test]
async fn any_missing_object_is_found_and_can_be_uploaded_again() {
    for lost in 0..11 {
        let memory = Memory::default();
        let mut manifest = history(&memory.folder(SMALL), 11).await.pop().unwrap();
        let key = packs(&memory).remove(lost as usize);
        memory.lock().0.remove(&key);
        let (folder, all, first) = (memory.folder(SMALL), Offset(0)..Offset(22), Offset(2 * lost));
        let found = folder.verify(&manifest, all.clone(), UnixMillis(0)).await.unwrap();
        assert_eq!((found.end, found.replaceable), (first, Some(first)));
        assert_eq!(found.fault, Some(TierError::Missing(key.into())));

        manifest.apply(&folder.rewind(&manifest, first).await.unwrap());
        for number in lost..11 {
            upload(&folder, &mut manifest, &[batch(number, 1)]).await;
        }
        assert_eq!(folder.verify(&manifest, all, UnixMillis(0)).await.unwrap().fault, None);
        check_readable(&memory.folder(SMALL), &manifest, 0..22).await;
    }
}

#[tokio::test]
async fn without_any_one_object_or_page_a_manifest_keeps_all_other_records() {
    for lost in 0.. {
        let (memory, horizon) = (Memory::default(), UnixMillis(0));
        let manifest = history(&memory.folder(SMALL), 11).await.pop().unwrap();
        let Some(key) = memory.lock().0.keys().nth(lost).cloned() else { break };
        let pack = packs(&memory).iter().position(|it| *it == key);
        memory.lock().0.remove(&key);
        let folder = memory.folder(SMALL);
        let missing = folder.missing_parts(&manifest, horizon).await.unwrap();
        // The manifest does not need a page that a longer one has replaced.
        assert!(missing.len() == 1 || missing.is_empty() && pack.is_none(), "{missing:?}");
        assert!(missing.iter().all(|it| it.error == TierError::Missing(key.as_str().into())));

        let rest = folder.without_missing_parts(&manifest, horizon).await.unwrap();
        assert_eq!(folder.missing_parts(&rest, horizon).await, Ok(Vec::new()));
        let gap = pack.map_or(0..0, |it| 2 * it as u64..2 * it as u64 + 2);
        for offsets in [0..gap.start, gap.end..22] {
            check_readable(&memory.folder(SMALL), &rest, offsets).await;
        }
    }
}

#[tokio::test]
async fn the_newest_root_counts_behind_several_pages_of_earlier_ones() {
    let memory = Memory::default();
    let folder = memory.folder(SMALL);
    RootWriter::new(&folder).write((2_500, 0), "newest".into()).await.unwrap();
    let earlier = (0..2_500).map(|it| format!("s/root/{it:020}-{:020}-0-00000000.root", 0));
    memory.lock().0.extend(earlier.map(|key| (key, Bytes::new())));
    assert_eq!(folder.read_root().await, Ok(Some("newest".into())));
    RootWriter::new(&folder).write((2_501, 0), "next".into()).await.unwrap();
    assert_eq!(memory.lock().0.len(), 1);
}
