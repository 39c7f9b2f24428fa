//! Faults on the way to search engines, Splunk's HTTP event collector and HTTP endpoints.

use e2e::destinations::Server;
use e2e::fault_proxy::{FaultProxy, Protocol};

use super::{FaultTest, OUTAGES, Repeats, end, kill};
use crate::Site;

fn to_search_engine(kind: &str, version: &str, seed: u64) {
    let site = Site::new();
    let mut server = Server::search(kind, version, &site.directory.path().join(kind)).unwrap();
    let proxy = FaultProxy::start(server.port(), Protocol::Bulk, seed).unwrap();
    let endpoint = server.endpoint();
    // The retries must last longer than a restart of the engine on a busy machine.
    let test = FaultTest {
        spec: format!(
            "buffering: {{sizeMiB: 1, intervalSeconds: 1}}
  retryDurationSeconds: 900
  destination:
    {kind}: {{endpoint: 'http://127.0.0.1:{}', indexName: flights}}",
            proxy.port()
        ),
        reader: vec!["search", &endpoint, "flights"],
        backup: "refused lake refused/",
        repeats: Repeats::Forbidden,
        seconds: 60,
        environment: Vec::new(),
        proxies: vec![proxy],
        outages: &OUTAGES,
    };
    // Only once, because search engines start slowly.
    let mut servers = Some(&mut server).into_iter();
    test.run(&site, &mut |_| servers.next().into_iter().for_each(kill));
}

#[test]
fn faults_neither_lose_nor_repeat_flights_to_elasticsearch() {
    to_search_engine("elasticsearch", "8.19.21", 3);
}

#[test]
fn faults_neither_lose_nor_repeat_flights_to_opensearch() {
    to_search_engine("opensearch", "3.6.0", 4);
}

#[test]
fn faults_lose_no_flights_to_an_http_endpoint() {
    let site = Site::new();
    let directory = site.directory.path().join("collector");
    let (mut server, port) = Server::collector(&directory).unwrap();
    let proxy = FaultProxy::start(port, Protocol::Http, 5).unwrap();
    let received = directory.join("received.jsonl");
    let test = FaultTest {
        spec: format!(
            "buffering: {{sizeMiB: 1, intervalSeconds: 1}}
  retryDurationSeconds: 5
  destination:
    httpEndpoint: {{url: 'http://127.0.0.1:{}/', contentEncoding: GZIP, accessKeyRef: {{name: endpoint, key: key}}}}
---
apiVersion: v1
kind: Secret
metadata: {{name: endpoint}}
stringData: {{key: key}}",
            proxy.port()
        ),
        reader: vec!["logs", received.to_str().unwrap()],
        backup: "refused lake refused/",
        repeats: Repeats::Counted,
        seconds: 35,
        environment: vec![("AS_LOGS", "yes".to_owned())],
        proxies: vec![proxy],
        outages: &OUTAGES,
    };
    // The collector acknowledges data that is in memory for another second, so it is stopped in
    // order.
    test.run(&site, &mut |_| end(&mut server));
}

#[test]
fn faults_lose_no_flights_to_splunk() {
    let site = Site::new();
    let directory = site.directory.path().join("collector");
    let (mut server, _) = Server::collector(&directory).unwrap();
    let proxy = FaultProxy::start(server.port(), Protocol::Http, 6).unwrap();
    let received = directory.join("received.jsonl");
    let test = FaultTest {
        spec: format!(
            "buffering: {{sizeMiB: 1, intervalSeconds: 1}}
  retryDurationSeconds: 10
  destination:
    splunk: {{hecEndpoint: 'http://127.0.0.1:{}', hecTokenRef: {{name: s3, key: id}},
      hecAcknowledgmentTimeoutSeconds: 180}}",
            proxy.port()
        ),
        reader: vec!["collector", received.to_str().unwrap()],
        backup: "refused lake refused/",
        repeats: Repeats::Counted,
        seconds: 35,
        environment: Vec::new(),
        proxies: vec![proxy],
        outages: &OUTAGES,
    };
    // Only once: the collector forgets its pending acknowledgments, and Leat waits three minutes
    // for each.
    let mut servers = Some(&mut server).into_iter();
    test.run(&site, &mut |_| servers.next().into_iter().for_each(end));
}
