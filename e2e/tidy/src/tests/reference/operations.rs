//! Generates the list of operations from each service's `operations!`, and from the `PERMISSION` of each operation.

use std::fs;
use std::path::Path;

use super::{check_page, quoted_after, root};

const HEAD: &str = "# Operations and their permissions

On Kubernetes, each operation needs this verb on this resource of the API group `leat.dev`.
[Security](../security.md#permissions-on-kubernetes) has an example of a Role, and the permissions on data that some operations
also need. [Compatibility](../compatibility.md) names the operations that differ from AWS's.
";

/// The title, the crate, the usual resource, and the second resource if the service has one.
const SERVICES: [(&str, &str, &str, &str); 7] = [
    ("Data Streams", "streams/streams-api", "streams", ""),
    ("Data Firehose", "delivery/firehose-api", "deliverystreams", ""),
    ("Data Analytics", "analytics/analytics-api", "analyticsapps", "analyticssnapshots"),
    ("Video Streams", "video/video-api", "videostreams", "signalingchannels"),
    ("Rekognition", "video/rekognition-api", "facecollections", "videostreams"),
    ("Event source mappings of Lambda", "delivery/lambda-api", "deliverystreams", ""),
    ("Lease tables", "streams/table-api", "leasetables", ""),
];
/// The code of an operation on the second resource has one of these texts.
const SECOND_RESOURCE: [&str; 5] =
    ["(SnapshotTarget", "SNAPSHOTS.", "(ChannelTarget", "CHANNELS.", "crate::processors"];

/// The code that has the `PERMISSION` of a module.
fn code_of(source: &Path, module: &str) -> String {
    let read = |file: &str| fs::read_to_string(source.join(file).with_extension("rs"));
    read(&format!("ops/{module}")).or_else(|_| read(module)).unwrap_or_else(|_| {
        // The operations of edge agents share a file, and some take the permission of another operation.
        let edge = read("ops/edge").unwrap();
        let code = edge.split(" mod ").find(|it| it.starts_with(module)).unwrap();
        match code.split_once("::{PERMISSION") {
            Some((path, _)) => code_of(source, path.rsplit("::").next().unwrap()),
            None => code.to_owned(),
        }
    })
}

fn row(name: &str, code: &str, [usual, second]: [&str; 2]) -> String {
    let permission = code.split_once("const PERMISSION").unwrap().1.split(';').next().unwrap();
    let verb = quoted_after(permission, "new(").next().unwrap();
    let part = quoted_after(permission, ".on(").next().map_or(String::new(), |it| format!("/{it}"));
    let resource = if code.contains("(TaggedTarget") {
        format!("`{usual}{part}` or `{second}{part}`")
    } else if SECOND_RESOURCE.iter().any(|text| code.contains(text)) {
        format!("`{second}{part}`")
    } else {
        format!("`{usual}{part}`")
    };
    format!("| {name} | {resource} | `{verb}` |\n")
}

#[test]
fn the_page_of_operations_is_current() {
    let mut page = HEAD.to_owned();
    for (title, folder, usual, second) in SERVICES {
        page += &format!("\n## {title}\n\n| operation | resource | verb |\n|---|---|---|\n");
        let source = root().join("dataplane").join(folder).join("src");
        let code = fs::read_to_string(source.join("ops.rs")).unwrap();
        let list = code.split_once("operations! {").unwrap().1.split('}').next().unwrap();
        let mut operations: Vec<_> =
            list.lines().filter_map(|it| it.trim().split_once(" => ")).collect();
        // Its request is a stream, so the service starts it by itself.
        operations.extend((usual == "videostreams").then_some(("PutMedia", "put_media")));
        operations.sort_unstable();
        for (name, rest) in operations {
            let module = rest.split([' ', ',']).next().unwrap();
            page += &row(name, &code_of(&source, module), [usual, second]);
        }
    }
    check_page("operations.md", &page);
}
