//! `leat backup`: copies a data directory, also while a server uses it.
//!
//! The copy of a running server is like the directory after a crash:
//!
//! - The logs are those of one moment, by a snapshot. They need no journal.
//! - The catalogs are the same before and after that moment.
//! - The progress of SQL applications is from before, so they repeat results instead of skipping some.
//! - The other files are from after, so they include all that the checkpoints in the logs count as delivered or uploaded.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, bail, ensure};
use indicatif::HumanBytes;
use shard_log::JOURNAL_DIRECTORY;
use storage::crashsafe;

use super::output::{counted, note, print};
use super::stored_shards::{self, describe_damage, progress_bar, survey_all};
use crate::data_dir::DataDirLock;
use crate::roles::standalone::{identity, inventory};
use crate::snapshot_socket::{LogFiles, SnapshotClient};
use crate::{host, key_file, stored_catalogs};
use files::{ATTEMPTS_MAX, Copier, OpenFiles};

mod files;

const ANALYTICS: &str = "analytics";
/// These files must not be newer than the progress of the applications.
const SUMMARIES: [&str; 2] = ["application-progress.json", "clock.json"];

#[derive(Debug, clap::Args)]
pub(crate) struct BackupArgs {
    /// The directory to create. To restore the backup, start `leat standalone` on it, or on a copy of it.
    #[arg(value_name = "TARGET")]
    target: PathBuf,
    /// The --data-dir of `leat standalone`, which may be running.
    #[arg(long, value_name = "DIR", default_value = "leat-data")]
    data_dir: PathBuf,
    /// Copy the master keys too. Whoever has the backup can then read its encrypted data.
    #[arg(long, conflicts_with = "without_keys")]
    with_keys: bool,
    /// Leave out the master keys although data is encrypted, because you keep a copy of them elsewhere.
    #[arg(long)]
    without_keys: bool,
}

impl BackupArgs {
    /// Either default could harm encrypted data: one would expose it, and the other would lose it with the server's disk.
    fn check_choice_of_keys(&self, catalogs_in: &Path) -> anyhow::Result<()> {
        if self.without_keys {
            return Ok(());
        }
        let (file, has_keys) =
            (self.data_dir.join(key_file::FILE_NAME), key_file::is_in_data_dir(&self.data_dir)?);
        let shown = file.display();
        if self.with_keys {
            ensure!(
                has_keys,
                "--with-keys: the server's keys are not in {shown}; copy its --encryption-key-file yourself"
            );
        } else if has_keys && let Some(data) = key_file::encrypted_data(catalogs_in)? {
            bail!(
                "{data} are encrypted with the keys in {shown}. Keep a copy of that file apart from the backup, and add \
                 --without-keys. Or add --with-keys, so that whoever has the backup can read everything"
            );
        }
        Ok(())
    }
}

pub(crate) fn run(args: &BackupArgs) -> anyhow::Result<()> {
    let BackupArgs { target, data_dir, with_keys, .. } = args;
    let lock = DataDirLock::try_existing(data_dir)?;
    args.check_choice_of_keys(data_dir)?;
    let partial = create_partial(data_dir, target)?;
    host::raise_open_files_limit();
    let copy = || {
        let all = files::list(data_dir, &[PathBuf::new()], |_| false)?;
        let bar = progress_bar("Copying", all.values().map(|it| it.len()).sum());
        let copier = Copier::new(data_dir, &partial, &bar);
        let copied = match lock {
            Some(_) => copy_stopped(data_dir, &copier),
            None => copy_running(data_dir, &copier),
        };
        let copied = copied.and_then(|()| match with_keys {
            true => copier.copy(key_file::FILE_NAME.as_ref(), u64::MAX).map(drop),
            false => Ok(()),
        });
        let bytes = bar.position();
        bar.finish_and_clear();
        copied?;
        // The server may have encrypted a stream meanwhile.
        args.check_choice_of_keys(&partial)?;
        fs::write(partial.join(identity::FILE_NAME), identity::OF_BACKUP)
            .context("mark the backup")?;
        rustix::fs::syncfs(File::open(&partial)?).context("flush the backup")?;
        fs::rename(&partial, target).with_context(|| format!("create {}", target.display()))?;
        crashsafe::sync_dir(partial.parent().unwrap_or(&partial))?;
        anyhow::Ok(bytes)
    };
    let bytes = copy().inspect_err(|_| drop(fs::remove_dir_all(&partial)))?;
    drop(lock);
    let records = counted(verify(target)?, "record");
    print(&format!("{} has {records} in {}", target.display(), HumanBytes(bytes)));
    if !with_keys {
        note(
            "The backup has no master keys. Encrypted data, also in buckets, needs a copy of the server's key file.",
        );
    }
    Ok(())
}

/// Creates the directory that becomes the target once it is complete.
fn create_partial(data_dir: &Path, target: &Path) -> anyhow::Result<PathBuf> {
    let shown = target.display();
    ensure!(!target.exists(), "{shown} exists; choose a new directory");
    let partial = std::path::absolute(target)?.with_added_extension("partial");
    let parent = partial.parent().unwrap_or(&partial).canonicalize();
    let parent =
        parent.with_context(|| format!("find the directory that is to contain {shown}"))?;
    ensure!(
        !parent.starts_with(data_dir.canonicalize()?),
        "{shown} is in the data directory; choose a place on another disk"
    );
    ensure!(
        !partial.exists(),
        "{} exists; delete it, unless another backup is being written there",
        partial.display()
    );
    // The backup has secrets.
    let created = fs::DirBuilder::new().mode(0o700).create(&partial);
    created.with_context(|| format!("create {}", partial.display()))?;
    Ok(partial)
}

