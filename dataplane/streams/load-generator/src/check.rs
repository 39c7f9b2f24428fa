//! Reads all records back and checks that the stream has each record exactly once.

use std::fmt;

use indicatif::ProgressBar;
use kinesis_client::StreamReader;
use serde::Serialize;

use crate::record::number_of;

#[derive(Debug, Default, Serialize)]
pub(crate) struct CheckResult {
    put: u64,
    read: u64,
    missing: u64,
    repeated: u64,
    foreign: u64,
}

impl CheckResult {
    pub(crate) fn is_exactly_once(&self) -> bool {
        self.missing == 0 && self.repeated == 0
    }
}

impl fmt::Display for CheckResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let CheckResult { put, read, missing, repeated, foreign } = self;
        write!(
            f,
            "check: {put} written, {read} read back, {missing} missing, {repeated} duplicates, {foreign} from other producers"
        )
    }
}

/// Reads to the end of the stream, including the child shards of splits and merges.
pub(crate) async fn read_back(
    mut reader: StreamReader,
    records: u64,
    progress: &ProgressBar,
) -> anyhow::Result<CheckResult> {
    let mut seen = vec![false; usize::try_from(records)?];
    let mut checked = CheckResult { put: records, ..CheckResult::default() };
    while !reader.has_caught_up() {
        for record in reader.read().await? {
            checked.read += 1;
            match seen.get_mut(usize::try_from(number_of(&record.data)?)?) {
                None => checked.foreign += 1,
                Some(seen) if *seen => checked.repeated += 1,
                Some(seen) => *seen = true,
            }
        }
        progress.set_position(checked.read);
    }
    checked.missing = seen.iter().filter(|seen| !**seen).count() as u64;
    Ok(checked)
}
