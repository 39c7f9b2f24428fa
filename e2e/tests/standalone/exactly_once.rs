//! A record counts once from its producer through SQL and another stream to files, however often the server is killed.

use std::io::Write;
use std::time::Duration;

use e2e::{Leat, Start, python};
use rand::RngExt;

use crate::clients::succeeds;
use crate::commands::{command, finish, resource};

/// A row for each flight, and sums of windows, which need the application's state.
const CODE: &str = "
CREATE STREAM legs (carrier VARCHAR(2), flight INT, distance INT);
CREATE PUMP p1 AS INSERT INTO legs SELECT STREAM carrier, flight, distance FROM IN_001;
CREATE STREAM sums (carrier VARCHAR(2), flights BIGINT, distance BIGINT);
CREATE PUMP p2 AS INSERT INTO sums SELECT STREAM s.carrier, COUNT(*), SUM(s.distance) FROM IN_001 AS s
  GROUP BY s.carrier, STEP(s.ROWTIME BY INTERVAL '1' SECOND);";

fn manifest(lake: &str, header: &str, result_shards: usize) -> String {
    let column = |name| {
        let kind = if ["flight", "distance"].contains(&name) { "INT" } else { "VARCHAR(20)" };
        let name = if ["carrier", "flight", "distance"].contains(&name) {
            name.to_uppercase()
        } else {
            format!("c_{name}")
        };
        format!("{{name: {name}, sqlType: {kind}}}")
    };
    let columns = Vec::from_iter(header.split(',').map(column)).join(", ");
    let application = format!(
        "{{runtime: SQL, checkpointing: {{intervalSeconds: 1, minPauseSeconds: 0}}, sql: {{code: {CODE:?},
          inputs: [{{namePrefix: IN, stream: {{name: flights}}, startingPosition: TRIM_HORIZON,
            schema: {{format: {{csv: {{}}}}, columns: [{columns}]}}}}],
          outputs: [{{name: LEGS, stream: {{name: legs}}}}, {{name: SUMS, deliveryStream: {{name: sums}}}}]}}}}"
    );
    let delivery = |name: &str, source: &str, destination: &str| {
        let spec = format!(
            "{{{source} buffering: {{intervalSeconds: 0}}, processing: {{appendDelimiter: \"\\n\"}}, destination: {{{destination}}}}}"
        );
        resource("DeliveryStream", name, &spec)
    };
    let from =
        |stream| format!("source: {{stream: {{name: {stream}, startingPosition: TRIM_HORIZON}}}},");
    let files = |folder| format!("directory: {{path: '{lake}/{folder}'}}");
    [
        resource("Stream", "flights", "{shardCount: 2}"),
        resource("Stream", "legs", &format!("{{shardCount: {result_shards}}}")),
        resource("Stream", "copies", "{shardCount: 3}"),
        delivery("sums", "", &files("sums")),
        delivery("copy", &from("legs"), "stream: {name: copies}"),
        delivery("legs", &from("copies"), &files("legs")),
        resource("AnalyticsApp", "flights", &application),
    ]
    .concat()
}

#[test]
fn flights_count_once_from_put_through_sql_to_files_although_the_server_is_killed() {
    let (count, kills) = (e2e::repetitions(20_000, 336_776), e2e::repetitions(8, 20) as usize);
    let directory = tempfile::tempdir().unwrap();
    let path = |name| directory.path().join(name).to_str().unwrap().to_owned();
    let csv = python("lib/nycflights.py").arg(e2e::flights()).arg(count.to_string()).output();
    let csv = String::from_utf8(csv.unwrap().stdout).unwrap();
    std::fs::write(path("flights.csv"), &csv).unwrap();
    let lines = Vec::from_iter(csv.lines());
    let address = format!("127.0.0.1:{}", e2e::free_port().unwrap());
    let start = |kill: usize| {
        std::fs::write(path("all.yaml"), manifest(&path("lake"), lines[0], 1 + kill / 3 % 3))
            .unwrap();
        let start = Start::on(path("data").as_ref());
        Leat::start(&start.with(&["--listen", &address, "-f", &path("all.yaml")])).unwrap()
    };
    let (mut leat, mut random) = (start(0), e2e::seeded_rng(5));
    let mut put = command(&leat.endpoint(), "put flights").spawn().unwrap();
    for (kill, part) in (1..).zip(lines[1..].chunks(lines.len().div_ceil(kills))) {
        let pause = Duration::from_millis(random.random_range(20..60));
        for some in part.chunks(part.len().div_ceil(20)) {
            put.stdin.as_mut().unwrap().write_all((some.join("\n") + "\n").as_bytes()).unwrap();
            std::thread::sleep(pause);
        }
        leat.kill();
        leat = start(kill);
    }
    finish(put, "").unwrap();
    succeeds(python("analytics/flight_sums.py").arg(path("flights.csv")).arg(path("lake")));
}
