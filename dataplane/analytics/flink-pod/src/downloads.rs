//! Fetches the JARs of a program, and finds the state from which it continues.

use std::io::Write;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, bail, ensure};
use flink_client::Server;
use futures_util::{StreamExt, TryStreamExt, stream::BoxStream};
use object_store::aws::{AmazonS3, AwsCredential};
use object_store::{GetOptions, ObjectStore};
use reqwest::{Certificate, Url};
use serde::Deserialize;
use sha2::{Digest, Sha256};

use crate::state;

/// As on AWS.
const FILE_BYTES_MAX: u64 = 512 << 20;
const CONNECT_MAX: Duration = Duration::from_secs(10);
/// The time limit for the next bytes.
const READ_MAX: Duration = Duration::from_secs(60);
const ATTEMPTS: u32 = 5;
const RETRY_PAUSE: Duration = Duration::from_secs(2);

/// The file with the downloads, which the operator writes.
#[derive(Debug, Default, Deserialize)]
pub struct Downloads {
    files: Vec<File>,
    #[serde(default)]
    s3: S3,
    /// AWS's host names that lead to Leat.
    #[serde(default)]
    pub names: Vec<String>,
    /// True if the program uses the connectors in Leat's image.
    #[serde(default)]
    pub connectors: bool,
    /// The state from which Flink starts, as a URL in which `*` is any name: the newest one counts.
    state: Option<String>,
}

#[derive(Debug, Deserialize)]
struct File {
    url: String,
    /// The path below the target directory.
    target: String,
    sha256: Option<String>,
    /// The environment variable with the bearer token.
    token: Option<String>,
    /// The environment variable with the certificate authorities, in PEM.
    ca: Option<String>,
    #[serde(default)]
    insecure: bool,
}

/// How to read files from S3.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct S3 {
    endpoint: Option<String>,
    region: Option<String>,
    /// The access key is in the environment variables `S3_ACCESS_KEY_ID`, `S3_SECRET_ACCESS_KEY` and `S3_SESSION_TOKEN`.
    #[serde(default)]
    has_key: bool,
}

/// Fetches all files into `directory`, and writes the directory of the state into the file `state` there. Failures are tried
/// again.
///
/// # Errors
/// A file cannot be fetched, is too large, or has another SHA-256 than expected. The bucket of the state cannot be read.
pub async fn fetch(downloads: &Downloads, directory: &Path) -> anyhow::Result<()> {
    http_client::egress::configure()?;
    let s3 = &downloads.s3;
    for file in &downloads.files {
        let target = directory.join(&file.target);
        let bytes = retry(async || {
            let fetched = fetch_file(file, s3, &target).await;
            fetched.with_context(|| format!("fetch {}", without_secrets(&file.url)))
        });
        let bytes = bytes.await?;
        tracing::info!(target = file.target, bytes, "fetched a file");
    }
    if let Some(pattern) = &downloads.state {
        let state = retry(async || {
            find_state(pattern, s3).await.with_context(|| format!("look for {pattern}"))
        });
        let state = state.await?;
        tracing::info!(state, "found the state of the last run");
        std::fs::write(directory.join("state"), state)?;
    }
    Ok(())
}

async fn retry<T>(attempt: impl AsyncFn() -> anyhow::Result<T>) -> anyhow::Result<T> {
    for _ in 1..ATTEMPTS {
        match attempt().await {
            Ok(done) => return Ok(done),
            Err(error) => {
                tracing::warn!("a download failed, retrying in {RETRY_PAUSE:?}: {error:#}")
            }
        }
        tokio::time::sleep(RETRY_PAUSE).await;
    }
    attempt().await
}

/// The URL of the newest state that matches the pattern.
async fn find_state(pattern: &str, s3: &S3) -> anyhow::Result<String> {
    let parts = pattern.split_once("://").and_then(|(scheme, path)| {
        let (bucket, directories) = path.split_once('/')?;
        Some((format!("{scheme}://{bucket}/"), bucket, directories))
    });
    let (start, bucket, directories) = parts.context("want SCHEME://BUCKET/DIRECTORY")?;
    let newest = state::newest(&open_bucket(bucket, s3)?, directories).await?;
    // Without any, Flink reports what is missing, unless it has checkpoints of this run already.
    Ok(newest.map_or_else(|| pattern.to_owned(), |newest| start + &newest))
}

async fn fetch_file(file: &File, s3: &S3, target: &Path) -> anyhow::Result<u64> {
    let mut chunks = match file.url.strip_prefix("s3://") {
        Some(path) => open_object(path, s3).await?,
        None => open_url(file).await?,
    };
    if let Some(parent) = target.parent() {
        std::fs::create_dir_all(parent)?;
    }
    let mut output = std::fs::File::create(target)?;
    let (mut hash, mut bytes) = (Sha256::new(), 0);
    while let Some(chunk) = chunks.next().await {
        let chunk = chunk?;
        bytes += chunk.len() as u64;
        ensure!(bytes <= FILE_BYTES_MAX, "it is larger than {} MiB", FILE_BYTES_MAX >> 20);
        hash.update(&chunk);
        output.write_all(&chunk)?;
    }
    let hash: String = hash.finalize().iter().map(|byte| format!("{byte:02x}")).collect();
    if let Some(wanted) = &file.sha256 {
        ensure!(hash == *wanted, "its SHA-256 is {hash}, and not {wanted} as in the spec");
    }
    Ok(bytes)
}

