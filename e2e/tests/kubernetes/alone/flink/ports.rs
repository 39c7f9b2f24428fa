//! Other pods cannot use Flink's ports.

use std::process::Command;

use crate::alone::storage::output;
use crate::deliveries::Site;
use crate::installed;

/// The test cluster enforces no NetworkPolicy, so this machine reaches every port.
pub(super) fn check_that_they_are_closed(site: &Site) {
    let address = |role: &str, port: u16| {
        let pod = format!("pod/views-flink-{role}manager-0");
        format!("{}:{port}", site.fixture.kubectl(&["get", &pod, "-o", "jsonpath={.status.podIP}"]))
    };
    std::net::TcpStream::connect(address("job", 8081)).unwrap_err();
    for (role, port) in
        [("job", 8443), ("job", 6123), ("job", 6124), ("task", 6121), ("task", 6122)]
    {
        let mut client = Command::new("openssl");
        let output =
            client.args(["s_client", "-tls1_2", "-connect", &address(role, port)]).output();
        let (output, demand) = (output.unwrap(), "Acceptable client certificate CA names");
        let printed = String::from_utf8_lossy(&output.stdout);
        assert!(!output.status.success() && printed.contains(demand), "{port}: {printed}");
    }
    let namespace = site.fixture.namespace.name();
    let forward = installed().cluster.port_forward(namespace, "pod/views-flink-jobmanager-0", 8081);
    let forward = forward.unwrap();
    let jobs = format!("http://{}/jobs/overview", forward.address());
    assert!(
        output(Command::new("curl").args(["--silent", "--noproxy", "*", &jobs]))
            .contains("RUNNING")
    );
}
