//! From a file to an answer, with `leat put` and `leat sql query`.

use e2e::{Leat, Start, program, python, repetitions};

use crate::clients::succeeds;

/// Runs a script beside a new server, in the folder of the server's files.
fn run_script(script: &str, start: impl FnOnce(Start) -> Start, argument: &str) {
    let directory = tempfile::tempdir().unwrap();
    let files = directory.path().to_str().unwrap();
    let data = tempfile::tempdir().unwrap();
    let on_data = Start::on(data.path()).with(&["--files-dir", files]);
    let leat = Leat::start(&start(on_data)).unwrap();
    let variables = [
        ("AWS_ENDPOINT_URL", &*leat.endpoint()),
        ("AWS_DEFAULT_REGION", "us-east-1"),
        ("AWS_ACCESS_KEY_ID", "any"),
        ("AWS_SECRET_ACCESS_KEY", "any"),
    ];
    succeeds(
        python(script).arg(argument).env("LEAT", program()).envs(variables).current_dir(files),
    );
}

#[test]
fn queries_on_generated_records_agree_with_duckdb() {
    run_script("analytics/query_differential.py", |it| it, &repetitions(12, 300).to_string());
}

#[test]
fn the_files_of_vega_datasets_go_through_a_query_and_parquet() {
    let files = concat!(env!("CARGO_MANIFEST_DIR"), "/../target/data/vega/vega_datasets/_data");
    run_script("analytics/query_files.py", |it| it, files);
}

#[test]
fn compressed_records_are_read_and_refused_ones_are_reported() {
    let port = e2e::free_port().unwrap().to_string();
    let function = [
        ("AWS_ENDPOINT_URL_LAMBDA", &*format!("http://127.0.0.1:{port}")),
        ("AWS_ACCESS_KEY_ID", "any"),
        ("AWS_SECRET_ACCESS_KEY", "any"),
    ];
    run_script("analytics/query_decoding.py", |it| it.with_environment(&function), &port);
}
