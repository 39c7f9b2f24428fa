//! The shapes and constraints that several operations have.

use std::collections::BTreeMap;

use aws_protocol::shapes::{Anything, OneOf, TextRule, Within, shapes};
use aws_protocol::{ApiError, ErrorCode};
use serde_json::Value;

use crate::errors::{invalid, unsupported};

/// Each collection has its own model, and a version must be a number.
pub(crate) const MODEL_VERSION: &str = "1.0";
const IMAGE_BYTES_MAX: usize = 5 << 20;

pub(crate) static COLLECTION_ID: TextRule = TextRule::like(1, 255, r"[a-zA-Z0-9_.\-]+");
pub(crate) static PROCESSOR_NAME: TextRule = TextRule::like(1, 128, r"[a-zA-Z0-9_.\-]+");
pub(crate) static FACE_ID: TextRule =
    TextRule::like(36, 36, "[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}");
pub(crate) static TOKEN: TextRule = TextRule::any(0, 255);
pub(crate) static ARN: TextRule = TextRule::any(20, 2048);
pub(crate) const PERCENT: Within<f64> = Within(0.0..=100.0);
pub(crate) const QUALITY_FILTER: OneOf = OneOf(&["NONE", "AUTO", "LOW", "MEDIUM", "HIGH"]);

pub(crate) type Tags = BTreeMap<String, String>;

shapes! {
    CollectionInput {
        CollectionId: String, Always, COLLECTION_ID;
    }

    ProcessorInput {
        Name: String, Always, PROCESSOR_NAME;
    }

    SearchInput {
        MaxFaces: i64, Never, Within(1..=4096);
        FaceMatchThreshold: f64, Never, PERCENT;
    }

    Image {
        Bytes: String, Never, Anything;
        S3Object: Value, Never, Anything;
    }
}

/// The JPEG or PNG file of a request.
pub(crate) fn file(image: Option<Image>) -> Result<Vec<u8>, ApiError> {
    let Image { Bytes: text, S3Object: object } = image.unwrap_or_default();
    unsupported(&[("Image.S3Object", object.is_some(), "send the file in Image.Bytes")])?;
    let file = text.and_then(|text| base64_simd::STANDARD.decode_to_vec(text).ok());
    let file =
        file.ok_or_else(|| invalid("Image.Bytes must have a JPEG or PNG file in Base64."))?;
    if IMAGE_BYTES_MAX < file.len() {
        let message = format!(
            "The image has {} bytes; scale it down to at most {IMAGE_BYTES_MAX}.",
            file.len()
        );
        return Err(ApiError::new(ErrorCode::ImageTooLargeException, message));
    }
    Ok(file)
}
