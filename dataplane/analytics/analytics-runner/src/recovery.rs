//! Finds where an application continues, and gives its engine the state of that moment. All of it waits for the disk.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::sync::Arc;

use analytics::{ERROR_STREAM, Engine, READABLE_STATE_FORMATS, Rows, StateError, StateStorage};
use encryption::UnwrapError;
use model::UnixMillis;

use crate::app::App;
use crate::checkpoint::{Manifest, StoredCheckpoint};
use crate::context::Context;
use crate::error::RunError;
use crate::files::AppFiles;
use crate::progress::{Position, ReportedProgress, RestoreRequest, SavedProgress, to_signed};
use crate::settings::Settings;
use crate::state_files::{StateKey, WorkingFiles, remove_directory};
use crate::tables::hash_of;

/// The progress with which a run begins.
pub(crate) enum StartingPoint {
    Known(SavedProgress),
    /// The application begins anew, with these parts of a progress.
    New {
        started: UnixMillis,
        epoch: u64,
        restores: Vec<RestoreRequest>,
    },
}

impl StartingPoint {
    /// The time at which the application was started first.
    pub(crate) fn started(&self) -> UnixMillis {
        let (StartingPoint::Known(SavedProgress { started, .. })
        | StartingPoint::New { started, .. }) = self;
        *started
    }

    /// The progress for the current code and reference tables.
    pub(crate) fn into_progress(
        self,
        settings: &Settings,
        app: &App,
        tables_hash: u64,
    ) -> SavedProgress {
        let from_oldest = app.inputs.iter().filter(|input| input.from_oldest);
        let mut progress = match self {
            StartingPoint::Known(known) => known,
            StartingPoint::New { started, epoch, restores } => {
                let delivered =
                    if from_oldest.clone().count() == 0 { started } else { UnixMillis(0) };
                SavedProgress {
                    restores,
                    ..SavedProgress::new(started, delivered, settings.reset_time.clone(), epoch)
                }
            }
        };
        progress.from_oldest.extend(from_oldest.map(|input| input.name_prefix.clone()));
        let hash =
            hash_of(&(serde_json::to_string(&settings.sql).unwrap_or_default(), tables_hash));
        if progress.settings != hash {
            // Other code has other results, which cannot be compared with those that were delivered.
            (progress.settings, progress.accepted) = (hash, vec![0; app.outputs.len()]);
            progress.producer = None;
        }
        progress.results.resize(progress.results.len().max(app.outputs.len()), 0);
        for (output, accepted) in app.outputs.iter().zip(&mut progress.accepted) {
            // The order of errors depends on when records are read.
            if output.relation.name == ERROR_STREAM {
                *accepted = 0;
            }
        }
        progress
    }
}

/// Reads the progress. Returns to a snapshot first if the settings ask for that.
pub(crate) fn starting_point(
    files: &AppFiles,
    settings: &Settings,
    reported: Option<&ReportedProgress>,
    now: UnixMillis,
) -> Result<StartingPoint, RunError> {
    // After a crash, these files can fill the disk.
    remove_directory(&files.work)?;
    let known = files.load_progress()?;
    let is_new =
        |request: &&RestoreRequest| known.as_ref().is_none_or(|it| !it.restores.contains(request));
    let request = settings.restore.as_ref().filter(is_new);
    if let Some(known) =
        known.as_ref().filter(|it| it.reset_time == settings.reset_time && request.is_none())
    {
        return Ok(StartingPoint::Known(known.clone()));
    }
    // Beginning anew would skip or repeat records, and only the user can choose between the two.
    if let Some(lost) = reported.filter(|it| it.reset_time == settings.reset_time)
        && known.is_none()
        && request.is_none()
    {
        let (file, delivered_until) = (files.progress.clone(), lost.delivered_until.clone());
        return Err(RunError::ProgressLost { file, delivered_until });
    }
    let epochs = files.checkpoints.list()?.into_iter().map(|it| it.manifest.progress.epoch);
    let epoch =
        epochs.chain(known.as_ref().map(|known| known.epoch)).max().map_or(0, |last| last + 1);
    let mut restores = known.map(|known| known.restores).unwrap_or_default();
    let Some(request) = request else {
        return Ok(StartingPoint::New { started: now, epoch, restores });
    };
    restores.retain(|done| done.time.is_some() != request.time.is_some());
    restores.push(request.clone());
    let name = &request.name;
    let refuse = |why: String| RunError::Snapshot(name.clone(), why);
    let snapshot =
        files.snapshots.list()?.into_iter().find(|it| it.manifest.name.as_ref() == Some(name));
    let snapshot = snapshot.ok_or_else(|| refuse("it does not exist".to_owned()))?;
    if !fits(&snapshot.manifest, settings) && !settings.allows_other_code {
        let why = "it is for other code or inputs, or of a later version of Leat. With allowNonRestoredState, the application rebuilds its state";
        return Err(refuse(why.to_owned()));
    }
    let reset_time = settings.reset_time.clone();
    // The user wants the results since the snapshot again.
    let progress = SavedProgress {
        epoch,
        reset_time,
        restores,
        producer: None,
        ..snapshot.manifest.progress.clone()
    };
    let manifest = Manifest { name: None, progress: progress.clone(), ..snapshot.manifest.clone() };
    let copied = snapshot
        .read_engine()
        .and_then(|engine| files.checkpoints.add(manifest, &engine, &snapshot.directory));
    copied.map_err(|error| refuse(format!("{}: {error}", snapshot.directory.display())))?;
    files.save_progress(&progress)?;
    tracing::info!(
        application = settings.name,
        "the snapshot {name} is now the checkpoint of an SQL application"
    );
    Ok(StartingPoint::Known(progress))
}

