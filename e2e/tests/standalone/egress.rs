//! The proxy, the certificate authorities and the server's own identity in connections to destinations.

use std::io::{BufRead, BufReader};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use e2e::cluster::wait;
use e2e::{Leat, Start};

use crate::clients::succeeds;
use crate::commands::resource;

const WAIT_MAX: Duration = Duration::from_secs(30);
const KEY: [(&str, &str); 2] = [("AWS_ACCESS_KEY_ID", "any"), ("AWS_SECRET_ACCESS_KEY", "any")];

/// Starts a server with one delivery stream, and one item of bindings.
fn start(directory: &Path, spec: &str, binding: &str, variables: &[(&str, &str)]) -> Leat {
    let [manifest, bindings] =
        ["logs.yaml", "bindings.yaml"].map(|it| directory.join(it).display().to_string());
    let secret =
        "apiVersion: v1\nkind: Secret\nmetadata: {name: user}\nstringData: {name: loader}\n";
    std::fs::write(&manifest, secret.to_owned() + &resource("DeliveryStream", "logs", spec))
        .unwrap();
    std::fs::write(&bindings, format!("bindings: [{{{binding}}}]")).unwrap();
    let start =
        Start::on(&directory.join("data")).with(&["-f", &manifest, "--bindings", &bindings]);
    // The key of whoever runs the tests must have no effect.
    let unset = [
        "AWS_ACCESS_KEY_ID",
        "AWS_SECRET_ACCESS_KEY",
        "AWS_SESSION_TOKEN",
        "AWS_EC2_METADATA_DISABLED",
    ];
    Leat::start(&start.with_environment(&unset.map(|it| (it, ""))).with_environment(variables))
        .unwrap()
}

/// Starts a delivery stream whose destination and backup are both at this URL.
fn deliver_to(directory: &Path, url: &str, variable: (&str, &str)) -> Leat {
    let spec = format!(
        "{{destination: {{httpEndpoint: {{url: '{url}/in'}}}}, backup: {{s3: {{bucket: lake, endpoint: '{url}'}}}}}}"
    );
    start(directory, &spec, "", &[KEY[0], KEY[1], variable])
}

fn to_bucket(url: &str) -> String {
    format!("{{destination: {{s3: {{bucket: lake, endpoint: '{url}'}}}}}}")
}

/// A server that never answers, and its URL.
fn listen() -> (TcpListener, String) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    listener.set_nonblocking(true).unwrap();
    (listener, url)
}

fn accept(listener: &TcpListener) -> TcpStream {
    wait("a connection", WAIT_MAX, || Ok(listener.accept().ok())).unwrap().0
}

fn head_of_request(listener: &TcpListener) -> String {
    BufReader::new(accept(listener))
        .lines()
        .map_while(Result::ok)
        .take_while(|line| !line.is_empty())
        .collect()
}

fn wait_for_log(leat: &Leat, want: &str) {
    let logged = wait(want, WAIT_MAX, || Ok(leat.log().contains(want).then_some(())));
    assert!(logged.is_ok(), "{want}\n{}", leat.log());
}

#[test]
fn buckets_are_reached_without_the_proxy_of_the_system() {
    let (directory, (bucket, url), (proxy, proxy_url)) =
        (tempfile::tempdir().unwrap(), listen(), listen());
    let unset = ["LEAT_PROXY", "NO_PROXY", "no_proxy"].map(|it| (it, ""));
    let variables =
        [&KEY[..], &unset, &[("HTTP_PROXY", &proxy_url), ("ALL_PROXY", &proxy_url)]].concat();
    let _leat = start(directory.path(), &to_bucket(&url), "", &variables);
    assert!(head_of_request(&bucket).starts_with("GET /lake/"));
    assert!(proxy.accept().is_err());
}