type Chunks = BoxStream<'static, anyhow::Result<Vec<u8>>>;

async fn open_url(file: &File) -> anyhow::Result<Chunks> {
    let variable = |name: &String| std::env::var(name).with_context(|| format!("read {name}"));
    let mut client =
        http_client::egress::client_builder().connect_timeout(CONNECT_MAX).read_timeout(READ_MAX);
    client = client.danger_accept_invalid_certs(file.insecure);
    if let Some(ca) = &file.ca {
        for certificate in Certificate::from_pem_bundle(variable(ca)?.as_bytes())? {
            client = client.add_root_certificate(certificate);
        }
    }
    let mut request = client.build()?.get(&file.url);
    if let Some(token) = &file.token {
        request = request.bearer_auth(variable(token)?.trim());
    }
    let response = request.send().await.map_err(reqwest::Error::without_url)?;
    let status = response.status();
    ensure!(status.is_success(), "the server answers {status}");
    let next = |mut response: reqwest::Response| async move {
        let chunk = response.chunk().await.map_err(reqwest::Error::without_url)?;
        Ok(chunk.map(|chunk| (chunk.to_vec(), response)))
    };
    Ok(futures_util::stream::try_unfold(response, next).boxed())
}

async fn open_object(path: &str, s3: &S3) -> anyhow::Result<Chunks> {
    let Some((bucket, key)) = path.split_once('/') else { bail!("want s3://BUCKET/KEY") };
    let (key, version) = match key.split_once("?versionId=") {
        Some((key, version)) => (key, Some(version.to_owned())),
        None => (key, None),
    };
    let options = GetOptions { version, ..GetOptions::default() };
    let key = object_store::path::Path::parse(key)?;
    let object = open_bucket(bucket, s3)?.get_opts(&key, options).await?;
    Ok(object.into_stream().map_ok(|chunk| chunk.to_vec()).map_err(Into::into).boxed())
}

fn open_bucket(bucket: &str, s3: &S3) -> anyhow::Result<AmazonS3> {
    let key = s3.has_key.then(key_of_environment).transpose()?;
    let server = Server { endpoint: s3.endpoint.as_deref(), region: s3.region.as_deref(), key };
    Ok(server.client_for(bucket)?.build()?)
}

fn key_of_environment() -> anyhow::Result<AwsCredential> {
    let variable = |name| std::env::var(name).with_context(|| format!("read {name}"));
    Ok(AwsCredential {
        key_id: variable("S3_ACCESS_KEY_ID")?,
        secret_key: variable("S3_SECRET_ACCESS_KEY")?,
        token: variable("S3_SESSION_TOKEN").ok(),
    })
}

/// A URL can have a password or a signature.
fn without_secrets(url: &str) -> String {
    let Ok(mut url) = Url::parse(url) else { return "a file".to_owned() };
    url.set_query(None);
    let _ = (url.set_username(""), url.set_password(None));
    url.to_string()
}

#[cfg(test)]
mod tests {
    use std::io::Read;
    use std::net::TcpListener;

    use super::*;

    /// A server that answers each request with `jar`.
    fn server() -> String {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/app.jar?secret=1", listener.local_addr().unwrap());
        std::thread::spawn(move || {
            for socket in listener.incoming() {
                let mut socket = socket.unwrap();
                let _ = socket.read(&mut [0; 4096]).unwrap();
                let answer =
                    b"HTTP/1.1 200 OK\r\ncontent-length: 3\r\nconnection: close\r\n\r\njar";
                socket.write_all(answer).unwrap();
            }
        });
        url
    }

    async fn fetch_from_server(sha256: &str) -> anyhow::Result<Vec<u8>> {
        let directory = tempfile::tempdir().unwrap();
        let target = directory.path().join("app/app.jar");
        let file = File {
            url: server(),
            target: String::new(),
            sha256: Some(sha256.to_owned()),
            token: None,
            ca: None,
            insecure: false,
        };
        fetch_file(&file, &S3::default(), &target).await?;
        Ok(std::fs::read(target)?)
    }

    #[tokio::test]
    async fn a_file_is_fetched_if_it_has_the_expected_hash() {
        let hash = "61b2b1dc39b80c8e4a8b2b4ea1b4a2b1f6a9c7d9b6a4ee0e5ad0a0d8a1c4f3f1";
        let error = fetch_from_server(hash).await.unwrap_err().to_string();
        let found = error.strip_prefix("its SHA-256 is ").unwrap()[..64].to_owned();
        assert_eq!(fetch_from_server(&found).await.unwrap(), b"jar");
    }

    #[test]
    fn messages_show_no_secrets_of_a_url() {
        assert_eq!(without_secrets("https://me:pw@host/a.jar?token=x"), "https://host/a.jar");
    }
}
