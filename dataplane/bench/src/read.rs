//! Measures reads of the newest records from memory, and of old segments from disk.

use std::time::{Duration, Instant};

use model::Offset;
use shard::{ReadRequest, ShardHandle};

use crate::engine::{Fixture, RECORD_BYTES, records};
use crate::{Args, fio, print_result};

/// The logs have 256 MiB in memory and 1 GiB on disk.
const RECENT_RECORDS: u64 = 256 << 10;
const OLD_RECORDS: u64 = 1 << 20;
const RECORDS_OF_AN_APPEND: u32 = 512;
const REPLY_BYTES_MAX: usize = 10 << 20;
/// The records are read again and again for this time, as fio does.
const READ_TIME: Duration = Duration::from_secs(3);

pub(crate) fn run(args: &Args) -> anyhow::Result<()> {
    print_result("\nread: replies of up to 10 MiB, every record looked at");
    let warm = Fixture::with_tail(args, 1, None, 512 << 20)?;
    fill(&warm, RECENT_RECORDS)?;
    let tip = warm.runtime.block_on(read_all(&warm.shards[0], RECENT_RECORDS))?;
    drop(warm);
    let copy = memory_copy();
    print_result(&format!(
        "  from the tip:       {:>7.0} MB/s; a copy in memory {:>7.0} MB/s; {:>3.0} %",
        tip / 1e6,
        copy / 1e6,
        tip / copy * 100.0
    ));
    let cold = Fixture::with_tail(args, 1, None, 0)?;
    fill(&cold, OLD_RECORDS)?;
    let disk = cold.runtime.block_on(read_all(&cold.shards[0], OLD_RECORDS))?;
    drop(cold);
    // A virtual disk can be faster with one buffer, which stays in the host's cache, than with as many as a reply needs.
    for buffers in [1, REPLY_BYTES_MAX >> 20] {
        let limit = fio::read(&args.dir, 1 << 20, OLD_RECORDS * RECORD_BYTES as u64, buffers)?;
        print_result(&format!(
            "  from cold segments: {:>7.0} MB/s; fio, {buffers:>2} x 1 MiB   {:>7.0} MB/s; {:>3.0} %",
            disk / 1e6,
            limit / 1e6,
            disk / limit * 100.0
        ));
    }
    Ok(())
}

fn fill(fixture: &Fixture, count: u64) -> anyhow::Result<()> {
    fixture.runtime.block_on(async {
        for _ in 0..count / u64::from(RECORDS_OF_AN_APPEND) {
            fixture.shards[0].append(records(RECORDS_OF_AN_APPEND)).await?;
        }
        Ok(())
    })
}

/// Returns bytes of data per second.
async fn read_all(shard: &ShardHandle, count: u64) -> anyhow::Result<f64> {
    let started = Instant::now();
    let (mut next, mut bytes) = (Offset(0), 0);
    while started.elapsed() < READ_TIME {
        if next == Offset(count) {
            next = Offset(0);
        }
        let request = ReadRequest {
            from: next,
            bytes_max: REPLY_BYTES_MAX,
            records_max: 10_000,
            wait: Duration::ZERO,
            charged: false,
        };
        let reply = shard.read(request).await?;
        for (record, _) in reply.records() {
            assert_eq!(record.offset, next, "in order and without a gap");
            bytes += record.data.len();
            next = next.advance(1);
        }
    }
    Ok(bytes as f64 / started.elapsed().as_secs_f64())
}

fn memory_copy() -> f64 {
    const BYTES: usize = 10 << 20;
    const ROUNDS: usize = 50;
    let source = vec![7_u8; BYTES];
    let mut target = vec![0_u8; BYTES];
    let started = Instant::now();
    for _ in 0..ROUNDS {
        target.copy_from_slice(std::hint::black_box(&source));
        std::hint::black_box(&mut target);
    }
    (BYTES * ROUNDS) as f64 / started.elapsed().as_secs_f64()
}