fn copy_stopped(data_dir: &Path, copier: &Copier<'_>) -> anyhow::Result<()> {
    open_applications(data_dir)?.iter().try_for_each(|files| copier.copy_open(files))?;
    let is_skipped = |path: &Path| path.starts_with(ANALYTICS) || path == key_file::FILE_NAME;
    copier.copy_listed(|| files::list(data_dir, &[PathBuf::new()], is_skipped))
}

fn copy_running(data_dir: &Path, copier: &Copier<'_>) -> anyhow::Result<()> {
    let mut server = SnapshotClient::connect(data_dir)?;
    let Moment { open, logs, other_logs } = Moment::take(data_dir, &mut server)?;
    open.iter().try_for_each(|files| copier.copy_open(files))?;
    drop(open);
    for LogFiles { segments, witness } in &logs {
        for (segment, bytes) in segments {
            ensure!(
                copier.copy(segment, *bytes)?,
                "{} has vanished, most likely with a deleted stream or an expired shard; run the command again",
                data_dir.join(segment).display()
            );
        }
        copier.write(&witness.0, &witness.1)?;
    }
    // The reply proves that the server has held its files until now.
    server.take_snapshot()?;
    drop(server);
    let mut skipped = catalog_directories();
    skipped.extend(
        SUMMARIES
            .iter()
            .chain(&[
                ANALYTICS,
                "shards",
                JOURNAL_DIRECTORY,
                inventory::FILE_NAME,
                key_file::FILE_NAME,
            ])
            .map(PathBuf::from),
    );
    copier.copy_listed(|| files::list(data_dir, &other_logs, |_| false))?;
    let is_skipped = |path: &Path| skipped.iter().any(|it| it == path);
    copier.copy_listed(|| files::list(data_dir, &[PathBuf::new()], is_skipped))
}

/// The parts of a running server that have to fit together.
struct Moment {
    open: Vec<OpenFiles>,
    logs: Vec<LogFiles>,
    /// What `shards` has besides the open logs, such as damaged ones.
    other_logs: Vec<PathBuf>,
}

impl Moment {
    fn take(data_dir: &Path, server: &mut SnapshotClient) -> anyhow::Result<Moment> {
        let list_catalogs = || files::list(data_dir, &catalog_directories(), |_| false);
        for _ in 0..ATTEMPTS_MAX {
            let catalogs = OpenFiles::open(data_dir, list_catalogs()?.into_keys())?;
            let mut open = vec![OpenFiles::open(data_dir, SUMMARIES.map(PathBuf::from))?];
            open.extend(open_applications(data_dir)?);
            let mut other_logs = BTreeSet::new();
            for stream in children(data_dir, Path::new("shards"))? {
                other_logs.extend(children(data_dir, &stream)?);
            }
            let logs = server.take_snapshot()?;
            if catalogs.are(&list_catalogs()?) {
                for log in logs.iter().filter_map(|log| log.witness.0.parent()) {
                    other_logs.remove(log);
                }
                open.push(catalogs);
                return Ok(Moment { open, logs, other_logs: Vec::from_iter(other_logs) });
            }
        }
        bail!("the resources change too often; run the command again")
    }
}

fn catalog_directories() -> Vec<PathBuf> {
    inventory::catalog_directories().map(PathBuf::from).collect()
}

/// Opens the checkpoints of each application, and then their progress, which must not be older.
fn open_applications(data_dir: &Path) -> anyhow::Result<Vec<OpenFiles>> {
    let list_all = || children(data_dir, Path::new(ANALYTICS));
    let mut open = Vec::new();
    for directory in list_all()?.into_iter().filter(|it| data_dir.join(it).is_dir()) {
        // An application removes its working files when it starts.
        let (work, roots) = (directory.join("work"), [directory]);
        let list = || files::list(data_dir, &roots, |path| path == work);
        open.push(OpenFiles::open_together(data_dir, list)?);
    }
    let progress = list_all()?.into_iter().filter(|it| it.extension() == Some("json".as_ref()));
    open.push(OpenFiles::open(data_dir, progress)?);
    Ok(open)
}

/// The paths in a directory of the data directory. A file has none.
fn children(data_dir: &Path, directory: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let whole = data_dir.join(directory);
    if whole.is_file() {
        return Ok(Vec::new());
    }
    let paths =
        stored_catalogs::list(&whole).with_context(|| format!("list {}", whole.display()))?;
    Ok(paths.iter().filter_map(|it| Some(directory.join(it.file_name()?))).collect())
}

/// Verifies the checksums of all records, and returns their number.
fn verify(backup: &Path) -> anyhow::Result<u64> {
    let (mut records, mut problems) = (0, Vec::new());
    for survey in survey_all(backup, &stored_shards::list(backup)?)? {
        match survey {
            Ok(survey) => {
                records += survey.segments.iter().map(|it| it.records).sum::<u64>();
                problems.extend(describe_damage(&survey));
            }
            Err(error) => problems.push(format!("{:#}", anyhow::Error::from(error))),
        }
    }
    problems.iter().for_each(|problem| note(problem));
    ensure!(
        problems.is_empty(),
        "the backup {} is complete, but has damaged shards; keep the earlier backups, and run `leat inspect`",
        backup.display()
    );
    Ok(records)
}
