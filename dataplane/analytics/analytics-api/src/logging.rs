//! `CloudWatchLoggingOption`: stored and returned, and without effect. Leat logs errors itself.

use aws_protocol::ApiError;
use aws_protocol::shapes::shapes;

use crate::configuration::{Described, Draft, part_id};
use crate::errors::part_not_found;
use crate::texts::{ARN, ID};

shapes! {
    /// AWS's `CloudWatchLoggingOption`, its update and its description.
    LoggingOption {
        CloudWatchLoggingOptionId: String, Never, ID;
        LogStreamARN / "LogStreamARNUpdate" / "LogStreamARN": String, OnCreate, ARN;
        RoleARN / "RoleARNUpdate" / "RoleARN": String, Never, ARN;
    }
}

const MEMBER: &str = "CloudWatchLoggingOptions";

pub(crate) fn all(described: Described<'_>) -> Vec<LoggingOption> {
    described.aws_only(MEMBER).unwrap_or_default()
}

pub(crate) fn add(draft: &mut Draft<'_>, given: &LoggingOption) {
    let mut options = all(draft.described());
    let id = part_id(&given.LogStreamARN);
    options.push(LoggingOption { CloudWatchLoggingOptionId: Some(id), ..given.clone() });
    draft.set_aws_only(MEMBER, Some(&options));
}

/// Changes the option with the id of `given`.
pub(crate) fn update(draft: &mut Draft<'_>, given: &LoggingOption) -> Result<(), ApiError> {
    let mut options = all(draft.described());
    let id = given.CloudWatchLoggingOptionId.as_deref().unwrap_or_default();
    let option = options.iter_mut().find(|it| it.CloudWatchLoggingOptionId.as_deref() == Some(id));
    let option = option.ok_or_else(|| part_not_found("CloudWatch logging option", id))?;
    option.LogStreamARN = given.LogStreamARN.clone().or(option.LogStreamARN.take());
    option.RoleARN = given.RoleARN.clone().or(option.RoleARN.take());
    draft.set_aws_only(MEMBER, Some(&options));
    Ok(())
}

pub(crate) fn remove(draft: &mut Draft<'_>, id: &str) -> Result<(), ApiError> {
    let mut options = all(draft.described());
    let count = options.len();
    options.retain(|option| option.CloudWatchLoggingOptionId.as_deref() != Some(id));
    if options.len() == count {
        return Err(part_not_found("CloudWatch logging option", id));
    }
    draft.set_aws_only(MEMBER, Some(&options));
    Ok(())
}
