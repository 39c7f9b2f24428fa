//! Encrypts and decrypts the faces of a collection. Each change replaces all of them, so nothing of a deleted face remains.

use base64_simd::STANDARD as BASE64;
use encryption::{MasterKeys, UnwrapError};
use resource_catalog::FaceCollection;
use resources::face_collection::EncryptedFaces;
use serde::{Deserialize, Serialize};
use vision::{BoundingBox, EnrolledFace, FaceVector, Gallery};

use crate::models::FaceModels;

/// etcd takes objects of 1.5 MiB.
const BASE64_BYTES_MAX: usize = 1 << 20;
/// The fingerprints of one model differ by less on other processors and runtimes.
const SAME_MODEL_COSINE_MIN: f64 = 0.97;

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum FacesError {
    #[error("the key file lacks its master key {0}; add the key, or correct spec.encryption.keyId")]
    NoSuchKey(String),
    #[error(
        "its faces are damaged, or were encrypted with another key {0}; restore the key file, or delete the collection"
    )]
    Undecryptable(String),
    #[error("its faces were stored by a later version of Leat")]
    Format,
    #[error(
        "its faces were enrolled with another model; restore spec.recognition, or delete all faces and enrol them again"
    )]
    OtherModel,
    #[error("it is full: its faces can have {} MiB; delete faces, or use another collection", BASE64_BYTES_MAX >> 20)]
    Full,
}

impl From<UnwrapError> for FacesError {
    fn from(error: UnwrapError) -> FacesError {
        match error {
            UnwrapError::NoSuchKey(id) => FacesError::NoSuchKey(id),
            UnwrapError::Refused(id) => FacesError::Undecryptable(id),
        }
    }
}

/// The data before its encryption, in the format of postcard.
#[derive(Serialize, Deserialize)]
enum Format {
    First { fingerprint: Vec<i8>, faces: Vec<Face> },
}

#[derive(Serialize, Deserialize)]
struct Face {
    id: String,
    image_id: String,
    name: Option<String>,
    /// The left edge, the top edge, the width, the height and the confidence.
    percents: [f32; 5],
    vector: Vec<i8>,
}

/// The decrypted faces of a collection.
pub struct StoredFaces {
    pub gallery: Gallery,
    /// That of the model which has computed the vectors.
    fingerprint: FaceVector,
}

/// The name binds the data to its collection. Unlike a uid, it survives a restore into another cluster.
fn context(collection: &FaceCollection) -> &[u8] {
    collection.name.as_str().as_bytes()
}

impl StoredFaces {
    /// `keys` are the [keys of faces](MasterKeys::of_faces).
    ///
    /// # Errors
    /// The faces cannot be decrypted.
    pub fn open(collection: &FaceCollection, keys: &MasterKeys) -> Result<StoredFaces, FacesError> {
        let mut gallery = Gallery {
            faces: Vec::new(),
            match_cosine_percent: collection.spec.match_cosine_percent,
        };
        let Some(EncryptedFaces { key_id, data, .. }) = &collection.faces else {
            return Ok(StoredFaces { gallery, fingerprint: FaceVector(Vec::new()) });
        };
        let plain = keys.open(
            key_id,
            context(collection),
            &BASE64.decode_to_vec(data).unwrap_or_default(),
        )?;
        let Format::First { fingerprint, faces } =
            postcard::from_bytes(&plain).map_err(|_| FacesError::Format)?;
        for Face { id, image_id, name, percents, vector } in faces {
            let [left, top, width, height, confidence_percent] = percents.map(f64::from);
            let bounds = BoundingBox { left, top, width, height };
            gallery.faces.push((
                EnrolledFace { id, image_id, name, bounds, confidence_percent },
                FaceVector(vector),
            ));
        }
        Ok(StoredFaces { gallery, fingerprint: FaceVector(fingerprint) })
    }

    /// Must precede a search and new faces, because the vectors of different models have nothing to do with each other.
    ///
    /// # Errors
    /// `OtherModel`.
    pub fn for_models(mut self, models: &FaceModels) -> Result<StoredFaces, FacesError> {
        if self.gallery.faces.is_empty() {
            self.fingerprint = models.fingerprint.clone();
        }
        let is_same = SAME_MODEL_COSINE_MIN <= self.fingerprint.cosine(&models.fingerprint);
        if is_same { Ok(self) } else { Err(FacesError::OtherModel) }
    }

