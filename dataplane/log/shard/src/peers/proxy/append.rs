//! An append to a shard on another node. Its caller sends it, so the appends of a request reach each pod in one write, and
//! need no task each.

use std::ops::ControlFlow;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use model::Offset;
use peer::{CALL_TIMEOUT, Peer, PeerError, Pending, PendingCall};
use shard_log::RecordBuffer;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Duration, Instant};
use wire::{Call, Deduplication, Reply};

use super::{Proxy, REPLY_TIME_MIN, Target};
use crate::error::AppendError;
use crate::handle::{Appended, RemoteAppend};
use crate::peers::convert;
use crate::peers::replicas::can_repeat;
use crate::peers::resends::Resends;

pub(super) struct Append {
    proxy: Arc<Proxy>,
    record_count: u32,
    records: Bytes,
    resends: Resends,
    deadline: Instant,
    /// `None` if the append has to wait for a leader or for earlier calls.
    first_send: Option<FirstSend>,
}

struct FirstSend {
    call: PendingCall,
    peer: Peer,
    /// Completes when another pod leads. It exists only after a wait for the reply, which most appends do not need.
    replaced: Option<Pending<'static, ()>>,
    _slot: OwnedSemaphorePermit,
}

impl Append {
    pub(super) fn begin(proxy: Arc<Proxy>, records: RecordBuffer, wanted: Deduplication) -> Append {
        let record_count = records.record_count();
        let known_end = Offset(proxy.known_end.load(Ordering::Relaxed));
        let mut append = Append {
            record_count,
            records: records.into_bytes(),
            resends: Resends::new(wanted, record_count, known_end, proxy.random),
            deadline: Instant::now() + CALL_TIMEOUT,
            first_send: None,
            proxy,
        };
        append.first_send = append.try_send();
        append
    }

    fn try_send(&self) -> Option<FirstSend> {
        let peer = match &*self.proxy.target.borrow() {
            Target::Pod((_, peer)) => peer.clone(),
            Target::Replicas(_) => self.proxy.replicas.writable_leader()?,
        };
        let slot = Arc::clone(&self.proxy.call_slots).try_acquire_owned().ok()?;
        let call = peer.try_begin(self.next_call(), self.deadline)?;
        Some(FirstSend { call, peer, replaced: None, _slot: slot })
    }

    fn next_call(&self) -> Call {
        Call::Append {
            shard: self.proxy.shard,
            record_count: self.record_count,
            records: self.records.clone(),
            deduplication: Some(self.resends.next_send()),
        }
    }

    async fn finish(mut self) -> Result<Appended, AppendError> {
        let mut first_reply = self.finish_first_send().await;
        loop {
            let reply = match first_reply.take() {
                Some(reply) => reply,
                None => self.proxy.call_until(self.next_call(), self.deadline).await,
            };
            match self.resends.on_answer(self.convert(reply)) {
                ControlFlow::Break(result) => return result,
                ControlFlow::Continue(pause) if !self.has_time_after(pause) => {
                    return Err(self.resends.give_up());
                }
                ControlFlow::Continue(Duration::ZERO) => {}
                ControlFlow::Continue(pause) => tokio::time::sleep(pause).await,
            }
        }
    }

    /// Returns `None` if the append can begin again, because it has had no effect.
    async fn finish_first_send(&mut self) -> Option<Result<Reply, PeerError>> {
        let FirstSend { call, peer, _slot, .. } = self.first_send.take()?;
        let reply = call.finish(&peer, self.proxy.replicas.until_replaced(&peer)).await;
        let is_repeated =
            can_repeat(&self.next_call(), &reply) && self.has_time_after(Duration::ZERO);
        (!is_repeated).then_some(reply)
    }

    fn has_time_after(&self, pause: Duration) -> bool {
        Instant::now() + pause < self.deadline - REPLY_TIME_MIN
    }

    fn convert(&self, reply: Result<Reply, PeerError>) -> Result<Appended, AppendError> {
        let Ok(Reply::Appended { first, timestamp }) = reply else {
            return Err(convert::append_error(reply));
        };
        self.proxy.known_end.store(first.advance(self.record_count.into()).0, Ordering::Relaxed);
        Ok(Appended { first, timestamp })
    }
}

impl RemoteAppend for Append {
    fn poll_stored_at_once(&mut self, context: &mut Context<'_>) -> Poll<Option<Appended>> {
        let Some(FirstSend { call, peer, replaced, .. }) = &mut self.first_send else {
            return Poll::Ready(None);
        };
        let reply = pin!(call.reply()).poll(context).map(Option::<&Reply>::cloned);
        if let Poll::Ready(reply) = reply {
            return Poll::Ready(reply.and_then(|reply| self.convert(Ok(reply)).ok()));
        }
        // A call to a leader that has stopped gets no reply.
        let until_replaced = replaced.get_or_insert_with(|| {
            let (proxy, peer) = (Arc::clone(&self.proxy), peer.clone());
            Box::pin(async move { proxy.replicas.until_replaced(&peer).await })
        });
        ready!(until_replaced.as_mut().poll(context));
        *replaced = None;
        Poll::Ready(None)
    }

    fn result(self: Box<Self>) -> Pending<'static, Result<Appended, AppendError>> {
        Box::pin(self.finish())
    }
}
