//! A directory as an object store. The one of `object_store` neither flushes files nor keeps metadata.

mod files;
#[cfg(test)]
mod tests;

use std::io::{self, ErrorKind};
use std::os::unix::fs::FileExt;
use std::path::PathBuf;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use futures_util::stream::{self, BoxStream};
use futures_util::{StreamExt, TryStreamExt};
use object_store::path::Path;
use object_store::{
    Attribute, Attributes, CopyOptions, Error, Extensions, GetOptions, GetResult, GetResultPayload,
    ListResult, MultipartUpload, ObjectMeta, ObjectStore, PutMode, PutMultipartOptions, PutOptions,
    PutPayload, PutResult, Result, UploadPart,
};

use crate::store::MARK;
use files::{Files, NewFile};

#[derive(Debug)]
pub(super) struct Directory(Arc<Files>);

impl Directory {
    pub(super) fn new(root: PathBuf) -> Directory {
        Directory(Arc::new(Files::new(root)))
    }

    async fn begin(&self, key: &Path, attributes: Attributes) -> Result<Upload> {
        let new_key = key.clone();
        let file = blocking(&self.0, key, move |files| files.create(&new_key, &attributes)).await?;
        Ok(Upload { files: Arc::clone(&self.0), key: key.clone(), file: Arc::new(file), length: 0 })
    }

    fn unsupported<T>(&self, operation: &str) -> Result<T> {
        Err(Error::NotImplemented {
            operation: operation.to_owned(),
            implementer: self.to_string(),
        })
    }
}

impl std::fmt::Display for Directory {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "directory {}", self.0.path_of(&Path::default()).display())
    }
}

#[async_trait]
impl ObjectStore for Directory {
    async fn put_opts(
        &self,
        key: &Path,
        data: PutPayload,
        options: PutOptions,
    ) -> Result<PutResult> {
        if options.mode != PutMode::Overwrite {
            return self.unsupported("a conditional put");
        }
        let mut upload = self.begin(key, options.attributes).await?;
        upload.put_part(data).await?;
        upload.complete().await
    }

    async fn put_multipart_opts(
        &self,
        key: &Path,
        options: PutMultipartOptions,
    ) -> Result<Box<dyn MultipartUpload>> {
        Ok(Box::new(self.begin(key, options.attributes).await?))
    }

    /// Only a request for the head returns the mark, because not all file systems have one.
    async fn get_opts(&self, key: &Path, options: GetOptions) -> Result<GetResult> {
        let opened_key = key.clone();
        let opened = blocking(&self.0, key, move |files| {
            let (file, meta) = files.open(opened_key)?;
            let mark = if options.head { files::metadata(&file, MARK)? } else { None };
            Ok((file, meta, mark))
        });
        let (file, meta, mark) = opened.await?;
        let range = options.range.map_or(Ok(0..meta.size), |range| range.as_range(meta.size));
        let range = range.map_err(|error| failure(&self.0, key, io::Error::other(error)))?;
        let (start, length) = (range.start, range.end - range.start);
        // The caller can check the size before the file is read.
        let content = blocking(&self.0, key, move |_| {
            let mut content = vec![0; usize::try_from(length).map_err(io::Error::other)?];
            file.read_exact_at(&mut content, start)?;
            Ok(Bytes::from(content))
        });
        let payload = GetResultPayload::Stream(stream::once(content).boxed());
        let attributes =
            mark.map(|mark| (Attribute::Metadata(MARK.into()), mark)).into_iter().collect();
        Ok(GetResult { payload, meta, range, attributes, extensions: Extensions::new() })
    }

    fn delete_stream(
        &self,
        keys: BoxStream<'static, Result<Path>>,
    ) -> BoxStream<'static, Result<Path>> {
        let files = Arc::clone(&self.0);
        let remove = move |key: Path| {
            blocking(&files, &key.clone(), move |it| it.remove(&key).map(|()| key))
        };
        keys.and_then(remove).boxed()
    }

    /// Returns the files of a folder together, in the order of their names.
    fn list(&self, prefix: Option<&Path>) -> BoxStream<'static, Result<ObjectMeta>> {
        let start = (Arc::clone(&self.0), vec![prefix.cloned().unwrap_or_default()]);
        let folders = stream::try_unfold(start, |(files, mut folders)| async move {
            let Some(folder) = folders.pop() else { return Ok::<_, Error>(None) };
            let listed = blocking(&files, &folder.clone(), move |it| it.list(&folder)).await?;
            folders.extend(listed.common_prefixes.into_iter().rev());
            Ok(Some((stream::iter(listed.objects).map(Ok), (files, folders))))
        });
        folders.try_flatten().boxed()
    }

    async fn list_with_delimiter(&self, prefix: Option<&Path>) -> Result<ListResult> {
        let folder = prefix.cloned().unwrap_or_default();
        blocking(&self.0, &folder.clone(), move |files| files.list(&folder)).await
    }

    async fn copy_opts(&self, _: &Path, _: &Path, _: CopyOptions) -> Result<()> {
        self.unsupported("a copy")
    }
}

#[derive(Debug)]
struct Upload {
    files: Arc<Files>,
    key: Path,
    file: Arc<NewFile>,
    length: u64,
}

#[async_trait]
impl MultipartUpload for Upload {
    fn put_part(&mut self, data: PutPayload) -> UploadPart {
        let (file, mut offset) = (Arc::clone(&self.file), self.length);
        self.length += data.content_length() as u64;
        Box::pin(blocking(&self.files, &self.key, move |_| {
            for bytes in data {
                file.write_at(&bytes, offset)?;
                offset += bytes.len() as u64;
            }
            Ok(())
        }))
    }

    async fn complete(&mut self) -> Result<PutResult> {
        let file = Arc::clone(&self.file);
        blocking(&self.files, &self.key, move |files| files.publish(&file)).await?;
        // Files have no versions.
        Ok(PutResult { e_tag: None, version: None, extensions: Extensions::new() })
    }

    /// The file is removed when the upload is dropped.
    async fn abort(&mut self) -> Result<()> {
        Ok(())
    }
}

/// Runs file operations on a thread that may block. Errors name the file of `key`.
fn blocking<T: Send + 'static, F: FnOnce(&Files) -> io::Result<T> + Send + 'static>(
    files: &Arc<Files>,
    key: &Path,
    work: F,
) -> impl Future<Output = Result<T>> + use<T, F> {
    let (files, key) = (Arc::clone(files), key.clone());
    async move {
        let work = move || work(&files).map_err(|error| failure(&files, &key, error));
        tokio::task::spawn_blocking(work).await?
    }
}

fn failure(files: &Files, key: &Path, error: io::Error) -> Error {
    let path = files.path_of(key).display().to_string();
    match error.kind() {
        ErrorKind::NotFound => Error::NotFound { path, source: error.into() },
        _ => Error::Generic { store: "directory", source: format!("{path}: {error}").into() },
    }
}
