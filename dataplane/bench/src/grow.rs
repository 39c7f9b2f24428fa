//! Measures logs that grow: appends to new segments, beside writes of fio to new files.

use std::time::Instant;

use futures_util::future::try_join_all;

use crate::engine::{Fixture, RECORD_BYTES, records};
use crate::{Args, fio, print_result};

const SHARDS: usize = 4;
/// The load of `leat bench`: 8 PutRecords calls at a time, with 500 records for 4 shards.
const CLIENTS: usize = 8;
const RECORDS_OF_AN_APPEND: u32 = 125;
const FIO_BLOCK_BYTES: u64 = 512 << 10;
/// Leat and fio each write this much in a round.
const BYTES: u64 = 4 << 30;
const ROUNDS: usize = 3;

pub(crate) fn run(args: &Args) -> anyhow::Result<()> {
    print_result(&format!(
        "\ngrow: {SHARDS} new shards, {CLIENTS} clients, each with appends of {RECORDS_OF_AN_APPEND} records of {RECORD_BYTES} bytes to all shards at once"
    ));
    for _ in 0..ROUNDS {
        let written = append(args)?;
        let limit = fio::write_new(&args.dir, FIO_BLOCK_BYTES, SHARDS, BYTES)?;
        print_result(&format!(
            "  {:>7.1} MB/s of data; fio, {} KiB writes to new files {:>7.1} MB/s; {:>3.0} %",
            written / 1e6,
            FIO_BLOCK_BYTES >> 10,
            limit / 1e6,
            written / limit * 100.0
        ));
    }
    Ok(())
}

/// Returns bytes of data per second.
fn append(args: &Args) -> anyhow::Result<f64> {
    let fixture = Fixture::new(args, SHARDS, None)?;
    let bytes_of_a_call = u64::from(RECORDS_OF_AN_APPEND) * (RECORD_BYTES * SHARDS) as u64;
    let calls = BYTES / bytes_of_a_call / CLIENTS as u64;
    let started = Instant::now();
    let clients = (0..CLIENTS).map(|_| {
        let shards = fixture.shards.clone();
        fixture.runtime.spawn(async move {
            for _ in 0..calls {
                let appends =
                    shards.iter().map(|shard| shard.append(records(RECORDS_OF_AN_APPEND)));
                try_join_all(appends).await?;
            }
            anyhow::Ok(())
        })
    });
    for client in fixture.runtime.block_on(try_join_all(clients))? {
        client?;
    }
    let written = calls * CLIENTS as u64 * bytes_of_a_call;
    Ok(written as f64 / started.elapsed().as_secs_f64())
}
