//! Leat's own service, whose operation ApplyManifests is behind `leat apply`. It has the protocol and the signatures of
//! AWS's services.

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, bail};
use aws_service::{
    Authorizer, Declaration, Identity, Request, RunningOperation, Service, operations,
};
use futures_util::future::BoxFuture;
use k8s_openapi::ByteString;
use serde::{Deserialize, Serialize};

/// Far above the size of a valid manifest, whose parser reports the exact limit.
const FILE_BYTES_MAX: u64 = 8 << 20;

pub(super) static DECLARATION: Declaration = Declaration::json("leat", "Leat_v1");

operations! {
    ManifestService signed "leat"
    ApplyManifests => apply_manifests,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct ApplyRequest {
    pub(crate) files: Vec<ManifestFile>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct ManifestFile {
    /// For messages.
    pub(crate) name: String,
    pub(crate) content: ByteString,
}

/// Lines for people.
#[derive(Serialize, Deserialize, ts_rs::TS)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Applied {
    pub(crate) changes: Vec<String>,
    pub(crate) warnings: Vec<String>,
}

/// Applies files to the resources of an account.
pub(crate) type ApplyFiles =
    Arc<dyn Fn(Vec<ManifestFile>) -> BoxFuture<'static, anyhow::Result<Applied>> + Send + Sync>;

pub(crate) struct ManifestService {
    pub(super) identity: Identity,
    /// `None` on Kubernetes, where the API server applies manifests and checks the permissions for it.
    pub(super) apply: Option<ApplyFiles>,
}

impl ManifestFile {
    /// The path `-` means standard input.
    pub(crate) fn read_all(paths: &[PathBuf]) -> anyhow::Result<Vec<ManifestFile>> {
        let read = |path: &PathBuf| {
            ManifestFile::read(path).with_context(|| format!("read {}", path.display()))
        };
        paths.iter().map(read).collect()
    }

    fn read(path: &Path) -> anyhow::Result<ManifestFile> {
        let (name, source): (_, Box<dyn Read>) = match path.as_os_str() == "-" {
            true => ("standard input".to_owned(), Box::new(std::io::stdin())),
            false => (path.display().to_string(), Box::new(File::open(path)?)),
        };
        let mut content = Vec::new();
        if source.take(FILE_BYTES_MAX).read_to_end(&mut content)? as u64 == FILE_BYTES_MAX {
            bail!("the file is too large; a manifest has at most 1 MiB");
        }
        Ok(ManifestFile { name, content: ByteString(content) })
    }
}

impl Service for ManifestService {
    fn declaration(&self) -> &'static Declaration {
        &DECLARATION
    }

    fn identity(&self) -> &Identity {
        &self.identity
    }

    fn authorizer(&self) -> Option<&dyn Authorizer> {
        None
    }

    fn start<'a>(&'a self, request: Request<'a>) -> Option<RunningOperation<'a>> {
        start(self, request)
    }
}

mod apply_manifests {
    use aws_protocol::{ApiError, ErrorCode};
    use aws_service::{Body, Call, Permission, ResourceTarget, ResourceType, invalid_argument};

    use super::{Applied, ApplyRequest, ManifestService};

    const FILES_MAX: usize = 1_000;
    const MANIFESTS: ResourceType = ResourceType::new("Manifest", "manifests", "leat", "manifest");

    pub(super) const PERMISSION: Permission = Permission::new("create");

    pub(super) fn check(
        call: &Call<'_, ManifestService>,
    ) -> Result<(ResourceTarget<()>, ApplyRequest), ApiError> {
        let request: ApplyRequest = call.decode()?;
        if FILES_MAX < request.files.len() {
            return Err(invalid_argument(format!("apply at most {FILES_MAX} files at a time")));
        }
        Ok((MANIFESTS.all(), request))
    }

    pub(super) async fn run(
        service: &ManifestService,
        (): (),
        request: ApplyRequest,
    ) -> Result<Body<Applied>, ApiError> {
        let apply = service.apply.as_ref().ok_or_else(|| {
            let what = "this Leat runs on Kubernetes; use kubectl apply";
            ApiError::new(ErrorCode::UnsupportedOperationException, what)
        })?;
        apply(request.files).await.map(Body).map_err(|error| invalid_argument(format!("{error:#}")))
    }
}
