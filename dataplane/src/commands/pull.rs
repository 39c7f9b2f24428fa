//! `leat pull`: downloads ONNX Runtime and models into a data directory.

use std::collections::BTreeSet;
use std::path::PathBuf;

use anyhow::{Context, anyhow};
use indicatif::{HumanBytes, ProgressBar, ProgressStyle};
use model_files::{HubModel, runtime};
use resource_rules::{Manifest, parse_manifests};
use resources::video_stream::ModelDetector;

use super::output::{note, print};
use crate::services::manifests::ManifestFile;

#[derive(Debug, clap::Args)]
pub(crate) struct PullArgs {
    /// Download the models that the detectors and face collections in this YAML file need. Repeatable. Default: the default
    /// model for objects.
    #[arg(short = 'f', long = "filename", value_name = "FILE")]
    files: Vec<PathBuf>,
    /// The --data-dir of `leat standalone`.
    #[arg(long, value_name = "DIR", default_value = "leat-data")]
    data_dir: PathBuf,
    /// Download no model.
    #[arg(long, conflicts_with = "files")]
    runtime_only: bool,
}

/// Prints the path of each file.
pub(crate) async fn run(args: &PullArgs) -> anyhow::Result<()> {
    let downloads = std::path::absolute(model_files::folder(&args.data_dir))?;
    let detectors = match args.files.is_empty() {
        true => Vec::from_iter((!args.runtime_only).then(ModelDetector::default)),
        false => detectors(&args.files)?,
    };
    // The messages of these errors have their causes already.
    let library = runtime::install(&downloads)
        .map_err(|why| anyhow!("install ONNX Runtime in {}: {why}", downloads.display()))?;
    print(&library.display().to_string());
    let mut paths = BTreeSet::new();
    let models = detectors.iter().filter_map(|it| HubModel::new(it, &downloads));
    for model in models.filter(|model| paths.insert(model.path())) {
        download(&model).await.with_context(|| format!("download {}", model.repository))?;
        print(&model.path().display().to_string());
    }
    Ok(())
}

fn detectors(files: &[PathBuf]) -> anyhow::Result<Vec<ModelDetector>> {
    let mut detectors = Vec::new();
    for ManifestFile { name, content } in ManifestFile::read_all(files)? {
        let refuse = |errors: Vec<String>| anyhow!("{name}: {}", errors.join("; "));
        let yaml = Manifest::decode(&content.0).map_err(|error| refuse(vec![error.to_string()]))?;
        let manifests = parse_manifests(&yaml).map_err(|all| refuse(texts(&all)))?;
        for manifest in manifests {
            let models: Vec<_> = match &manifest {
                Manifest::VideoStream(it) => {
                    it.spec.detectors.iter().flatten().map(|it| it.model.clone()).collect()
                }
                Manifest::FaceCollection(it) => {
                    model_files::face_models(&it.spec).map(|(_, file)| file).into()
                }
                _ => continue,
            };
            manifest.validate().map_err(|all| refuse(texts(&all)))?;
            detectors.extend(models.into_iter().flatten());
        }
    }
    if detectors.is_empty() {
        note(
            "warning: no detector in the files has the field model, and no FaceCollection needs a file",
        );
    }
    Ok(detectors)
}

fn texts(errors: &[impl ToString]) -> Vec<String> {
    errors.iter().map(ToString::to_string).collect()
}

async fn download(model: &HubModel) -> anyhow::Result<()> {
    let style = ProgressStyle::with_template("{wide_bar} {bytes} of {total_bytes}, {eta} left")?;
    let bar = ProgressBar::no_length().with_style(style);
    let progress = |done, total| {
        if bar.length().is_none() {
            note(&format!("Downloading {}, {}", model.repository, HumanBytes(total)));
            bar.set_length(total);
        }
        bar.set_position(done);
    };
    let downloaded = model.download(http_client::builder(), progress).await;
    bar.finish_and_clear();
    downloaded.map_err(|error| anyhow!("{error}"))
}
