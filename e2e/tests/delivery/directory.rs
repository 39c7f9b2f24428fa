//! The tests of S3 with kills, for the destination `directory`.

use crate::{ALL_FLIGHTS, Site, compaction, kills, s3};

const DESTINATION: &str = "directory: {path: lake";

/// The directory as `deliver_flights.py` expects it.
fn lake(site: &Site) -> String {
    format!("dir+{}", site.directory.path().join("data/files/lake").display())
}

fn merge_and_kill(site: &Site, more: &str, reader: &str) {
    kills::deliver(site, &compaction::spec(more, DESTINATION), &[reader, &lake(site), "flights/"]);
    compaction::check_merged(site, reader, &lake(site));
}

#[test]
fn kills_neither_lose_nor_repeat_flights_while_files_of_json_are_merged() {
    // With all flights, the files of large carriers are written in parts.
    merge_and_kill(&Site::with_flights_min(ALL_FLIGHTS), "", "json");
}

#[test]
fn kills_neither_lose_nor_repeat_flights_while_parquet_files_are_merged() {
    merge_and_kill(&Site::new(), &s3::columns("{parquet: {}}"), "parquet");
}

mod smoke {
    use super::*;

    #[test]
    fn kills_neither_lose_nor_repeat_flights_to_a_directory() {
        let site = Site::new();
        let spec = kills::by_carrier(&format!(
            "{DESTINATION}, prefix: 'flights/!{{partitionKeyFromQuery:carrier}}/', errorOutputPrefix: errors/}}"
        ));
        kills::deliver(&site, &spec, &["json", &lake(&site), "flights/"]);
    }
}
