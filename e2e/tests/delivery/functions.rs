//! The mapping of the manual calls a handler with AWS's Powertools, in AWS's emulator.

use std::io::{BufRead, BufReader, Write};
use std::process::Stdio;

use e2e::destinations::{ACCESS_KEY, SECRET_KEY};
use e2e::{Leat, free_port, manual};

use crate::{CREDENTIALS, Site};

const LAST_SETTING: &str = "failureStream: failed-orders";

/// `settings` replace the last setting of the manual. `args` are the last ones of `ship_orders.py`.
fn ship_orders(settings: &str, args: &[&str]) {
    let site = Site::new();
    let [port, function, runtime] = [(); 3].map(|()| free_port().unwrap().to_string());
    let page = manual::Page::read("docs/functions.md")
        .replace("shipping:8080", &format!("127.0.0.1:{function}"));
    site.leat(page.replace(LAST_SETTING, settings).code("yaml").next().unwrap()).stop().unwrap();
    let start = site.start(&["--listen", &format!("127.0.0.1:{port}")]);
    let mut leat = Leat::start(&start).unwrap();
    let mut script =
        site.script(&leat.endpoint(), "functions/ship_orders.py", &[&function, &runtime]);
    script
        .args(args)
        .current_dir(site.directory.path())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped());
    script.envs([("AWS_ACCESS_KEY_ID", ACCESS_KEY), ("AWS_SECRET_ACCESS_KEY", SECRET_KEY)]);
    let mut script = script.spawn().unwrap();
    for request in BufReader::new(script.stdout.take().unwrap()).lines() {
        assert_eq!(request.unwrap(), "restart");
        leat.kill();
        leat = Leat::start(&start).unwrap();
        writeln!(script.stdin.as_ref().unwrap(), "restarted").unwrap();
    }
    assert!(script.wait().unwrap().success(), "{}", leat.log());
    leat.stop().unwrap();
}

#[test]
fn the_page_about_functions_works_as_pasted() {
    ship_orders(LAST_SETTING, &["2000", "0", "stream"]);
}

#[test]
fn kills_lose_no_orders_to_a_function() {
    let settings = format!(
        "parallelizationFactor: 3\n  backup: {{s3: {{bucket: lake, endpoint: S3, prefix: orders/, {CREDENTIALS}}}}}"
    );
    ship_orders(&settings, &["100000", "10", "bucket"]);
}
