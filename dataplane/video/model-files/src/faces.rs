//! The files of the models for faces.

use resources::face_collection::{FaceCollectionSpec, FaceModel};
use resources::video_stream::{HuggingFaceModel, ModelDetector};

/// The repository, the commit and the file of YuNet (0.2 MB, MIT License) and of SFace (39 MB, Apache License 2.0).
const DEFAULTS: [[&str; 3]; 2] = [
    [
        "opencv/face_detection_yunet",
        "3cc26e7f1014a5ee5d74a42acee58bafc9d0a310",
        "face_detection_yunet_2023mar.onnx",
    ],
    [
        "opencv/face_recognition_sface",
        "3d7082438a6e4551e840c9b2bb60b71e8da4b524",
        "face_recognition_sface_2021dec.onnx",
    ],
];

/// The models for detection and for recognition, each with its file. A model on a server has none.
#[must_use]
pub fn face_models(spec: &FaceCollectionSpec) -> [(FaceModel, Option<ModelDetector>); 2] {
    let with_file = |model: &Option<FaceModel>, [repository, revision, file]: [&str; 3]| {
        let model = model.clone().unwrap_or_default();
        let default = HuggingFaceModel {
            repository: repository.to_owned(),
            revision: Some(revision.to_owned()),
            file: Some(file.to_owned()),
            endpoint: None,
        };
        let (path, hugging_face) =
            (model.path.clone(), model.hugging_face.clone().or(Some(default)));
        let file = model.open_inference.is_none().then(|| ModelDetector {
            path,
            hugging_face,
            ..ModelDetector::default()
        });
        (model, file)
    };
    [with_file(&spec.detection, DEFAULTS[0]), with_file(&spec.recognition, DEFAULTS[1])]
}
