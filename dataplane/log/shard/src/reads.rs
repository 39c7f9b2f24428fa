//! Reads of a shard: they return committed records that have not expired.
//!
//! Reads run beside the actor, on the same thread, and never wait for its commits. In a replicated shard, only the leader
//! serves reads. Committed records never change, but all other answers can be out of date if a new leader has been elected
//! meanwhile. So the leader confirms them with a majority.

use std::rc::Rc;
use std::sync::Arc;

use admission::{Budget, Claim, Client};
use model::{Offset, UnixMillis};
use shard_log::{Batch, LogId, Reader};
use storage::Storage;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

use crate::cold_reads::ReadSlot;
use crate::error::{ReadError, Unavailable};
use crate::handle::{Read, ReadReply, ReadRequest, ShardHandle};
use crate::shared::{ReservedBatches, SharedShard, reserve};

/// The maximum number of concurrent reads of one shard. Further reads wait in the mailbox.
const READS_IN_FLIGHT_MAX: usize = 64;

/// Larger reads are not worth measuring, because they share the last lane of a budget.
const MEASURED_BYTES_MAX: usize = 4 << 20;
/// Room for records that arrive between the measuring and the read.
const SPARE_BYTES: usize = 16 << 10;

impl ShardHandle {
    /// Waits for the memory of a read at `from` that returns at most `bytes_max`, and is then held in `copies`. Returns the claim,
    /// and the limit for the read.
    ///
    /// If that much is not free, it asks the shard how much there is to read. So a consumer that keeps up does not queue behind
    /// large reads, nor behind those of a pod that does not answer.
    ///
    /// # Errors
    /// The shard is unavailable, or the memory has not become free.
    pub async fn reserve_read(
        &self,
        from: Offset,
        (bytes_max, copies): (usize, usize),
        budget: &Budget,
        client: &Arc<Client>,
    ) -> Result<(Claim, usize), ReadError> {
        if let Some(claim) = budget.try_reserve(client, bytes_max * copies) {
            return Ok((claim, bytes_max));
        }
        let bytes = self.tail_bytes(from).await?;
        let bytes = bytes.map_or(bytes_max, |bytes| bytes_max.min(bytes + SPARE_BYTES));
        let claim = budget.reserve(client, bytes * copies).await;
        Ok((claim.map_err(|why| Unavailable::Unreachable(why.to_string().into()))?, bytes))
    }

    /// The size of the records from this offset on, if they are few and in memory.
    pub(crate) async fn tail_bytes(&self, from: Offset) -> Result<Option<usize>, ReadError> {
        self.ask_read(|reply| Read::TailBytes { from, reply }).await
    }
}

/// Serves reads until the last handle is dropped.
pub(crate) async fn run<S: Storage>(
    state: Rc<SharedShard<S>>,
    mut mailbox: mpsc::Receiver<Read>,
    memory: Arc<Semaphore>,
) {
    let slots = Arc::new(Semaphore::new(READS_IN_FLIGHT_MAX));
    while let Some(read) = mailbox.recv().await {
        let Ok(slot) = Arc::clone(&slots).acquire_owned().await else {
            return;
        };
        let task = serve(Rc::clone(&state), read, Arc::clone(&memory), slot);
        tokio::task::spawn_local(crate::abort::or_abort(task));
    }
}

async fn serve<S: Storage>(
    state: Rc<SharedShard<S>>,
    read: Read,
    memory: Arc<Semaphore>,
    slot: OwnedSemaphorePermit,
) {
    let slot = &mut ReadSlot::new(slot);
    // Sending a reply fails when the caller no longer waits for it.
    match read {
        Read::Records { request, reply } => {
            let _ = reply.send(state.records(request, memory, slot).await);
        }
        Read::OffsetAt { timestamp, reply } => {
            let _ = reply.send(state.offset_at(timestamp, slot).await);
        }
        Read::Sizes { reply } => {
            let _ = reply.send(state.reader().map(|reader| reader.sizes()));
        }
        Read::Prefetch { from, reply } => {
            let _ = reply.send(state.prefetch(from, slot).await);
        }
        Read::TailBytes { from, reply } => {
            let _ = reply
                .send(state.reader().map(|reader| reader.tail_bytes(from, MEASURED_BYTES_MAX)));
        }
        Read::TierStatus { reply } => {
            let _ = reply.send(state.reader().map(|_| state.tier_status()));
        }
        Read::Flush { reply } => state.request_flush(reply),
        Read::Start { reply } => {
            let _ = reply.send(state.offset_at(UnixMillis(0), slot).await);
        }
    }
}

impl<S: Storage> SharedShard<S> {
    async fn records(
        &self,
        request: ReadRequest,
        memory: Arc<Semaphore>,
        slot: &mut ReadSlot,
    ) -> Result<ReadReply, ReadError> {
        if request.charged {
            let admitted = self.throttle.borrow_mut().read(self.clock.now());
            admitted.map_err(ReadError::Throttled)?;
        }
        if self.progress.borrow().commit_end <= request.from {
            self.confirm_leadership().await?;
        }
        let reader = self.reader()?;
        self.metrics.reads.inc();
        let progress = self.progress.borrow().clone();
        let mut log_request = shard_log::ReadRequest {
            from: request.from,
            end: progress.commit_end,
            bytes_max: request.bytes_max,
            records_max: request.records_max,
        };
        let (batches, reservation) =
            self.batches_without_gap(&reader, &mut log_request, memory, slot).await?;
        // The records may have expired only by this pod's clock or settings.
        if request.from < log_request.from {
            self.confirm_leadership().await?;
        }
        let batches = batches.into_iter().map(|batch| self.decrypt(batch));
        let reply = ReadReply {
            batches: batches.collect::<Result<_, ReadError>>()?,
            from: log_request.from,
            end: progress.commit_end,
            bytes_max: request.bytes_max,
            records_max: request.records_max,
            progress,
            _reservation: reservation,
        };
        if request.charged {
            let bytes = reply.records().map(|(record, _)| record.data.len() as u64).sum();
            self.throttle.borrow_mut().read_done(bytes, self.clock.now());
        }
        Ok(reply)
    }

