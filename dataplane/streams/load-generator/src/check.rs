//! Reads all records back and checks that the stream has each record exactly once.

use std::collections::BTreeSet;
use std::fmt;

use anyhow::Context;
use futures_util::future::try_join_all;
use indicatif::ProgressBar;
use serde::Serialize;
use serde_json::json;

use crate::args::Args;
use crate::record::number_of;
use kinesis_client::Client;

#[derive(Debug, Default, Serialize)]
pub(crate) struct CheckResult {
    put: u64,
    read: u64,
    missing: u64,
    repeated: u64,
    foreign: u64,
}

impl CheckResult {
    pub(crate) fn is_exactly_once(&self) -> bool {
        self.missing == 0 && self.repeated == 0
    }
}

impl fmt::Display for CheckResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let CheckResult { put, read, missing, repeated, foreign } = self;
        write!(
            f,
            "check: {put} written, {read} read back, {missing} missing, {repeated} duplicates, {foreign} from other producers"
        )
    }
}

/// An iterator at the current end of each open shard.
pub(crate) async fn tips(client: &Client, stream: &str) -> anyhow::Result<Vec<String>> {
    let mut iterators = Vec::new();
    let mut request = json!({"StreamName": stream, "ShardFilter": {"Type": "AT_LATEST"}});
    loop {
        let reply = client.call("ListShards", &request).await?;
        for shard in reply["Shards"].as_array().context("ListShards has no Shards")? {
            let shard = shard["ShardId"].as_str().context("a shard without an id")?;
            iterators.push(iterator(client, stream, shard, "LATEST").await?);
        }
        match reply["NextToken"].as_str() {
            Some(token) => request = json!({"NextToken": token}),
            None => return Ok(iterators),
        }
    }
}

/// Reads from the iterators to the end of the stream, including the child shards of splits and merges. Iterators expire
/// after five minutes, so a longer run cannot be checked.
pub(crate) async fn read_back(
    client: &Client,
    args: &Args,
    starts: Vec<String>,
    progress: &ProgressBar,
) -> anyhow::Result<CheckResult> {
    let mut seen = vec![false; usize::try_from(args.records)?];
    let mut checked = CheckResult { put: args.records, ..CheckResult::default() };
    let mut iterators = starts;
    let mut known = BTreeSet::new();
    while !iterators.is_empty() {
        let shards = iterators.drain(..).map(|start| read_shard(client, start, progress));
        let mut children = BTreeSet::new();
        for (numbers, of_shard) in try_join_all(shards).await? {
            for number in numbers {
                checked.read += 1;
                match seen.get_mut(usize::try_from(number)?) {
                    None => checked.foreign += 1,
                    Some(seen) if *seen => checked.repeated += 1,
                    Some(seen) => *seen = true,
                }
            }
            children.extend(of_shard);
        }
        // A merged shard has two parents, and is read only once.
        for child in children.into_iter().filter(|child| known.insert(child.clone())) {
            iterators.push(iterator(client, &args.stream, &child, "TRIM_HORIZON").await?);
        }
    }
    checked.missing = seen.iter().filter(|seen| !**seen).count() as u64;
    Ok(checked)
}

async fn iterator(
    client: &Client,
    stream: &str,
    shard: &str,
    kind: &str,
) -> anyhow::Result<String> {
    let request = json!({"StreamName": stream, "ShardId": shard, "ShardIteratorType": kind});
    let reply = client.call("GetShardIterator", &request).await?;
    let iterator = reply["ShardIterator"].as_str();
    Ok(iterator.context("GetShardIterator has no ShardIterator")?.to_owned())
}

/// Returns the numbers of a shard's records, and the ids of its child shards.
async fn read_shard(
    client: &Client,
    start: String,
    progress: &ProgressBar,
) -> anyhow::Result<(Vec<u64>, Vec<String>)> {
    let mut children = Vec::new();
    let mut numbers = Vec::new();
    let mut iterator = Some(start);
    while let Some(current) = iterator {
        let reply = client.call("GetRecords", &json!({"ShardIterator": current})).await?;
        let records = reply["Records"].as_array().context("GetRecords has no Records")?;
        for record in records {
            let data = record["Data"].as_str().context("a record has no Data")?;
            numbers.push(number_of(&base64_simd::STANDARD.decode_to_vec(data)?)?);
        }
        progress.inc(records.len() as u64);
        let shards = reply["ChildShards"].as_array().into_iter().flatten();
        children.extend(shards.filter_map(|child| Some(child["ShardId"].as_str()?.to_owned())));
        let caught_up = records.is_empty() && reply["MillisBehindLatest"] == 0;
        iterator = reply["NextShardIterator"].as_str().filter(|_| !caught_up).map(str::to_owned);
    }
    Ok((numbers, children))
}
