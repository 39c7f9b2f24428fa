//! The ONNX models of this process. All users of a file share its child process, and take turns.

use std::collections::HashMap;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, Once, PoisonError, Weak};
use std::time::{Duration, Instant, SystemTime};

use model_files::HubModel;
use model_process::{ModelError, ModelProcess, Settings};
use resources::video_stream::ModelDetector;
use vision::Description;

const MEMORY_BYTES_MAX: u64 = 8 << 30;
/// Small models hardly gain from more threads.
const USUAL_THREADS_MAX: usize = 4;
/// A failed download is not repeated for this time, whatever the number of detectors.
const DOWNLOAD_PAUSE: Duration = Duration::from_secs(30);

/// With these limits, the downloads of a gateway fit into its volume of 1 GiB.
const SHARED_MODELS_MAX: usize = 7;
const SHARED_MODEL_BYTES_MAX: u64 = 128 << 20;

/// What a child process has loaded. A file that has changed gets a new process.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Key {
    path: PathBuf,
    modified: Option<SystemTime>,
    settings: Settings,
}

/// The last failure of a download. The lock is held while a download runs.
type Download = tokio::sync::Mutex<Option<(Instant, String)>>;

pub struct Models {
    downloads: PathBuf,
    files_dir: PathBuf,
    memory_bytes: u64,
    is_shared: bool,
    running: Mutex<HashMap<Key, Weak<SharedModel>>>,
    downloading: Mutex<HashMap<PathBuf, Arc<Download>>>,
}

impl Models {
    /// Relative paths of models begin in `files_dir`. `available_bytes` is the memory of the container or the machine.
    #[must_use]
    pub fn new(data_dir: &Path, files_dir: &Path, available_bytes: u64) -> Models {
        Models {
            downloads: model_files::folder(data_dir),
            files_dir: files_dir.to_owned(),
            // The rest is for the server and the decoders: Kubernetes kills all processes of a container that exceeds its limit.
            memory_bytes: MEMORY_BYTES_MAX.min(available_bytes / 2),
            is_shared: false,
            running: Mutex::default(),
            downloading: Mutex::default(),
        }
    }

    /// For a process that serves all namespaces: it limits the downloads, and has memory for two models. The caller must use
    /// the models of one collection at a time.
    #[must_use]
    pub fn shared(self) -> Models {
        Models { is_shared: true, memory_bytes: self.memory_bytes / 2, ..self }
    }

    /// Returns the model, after its download if that is necessary.
    ///
    /// # Errors
    /// The runtime is missing, or the download has failed.
    pub async fn find(&self, settings: &ModelDetector) -> Result<Arc<SharedModel>, String> {
        let runtime = model_files::runtime::find(&self.downloads).ok_or_else(|| {
            let data_dir = self.downloads.parent().unwrap_or(&self.downloads);
            format!(
                "ONNX Runtime is not installed; run: leat pull --runtime-only --data-dir {}",
                data_dir.display()
            )
        })?;
        let path = match HubModel::new(settings, &self.downloads) {
            Some(model) => self.download(model).await?,
            None => self.files_dir.join(settings.path.as_deref().unwrap_or_default()),
        };
        let processors = std::thread::available_parallelism().map_or(1, usize::from);
        let usual = (processors / 2).clamp(1, USUAL_THREADS_MAX);
        let threads = settings.threads.map_or(usual, |threads| threads as usize);
        let key = Key {
            modified: path.metadata().and_then(|it| it.modified()).ok(),
            path,
            settings: Settings { runtime, threads, memory_bytes: self.memory_bytes },
        };
        let mut running = self.running.lock().unwrap_or_else(PoisonError::into_inner);
        running.retain(|_, model| 0 < model.strong_count());
        Ok(running.get(&key).and_then(Weak::upgrade).unwrap_or_else(|| {
            let model = Arc::new(SharedModel { key: key.clone(), process: Mutex::default() });
            running.insert(key, Arc::downgrade(&model));
            model
        }))
    }

    async fn download(&self, mut model: HubModel) -> Result<PathBuf, String> {
        model.bytes_max = self.is_shared.then_some(SHARED_MODEL_BYTES_MAX);
        let (path, repository) = (model.path(), &model.repository);
        let download = {
            let mut all = self.downloading.lock().unwrap_or_else(PoisonError::into_inner);
            Arc::clone(all.entry(path.clone()).or_default())
        };
        let mut failure = download.lock().await;
        if path.is_file() {
            return Ok(path);
        }
        if let Some((_, why)) = failure.as_ref().filter(|(at, _)| at.elapsed() < DOWNLOAD_PAUSE) {
            return Err(why.clone());
        }
        if self.is_shared {
            model_files::remove_oldest(&self.downloads, SHARED_MODELS_MAX - 1);
        }
        let started = Once::new();
        let progress = |_, bytes| {
            started.call_once(|| tracing::info!(repository, bytes, "downloading a model"))
        };
        if let Err(why) = model.download(connectors::egress::client_builder(), progress).await {
            let why = format!("{repository} cannot be downloaded: {why}");
            *failure = Some((Instant::now(), why.clone()));
            return Err(why);
        }
        tracing::info!(repository, "downloaded a model");
        Ok(path)
    }
}

/// Its process ends with its last user.
pub struct SharedModel {
    key: Key,
    process: Mutex<Option<ModelProcess>>,
}

impl SharedModel {
    /// Waits until the process is free, and starts it if necessary.
    ///
    /// # Errors
    /// The process has failed. The next call starts another one.
    pub fn with_process<T>(
        &self,
        job: impl FnOnce(&mut ModelProcess) -> Result<T, ModelError>,
    ) -> Result<T, String> {
        let Key { path, settings, .. } = &self.key;
        let mut slot = self.process.lock().unwrap_or_else(PoisonError::into_inner);
        let process = slot.take().map_or_else(|| ModelProcess::start(settings, path), Ok);
        let done =
            process.and_then(|mut process| job(&mut process).inspect(|_| *slot = Some(process)));
        done.map_err(|error| match error {
            ModelError::Runtime(_) => error.to_string(),
            _ => format!("{}: {error}", path.display()),
        })
    }

    /// Reads the files beside the model.
    ///
    /// # Errors
    /// A file is unreadable or invalid.
    pub fn description(&self) -> Result<Description, String> {
        let read = |name: &str| {
            let path = self.key.path.with_file_name(name);
            let mut bytes = Vec::new();
            let read = || -> io::Result<_> {
                std::fs::File::open(&path)?.take(Description::BYTES_MAX).read_to_end(&mut bytes)
            };
            let read = path.is_file().then(read).transpose();
            read.map(|it| it.map(|_| bytes)).map_err(|why| format!("{}: {why}", path.display()))
        };
        let [config, preprocessor] = Description::FILES.map(read);
        let parsed = Description::parse([config?, preprocessor?]);
        parsed.map_err(|why| format!("beside {}, {why}", self.key.path.display()))
    }
}
