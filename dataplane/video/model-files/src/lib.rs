//! Downloads models and ONNX Runtime into the folder `models` of a data directory.
//!
//! ```text
//!  models/onnxruntime-VERSION/libonnxruntime.so
//!  models/OWNER--NAME--HASH/model.onnx, config.json, preprocessor_config.json
//! ```
//!
//! A folder gets its name only when all its files are complete, durable and have the right checksums.

mod faces;
mod folder;
mod hub;
mod listing;
pub mod runtime;

use std::path::{Path, PathBuf};

pub use faces::face_models;
pub use folder::remove_oldest;
pub use hub::{DownloadError, HubModel};

/// The folder for downloads.
#[must_use]
pub fn folder(data_dir: &Path) -> PathBuf {
    data_dir.join("models")
}
