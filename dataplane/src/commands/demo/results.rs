//! Shows the results of the application and the alerts of the camera.

use futures_util::future::try_join_all;
use kinesis_client::{Client, Start, StreamReader};
use serde_json::Value;

use crate::commands::output::{print, printable};

/// Describes the rows of one window, or one alert.
type Describe = fn(&[Value]) -> String;

/// The streams with results, and their labels.
const STREAMS: [(&str, &str, Describe); 4] = [
    ("sales-per-minute", "sales", describe_minute),
    ("popular-items", "popular", describe_popular),
    ("spikes", "SPIKE", describe_spikes),
    ("alerts", "ALERT", describe_alert),
];

pub(super) struct Results(Vec<StreamReader>);

impl Results {
    pub(super) async fn start(client: &Client) -> anyhow::Result<Results> {
        let readers = STREAMS.map(|(stream, ..)| StreamReader::start(client, stream, Start::Now));
        Ok(Results(try_join_all(readers).await?))
    }

    /// Runs until a read fails.
    pub(super) async fn show(mut self) -> anyhow::Result<()> {
        loop {
            let reads = try_join_all(self.0.iter_mut().map(StreamReader::read)).await?;
            let mut lines = Vec::new();
            for (records, (_, label, describe)) in reads.iter().zip(STREAMS) {
                // Anybody can write to these streams.
                let rows = records.iter().filter_map(|it| serde_json::from_slice(&it.data).ok());
                let rows: Vec<Value> = rows.collect();
                for rows in rows.chunk_by(|one, next| time_of_day(one) == time_of_day(next)) {
                    lines.push(format!("{}  {label:8} {}", time_of_day(&rows[0]), describe(rows)));
                }
            }
            lines.sort();
            lines.iter().for_each(|line| print(&printable(line.as_bytes())));
        }
    }
}

fn time_of_day(row: &Value) -> &str {
    let time = row["window_end"].as_str().or(row["producerTime"].as_str());
    time.and_then(|time| time.get(11..19)).unwrap_or_default()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn describe_minute(rows: &[Value]) -> String {
    let revenue = rows[0]["revenue"].as_f64().unwrap_or_default();
    format!("{} items for {revenue:.2} in the last minute", rows[0]["sold"])
}

fn describe_popular(rows: &[Value]) -> String {
    let mut rows: Vec<&Value> = rows.iter().collect();
    rows.sort_by_key(|row| row["place"].as_u64());
    let items = rows.iter().map(|row| format!("{} {}", text(&row["item"]), row["sold"]));
    items.collect::<Vec<_>>().join(", ")
}

fn describe_spikes(rows: &[Value]) -> String {
    let spike = |row: &Value| {
        let (item, sold, average) = (text(&row["item"]), &row["sold"], &row["average"]);
        format!("{item}: {sold} sold in 10 seconds, against an average of {average}")
    };
    rows.iter().map(spike).collect::<Vec<_>>().join("; ")
}

fn describe_alert(rows: &[Value]) -> String {
    text(&rows[0]["message"]).to_owned()
}
