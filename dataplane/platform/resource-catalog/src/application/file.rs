//! The JSON format of an application on disk. It contains the spec of the resource, which has its own version.

use std::collections::BTreeMap;

use catalog::Stored;
use model::{StreamName, StreamUid, UnixMillis};
use resources::analytics_app::AnalyticsAppSpec;
use serde::{Deserialize, Serialize};

use super::Application;

const FORMAT: u32 = 1;

#[derive(Deserialize)]
struct FormatOnly {
    format: u32,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct ApplicationFile {
    format: u32,
    name: String,
    uid: u64,
    version: u64,
    created_ms: u64,
    updated_ms: Option<u64>,
    application_version: u64,
    aws_only: BTreeMap<String, String>,
    spec: AnalyticsAppSpec,
}

impl Stored for Application {
    fn name(&self) -> &StreamName {
        &self.name
    }

    fn version(&self) -> u64 {
        self.version
    }

    fn set_version(&mut self, version: u64) {
        self.version = version;
    }

    fn encode(&self) -> Vec<u8> {
        let file = ApplicationFile {
            format: FORMAT,
            name: self.name.to_string(),
            uid: self.uid.0,
            version: self.version,
            created_ms: self.created.0,
            updated_ms: self.updated.map(|at| at.0),
            application_version: self.application_version,
            aws_only: self.aws_only.clone(),
            spec: self.spec.clone(),
        };
        serde_json::to_vec_pretty(&file).expect("plain data has a JSON form")
    }

    fn decode(bytes: &[u8]) -> Result<Application, String> {
        let text = |error: serde_json::Error| error.to_string();
        let FormatOnly { format } = serde_json::from_slice(bytes).map_err(text)?;
        if format != FORMAT {
            return Err(format!("format {format}; this version reads {FORMAT}"));
        }
        let file: ApplicationFile = serde_json::from_slice(bytes).map_err(text)?;
        Ok(Application {
            name: file.name.parse().map_err(|error| format!("name: {error}"))?,
            uid: StreamUid(file.uid),
            version: file.version,
            created: UnixMillis(file.created_ms),
            updated: file.updated_ms.map(UnixMillis),
            // A single process removes the file at once.
            is_deleting: false,
            spec: file.spec,
            application_version: file.application_version,
            aws_only: file.aws_only,
        })
    }
}
