//! Calls Amazon Rekognition. All errors are messages for people.

use std::sync::Arc;

use connectors::Environment;
use connectors::aws::json::{Api, ApiAddress, CallError, JsonApi};
use pictures::{ImageFormat, ImageSettings, Picture};
use resources::video_stream::{AmazonRekognition, FaceSearch, LabelDetector};
use serde_json::{Value, json};
use vision::rekognition::{LabelsResponse, SearchResponse};
use vision::{DetectedObject, SeenFace};

static API: Api = Api {
    name: "rekognition",
    target: "RekognitionService",
    endpoint_variable: "AWS_ENDPOINT_URL_REKOGNITION",
    response_bytes_max: 4 << 20,
};
/// With these values, a picture has less than the 5 MB that AWS takes.
const SIDE_MAX: usize = 1_920;
const QUALITY: u8 = 85;
const CONFIDENCE_PERCENT: u32 = 50;
const MATCHES_MAX: u32 = 20;

pub(crate) struct Amazon(JsonApi);

impl Amazon {
    pub(crate) fn new(
        environment: &Environment,
        service: &AmazonRekognition,
    ) -> Result<Amazon, String> {
        let address = ApiAddress {
            region: &service.region,
            endpoint: service.endpoint.as_deref(),
            credentials: service.credentials.as_ref(),
            tls: &service.tls.as_ref().into(),
        };
        let api = JsonApi::new(
            &API,
            &address,
            Arc::clone(&environment.secrets),
            Arc::clone(&environment.clock),
        );
        api.map(Amazon).map_err(|_| {
            "rekognition.endpoint is no valid address; write it as https://HOST".to_owned()
        })
    }

    pub(crate) async fn objects(
        &self,
        settings: &LabelDetector,
        picture: &Picture,
    ) -> Result<Vec<DetectedObject>, String> {
        let confidence = settings.confidence_percent_min.unwrap_or(CONFIDENCE_PERCENT);
        let request = json!({"Image": image(picture)?, "MinConfidence": confidence});
        let response = self.0.call::<LabelsResponse>("DetectLabels", &request).await;
        let response =
            response.map_err(|error| format!("DetectLabels of Amazon Rekognition: {error}"))?;
        Ok(response.objects(&settings.classes, confidence.into()))
    }

    /// AWS searches only for the largest face.
    pub(crate) async fn face(
        &self,
        settings: &FaceSearch,
        picture: &Picture,
    ) -> Result<Option<SeenFace>, String> {
        let request = json!({
            "CollectionId": settings.collection,
            "Image": image(picture)?,
            "FaceMatchThreshold": settings.threshold(),
            "MaxFaces": MATCHES_MAX,
            "QualityFilter": "AUTO",
        });
        match self.0.call::<SearchResponse>("SearchFacesByImage", &request).await {
            Ok(response) => Ok(response.face(settings.threshold())),
            // This is the response for a picture without a face.
            Err(CallError::Refused(why)) if why.starts_with("400 InvalidParameterException") => {
                Ok(None)
            }
            Err(error) => Err(format!("SearchFacesByImage of Amazon Rekognition: {error}")),
        }
    }
}

fn image(picture: &Picture) -> Result<Value, String> {
    let file = ImageSettings::within(ImageFormat::Jpeg(QUALITY), picture, SIDE_MAX).write(picture);
    Ok(
        json!({"Bytes": base64_simd::STANDARD.encode_to_string(file.map_err(|error| error.to_string())?)}),
    )
}
