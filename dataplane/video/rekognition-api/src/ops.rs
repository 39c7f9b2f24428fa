//! The protocol and the operations of the service.

use aws_protocol::{ApiError, ErrorCode};
use aws_service::{
    Authorizer, Declaration, Identity, Refresh, Request, RunningOperation, Service, not_served,
    operations,
};

use crate::service::RekognitionService;

mod create_collection;
mod create_stream_processor;
mod delete_collection;
mod delete_faces;
mod delete_stream_processor;
mod describe_collection;
mod describe_stream_processor;
mod index_faces;
mod list_collections;
mod list_faces;
mod list_stream_processors;
mod list_tags_for_resource;
mod search_faces;
mod search_faces_by_image;
mod start_stream_processor;
mod stop_stream_processor;
mod tag_resource;
mod untag_resource;

pub static DECLARATION: Declaration = Declaration {
    paths: PATHS,
    unavailable: ErrorCode::ServiceUnavailable,
    ..Declaration::json("rekognition", "RekognitionService")
};

operations! {
    RekognitionService signed "rekognition"
    CreateCollection => create_collection,
    CreateStreamProcessor => create_stream_processor,
    DeleteCollection => delete_collection,
    DeleteFaces => delete_faces,
    DeleteStreamProcessor => delete_stream_processor,
    DescribeCollection => describe_collection,
    DescribeStreamProcessor => describe_stream_processor,
    IndexFaces => index_faces,
    ListCollections => list_collections,
    ListFaces => list_faces,
    ListStreamProcessors => list_stream_processors,
    ListTagsForResource => list_tags_for_resource,
    SearchFaces => search_faces,
    SearchFacesByImage => search_faces_by_image,
    StartStreamProcessor => start_stream_processor,
    StopStreamProcessor => stop_stream_processor,
    TagResource => tag_resource,
    UntagResource => untag_resource,
}

impl Service for RekognitionService {
    fn declaration(&self) -> &'static Declaration {
        &DECLARATION
    }

    fn identity(&self) -> &Identity {
        RekognitionService::identity(self)
    }

    fn authorizer(&self) -> Option<&dyn Authorizer> {
        Some(&*self.options.authorizer)
    }

    fn start<'a>(&'a self, request: Request<'a>) -> Option<RunningOperation<'a>> {
        start(self, request)
    }

    fn refresh(&self) -> Refresh<'_> {
        Box::pin(async {
            Ok(self.options.collections.refresh().await? | self.videos().refresh().await?)
        })
    }

    fn unknown_operation(&self, operation: &str) -> ApiError {
        not_served("Rekognition", operation, OPERATIONS)
    }
}
