//! The tags of collections and stream processors.

use std::sync::Arc;

use aws_protocol::shapes::{TextRule, shapes};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{ChangeTags, ResourceTarget, Tagged, TagsChanged};
use resource_catalog::FaceCollection;

use crate::errors::invalid;
use crate::processors::{PROCESSORS, Processor};
use crate::service::{COLLECTIONS, Call, RekognitionService, collection_name};
use crate::shapes::{ARN, Tags};

const TAGS_MAX: usize = 200;
pub(crate) static TAG_KEY: TextRule = TextRule::any(1, 128);

pub(crate) type TaggedResource = Arc<dyn Tagged<RekognitionService>>;
pub(crate) type TaggedTarget = ResourceTarget<TaggedResource>;

shapes! {
    ResourceInput {
        ResourceArn: String, Always, ARN;
    }
}

pub(crate) fn tagged_target(call: &Call<'_>) -> Result<TaggedTarget, ApiError> {
    let (service, arn) =
        (call.service, call.checked::<ResourceInput>()?.ResourceArn.unwrap_or_default());
    let [collections, processors] =
        [COLLECTIONS, PROCESSORS].map(|it| it.arn(service.identity(), ""));
    match (arn.strip_prefix(&collections), arn.strip_prefix(&processors)) {
        (id @ Some(_), _) => {
            Ok(service.collection(collection_name(id)?).map(|it| it as TaggedResource))
        }
        (_, Some(name)) => Ok(service.processor(name)?.map(|it| Arc::new(it) as TaggedResource)),
        _ => Err(invalid(format!("ResourceArn must begin with {collections} or {processors}"))),
    }
}

pub(crate) fn add_tags(tags: &mut Tags, new: Option<&Tags>) -> Result<(), ApiError> {
    for (key, value) in new.into_iter().flatten() {
        if !(1..=128).contains(&key.chars().count())
            || key.starts_with("aws:")
            || 256 < value.chars().count()
        {
            return Err(invalid(
                "The key of a tag has 1 to 128 characters and does not begin with aws:, and its value has at most 256.",
            ));
        }
        tags.insert(key.clone(), value.clone());
    }
    match tags.len() <= TAGS_MAX {
        true => Ok(()),
        false => Err(ApiError::new(
            ErrorCode::ServiceQuotaExceededException,
            format!("A resource has at most {TAGS_MAX} tags."),
        )),
    }
}

impl Tagged<RekognitionService> for FaceCollection {
    fn tags(&self) -> &Tags {
        &self.spec.tags
    }

    fn change_tags<'a>(
        &'a self,
        service: &'a RekognitionService,
        change: ChangeTags<'a>,
    ) -> TagsChanged<'a> {
        Box::pin(service.change(self, |it| change(&mut it.spec.tags)))
    }
}

impl Tagged<RekognitionService> for Processor {
    fn tags(&self) -> &Tags {
        &self.settings.tags
    }

    fn change_tags<'a>(
        &'a self,
        service: &'a RekognitionService,
        change: ChangeTags<'a>,
    ) -> TagsChanged<'a> {
        Box::pin(service.change_processor(self, |all, at| {
            change(&mut all[at].stream_processor.get_or_insert_default().tags)
        }))
    }
}
