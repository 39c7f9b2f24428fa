//! `leat demo`: a server with the resources of `shop.yaml`, and the clients of a made-up shop.

mod camera;
mod registers;
mod results;

use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, ensure};
use clap::Parser;
use k8s_openapi::ByteString;
use kinesis_client::{Client, LOCAL_ENDPOINT, Service};

use super::output::{print, write};
use crate::args::{DemoArgs, StandaloneArgs};
use crate::roles::standalone::{self, StoppedServer};
use crate::server::CONSOLE_PATH;
use crate::services::manifests::ManifestFile;

const MANIFEST: &str = include_str!("demo/shop.yaml");

/// `stopped` receives the server, also when the shop has failed.
pub(crate) async fn run(args: DemoArgs, stopped: &mut Option<StoppedServer>) -> anyhow::Result<()> {
    if args.print {
        write(MANIFEST.as_bytes());
        return Ok(());
    }
    ensure!(
        args.listen.ip().is_loopback(),
        "--listen needs a loopback address, such as 127.0.0.1:4567"
    );
    let server = StandaloneArgs {
        data_dir: args.data_dir.clone(),
        listen: args.listen,
        ..StandaloneArgs::parse_from(["standalone"])
    };
    let manifest =
        [ManifestFile { name: "shop.yaml".to_owned(), content: ByteString(MANIFEST.into()) }];
    let mut result = Ok(());
    let shop = async |address| {
        let time = args.seconds.map_or(Duration::MAX, Duration::from_secs);
        result =
            tokio::time::timeout(time, run_shop(address, &args.data_dir)).await.unwrap_or(Ok(()));
    };
    let served = Box::pin(standalone::serve(server, &manifest, shop)).await;
    *stopped = Some(served.context("the shop cannot start")?);
    print(&format!("\nThe shop is closed. Its data stays in {}.", args.data_dir.display()));
    result
}

/// Runs until a client fails.
async fn run_shop(address: SocketAddr, data_dir: &Path) -> anyhow::Result<()> {
    let endpoint = format!("http://{address}");
    let streams = Client::local(&endpoint, Service::STREAMS)?;
    let video = Client::local(&endpoint, Service::VIDEO)?;
    let results = results::Results::start(&streams).await?;
    let options =
        if endpoint == LOCAL_ENDPOINT { String::new() } else { format!(" --endpoint {endpoint}") };
    let files = data_dir.join("files/lake/sales/*/*.parquet");
    print(&format!(
        "The shop is open at {endpoint}\n\
         All data is made up: {} cash registers and a drawn visitor. Times are in UTC. Ctrl-C stops the shop.\n\n\
         In a browser:\n  \
           {endpoint}{CONSOLE_PATH}\n\n\
         In another terminal:\n  \
           leat get{options}\n  \
           leat tail sales{options}\n  \
           leat demo --print\n  \
           duckdb -c \"SELECT item, sum(price) FROM '{}' GROUP BY item\"\n",
        registers::COUNT,
        files.display()
    ));
    tokio::select! {
        failed = registers::run(&streams) => failed.context("the cash registers failed"),
        failed = camera::run(&video) => failed.context("the camera failed"),
        failed = results.show() => failed.context("reading the results failed"),
    }
}
