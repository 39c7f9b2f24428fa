//! `leat demo`.

use std::io::{BufRead, BufReader};

use e2e::{Leat, Start};
use rustix::process::{Pid, Signal, kill_process};

use super::{command, finish, run};
use crate::clients::succeeds;

#[test]
fn the_shop_shows_results_and_alerts_and_its_files_have_the_same_sums() {
    let directory = tempfile::tempdir().unwrap();
    let mut demo = command("", "demo --listen 127.0.0.1:0 --seconds 120");
    let mut demo = demo.current_dir(directory.path()).spawn().unwrap();
    let mut lines = BufReader::new(demo.stdout.take().unwrap()).lines();
    let mut printed = String::new();
    while !["made up", "sales  ", "popular ", "SPIKE    umbrella", "ALERT "]
        .iter()
        .all(|it| printed.contains(it))
    {
        printed += &(lines.next().expect(&printed).unwrap() + "\n");
    }
    kill_process(Pid::from_child(&demo), Signal::INT).unwrap();
    let output = demo.wait_with_output().unwrap();
    assert!(output.status.success() && output.stderr.is_empty(), "{output:?}");

    // The printed manifest is the one that ran.
    let data = directory.path().join("leat-demo");
    let leat = Leat::start(&Start::on(&data)).unwrap();
    let manifest = finish(command("", "demo --print").spawn().unwrap(), "").unwrap();
    let applied = run(&leat, "apply -f -", &manifest).unwrap();
    assert_eq!(applied.matches(" unchanged\n").count(), 9, "{applied}");
    let results = run(&leat, "tail sales-per-minute --no-follow", "").unwrap();
    succeeds(e2e::python("platform/demo_sums.py").arg(data.join("files/lake/sales")).arg(results));
}
