//! Definitions with only the names of AWS reach real servers through the bindings of the manual.

use e2e::Leat;
use e2e::bindings::BindingsExample;
use e2e::destinations::Server;

use crate::Site;

/// Runs `bound_pipelines.py` with each list of arguments. `addresses` replace those of the manual.
fn run(site: &Site, addresses: &[(&str, &str)], commands: &[&[&str]]) {
    let directory = site.directory.path();
    let example = BindingsExample::start(directory, "127.0.0.1", &site.s3).unwrap();
    let values =
        addresses.iter().fold(example.values.clone(), |text, (old, new)| text.replace(old, new));
    let file = directory.join("bindings.yaml");
    std::fs::write(&file, values).unwrap();
    std::fs::write(directory.join("resources.yaml"), &example.secret).unwrap();
    let leat = Leat::start(&site.start(&["--bindings", file.to_str().unwrap()])).unwrap();
    for args in commands {
        let mut script = site.script(&leat.endpoint(), "delivery/bound_pipelines.py", args);
        let status = script.env("AWS_ENDPOINT_URL_GLUE", example.glue.endpoint()).status().unwrap();
        assert!(status.success(), "{}", leat.log());
    }
    leat.stop().unwrap();
}

#[test]
fn functions_with_the_libraries_of_aws_transform_records_and_credentials_stay_with_their_servers() {
    run(&Site::new(), &[], &[&["parquet", "go", "java", "python"], &["limits"]]);
}

#[test]
fn a_domain_is_opensearch_and_glue_is_a_rest_catalog() {
    let site = Site::new();
    let search =
        Server::search("opensearch", "3.6.0", &site.directory.path().join("search")).unwrap();
    let catalog = Server::iceberg(&site.directory.path().join("catalog"), &site.s3).unwrap();
    let (search_url, catalog_url) = (&*search.endpoint(), &*catalog.endpoint());
    let addresses = [
        ("http://opensearch.shop.svc:9200", search_url),
        ("http://iceberg.shop.svc:8181", catalog_url),
    ];
    run(&site, &addresses, &[&["others", search_url, catalog_url]]);
}
