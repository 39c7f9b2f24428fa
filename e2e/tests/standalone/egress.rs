//! The proxy and the certificate authorities for connections to destinations.

use std::io::{BufRead, BufReader};
use std::net::TcpListener;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use e2e::cluster::wait;
use e2e::{Leat, Start};

use crate::clients::succeeds;

/// Starts a delivery stream whose destination and backup are both at this URL.
fn deliver_to(directory: &Path, url: &str, variable: (&str, &str)) -> Leat {
    let manifest = format!(
        "apiVersion: leat.dev/v1alpha1\nkind: DeliveryStream\nmetadata: {{name: logs}}\n\
         spec: {{destination: {{httpEndpoint: {{url: '{url}/in'}}}}, backup: {{s3: {{bucket: lake, endpoint: '{url}'}}}}}}"
    );
    let file = directory.join("logs.yaml");
    std::fs::write(&file, manifest).unwrap();
    let start = Start::on(&directory.join("data")).with(&["-f", file.to_str().unwrap()]);
    Leat::start(&start.with_environment(&[
        ("AWS_ACCESS_KEY_ID", "any"),
        ("AWS_SECRET_ACCESS_KEY", "any"),
        variable,
    ]))
    .unwrap()
}

#[test]
fn requests_to_servers_and_to_buckets_go_through_the_proxy() {
    let (directory, proxy) =
        (tempfile::tempdir().unwrap(), TcpListener::bind("127.0.0.1:0").unwrap());
    let url = format!("http://{}", proxy.local_addr().unwrap());
    let leat = deliver_to(directory.path(), "https://server.invalid", ("LEAT_PROXY", &url));
    // The connections stay open, so the second one is not a repetition.
    for connection in [(); 2].map(|()| proxy.accept().unwrap().0) {
        let request = BufReader::new(connection).lines().next().unwrap().unwrap();
        assert_eq!(request, "CONNECT server.invalid:443 HTTP/1.1");
    }
    leat.stop().unwrap();
}

#[test]
fn servers_and_buckets_are_trusted_with_an_additional_authority() {
    let directory = tempfile::tempdir().unwrap();
    let request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=test -keyout key -out cert \
        -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE";
    succeeds(Command::new("openssl").args(request.split(' ')).current_dir(&directory));
    let [certificate, key] =
        ["cert", "key"].map(|name| directory.path().join(name).display().to_string());
    // Any server with TLS will do.
    let start = Start::on(&directory.path().join("server")).with(&[
        "--tls-cert",
        &certificate,
        "--tls-key",
        &key,
    ]);
    let server = Leat::start(&start).unwrap();
    let url = format!("https://{}", server.address());
    let pem = std::fs::read_to_string(&certificate).unwrap();
    for (authorities, want) in
        [("", "the destination: TLS handshake failed"), (&pem, "connection check passed")]
    {
        let leat = deliver_to(directory.path(), &url, ("LEAT_CA_CERTIFICATES", authorities));
        let logged =
            wait(want, Duration::from_secs(30), || Ok(leat.log().contains(want).then_some(())));
        assert!(logged.is_ok(), "{}", leat.log());
        leat.stop().unwrap();
    }
}
