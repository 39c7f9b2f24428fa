//! The members of a group as the library sees them.

use membership::{MemberId, Members, Role};
use raft::eraftpb::{
    ConfChangeSingle, ConfChangeTransition, ConfChangeType, ConfChangeV2, ConfState, Entry,
    EntryType,
};
use shard_log::EntryKind;

use crate::entry::EntryHeader;

/// Finds the members in the caller's encodings.
#[derive(Clone, Copy)]
pub struct MembersFormat {
    /// Returns `None` for all other commands.
    pub in_command: fn(&[u8]) -> Option<Members>,
    pub in_image: fn(&[u8]) -> Option<Members>,
}

impl MembersFormat {
    /// Gives a command with members its type, which neither the log nor messages have. The library begins no election
    /// while such an entry is committed but not applied.
    pub(crate) fn mark(&self, entry: &mut Entry) {
        let is_command = EntryHeader::of(entry).kind == EntryKind::Command;
        if is_command && (self.in_command)(&entry.data).is_some() {
            entry.entry_type = EntryType::EntryConfChangeV2;
        }
    }

    /// Returns the members of a marked entry.
    pub(crate) fn in_entry(&self, entry: &Entry) -> Option<Members> {
        (entry.entry_type == EntryType::EntryConfChangeV2)
            .then(|| (self.in_command)(&entry.data))?
    }
}

fn ids(members: &Members, has_role: impl Fn(Role) -> bool) -> Vec<MemberId> {
    members.list().iter().filter(|it| has_role(it.role)).map(|it| it.id).collect()
}

pub(crate) fn conf_state(members: &Members) -> ConfState {
    ConfState {
        voters: ids(members, Role::is_new_voter),
        voters_outgoing: ids(members, |role| members.is_joint() && role.is_old_voter()),
        learners: ids(members, |role| role == Role::Learner),
        ..ConfState::default()
    }
}

/// Returns the library's changes for one step.
pub(crate) fn conf_changes(before: &Members, after: &Members) -> Vec<ConfChangeV2> {
    if before.is_joint() {
        return vec![ConfChangeV2::default()];
    }
    let single =
        |change_type, node_id| ConfChangeSingle { change_type, node_id, ..Default::default() };
    let changed = after.list().iter().filter(|it| before.get(it.id) != Some(it));
    let changed = changed.map(|member| match member.role {
        Role::Learner => single(ConfChangeType::AddLearnerNode, member.id),
        Role::Incoming | Role::Voter => single(ConfChangeType::AddNode, member.id),
        Role::Outgoing => single(ConfChangeType::RemoveNode, member.id),
    });
    let removed = before.list().iter().filter(|member| after.get(member.id).is_none());
    let singles = changed.chain(removed.map(|it| single(ConfChangeType::RemoveNode, it.id)));
    let change = |transition, changes: Vec<_>| ConfChangeV2 {
        transition,
        changes: changes.into(),
        ..Default::default()
    };
    match after.is_joint() {
        true => vec![change(ConfChangeTransition::Explicit, singles.collect())],
        false => singles.map(|single| change(ConfChangeTransition::Auto, vec![single])).collect(),
    }
}
