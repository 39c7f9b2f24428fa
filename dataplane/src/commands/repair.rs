//! `leat repair`: replaces each damaged log by one with its undamaged records.

use std::fs;
use std::os::unix::fs::{MetadataExt, chown};
use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use model::{Clock, FormatLevel, Offset, SystemClock};
use rustix::fs::{CWD, RenameFlags, renameat_with};
use shard::StateMachine;
use shard_log::{Gap, SalvagePlan, Survey};
use storage::{blocking, crashsafe};

use super::output::{confirm, counted, note, print};
use super::stored_shards::{
    ShardSelection, StoredShard, describe_damage, progress_bar, survey_all,
};
use crate::budgets::Budgets;
use crate::stored_catalogs;

#[derive(Debug, clap::Args)]
pub(crate) struct RepairArgs {
    #[command(flatten)]
    selection: ShardSelection,
    /// Repair without asking.
    #[arg(long)]
    yes: bool,
    /// Only print what a repair would lose.
    #[arg(long, conflicts_with = "yes")]
    dry_run: bool,
}

/// The repair of one shard.
struct Repair<'a> {
    shard: &'a StoredShard,
    survey: Survey,
    machine: StateMachine,
    /// The first offset of the new log.
    from: Offset,
    /// The offset after the last record that is known to have existed.
    known_end: Offset,
    /// The offset of the next record.
    end: Offset,
}

pub(crate) fn run(args: &RepairArgs) -> anyhow::Result<()> {
    let lock = args.selection.lock()?;
    let shards = args.selection.shards()?;
    let (mut repairs, mut refused) = (Vec::new(), 0);
    for (shard, survey) in shards.iter().zip(survey_all(&args.selection.data_dir, &shards)?) {
        if survey.as_ref().is_ok_and(|survey| survey.damage.is_empty()) {
            continue;
        }
        print(&format!("{}:", shard.title()));
        match survey.map_err(Into::into).and_then(|survey| Repair::plan(shard, survey)) {
            Ok(repair) => {
                repair.describe().iter().for_each(|line| print(&format!("  {line}")));
                repairs.push(repair);
            }
            Err(error) => {
                print(&format!("  cannot be repaired: {error:#}"));
                refused += 1;
            }
        }
    }
    if repairs.is_empty() && refused == 0 {
        note("No shard is damaged.");
    }
    if !repairs.is_empty() && !args.dry_run {
        if !args.yes {
            let effect = "A repair gives up the lost records. Only a backup can have them.";
            confirm(effect, "Repair these shards?", "nothing was changed")?;
        }
        for repair in &repairs {
            let title = repair.shard.title();
            let kept = repair.carry_out(&args.selection.data_dir, lock.level);
            let kept = kept.with_context(|| format!("repair {title}"))?;
            note(&format!("{title} is repaired; its former files are in {}", kept.display()));
        }
    }
    ensure!(refused == 0, "{} cannot be repaired", counted(refused, "shard"));
    Ok(())
}

impl Repair<'_> {
    fn plan(shard: &StoredShard, survey: Survey) -> anyhow::Result<Repair<'_>> {
        ensure!(
            !survey.is_replica,
            "it is a replica, which the other replicas replace when its pod runs"
        );
        let mut machine = StateMachine::recover(&survey.state)
            .context("a later version of Leat wrote the state of the shard")?;
        let (mut known_end, mut end) = (survey.end, survey.end_max);
        if let Some((at, closed_end)) = shard.closing() {
            machine.close(at);
            known_end = known_end.max(closed_end);
        }
        if machine.closed_at().is_some() {
            end = known_end;
        }
        // The bucket of tiered storage has the records up to here, also those that are damaged on the disk.
        let uploaded_end = machine.uploaded_end();
        let is_uploaded = |gap: &Gap| gap.offsets.start < uploaded_end;
        let from = match survey.gaps(Offset::FIRST, known_end).first().is_some_and(is_uploaded) {
            true => uploaded_end,
            false => Offset::FIRST,
        };
        Ok(Repair { shard, survey, machine, from, known_end, end })
    }

    fn describe(&self) -> Vec<String> {
        let Repair { shard, survey, machine, from, known_end, end } = self;
        let mut lines = Vec::from_iter(describe_damage(survey));
        let gaps = survey.gaps(*from, *known_end);
        lines.extend(gaps.iter().map(|gap| format!("lost: {}", shard.describe(gap))));
        if let Some(last) = survey.gaps(*known_end, *end).last() {
            let records = shard.describe(last);
            lines.push(format!("perhaps lost, at the uncertain end of the log: up to {records}"));
        } else if gaps.is_empty() {
            lines.push("no record is lost".to_owned());
        }
        if shard.kind == "leasetable" && (!gaps.is_empty() || known_end < end) {
            lines.push(
                "a lease table cannot skip changes: delete the table if its requests fail"
                    .to_owned(),
            );
        } else if !survey.is_state_complete {
            lines
                .push("checkpoints may be lost, so delivery streams can repeat records".to_owned());
        }
        let unlisted = machine.uploaded_end()..survey.start.offset;
        if !survey.is_state_complete && machine.manifest().is_some() && !unlisted.is_empty() {
            let gap = Gap {
                offsets: unlisted,
                earliest: Default::default(),
                latest: Some(survey.start.timestamp),
            };
            lines.push(format!(
                "perhaps lost, because their objects may no longer be listed: {}",
                shard.describe(&gap)
            ));
        }
        lines
    }

    /// Returns the directory with the former files. After a crash, the shard has all of them, or the whole new log.
    fn carry_out(&self, data_dir: &Path, level: FormatLevel) -> anyhow::Result<PathBuf> {
        let StoredShard { name, id, directory, .. } = self.shard;
        let other = data_dir.join(format!("damaged/{name}-{id}-{}", SystemClock.now()));
        ensure!(!other.exists(), "{} exists", other.display());
        let exchange = || {
            self.write_log(&other, level)?;
            crashsafe::create_dir_all(directory)?;
            // The server must be able to open the files, also after a repair by root.
            let owner = fs::metadata(data_dir.join("shards"))?;
            for path in stored_catalogs::list(&other)?.iter().chain([&other]) {
                if fs::metadata(path)?.uid() != owner.uid() {
                    chown(path, Some(owner.uid()), Some(owner.gid()))?;
                }
            }
            let exchanged = renameat_with(CWD, &other, CWD, directory, RenameFlags::EXCHANGE);
            exchanged.with_context(|| {
                format!("exchange {} and {}", other.display(), directory.display())
            })
        };
        exchange().inspect_err(|_| drop(fs::remove_dir_all(&other)))?;
        for parent in [&other, directory].into_iter().filter_map(|it| it.parent()) {
            crashsafe::sync_dir(parent)?;
        }
        Ok(other)
    }

    fn write_log(&self, directory: &Path, level: FormatLevel) -> anyhow::Result<()> {
        let (options, packing) = shard_manager::log_options(level, Budgets::of_standalone().pack);
        let Repair { survey, machine, from, end, .. } = self;
        let plan = SalvagePlan {
            directory,
            from: *from,
            end: *end,
            image: machine.image(),
            options,
            packing,
        };
        let bar = progress_bar("Copying", survey.segments.iter().map(|it| it.file_bytes).sum());
        let written = blocking::start(async |storage| {
            Box::pin(shard_log::salvage(&storage, survey, plan, |bytes| bar.inc(bytes))).await
        });
        bar.finish_and_clear();
        Ok(written?)
    }
}
