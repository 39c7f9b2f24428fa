//! The rules for face collections.

use resources::FaceCollection;

use super::video_stream::{check_hub, check_input};
use super::{Refusals, SpecError, bounds};

/// Validates a face collection.
///
/// # Errors
/// All errors in the spec.
pub fn validate_face_collection(collection: &FaceCollection) -> Result<(), Vec<SpecError>> {
    let (mut refusals, spec) = (Refusals::default(), &collection.spec);
    refusals.stream_name("metadata.name", collection.metadata.name.as_deref().unwrap_or_default());
    bounds::check::<FaceCollection>(spec, &mut refusals);
    for (path, model) in
        [("spec.detection", &spec.detection), ("spec.recognition", &spec.recognition)]
    {
        let Some(model) = model else { continue };
        let sources =
            [model.path.is_some(), model.hugging_face.is_some(), model.open_inference.is_some()];
        refusals.refuse_if(
            1 < sources.into_iter().filter(|is_set| *is_set).count(),
            path,
            "set only one of path, huggingFace and openInference",
        );
        model.hugging_face.iter().for_each(|hub| check_hub(path, hub, &mut refusals));
        model.input.iter().for_each(|input| check_input(path, input, &mut refusals));
    }
    refusals.into_result()
}