    /// Moves the start of the request past the gaps of a repair, and stops before the next one. To consumers, lost records
    /// thus look like expired ones.
    async fn batches_without_gap(
        &self,
        reader: &Reader<S>,
        request: &mut shard_log::ReadRequest,
        memory: Arc<Semaphore>,
        slot: &mut ReadSlot,
    ) -> Result<ReservedBatches, ReadError> {
        loop {
            let (mut batches, reservation) = self.batches(reader, request, &memory, slot).await?;
            match batches.iter().position(Batch::is_gap) {
                Some(0) => request.from = batches[0].header().end_offset(),
                gap => {
                    batches.truncate(gap.unwrap_or(usize::MAX));
                    return Ok((batches, reservation));
                }
            }
        }
    }

    /// Moves the start of the request past the records that have expired.
    async fn batches(
        &self,
        reader: &Reader<S>,
        request: &mut shard_log::ReadRequest,
        memory: &Arc<Semaphore>,
        slot: &mut ReadSlot,
    ) -> Result<ReservedBatches, ReadError> {
        let horizon = self.horizon();
        loop {
            match self.local_batches(reader, request, memory).await {
                Err(shard_log::ReadError::Trimmed { start }) => {
                    match self.cold_batches(request, start, memory, slot).await? {
                        Some(batches) => return Ok(batches),
                        None => request.from = start,
                    }
                }
                Err(error) => return Err(self.failed(request.from, &error)),
                Ok(read) if read.0.first().is_some_and(|it| it.header().timestamp < horizon) => {
                    drop(read);
                    request.from = self.log_offset_at(reader, horizon, slot).await?;
                }
                Ok(read) => return Ok(read),
            }
        }
    }

    async fn local_batches(
        &self,
        reader: &Reader<S>,
        request: &shard_log::ReadRequest,
        memory: &Arc<Semaphore>,
    ) -> Result<ReservedBatches, shard_log::ReadError> {
        let reservation = reserve(memory, reader.read_cost_bytes(request)).await;
        // Reads from the tail leave the read-ahead of another consumer alone.
        let (mut ahead, ahead_memory) =
            reservation.as_ref().and_then(|_| self.read_ahead.take()).unzip();
        let batches = reader.read_sequentially(request, &mut ahead).await?;
        drop(ahead_memory);
        if let Some(ahead) = ahead {
            self.read_ahead.keep(ahead, Arc::clone(memory));
        }
        Ok((batches, reservation))
    }

    /// Decrypts a batch if it is encrypted.
    fn decrypt(&self, batch: Batch) -> Result<Batch, ReadError> {
        if !batch.needs_decryption() {
            return Ok(batch);
        }
        let header = batch.header();
        let context = seal_context(header.log_id, header.record_count);
        let keyring = Arc::clone(&self.options.borrow().keyring);
        let opened = self.opener.borrow_mut().open(&keyring, &context, batch.payload());
        match opened {
            Ok(payload) => Ok(batch.into_decrypted(payload.into())),
            Err(encryption::OpenError::NoKey(number)) => Err(ReadError::NoKey(number)),
            // The checksum is correct, so the disk is not the cause, and reading again would not help.
            Err(encryption::OpenError::Refused) => {
                let at = header.base_offset;
                let reason = format!("the records from offset {} on cannot be decrypted", at.0);
                tracing::error!(log = header.log_id.0, reason, "cannot decrypt a batch");
                Err(ReadError::Unavailable(Unavailable::Failed(reason.into())))
            }
        }
    }

    async fn offset_at(
        &self,
        timestamp: UnixMillis,
        slot: &mut ReadSlot,
    ) -> Result<Offset, ReadError> {
        self.confirm_leadership().await?;
        let reader = self.reader()?;
        let offset = self.log_offset_at(&reader, timestamp.max(self.horizon()), slot).await?;
        Ok(offset.min(self.progress.borrow().commit_end))
    }

    async fn log_offset_at(
        &self,
        reader: &Reader<S>,
        timestamp: UnixMillis,
        slot: &mut ReadSlot,
    ) -> Result<Offset, ReadError> {
        loop {
            let base = reader.base();
            if timestamp <= base.timestamp {
                let cold = self.cold_offset_at(timestamp, slot).await?;
                return Ok(cold.map_or(base.offset, |offset| offset.min(base.offset)));
            }
            match reader.offset_at(timestamp).await {
                Ok(offset) => return Ok(offset),
                // The log was trimmed during the search. Search the remaining records.
                Err(shard_log::ReadError::Trimmed { .. }) => {}
                Err(error) => return Err(self.failed(reader.start_offset(), &error)),
            }
        }
    }
}

/// The context that binds an encrypted batch to its log and its number of records.
pub(crate) fn seal_context(log: LogId, record_count: u32) -> [u8; 12] {
    let mut context = [0; 12];
    context[..8].copy_from_slice(&log.0.to_le_bytes());
    context[8..].copy_from_slice(&record_count.to_le_bytes());
    context
}
