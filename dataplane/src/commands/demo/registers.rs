//! The cash registers of the shop.

use std::ops::Range;
use std::time::Duration;

use jiff::Timestamp;
use kinesis_client::{Client, NewRecord, Start, StreamReader, StreamWriter};
use model::{Clock, SystemClock};
use rand::seq::IndexedRandom;

pub(super) const COUNT: u32 = 300;
const STREAM: &str = "sales";
const TICK: Duration = Duration::from_millis(200);
const RETRY_MAX: Duration = Duration::from_secs(30);
/// One of the registers sells an item after each of these intervals.
const SALE_INTERVAL_MS: usize = 10;
const MINUTE_MS: u64 = 60_000;
/// The part of each minute in which umbrellas are in demand.
const RAIN_MS: Range<u64> = 20_000..30_000;

struct Item {
    name: &'static str,
    price: &'static str,
    /// The share in all sales.
    weight: u32,
}

const ITEMS: [Item; 8] = [
    Item { name: "coffee", price: "3.20", weight: 24 },
    Item { name: "bread", price: "2.75", weight: 20 },
    Item { name: "milk", price: "1.19", weight: 18 },
    Item { name: "apples", price: "2.49", weight: 16 },
    Item { name: "cheese", price: "5.80", weight: 10 },
    Item { name: "chocolate", price: "1.95", weight: 8 },
    Item { name: "flowers", price: "9.50", weight: 3 },
    Item { name: "umbrella", price: "14.90", weight: 1 },
];

/// Runs until a write fails.
pub(super) async fn run(client: &Client) -> anyhow::Result<()> {
    let mut writer = StreamWriter::new(client.clone(), STREAM, RETRY_MAX);
    let mut written_until = SystemClock.now().0;
    // A new shop begins with the sales of the last whole minute, so that it has results at once.
    if is_empty(client).await? {
        written_until = (written_until / MINUTE_MS - 1) * MINUTE_MS;
    }
    loop {
        let now = SystemClock.now().0;
        // The registers do not make up for a long pause, such as the sleep of a laptop.
        let start = written_until.max(now - 2 * MINUTE_MS);
        for time in (start..now).step_by(SALE_INTERVAL_MS) {
            writer.push(sale(time)?);
        }
        writer.flush().await?;
        written_until = written_until.max(now);
        tokio::time::sleep(TICK).await;
    }
}

async fn is_empty(client: &Client) -> anyhow::Result<bool> {
    let mut reader = StreamReader::start(client, STREAM, Start::Oldest).await?;
    while !reader.has_caught_up() {
        if !reader.read().await?.is_empty() {
            return Ok(false);
        }
    }
    Ok(true)
}

fn sale(time_ms: u64) -> anyhow::Result<NewRecord> {
    let is_raining = RAIN_MS.contains(&(time_ms % MINUTE_MS));
    let weight = |item: &Item| if is_raining && item.name == "umbrella" { 50 } else { item.weight };
    let Item { name, price, .. } = ITEMS.choose_weighted(&mut rand::rng(), weight)?;
    let register = format!("register-{}", rand::random_range(1..=COUNT));
    let time = Timestamp::from_millisecond(time_ms.try_into()?)?.strftime("%F %T%.3f");
    let data = format!(
        r#"{{"register":"{register}","item":"{name}","price":{price},"sold_at":"{time}","made_up":true}}"#
    );
    Ok(NewRecord { key: register, data: data.into(), number: time_ms })
}
