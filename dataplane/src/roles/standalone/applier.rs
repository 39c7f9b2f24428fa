//! Applies the files of `leat apply` while the server runs.

use std::path::{Component, Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use analytics_runner::RunningApplications;
use anyhow::ensure;
use catalog::{Entries, LocalCatalog, Phase};
use encryption::MasterKeys;
use resource_catalog::LocalResource;
use resource_rules::check_restore_from;
use resources::analytics_app::ApplicationStatus;
use tokio::sync::Mutex;
use tokio::task::block_in_place;
use tokio::time::Instant;
use video_store::VideoStore;

use super::config_objects::ConfigStore;
use super::deliveries::wait_until_serving;
use super::manifests::{self, DesiredResources};
use crate::args::StandaloneArgs;
use crate::kinds::{Catalogs, Manifests};
use crate::services::manifests::{Applied, ApplyFiles, ManifestFile};

/// The time for applications, video streams and restored tables to start.
const START_MAX: Duration = Duration::from_secs(10);
const START_POLL_PAUSE: Duration = Duration::from_millis(10);

pub(super) struct Applier {
    pub(super) streams: Arc<LocalCatalog>,
    /// The streams that store the records of DirectPut producers.
    pub(super) sources: Arc<LocalCatalog>,
    pub(super) table_streams: Arc<LocalCatalog>,
    pub(super) catalogs: Catalogs,
    pub(super) config: Arc<ConfigStore>,
    pub(super) keys: Arc<MasterKeys>,
    pub(super) applications: RunningApplications,
    pub(super) videos: VideoStore,
    pub(super) bindings: Arc<resource_rules::bindings::Bindings>,
    pub(super) restore_errors: shard_manager::RestoreErrors,
    pub(super) files_dir: PathBuf,
    pub(super) default_tier: Option<resources::tiered_storage::TieredStorage>,
}

impl Applier {
    /// Requests run one at a time, and each runs to its end even if its client disconnects.
    pub(super) fn into_function(self) -> ApplyFiles {
        let applier = Arc::new(Mutex::new(self));
        Arc::new(move |files| {
            let turn = Arc::clone(&applier).lock_owned();
            Box::pin(async move {
                let applier = turn.await;
                tokio::spawn(async move { applier.apply(&files).await }).await?
            })
        })
    }

    async fn apply(&self, files: &[ManifestFile]) -> anyhow::Result<Applied> {
        let wanted = block_in_place(|| self.check(files))?;
        let mut changes = block_in_place(|| self.config.apply(&wanted.config))?;
        let mut warnings = [&*wanted.warnings, &wanted.notes].concat();
        let applied = async {
            let refused = manifests::apply(
                &*self.streams,
                &wanted.streams,
                &self.keys,
                &self.restore_errors,
                &mut changes,
                &mut warnings,
            )
            .await?;
            self.catalogs.apply(&wanted.others, &mut changes).await?;
            anyhow::ensure!(refused.is_empty(), refused.join("\n"));
            Ok(())
        };
        let applied = applied.await;
        changes.iter().for_each(|change| tracing::info!("{change}"));
        if let Err(error) = applied {
            anyhow::ensure!(!changes.is_empty(), "{error:#}");
            changes.insert(0, format!("{error:#}\nthese resources were applied before the error:"));
            anyhow::bail!(changes.join("\n  "));
        }
        changes.extend(wanted.directory_notes(&self.files_dir));
        let deliveries = &*self.catalogs.delivery_streams;
        if !wanted.others.delivery_streams.is_empty()
            && !wait_until_serving(deliveries, &self.sources, &self.keys).await
        {
            warnings.push("some delivery streams do not accept records yet".to_owned());
        }
        warnings.extend(self.wait_until_started(&wanted.others).await);
        Ok(Applied { changes, warnings })
    }

    fn check(&self, files: &[ManifestFile]) -> anyhow::Result<DesiredResources> {
        let mut wanted = manifests::parse(files, &self.config.current())?;
        ensure!(wanted.count != 0, "nothing was applied: the files have no resources");
        manifests::check_master_keys(&wanted.streams, &self.keys)?;
        wanted.check_buckets(self.default_tier.as_ref())?;
        manifests::check_deliveries(&wanted.others.delivery_streams, &self.bindings)?;
        // A client must not read or write all files of the server's user.
        for (field, path) in &wanted.directories {
            ensure!(
                is_within(&self.files_dir, Path::new(path)),
                "nothing was applied:\n  {field}: {path} is outside of {}; use a relative path, or start Leat with \
                 --files-dir or -f",
                self.files_dir.display()
            );
        }
        Ok(wanted)
    }

    /// A new application reads only the records that arrive after its start, and the next command may write some.
    /// Returns a warning for each resource that has not started in time.
    async fn wait_until_started(&self, wanted: &Manifests) -> Vec<String> {
        let deadline = Instant::now() + START_MAX;
        loop {
            let applications = wanted.applications.iter().filter_map(|resource| {
                let application =
                    self.catalogs.applications.get(&resource.local_name().parse().ok()?)?;
                let status = self.applications.status(&application);
                let why = self
                    .applications
                    .progress(&application)
                    .and_then(|it| it.last_error)
                    .map(|why| format!(": {why}"));
                matches!(status, ApplicationStatus::Starting | ApplicationStatus::Updating).then(
                    || {
                        format!(
                            "analyticsapp/{} is {status}{}",
                            application.name,
                            why.unwrap_or_default()
                        )
                    },
                )
            });
            let videos = wanted.video_streams.iter().filter_map(|resource| {
                let stream =
                    self.catalogs.video_streams.get(&resource.local_name().parse().ok()?)?;
                self.videos.fragments(&stream).err()?;
                Some(format!("videostream/{} is not ACTIVE yet", stream.name))
            });
            let mut starting: Vec<String> = applications.chain(videos).collect();
            let mut failed = Vec::new();
            for table in wanted.lease_tables.iter().filter(|it| it.spec.restore_from.is_some()) {
                let name = table.table_name();
                match self.is_restored(name) {
                    Ok(true) => {}
                    Ok(false) => starting.push(format!("leasetable/{name} is not ACTIVE yet")),
                    Err(why) => failed.push(format!("leasetable/{name}: {why}")),
                }
            }
            if starting.is_empty() || deadline < Instant::now() {
                return [starting, failed].concat();
            }
            tokio::time::sleep(START_POLL_PAUSE).await;
        }
    }

    /// Returns true once a table has found its copy in the bucket.
    fn is_restored(&self, table: &str) -> Result<bool, String> {
        let table = table.parse().ok().and_then(|name| self.catalogs.lease_tables.get(&name));
        let Some(table) = table else { return Ok(true) };
        let Some(stream) = self.table_streams.get(&table.uid.hidden_name()) else {
            return Ok(false);
        };
        let wanted = table.spec.restore_from.as_deref().unwrap_or_default();
        check_restore_from(wanted, &stream.origins)
            .map_err(|why| format!("spec.restoreFrom: {why}"))?;
        // The error of an earlier spec does not count.
        let is_current = stream.settings.restore_from == table.spec.restore_from
            && stream.settings.encryption.is_some() == table.spec.encryption.is_some();
        match self.restore_errors.get(&stream).filter(|_| is_current) {
            Some(why) => Err(format!("stays CREATING: {why}")),
            None => Ok(stream.phase == Phase::Active),
        }
    }
}

/// The absolute path of --files-dir. Clients can read and write all files in it, so it must have none of the server.
pub(super) fn files_dir(args: &StandaloneArgs) -> anyhow::Result<PathBuf> {
    let files_dir = args.files_dir.clone().unwrap_or_else(|| args.data_dir.join("files"));
    let own = [&args.credentials_file, &args.encryption_key_file, &args.tls_key];
    // A directory that does not exist yet has no files.
    if let Ok(real) = files_dir.canonicalize() {
        for path in own.into_iter().flatten().chain([&args.data_dir]) {
            ensure!(
                !path.canonicalize().is_ok_and(|path| path.starts_with(&real)),
                "--files-dir {} contains {}, which clients could then read; choose a separate directory",
                files_dir.display(),
                path.display()
            );
        }
    }
    Ok(std::path::absolute(files_dir)?)
}

fn is_within(files_dir: &Path, path: &Path) -> bool {
    files_dir.join(path).starts_with(files_dir)
        && !path.components().any(|part| part == Component::ParentDir)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_cannot_leave_the_directory_for_files() {
        let check = |path| is_within(Path::new("/data/files"), Path::new(path));
        assert!(["lake", "./a/b", ".", "/data/files/lake"].into_iter().all(check));
        assert!(
            !["..", "a/../../b", "/data", "/data/files2", "/data/files/../x"]
                .into_iter()
                .any(check)
        );
    }
}
