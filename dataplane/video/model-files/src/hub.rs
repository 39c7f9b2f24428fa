//! Downloads a model from Hugging Face.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use reqwest::{Client, ClientBuilder, Response, StatusCode};
use resources::video_stream::{HuggingFaceModel, ModelDetector};
use ring::digest::{SHA256, digest};
use url::Url;

use crate::folder::{NewFolder, hex};
use crate::listing::{Entry, MODEL_FILE, choose};

/// D-FINE nano has 15 MB and the Apache License 2.0. The commit keeps its results from changing.
const DEFAULT_REPOSITORY: &str = "onnx-community/dfine_n_coco-ONNX";
const DEFAULT_REVISION: &str = "380d2839c327efaf65dd0fe0c2c10ab7fadd5473";
const DEFAULT_ENDPOINT: &str = "https://huggingface.co";
const LISTING_BYTES_MAX: u64 = 4 << 20;
/// The longest time without a byte. A mirror may first fetch the file itself.
const SILENCE_MAX: Duration = Duration::from_secs(120);

#[derive(Debug, thiserror::Error)]
pub enum DownloadError {
    #[error("{0:?} is no URL of a hub; correct huggingFace.endpoint or HF_ENDPOINT")]
    Endpoint(String),
    #[error("the transfer from {} has failed: {}", .0.url().and_then(Url::host_str).unwrap_or("the hub"), innermost(.0))]
    Transfer(#[from] reqwest::Error),
    #[error(
        "the hub answers {0}; check the repository and the revision, and set HF_TOKEN for a private model"
    )]
    Refused(StatusCode),
    #[error("the hub answers {0}")]
    Unavailable(StatusCode),
    #[error("the hub's list of files cannot be read: {0}")]
    Listing(serde_json::Error),
    #[error("{0}")]
    Files(String),
    #[error("{0:?} differs from the size or the checksum that the hub lists")]
    Checksum(String),
    #[error("its files cannot be written: {0}")]
    Disk(#[from] io::Error),
}

