//! `leat repair`: replaces each damaged log by one with its undamaged records.

use std::fs::{self, Permissions};
use std::io::ErrorKind;
use std::ops::Range;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use model::{Clock, FormatLevel, Offset, ShardId, SystemClock, UnixMillis};
use rustix::fs::{CWD, RenameFlags, renameat_with};
use shard::StateMachine;
use shard_log::{Gap, SalvagePlan, Survey};
use shard_manager::UploadedShard;
use storage::{blocking, crashsafe};
use tokio::runtime::Handle;

use super::output::{confirm, counted, note, print};
use super::stored_shards::{
    ShardSelection, StoredShard, describe_damage, progress_bar, survey_all,
};
use crate::budgets::Budgets;
use crate::roles::standalone::bucket_options::BucketOptions;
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
    /// Do not read the bucket of tiered storage, because it is gone for good.
    #[arg(long)]
    without_bucket: bool,
}

/// The repair of one shard.
struct Repair<'a> {
    shard: &'a StoredShard,
    survey: Survey,
    machine: StateMachine,
    /// The records that were uploaded, but whose objects are gone.
    missing: Vec<Range<Offset>>,
    /// The first offset of the new log.
    from: Offset,
    /// The offset after the last record that is known to have existed.
    known_end: Offset,
    /// No record has had this offset. Unless the shard is closed, its next record gets it.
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
        let plan = |survey| Repair::plan(shard, survey, args);
        match survey.map_err(Into::into).and_then(plan) {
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

/// Returns what the bucket has of a shard, and the offset up to which it has all records from `from` on.
fn read_bucket(
    data_dir: &Path,
    shard: &StoredShard,
    from: Offset,
) -> anyhow::Result<Option<(UploadedShard, Offset)>> {
    let (Some(stream), id) = (&shard.stream, ShardId(shard.id)) else { return Ok(None) };
    let read = async {
        let tiers = BucketOptions::open_tiers(data_dir)?;
        let Some(uploaded) = tiers.uploaded_shard(stream, id).await? else { return Ok(None) };
        let intact_end = tiers.intact_end(stream, id, &uploaded, from).await?;
        anyhow::Ok(Some((uploaded, intact_end)))
    };
    let read = Handle::current().block_on(read);
    read.context("its bucket is needed, with the credentials of the server; if it is gone for good, add --without-bucket")
}

/// The file with the offset at which the last repair has continued a shard that cannot be closed. Its log may be lost again,
/// with all that tells of the skipped numbers.
fn mark_file(data_dir: &Path, shard: &StoredShard) -> PathBuf {
    let stream = shard.directory.parent().and_then(Path::file_name).unwrap_or_default();
    data_dir.join(format!("repaired-{}-{}", stream.display(), shard.id))
}

fn read_mark(data_dir: &Path, shard: &StoredShard) -> anyhow::Result<Offset> {
    let file = mark_file(data_dir, shard);
    let read = || match fs::read_to_string(&file) {
        Err(error) if error.kind() == ErrorKind::NotFound => anyhow::Ok(Offset::FIRST),
        text => Ok(Offset(text?.parse()?)),
    };
    read().with_context(|| format!("read {}", file.display()))
}

fn write_mark(data_dir: &Path, shard: &StoredShard, end: Offset) -> anyhow::Result<()> {
    let file = mark_file(data_dir, shard);
    crashsafe::write_file(&file, end.0.to_string().as_bytes())?;
    // The user of the server must be able to back it up, also after a repair by root.
    Ok(fs::set_permissions(&file, Permissions::from_mode(0o644))?)
}

impl Repair<'_> {
    fn plan<'a>(
        shard: &'a StoredShard,
        survey: Survey,
        args: &RepairArgs,
    ) -> anyhow::Result<Repair<'a>> {
        ensure!(
            !survey.is_replica,
            "it is a replica, which the other replicas replace when its pod runs"
        );
        let mut machine = StateMachine::recover(&survey.state)
            .context("a later version of Leat wrote the state of the shard")?;
        // The list of a shard's objects is in its log, so a damaged log can have lost it.
        let needs_bucket = !survey.is_state_complete
            || !survey.gaps(Offset::FIRST, machine.uploaded_end()).is_empty();
        let data_dir = &args.selection.data_dir;
        let read = (needs_bucket && !args.without_bucket)
            .then(|| read_bucket(data_dir, shard, survey.start.offset));
        let (uploaded, intact_end) = read.transpose()?.flatten().unzip();
        let missing =
            uploaded.map_or_else(Vec::new, |UploadedShard { machine: root, missing, .. }| {
                machine.complete_from(root);
                missing
            });
        machine.mark_rebuilt(SystemClock.now());
        // The bucket of tiered storage has the records up to here, also those that are damaged on the disk.
        let uploaded_end = machine.uploaded_end();
        let mut known_end = survey.end.max(uploaded_end);
        let mut end =
            known_end.max(read_mark(data_dir, shard)?).advance(survey.end_max.0 - survey.end.0);
        if let Some((at, closed_end)) = shard.closing() {
            machine.close(at);
            known_end = known_end.max(closed_end);
        }
        if machine.closed_at().is_some() {
            end = known_end;
        } else if known_end < end && shard.can_have_children() {
            // The server gives the shard its children when it starts.
            machine.close(SystemClock.now());
        }
        // Undamaged records leave the disk only if the bucket has them.
        let is_uploaded = |gap: &Gap| {
            let has_none =
                gap.offsets.start <= survey.start.offset && uploaded_end <= gap.offsets.end;
            gap.offsets.start < uploaded_end
                && intact_end.is_some_and(|end| has_none || uploaded_end <= end)
        };
        let from = match survey.gaps(Offset::FIRST, known_end).first().is_some_and(is_uploaded) {
            true => uploaded_end,
            false => Offset::FIRST,
        };
        Ok(Repair { shard, survey, machine, missing, from, known_end, end })
    }

    fn describe(&self) -> Vec<String> {
        let Repair { shard, survey, machine, missing, from, known_end, end } = self;
        let mut lines = Vec::from_iter(describe_damage(survey));
        let mut gaps = survey.gaps(*from, *known_end);
        // Records from `from` on are still on the disk, or in another gap.
        let missing = missing.iter().filter(|it| it.start < survey.start.offset.max(*from));
        gaps.extend(missing.map(|it| Gap {
            offsets: it.clone(),
            earliest: Default::default(),
            latest: None,
        }));
        lines.extend(gaps.iter().map(|gap| format!("lost: {}", shard.describe(gap))));
        if Offset::FIRST < *from {
            lines.push(format!("the bucket has the records before offset {from}"));
        }
        if let Some(last) = survey.gaps(*known_end, *end).pop() {
            let records =
                shard.describe(&Gap { earliest: last.earliest.max(self.uploaded_time()), ..last });
            lines.push(format!("perhaps lost, at the uncertain end of the log: up to {records}"));
            if machine.closed_at().is_some() {
                lines.push("the shard is closed, and new records go to its children".to_owned());
            }
        } else if gaps.is_empty() {
            lines.push("no record is lost".to_owned());
        }
        if shard.kind == "leasetable" && (!gaps.is_empty() || known_end < end) {
            lines.push(
                "the table keeps its other changes, so consumers can repeat records".to_owned(),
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

    /// The time of the newest record in the bucket.
    fn uploaded_time(&self) -> UnixMillis {
        self.machine.manifest().and_then(|it| it.last_timestamp()).unwrap_or_default()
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
        if self.machine.closed_at().is_none() && self.known_end < self.end {
            write_mark(data_dir, self.shard, self.end)?;
        }
        exchange().inspect_err(|_| drop(fs::remove_dir_all(&other)))?;
        for parent in [&other, directory].into_iter().filter_map(|it| it.parent()) {
            crashsafe::sync_dir(parent)?;
        }
        Ok(other)
    }

    fn write_log(&self, directory: &Path, level: FormatLevel) -> anyhow::Result<()> {
        let (options, packing) = shard_manager::log_options(level, Budgets::of_standalone().pack);
        let Repair { survey, machine, from, known_end, end, .. } = self;
        let follows_bucket = machine.uploaded_end() <= survey.start.offset.max(*from);
        let plan = SalvagePlan {
            directory,
            from: *from,
            end: if machine.closed_at().is_some() { *known_end } else { *end },
            // Readers look for earlier times in the bucket, and a gap must not expire before the records in front of it.
            timestamp_min: if follows_bucket { self.uploaded_time() } else { UnixMillis(0) },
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
