//! Face collections in a catalog.

use catalog::Entries;
use model::{StreamName, UnixMillis};
use resources::face_collection::{EncryptedFaces, FaceCollectionSpec, FaceCollectionStatus};
use serde::{Deserialize, Serialize};

use crate::file::stored;
use crate::kind::{CatalogResource, Header, LocalResource, ResourceEdit};

/// A face collection with its faces.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FaceCollection {
    pub name: StreamName,
    /// Increases with each stored change.
    pub version: u64,
    #[serde(rename = "created_ms")]
    pub created: UnixMillis,
    pub spec: FaceCollectionSpec,
    /// On Kubernetes they are in the status, which manifests do not overwrite.
    pub faces: Option<EncryptedFaces>,
}

/// A catalog of face collections, by name.
pub type CollectionCatalog = dyn Entries<FaceCollection>;

stored!(FaceCollection);

impl CatalogResource for resources::FaceCollection {
    type Entry = FaceCollection;
    const STORE: &'static str = "face-collections";
    const NAME_MEMBER: &'static str = "CollectionId";

    fn to_entry(&self, header: Header) -> Result<FaceCollection, String> {
        let faces = self.status.as_ref().and_then(|status| status.faces.clone());
        Ok(FaceCollection { faces, ..self.new_entry(header) })
    }

    fn with_spec_of(name: &str, entry: &FaceCollection) -> Self {
        Self::new(name, entry.spec.clone())
    }

    fn write(&mut self, entry: &FaceCollection) {
        self.spec.clone_from(&entry.spec);
    }

    fn edit(&self, current: &FaceCollection, wanted: &FaceCollection) -> ResourceEdit<Self> {
        let status = || Some(FaceCollectionStatus { faces: wanted.faces.clone() });
        ResourceEdit {
            status: (current.faces != wanted.faces)
                .then(|| Self { status: status(), ..self.clone() }),
            rest: (current.spec != wanted.spec)
                .then(|| Self { spec: wanted.spec.clone(), ..self.clone() }),
        }
    }
}

impl LocalResource for resources::FaceCollection {
    fn new_entry(&self, Header { name, version, created, .. }: Header) -> FaceCollection {
        FaceCollection { name, version, created, spec: self.spec.clone(), faces: None }
    }

    /// Clients add tags by themselves, so the tags stay when the manifest has none.
    fn configure(&self, entry: &mut FaceCollection, _: UnixMillis) -> Result<(), String> {
        let old = std::mem::replace(&mut entry.spec, self.spec.clone());
        if entry.spec.tags.is_empty() {
            entry.spec.tags = old.tags;
        }
        Ok(())
    }
}
