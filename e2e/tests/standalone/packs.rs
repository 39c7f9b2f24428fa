//! At format level 2, older records are packed. Clients notice nothing.

use std::path::Path;
use std::time::Duration;

use anyhow::ensure;
use e2e::cluster::wait;
use e2e::power_cut_fs::PowerCutFs;
use e2e::small_disk::SmallDisk;
use e2e::{Leat, Start};
use rand::RngExt;

use crate::clients::rust_sdk;
use crate::commands::run;
use crate::lost_files::{put, read_files};
use crate::process::read_all;

const WAIT_MAX: Duration = Duration::from_secs(60);

/// The number of segments below `directory` that are packs.
pub(crate) fn count_packs(directory: &Path) -> usize {
    const KIND_AT: usize = 16;
    const PACK_HEAD: u8 = 7;
    let segments = read_files(directory).into_iter().filter(|(path, _)| !path.ends_with("packing"));
    segments.filter(|(_, it)| it.starts_with(b"LtB1") && it[KIND_AT] == PACK_HEAD).count()
}

/// Waits until a metric is above 0.
pub(crate) fn wait_for_metric(leat: &Leat, name: &str) {
    let is_positive = |line: &str| line.strip_prefix(name).is_some_and(|value| value != " 0");
    wait(name, WAIT_MAX, || Ok(leat.get("/metrics")?.lines().any(is_positive).then_some(())))
        .unwrap();
}

pub(crate) fn at_level(level: &str, data: &Path) -> Start {
    Start::on(data).with(&["--format-level", level])
}

async fn read(leat: &Leat) -> Vec<String> {
    read_all(&rust_sdk(&leat.endpoint()), "clicks").await
}

/// Fills several segments, and returns the records.
async fn fill(start: &Start) -> Vec<String> {
    let leat = Leat::start(start).unwrap();
    let client = rust_sdk(&leat.endpoint());
    client.create_stream().stream_name("clicks").shard_count(2).send().await.unwrap();
    put(&client, "clicks", 200, 20_000).await;
    let records = read(&leat).await;
    leat.stop().unwrap();
    records
}

#[tokio::test]
async fn an_existing_directory_reports_its_savings_and_is_packed_once_its_level_is_raised() {
    let directory = tempfile::tempdir().unwrap();
    let data = directory.path();
    let records = fill(&at_level("1", data)).await;

    let leat = Leat::start(&Start::on(data)).unwrap();
    wait_for_metric(&leat, "leat_shard_reclaimable_bytes");
    let table = run(&leat, "get streams", "").unwrap();
    assert!(table.contains("3.82 MiB") && table.contains("format level 2 would free"), "{table}");
    leat.stop().unwrap();
    assert_eq!(count_packs(data), 0);
    assert!(data.join("lock").is_file());

    let leat = Leat::start(&at_level("2", data)).unwrap();
    wait_for_metric(&leat, "leat_pack_segments_total");
    assert!(read(&leat).await == records);
    let table = run(&leat, "get streams", "").unwrap();
    assert!(table.contains("3.82 MiB") && !table.contains("format level"), "{table}");
    leat.stop().unwrap();

    let error = Leat::start(&at_level("1", data)).err().unwrap();
    assert!(format!("{error:#}").contains("has level 2, which cannot be lowered"), "{error:#}");
}

/// Cuts the power later and later after the start, from before the level is raised until several packs exist.
async fn raise_with_power_cuts(seed: u64, environment: &[(&str, &str)]) -> anyhow::Result<()> {
    let mountpoint = tempfile::tempdir()?;
    let disk = PowerCutFs::mount(mountpoint.path(), seed)?;
    let data = mountpoint.path().join("data");
    let records = fill(&at_level("1", &data)).await;
    let start = at_level("2", &data).with_environment(environment);
    let (mut random, mut pause, mut packs) = (e2e::seeded_rng(seed), Duration::from_millis(3), 0);
    while packs < 6 {
        ensure!(pause < WAIT_MAX, "only {packs} segments were packed");
        let leat = Leat::spawn(&start)?;
        std::thread::sleep(pause);
        leat.kill();
        disk.cut();
        packs = count_packs(&data);
        ensure!(packs == 0 || data.join("lock").is_dir(), "an earlier version could open packs");
        pause = pause.mul_f64(random.random_range(1.0..1.3));
    }
    ensure!(read(&Leat::start(&Start::on(&data))?).await == records, "the records differ");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn power_cuts_while_the_level_is_raised_and_segments_are_packed_lose_nothing() {
    for seed in 0..e2e::repetitions(1, 30) {
        raise_with_power_cuts(seed as u64, &[]).await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn packs_without_the_new_lock_are_detected_after_a_power_cut() {
    let outcome = raise_with_power_cuts(0, &[("LEAT_PLANTED_BUG", "FormatBeforeLock")]).await;
    assert_eq!(outcome.unwrap_err().to_string(), "an earlier version could open packs");
}

#[tokio::test]
async fn packing_on_a_full_disk_loses_nothing() {
    let directory = tempfile::tempdir().unwrap();
    let disk = SmallDisk::mount(directory.path(), 128).unwrap();
    let records = fill(&at_level("1", disk.path())).await;
    // The level comes from a new directory, so that no segment is packed yet.
    Leat::start(&Start::on(&disk.path().join("new"))).unwrap().kill();
    std::fs::remove_file(disk.path().join("lock")).unwrap();
    std::fs::rename(disk.path().join("new/lock"), disk.path().join("lock")).unwrap();
    // A start removes unused files, which would free space. It does not while they have a second name.
    for (number, file) in read_files(disk.path()).into_keys().enumerate() {
        std::fs::hard_link(disk.path().join(file), disk.path().join(number.to_string())).unwrap();
    }
    disk.fill().unwrap();
    let leat = Leat::start(&Start::on(disk.path())).unwrap();
    wait_for_metric(&leat, "leat_pack_errors_total");
    assert!(read(&leat).await == records);
    leat.kill();

    disk.free().unwrap();
    let leat = Leat::start(&Start::on(disk.path())).unwrap();
    wait_for_metric(&leat, "leat_pack_segments_total");
    assert!(read(&leat).await == records);
}

mod downgrade {
    use super::*;

    #[tokio::test]
    async fn the_released_program_opens_level_1_and_leaves_a_new_directory_untouched() {
        let released = |data| Start {
            program: e2e::program().with_file_name("../released/4373a800/leat"),
            ..Start::on(data)
        };
        let [old, new] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let records = fill(&released(old.path())).await;
        let leat = Leat::start(&Start::on(old.path())).unwrap();
        wait_for_metric(&leat, "leat_shard_reclaimable_bytes");
        leat.stop().unwrap();
        assert!(read(&Leat::start(&released(old.path())).unwrap()).await == records);

        fill(&Start::on(new.path())).await;
        let files = read_files(new.path());
        let error = Leat::start(&released(new.path())).err().unwrap().to_string();
        assert!(error.contains("Is a directory"), "{error}");
        assert!(read_files(new.path()) == files);
    }
}
