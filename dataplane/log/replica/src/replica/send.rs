//! Completes the library's messages with what replicas tell each other beyond Raft, and encodes them.

use std::sync::Arc;

use membership::MemberId;
use planted::{Bug, is_planted};
use raft::SnapshotStatus;
use raft::eraftpb::{Message, MessageType};
use storage::Storage;

use super::{Replica, ReplicaEvent};
use crate::entry;
use crate::message::{self, HeartbeatExtras};

impl<S: Storage> Replica<S> {
    pub(super) fn message(&self, msg_type: MessageType, to: MemberId) -> Message {
        Message { msg_type, from: self.member(), to, ..Message::default() }
    }

    pub(super) fn send(&mut self, mut message: Message) {
        if self.withholds_records_from(message.to) && message.entries.iter().any(entry::is_records)
        {
            return;
        }
        match message.msg_type {
            // These two fields are unused in such messages. They name the follower's last acknowledged entry.
            MessageType::MsgHeartbeat | MessageType::MsgAppend => {
                let raft = &self.node.raft;
                let progress = raft.prs().get(message.to).filter(|_| raft.term == message.term);
                message.reject_hint = progress.map_or(0, |progress| progress.matched);
                message.commit_term = raft.raft_log.term(message.reject_hint).unwrap_or(0);
            }
            // The leader probes the follower next, and repeats the reset if it did not arrive.
            MessageType::MsgSnapshot => {
                self.node.report_snapshot(message.to, SnapshotStatus::Finish)
            }
            _ => {}
        }
        if let MessageType::MsgHeartbeat | MessageType::MsgHeartbeatResponse = message.msg_type {
            let tells_commit = self.is_leader() && !is_planted(Bug::HideCommitIndex);
            let extras = HeartbeatExtras {
                epoch: self.epoch_for(message.to),
                are_others_in_sync: self.is_leader() && self.are_others_in_sync(message.to),
                is_suspect: self.repair.is_suspect(),
                is_reserve_reached: self.reserves.is_own_reached,
                is_catch_up_paused: self.fetches.is_own_paused,
                leader_commit: if tells_commit { self.node.raft.raft_log.committed } else { 0 },
                ..HeartbeatExtras::default()
            };
            extras.add_to(&mut message);
        }
        if let Some(pod) = self.changes.pod_of(message.to) {
            if !message.entries.is_empty() && (self.refuses_receipts)(pod) {
                message.entries.iter_mut().for_each(entry::remove_receipts);
            }
            self.send_to(Arc::clone(pod), &message);
        }
    }

    pub(super) fn send_to(&mut self, pod: Arc<str>, message: &Message) {
        let message = message::encode(message, self.log, self.clocks.now());
        self.events.push(ReplicaEvent::Send { pod, message });
    }
}