/// True if the engine for these settings can restore a checkpoint.
fn fits(manifest: &Manifest, settings: &Settings) -> bool {
    READABLE_STATE_FORMATS.contains(&manifest.format)
        && manifest.state_hash == settings.state_hash()
}

pub(crate) struct RecoveredEngine {
    pub(crate) engine: Engine,
    pub(crate) working: Arc<WorkingFiles>,
    /// The result of [`key_of_inputs`] from which the key of the files follows.
    pub(crate) input_key: Option<String>,
    /// The engine needs the records from this time on.
    pub(crate) reached: UnixMillis,
    /// The time and the positions of the checkpoint, if there was one.
    pub(crate) checkpoint: Option<(UnixMillis, BTreeMap<String, Position>)>,
    /// True if the state becomes that of the last run, to the last digit.
    pub(crate) is_exact: bool,
}

/// Creates the engine for a progress that is durable.
pub(crate) fn recover_engine(
    context: &Context,
    files: &AppFiles,
    settings: &Settings,
    (app, tables): (&App, &[Rows]),
    progress: &SavedProgress,
) -> Result<RecoveredEngine, RunError> {
    let application = &settings.name;
    let start = app.application.replay_start(to_signed(progress.delivered));
    let replay = UnixMillis(start.map_or(0, |start| u64::try_from(start.time).unwrap_or(0)))
        .min(progress.delivered);
    let newest = files
        .checkpoints
        .list()?
        .into_iter()
        .rfind(|it| it.manifest.progress.epoch == progress.epoch);
    // An application without windows needs no earlier record, and no state.
    let mut newest = newest
        .filter(|it| replay < progress.delivered && it.manifest.reached <= progress.delivered);
    if newest.take_if(|it| !fits(&it.manifest, settings)).is_some() {
        tracing::info!(
            application,
            "the checkpoint is for other code or a later version of Leat, so an SQL application rebuilds its state"
        );
    }
    // The state keeps values of an input that was deleted, or that is being restored.
    let stored_key = newest.as_ref().and_then(|it| it.manifest.key_id.clone());
    let input_key = key_of_inputs(context, app);
    let key = match state_key(context, input_key.clone().or(stored_key.clone())) {
        // A stream keeps the id of a key that it no longer needs.
        Err(RunError::Key(_)) => {
            (context.keys)().ok().map(|keys| StateKey { id: keys.first_id().to_owned(), keys })
        }
        key => key?,
    };
    let new_engine = || {
        let working = Arc::new(WorkingFiles::create(&files.work, key.clone())?);
        let storage = StateStorage::new(working.clone(), settings.memory_bytes_max);
        let engine = Engine::new(&app.application, tables, storage);
        Ok::<_, RunError>((engine.map_err(RunError::App)?, working))
    };
    if let Some(checkpoint) = newest {
        let (mut engine, working) = new_engine()?;
        match restore(&mut engine, &working, &checkpoint, state_key(context, stored_key)?.as_ref())
        {
            Ok(()) => {
                files.checkpoints.keep_only(settings.has_checkpoints().then_some(&checkpoint))?;
                let Manifest { created, reached, positions, .. } = checkpoint.manifest;
                tracing::info!(application, "an SQL application continues from its checkpoint");
                let checkpoint = Some((created, positions));
                return Ok(RecoveredEngine {
                    engine,
                    working,
                    input_key,
                    reached,
                    checkpoint,
                    is_exact: true,
                });
            }
            Err(RunError::State(error)) if is_damage(&error) => {
                tracing::error!(
                    application,
                    "restoring a checkpoint failed, so an SQL application rebuilds its state: {error}"
                );
            }
            Err(error) => return Err(error),
        }
    }
    let (engine, working) = new_engine()?;
    Ok(RecoveredEngine {
        engine,
        working,
        input_key,
        reached: replay,
        checkpoint: None,
        is_exact: replay == UnixMillis(0) || start.is_none_or(|start| start.is_exact),
    })
}

/// The master key of the first input that has, or has had, encrypted records.
pub(crate) fn key_of_inputs(context: &Context, app: &App) -> Option<String> {
    app.inputs.iter().find_map(|input| context.key_of(&input.source))
}

fn state_key(context: &Context, id: Option<String>) -> Result<Option<StateKey>, RunError> {
    let Some(id) = id else { return Ok(None) };
    let keys = (context.keys)().map_err(RunError::App)?;
    match keys.contains(&id) {
        true => Ok(Some(StateKey { keys, id })),
        false => Err(RunError::Key(id)),
    }
}

/// A wrong key is no damage: the checkpoint stays until the right one is back.
fn restore(
    engine: &mut Engine,
    working: &WorkingFiles,
    checkpoint: &StoredCheckpoint,
    key: Option<&StateKey>,
) -> Result<(), RunError> {
    let mut bytes = checkpoint.read_engine()?;
    if let Some(key) = key {
        bytes = key
            .open(&bytes)
            .map_err(|(UnwrapError::NoSuchKey(id) | UnwrapError::Refused(id))| RunError::Key(id))?;
    }
    working.adopt(&checkpoint.directory, &checkpoint.manifest.files, key)?;
    Ok(engine.restore(&bytes, checkpoint.manifest.format)?)
}

/// True if another attempt with the same checkpoint would fail, too.
pub(crate) fn is_damage(error: &StateError) -> bool {
    use ErrorKind::{InvalidData, NotFound, UnexpectedEof};
    matches!(
        error,
        StateError::Damaged(_) | StateError::File(InvalidData | NotFound | UnexpectedEof, _)
    )
}
