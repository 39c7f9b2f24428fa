//! `leat inspect`: lists and verifies the files of a data directory, and changes none.

use std::path::Path;

use analytics_runner::AppFiles;
use anyhow::ensure;
use catalog::Stream;
use indicatif::HumanBytes;
use resource_catalog::{Application, CatalogResource};
use shard_log::{SegmentSummary, Survey};

use super::output::{Row, counted, print, table};
use super::stored_shards::{
    ShardSelection, StoredShard, describe_damage, describe_time, survey_all,
};
use crate::kinds::Catalogs;
use crate::roles::standalone::{inventory, orphans};
use crate::stored_catalogs::{self, ALL_STREAMS, STREAMS};

#[derive(Debug, clap::Args)]
pub(crate) struct InspectArgs {
    #[command(flatten)]
    selection: ShardSelection,
    /// List each segment instead of each shard.
    #[arg(long)]
    segments: bool,
}

pub(crate) fn run(args: &InspectArgs) -> anyhow::Result<()> {
    let _lock = args.selection.lock()?;
    let shards = args.selection.shards()?;
    let (mut rows, mut problems) = (Vec::new(), Vec::new());
    for (shard, survey) in shards.iter().zip(survey_all(&args.selection.data_dir, &shards)?) {
        match survey {
            Ok(survey) => {
                match args.segments {
                    true => rows.extend(survey.segments.iter().map(segment_row)),
                    false => rows.push(shard_row(shard, &survey)),
                }
                problems.extend(describe_damage(&survey));
            }
            Err(error) => problems.push(format!("{:#}", anyhow::Error::from(error))),
        }
    }
    let has_damaged_shards = !problems.is_empty();
    if args.selection.name.is_none() {
        problems.extend(verify_other_files(&args.selection.data_dir)?);
    }
    print(&match args.segments {
        true => table(&["FILE", "TYPE", "RECORDS", "OFFSETS", "NEWEST", "ON DISK"], &rows),
        false => table(&["RESOURCE", "SHARD", "RECORDS", "NEWEST", "ON DISK", "STATE"], &rows),
    });
    problems.iter().for_each(|problem| print(problem));
    let repair = if has_damaged_shards { ", or run `leat repair` for shards" } else { "" };
    let count = counted(problems.len() as u64, "problem");
    ensure!(problems.is_empty(), "found {count}; restore these files from a backup{repair}");
    Ok(())
}

fn shard_row(shard: &StoredShard, survey: &Survey) -> Row {
    let segments = || survey.segments.iter();
    let newest = segments().rfind(|it| 0 < it.records).map(|it| describe_time(it.last_timestamp));
    vec![
        format!("{}/{}", shard.kind, shard.name),
        shard.id.to_string(),
        segments().map(|it| it.records).sum::<u64>().to_string(),
        newest.unwrap_or_default(),
        HumanBytes(segments().map(|it| it.file_bytes).sum()).to_string(),
        if survey.damage.is_empty() { "intact" } else { "damaged" }.to_owned(),
    ]
}

fn segment_row(segment: &SegmentSummary) -> Row {
    let SegmentSummary { path, file_bytes, is_pack, records, offsets, last_timestamp } = segment;
    let if_any = |text: String| if offsets.is_empty() { String::new() } else { text };
    vec![
        path.display().to_string(),
        if *is_pack { "pack" } else { "segment" }.to_owned(),
        records.to_string(),
        if_any(format!("{}-{}", offsets.start, offsets.end.0.saturating_sub(1))),
        if_any(describe_time(*last_timestamp)),
        HumanBytes(*file_bytes).to_string(),
    ]
}

/// Returns a line for each problem outside the logs.
fn verify_other_files(data_dir: &Path) -> anyhow::Result<Vec<String>> {
    // The catalog of a pod is in Kubernetes.
    if !data_dir.join(STREAMS).is_dir() {
        return Ok(Vec::new());
    }
    let mut problems = Catalogs::verify(data_dir)?;
    for catalog in ALL_STREAMS {
        problems.extend(stored_catalogs::verify::<Stream>(&data_dir.join(catalog))?);
    }
    let applications = data_dir.join(resources::AnalyticsApp::STORE);
    for application in stored_catalogs::entries::<Application>(&applications)? {
        let damaged = AppFiles::new(&data_dir.join("analytics"), application.uid.0).verify();
        problems.extend(damaged.iter().map(|(file, why)| format!("{}: {why}", file.display())));
    }
    problems.extend(inventory::describe_differences(data_dir)?);
    problems.extend(orphans::describe(data_dir)?);
    Ok(problems)
}
