//! `VpcConfiguration`: stored and returned, and without effect. Pods are in the network of their cluster.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Counted, shapes};

use crate::configuration::{Described, Draft, part_id};
use crate::errors::part_not_found;
use crate::texts::{ID, KEY};

shapes! {
    /// AWS's `VpcConfiguration`, its update and its description.
    VpcConfiguration {
        VpcConfigurationId: String, Never, ID;
        /// Only in descriptions.
        VpcId: String, Never, ID;
        SubnetIds / "SubnetIdUpdates" / "SubnetIds": Vec<String>, OnCreate, Counted(1..=16, &KEY);
        SecurityGroupIds / "SecurityGroupIdUpdates" / "SecurityGroupIds": Vec<String>, OnCreate, Counted(1..=5, &KEY);
    }
}

const MEMBER: &str = "VpcConfigurations";
const KIND: &str = "VPC configuration";
/// Descriptions need an id.
const VPC_ID: &str = "vpc-00000000";

pub(crate) fn all(described: Described<'_>) -> Vec<VpcConfiguration> {
    described.aws_only(MEMBER).unwrap_or_default()
}

/// Adds a configuration as the last one. An equal one is replaced.
pub(crate) fn add(draft: &mut Draft<'_>, given: &VpcConfiguration) {
    let id = Some(part_id(&(&given.SubnetIds, &given.SecurityGroupIds)));
    let mut stored = all(draft.described());
    stored.retain(|it| it.VpcConfigurationId != id);
    let vpc = Some(VPC_ID.to_owned());
    stored.push(VpcConfiguration { VpcConfigurationId: id, VpcId: vpc, ..given.clone() });
    draft.set_aws_only(MEMBER, Some(&stored));
}

/// Changes the configuration with the id of `given`.
pub(crate) fn update(draft: &mut Draft<'_>, given: &VpcConfiguration) -> Result<(), ApiError> {
    let mut stored = all(draft.described());
    let at = position(&stored, given.VpcConfigurationId.as_deref().unwrap_or_default())?;
    let found = &mut stored[at];
    found.SubnetIds = given.SubnetIds.clone().or(found.SubnetIds.take());
    found.SecurityGroupIds = given.SecurityGroupIds.clone().or(found.SecurityGroupIds.take());
    draft.set_aws_only(MEMBER, Some(&stored));
    Ok(())
}

pub(crate) fn remove(draft: &mut Draft<'_>, id: &str) -> Result<(), ApiError> {
    let mut stored = all(draft.described());
    stored.remove(position(&stored, id)?);
    draft.set_aws_only(MEMBER, Some(&stored));
    Ok(())
}

fn position(stored: &[VpcConfiguration], id: &str) -> Result<usize, ApiError> {
    let found = stored.iter().position(|it| it.VpcConfigurationId.as_deref() == Some(id));
    found.ok_or_else(|| part_not_found(KIND, id))
}