#[test]
fn a_server_without_credentials_says_so_and_asks_no_disabled_metadata_service() {
    let (directory, (metadata, url)) = (tempfile::tempdir().unwrap(), listen());
    let disabled = [("AWS_METADATA_ENDPOINT", &*url), ("AWS_EC2_METADATA_DISABLED", "True")];
    for (variables, why) in [
        (&disabled[..], "AWS_EC2_METADATA_DISABLED is true"),
        (&[], "the metadata service has none"),
    ] {
        let leat = start(directory.path(), &to_bucket(&url), "", variables);
        wait_for_log(&leat, &format!("credentials unavailable: none are set, and {why}"));
        leat.stop().unwrap();
    }
    assert!(metadata.accept().is_err());
}

#[test]
fn the_session_token_of_the_server_goes_only_to_addresses_that_its_owner_has_named() {
    let (server, url) = listen();
    let with_token = [KEY[0], KEY[1], ("AWS_SESSION_TOKEN", "t0ken")];
    let backup = "backup: {directory: {path: refused}}";
    let function = format!(
        "functionArn: 'arn:aws:lambda:us-east-1:000000000000:function:f', endpoint: '{url}'"
    );
    for spec in [
        to_bucket(&url),
        format!(
            "{{destination: {{opensearch: {{endpoint: '{url}', indexName: a, credentials: {{aws: {{region: us-east-1}}}}}}}}, {backup}}}"
        ),
        format!(
            "{{processing: {{transform: {{lambda: {{{function}}}}}}}, destination: {{directory: {{path: a}}}}}}"
        ),
        format!(
            "{{source: {{mirror: {{streamName: a, region: us-east-1, endpoint: '{url}'}}}}, destination: {{directory: {{path: a}}}}}}"
        ),
    ] {
        let directory = tempfile::tempdir().unwrap();
        let leat = start(directory.path(), &spec, "", &with_token);
        wait_for_log(&leat, &format!("{url} is no service of AWS"));
    }
    // A check connects, but sends nothing.
    while let Ok((connection, _)) = server.accept() {
        assert_eq!(std::io::read_to_string(connection).unwrap(), "");
    }

    for way in 0..3 {
        let (directory, (server, url)) = (tempfile::tempdir().unwrap(), listen());
        let binding = [
            format!("identityUrls: ['{url}/']"),
            format!("buckets: [{{endpoint: '{url}'}}]"),
            String::new(),
        ];
        let variable = ("AWS_ENDPOINT_URL_S3", ["", "", &url][way]);
        let _leat = start(
            directory.path(),
            &to_bucket(&url),
            &binding[way],
            &[&with_token[..], &[variable]].concat(),
        );
        assert!(head_of_request(&server).contains("t0ken"));
    }
}

#[test]
fn the_secret_key_of_the_server_goes_only_to_a_bound_redshift() {
    let (database, url) = listen();
    let url = url.replace("http", "jdbc:redshift");
    let user = "{name: user, key: name}";
    let spec = format!(
        "{{destination: {{redshift: {{clusterJdbcUrl: '{url}/dev', credentials: {{usernameRef: {user}, passwordRef: {user}}}, \
         copyCommand: {{dataTableName: t}}, s3: {{bucket: lake, endpoint: 'http://127.0.0.1:1'}}}}}}, backup: {{directory: {{path: a}}}}}}"
    );
    let directory = tempfile::tempdir().unwrap();
    let leat = start(directory.path(), &spec, "", &KEY);
    wait_for_log(&leat, &format!("{url} does not get Leat's own secret key"));
    assert!(database.accept().is_err());
    leat.stop().unwrap();
    let _leat = start(directory.path(), &spec, &format!("identityUrls: ['{url}']"), &KEY);
    accept(&database);
}

#[test]
fn requests_to_servers_and_to_buckets_go_through_the_proxy() {
    let (directory, (proxy, url)) = (tempfile::tempdir().unwrap(), listen());
    let leat = deliver_to(directory.path(), "https://server.invalid", ("LEAT_PROXY", &url));
    // The connections stay open, so the second one is not a repetition.
    for connection in [(); 2].map(|()| accept(&proxy)) {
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
        wait_for_log(&leat, want);
        leat.stop().unwrap();
    }
}
