//! Finds where an application continues, and gives its engine the state of that moment. All of it waits for the disk.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::PathBuf;
use std::sync::Arc;

use analytics::{Engine, Rows, STATE_FORMAT, StateError, StateStorage};
use model::UnixMillis;

use crate::app::App;
use crate::checkpoint::{Manifest, StoredCheckpoint};
use crate::error::RunError;
use crate::files::AppFiles;
use crate::progress::{Position, SavedProgress, to_signed};
use crate::settings::Settings;
use crate::state_files::WorkingFiles;

/// The progress with which a run begins.
pub(crate) enum StartingPoint {
    Known(SavedProgress),
    /// The application begins anew, with this epoch.
    New(u64),
}

/// Reads the progress. Returns to a snapshot first if the settings ask for that.
pub(crate) fn starting_point(
    files: &AppFiles,
    settings: &Settings,
) -> Result<StartingPoint, RunError> {
    let known = SavedProgress::load(&files.progress);
    let known = known.map_err(|error| RunError::Progress(files.progress.clone(), error))?;
    let Settings { reset_time, restored_snapshot, .. } = settings.clone();
    let continues = |it: &SavedProgress| {
        it.reset_time == reset_time
            && (restored_snapshot.is_none() || it.restored_snapshot == restored_snapshot)
    };
    if let Some(known) = known.clone().filter(continues) {
        return Ok(StartingPoint::Known(SavedProgress { restored_snapshot, ..known }));
    }
    let epochs = files.checkpoints.list()?.into_iter().map(|it| it.manifest.progress.epoch);
    let epoch = epochs.chain(known.map(|known| known.epoch)).max().map_or(0, |last| last + 1);
    let Some(name) = restored_snapshot.clone() else { return Ok(StartingPoint::New(epoch)) };
    let snapshot =
        files.snapshots.list()?.into_iter().find(|it| it.manifest.name == restored_snapshot);
    let snapshot = snapshot.ok_or_else(|| RunError::MissingSnapshot(name.clone()))?;
    let progress = SavedProgress {
        epoch,
        reset_time,
        restored_snapshot,
        ..snapshot.manifest.progress.clone()
    };
    let manifest = Manifest { name: None, progress: progress.clone(), ..snapshot.manifest.clone() };
    files.checkpoints.add(manifest, &snapshot.read_engine()?, &snapshot.directory)?;
    tracing::info!(
        application = settings.name,
        "an SQL application returns to the snapshot {name}"
    );
    Ok(StartingPoint::Known(progress))
}

pub(crate) struct RecoveredEngine {
    pub(crate) engine: Engine,
    /// The directory with its files.
    pub(crate) working: PathBuf,
    /// The engine needs the records from this time on.
    pub(crate) reached: UnixMillis,
    /// The time and the positions of the checkpoint, if there was one.
    pub(crate) checkpoint: Option<(UnixMillis, BTreeMap<String, Position>)>,
}

/// Creates the engine for a progress that is durable.
pub(crate) fn recover_engine(
    files: &AppFiles,
    settings: &Settings,
    (app, tables): (&App, &[Rows]),
    progress: &SavedProgress,
    memory_bytes_max: usize,
) -> Result<RecoveredEngine, RunError> {
    let new_engine = || {
        let working = Arc::new(WorkingFiles::create(&files.work)?);
        let engine = Engine::new(
            &app.application,
            tables,
            StateStorage::new(working.clone(), memory_bytes_max),
        );
        Ok::<_, RunError>((engine.map_err(RunError::App)?, working))
    };
    let application = &settings.name;
    let replay = app.application.replay_start(to_signed(progress.delivered));
    let replay = UnixMillis(replay.map_or(0, |start| u64::try_from(start).unwrap_or(0)))
        .min(progress.delivered);
    let newest = files
        .checkpoints
        .list()?
        .into_iter()
        .rfind(|it| it.manifest.progress.epoch == progress.epoch);
    // An application without windows needs no earlier record, and no state.
    let mut newest = newest.filter(|_| replay < progress.delivered);
    let fits = |it: &Manifest| (it.format, it.settings) == (STATE_FORMAT, settings.state_hash());
    if newest.take_if(|it| !fits(&it.manifest)).is_some() {
        tracing::info!(
            application,
            "the checkpoint is for other code, so an SQL application reads its windows again"
        );
    }
    if let Some(checkpoint) = newest {
        let (mut engine, working) = new_engine()?;
        match restore(&mut engine, &working, &checkpoint) {
            Ok(()) => {
                let is_kept = settings.checkpointing.enabled != Some(false);
                files.checkpoints.keep_only(is_kept.then_some(&checkpoint))?;
                let Manifest { created, reached, positions, .. } = checkpoint.manifest;
                tracing::info!(application, "an SQL application continues from its checkpoint");
                let (working, checkpoint) = (working.directory.clone(), Some((created, positions)));
                return Ok(RecoveredEngine { engine, working, reached, checkpoint });
            }
            Err(error) if is_damage(&error) => {
                tracing::error!(
                    application,
                    "restoring a checkpoint failed, so an SQL application reads its windows again: {error}"
                );
            }
            Err(error) => return Err(error.into()),
        }
    }
    let (engine, working) = new_engine()?;
    Ok(RecoveredEngine {
        engine,
        working: working.directory.clone(),
        reached: replay,
        checkpoint: None,
    })
}

fn restore(
    engine: &mut Engine,
    working: &WorkingFiles,
    checkpoint: &StoredCheckpoint,
) -> Result<(), StateError> {
    working.adopt(&checkpoint.directory, &checkpoint.manifest.files)?;
    engine.restore(&checkpoint.read_engine()?)
}

/// True if another attempt with the same checkpoint would fail, too.
pub(crate) fn is_damage(error: &StateError) -> bool {
    use ErrorKind::{InvalidData, NotFound, UnexpectedEof};
    matches!(
        error,
        StateError::Damaged(_) | StateError::File(InvalidData | NotFound | UnexpectedEof, _)
    )
}