    /// Replaces the faces of the collection.
    ///
    /// # Errors
    /// The key is missing, or the faces are too many.
    pub fn store(
        self,
        collection: &mut FaceCollection,
        keys: &MasterKeys,
    ) -> Result<(), FacesError> {
        let convert = |(
            EnrolledFace { id, image_id, name, bounds, confidence_percent },
            FaceVector(vector),
        )| {
            let percents =
                [bounds.left, bounds.top, bounds.width, bounds.height, confidence_percent];
            Face { id, image_id, name, percents: percents.map(|it| it as f32), vector }
        };
        let faces: Vec<Face> = self.gallery.faces.into_iter().map(convert).collect();
        let count = faces.len() as u32;
        if count == 0 {
            collection.faces = None;
            return Ok(());
        }
        let plain = postcard::to_vec(&Format::First { fingerprint: self.fingerprint.0, faces });
        let wanted = collection.spec.encryption.as_ref().map_or(keys.first_id(), |it| &it.key_id);
        // A wrong id in the spec must not prevent a deletion.
        let before =
            collection.faces.as_ref().filter(|it| count < it.count && !keys.contains(wanted));
        let key_id = before.map_or(wanted, |it| &it.key_id).to_owned();
        let sealed =
            keys.seal(&key_id, context(collection), plain.map_err(|_| FacesError::Full)?)?;
        let data = BASE64.encode_to_string(sealed);
        if BASE64_BYTES_MAX < data.len() {
            return Err(FacesError::Full);
        }
        collection.faces = Some(EncryptedFaces { count, key_id, data });
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEYS: &str = "a AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";

    fn collection(name: &str, faces: Option<EncryptedFaces>) -> FaceCollection {
        FaceCollection {
            name: name.parse().unwrap(),
            version: 1,
            created: Default::default(),
            spec: Default::default(),
            faces,
        }
    }

    fn faces(count: usize, numbers: usize) -> StoredFaces {
        let (id, name) = ("0".repeat(36), Some("Ada_Lovelace".to_owned()));
        let face = EnrolledFace {
            image_id: id.clone(),
            id,
            name,
            bounds: BoundingBox::PICTURE,
            confidence_percent: 90.0,
        };
        let vector = FaceVector(vec![-7; numbers]);
        StoredFaces {
            gallery: Gallery {
                faces: vec![(face, vector.clone()); count],
                match_cosine_percent: None,
            },
            fingerprint: vector,
        }
    }

    #[test]
    fn stored_faces_open_only_with_their_key_in_their_collection() {
        let (master, mut staff) = (MasterKeys::parse(KEYS).unwrap(), collection("staff", None));
        let keys = master.of_faces();
        faces(1, 8).store(&mut staff, &keys).unwrap();
        // This format is released.
        let data = "AWcq/nD7PMgYU6Kf3Xq9SUXlOdZ0tNYrXTDRtevfDPFQ4HROfxxbFyVgPfWcJNsL4zLshKR6+GJczfLJtUOI4FMSVbyK0UQr2K59\
            FIQfb5tjFYJytCQbAlw50+tSJ8dAArhGyCNLMQcLMPHOq2pFvVT9PNtcrJFSchm4SCUqhOvIEEdV9BD1oX7EmVMwvcYnwMsrrOc+knsAI4+mRQ==".to_owned();
        let stored = Some(EncryptedFaces { count: 1, key_id: "a".to_owned(), data });
        for staff in [staff, collection("staff", stored.clone())] {
            assert_eq!(StoredFaces::open(&staff, &keys).unwrap().gallery, faces(1, 8).gallery);
        }
        let error = |name, keys: &MasterKeys| {
            StoredFaces::open(&collection(name, stored.clone()), keys).err().unwrap()
        };
        assert_eq!(error("guests", &keys), FacesError::Undecryptable("a".to_owned()));
        assert_eq!(error("staff", &master), FacesError::Undecryptable("a".to_owned()));
        assert_eq!(error("staff", &MasterKeys::default()), FacesError::NoSuchKey("a".to_owned()));
    }

    #[test]
    fn a_collection_holds_as_many_faces_as_the_manual_says() {
        let (keys, mut staff) = (MasterKeys::parse(KEYS).unwrap(), collection("staff", None));
        assert_eq!(faces(3_000, 128).store(&mut staff, &keys), Ok(()));
        assert_eq!(faces(1_200, 512).store(&mut staff, &keys), Ok(()));
        assert_eq!(faces(4_000, 128).store(&mut staff, &keys), Err(FacesError::Full));
        assert_eq!(staff.faces.as_ref().unwrap().count, 1_200);
        staff.spec.encryption = Some(resources::Encryption { key_id: "typo".to_owned() });
        assert_eq!(
            faces(1_201, 128).store(&mut staff, &keys),
            Err(FacesError::NoSuchKey("typo".to_owned()))
        );
        assert_eq!(faces(1, 128).store(&mut staff, &keys), Ok(()));
        faces(0, 128).store(&mut staff, &keys).unwrap();
        assert_eq!(staff.faces, None);
    }
}