fn innermost(error: &(dyn std::error::Error + 'static)) -> String {
    let causes = std::iter::successors(Some(error), |error| error.source());
    causes.last().map(ToString::to_string).unwrap_or_default()
}

/// A model on a hub, and its place on the disk.
pub struct HubModel {
    pub repository: String,
    /// A lower limit than the usual one for the size of all files.
    pub bytes_max: Option<u64>,
    revision: String,
    file: Option<String>,
    endpoint: String,
    token: Option<String>,
    downloads: PathBuf,
}

impl HubModel {
    /// `None` if the settings name a file. `downloads` is the [`folder`](crate::folder()) of a data directory.
    #[must_use]
    pub fn new(settings: &ModelDetector, downloads: &Path) -> Option<HubModel> {
        let default = || HuggingFaceModel {
            repository: DEFAULT_REPOSITORY.to_owned(),
            revision: Some(DEFAULT_REVISION.to_owned()),
            ..HuggingFaceModel::default()
        };
        let HuggingFaceModel { repository, revision, file, endpoint } =
            settings.hugging_face.clone().unwrap_or_else(default);
        let variable = |name| std::env::var(name).ok().filter(|text| !text.is_empty());
        settings.path.is_none().then(|| HubModel {
            repository,
            bytes_max: None,
            revision: revision.unwrap_or_else(|| "main".to_owned()),
            file,
            // The token of the server must not reach an address that a resource names.
            token: variable("HF_TOKEN").filter(|_| endpoint.is_none()),
            endpoint: endpoint.unwrap_or_default(),
            downloads: downloads.to_owned(),
        })
    }

    /// The ONNX file. It exists after the download.
    #[must_use]
    pub fn path(&self) -> PathBuf {
        self.folder().join(MODEL_FILE)
    }

    /// HF_ENDPOINT is no part of the name, so that a server without this variable finds what `leat pull` has downloaded.
    fn folder(&self) -> PathBuf {
        let source =
            format!("{:?}", (&self.endpoint, &self.repository, &self.revision, &self.file));
        let hash = hex(digest(&SHA256, source.as_bytes()));
        self.downloads.join(format!("{}--{}", self.repository.replace('/', "--"), &hash[..16]))
    }

    /// Downloads the files, unless they are there with the checksums that the hub lists now. `progress` receives the bytes
    /// that have arrived, and their total.
    ///
    /// # Errors
    /// See [`DownloadError`]. Files of an earlier download stay.
    pub async fn download(
        &self,
        client: ClientBuilder,
        mut progress: impl FnMut(u64, u64),
    ) -> Result<(), DownloadError> {
        let client = client.connect_timeout(SILENCE_MAX).read_timeout(SILENCE_MAX).build()?;
        let files = self.list(&client).await?;
        let (folder, listed) = (self.folder(), files.clone());
        let is_current =
            move || listed.iter().all(|(name, it)| has_content(&folder.join(name), it));
        if blocking(is_current).await? {
            return Ok(());
        }
        let (mut done, total) = (0, files.iter().map(|(_, entry)| entry.size).sum::<u64>());
        if let Some(limit) = self.bytes_max.filter(|limit| *limit < total) {
            let (total, limit) = (total >> 20, limit >> 20);
            return Err(DownloadError::Files(format!(
                "it has {total} MiB, and the limit is {limit}; use a model server"
            )));
        }
        let new = NewFolder::create(&self.downloads)?;
        for (name, entry) in files {
            let url = self.url(&[], &["resolve", &self.revision], &entry.path)?;
            let (mut file, mut hasher) = (File::create(new.path().join(name))?, entry.hasher());
            let is_whole = receive(self.get(&client, url).await?, entry.size, |bytes| {
                hasher.update(bytes);
                done += bytes.len() as u64;
                progress(done, total);
                file.write_all(bytes)
            });
            if !(is_whole.await? && entry.matches(hasher)) {
                return Err(DownloadError::Checksum(entry.path));
            }
        }
        let folder = self.folder();
        Ok(blocking(move || new.finish(&folder)).await??)
    }

    async fn list(&self, client: &Client) -> Result<Vec<(&'static str, Entry)>, DownloadError> {
        let mut url = self.url(&["api", "models"], &["tree", &self.revision], "")?;
        url.set_query(Some("recursive=true"));
        let mut json = Vec::new();
        receive(self.get(client, url).await?, LISTING_BYTES_MAX, |bytes| json.write_all(bytes))
            .await?;
        let entries: Vec<Entry> = serde_json::from_slice(&json).map_err(DownloadError::Listing)?;
        choose(&entries, self.file.as_deref()).map_err(DownloadError::Files)
    }

    /// The segments of the path are `before`, the repository, `after` and the file.
    fn url(&self, before: &[&str], after: &[&str], file: &str) -> Result<Url, DownloadError> {
        let endpoints = [self.endpoint.clone(), std::env::var("HF_ENDPOINT").unwrap_or_default()];
        let endpoint =
            endpoints.iter().find(|it| !it.is_empty()).map_or(DEFAULT_ENDPOINT, String::as_str);
        let invalid = || DownloadError::Endpoint(endpoint.to_owned());
        let mut url = Url::parse(endpoint).map_err(|_| invalid())?;
        url.path_segments_mut()
            .map_err(|()| invalid())?
            .pop_if_empty()
            .extend(before)
            .extend(self.repository.split('/'))
            .extend(after)
            .extend(file.split_terminator('/'));
        Ok(url)
    }

    async fn get(&self, client: &Client, url: Url) -> Result<Response, DownloadError> {
        let request =
            self.token.iter().fold(client.get(url), |request, token| request.bearer_auth(token));
        let response = request.send().await?;
        match response.status() {
            status if status.is_success() => Ok(response),
            status if matches!(status.as_u16(), 401 | 403 | 404) => {
                Err(DownloadError::Refused(status))
            }
            status => Err(DownloadError::Unavailable(status)),
        }
    }
}

/// Returns false if the body has more than `bytes_max` bytes.
async fn receive(
    mut response: Response,
    mut bytes_max: u64,
    mut each: impl FnMut(&[u8]) -> io::Result<()>,
) -> Result<bool, DownloadError> {
    while let Some(bytes) = response.chunk().await? {
        let Some(left) = bytes_max.checked_sub(bytes.len() as u64) else { return Ok(false) };
        bytes_max = left;
        each(&bytes)?;
    }
    Ok(true)
}

fn has_content(path: &Path, entry: &Entry) -> bool {
    let Ok(mut file) = File::open(path) else { return false };
    let (mut hasher, mut buffer) = (entry.hasher(), vec![0; 1 << 20]);
    while let Ok(length @ 1..) = file.read(&mut buffer) {
        hasher.update(&buffer[..length]);
    }
    entry.matches(hasher)
}

async fn blocking<T: Send + 'static>(code: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
    Ok(tokio::task::spawn_blocking(code).await?)
}
