use resources::definitions;

use super::*;

/// For each field of a Stream that has an effect here, a value other than the default.
const FIELDS: [(&str, &str); 18] = [
    ("streamName", "streamName: Orders"),
    ("mode", "mode: OnDemand"),
    ("minShards", "{mode: OnDemand, minShards: 2}"),
    ("maxShards", "{mode: OnDemand, maxShards: 9}"),
    ("shardCount", "shardCount: 3"),
    ("shardBoundaries", "shardBoundaries: ['0', '7']"),
    ("retentionPeriodHours", "retentionPeriodHours: 48"),
    ("maxRecordSizeKiB", "maxRecordSizeKiB: 2048"),
    ("limits", "limits: AWS"),
    ("warmThroughputMiBps", "{mode: OnDemand, warmThroughputMiBps: 6}"),
    ("recordDistributionStrategy", "recordDistributionStrategy: Auto"),
    ("deduplicateRetries", "deduplicateRetries: false"),
    ("encryption", "encryption: {keyId: alias/aws/kinesis}"),
    ("shardLevelMetrics", "shardLevelMetrics: [IncomingBytes]"),
    ("tags", "tags: {team: data}"),
    ("storage", "storage: {retentionBytesPerShard: 1048576}"),
    ("restoreFrom", "restoreFrom: earlier"),
    ("tieredStorage", "tieredStorage: {directory: {path: tier}}"),
];
const POLICY: &str = r#"resourcePolicy: '{"Version": "2012-10-17", "Statement": [{"Effect": "Deny",
    "Principal": "*", "Action": "kinesis:PutRecord", "Resource": "*"}]}'"#;

fn read(files: &[std::path::PathBuf]) -> anyhow::Result<DesiredResources> {
    parse(&ManifestFile::read_all(files)?, &ConfigObjects::default())
}

fn wanted(spec: &str) -> DesiredResources {
    let yaml = format!(
        "apiVersion: leat.dev/v1alpha1\nkind: Stream\nmetadata: {{name: clicks}}\nspec: {}\n",
        if spec.starts_with('{') { spec.to_owned() } else { format!("{{{spec}}}") }
    );
    let mut wanted = DesiredResources::default();
    let manifests = resource_rules::parse_manifests(&yaml).unwrap();
    manifests.into_iter().for_each(|manifest| wanted.take(manifest).unwrap());
    wanted
}

#[test]
fn every_field_of_a_stream_is_applied_or_reported() {
    let keys = MasterKeys::parse(&MasterKeys::new_file()).unwrap();
    let stream = |spec: &str| {
        let wanted = &wanted(spec).streams[0];
        let mut stream = new_stream(wanted);
        configure(&mut stream, wanted, &keys).unwrap();
        (stream.uid, stream.created) = (StreamUid(1), model::UnixMillis(0));
        stream.shards = model::ShardMap::new(&stream.desired, stream.created);
        stream
    };
    let schema = serde_json::to_value(&definitions()[0]).unwrap();
    let spec = "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties";
    let fields = schema.pointer(spec).unwrap().as_object().unwrap();
    let (plain, on_demand) = (stream("{}"), stream("mode: OnDemand"));
    for field in fields.keys().filter(|field| *field != "resourcePolicy") {
        let is_reported = POD_FIELDS.contains(&format!("/{field}").as_str());
        let sample = FIELDS.iter().find(|(name, _)| name == field);
        match sample {
            Some((_, spec)) if spec.contains("{mode:") => {
                assert_ne!(stream(spec), on_demand, "{field}")
            }
            Some((_, spec)) => assert_ne!(stream(spec), plain, "{field}"),
            None => assert!(is_reported, "{field} is new: apply it, and add it here"),
        }
    }
    assert!(stream(POLICY).policy.is_some());
}

#[test]
fn a_new_stream_begins_with_its_shards() {
    let stream = new_stream(&wanted("shardCount: 3").streams[0]);
    assert_eq!((stream.shards.shards().len(), stream.shards.next_id()), (3, 3));
    assert_eq!(
        new_stream(&wanted("{mode: OnDemand, maxShards: 2}").streams[0]).shards.next_id(),
        2
    );
}

#[test]
fn fields_about_pods_are_reported() {
    let notes = wanted("{pool: small, storage: {retentionBytesPerShard: 1048576}}").notes;
    assert_eq!(notes, ["stream/clicks: only Kubernetes uses pool"]);
}

#[test]
fn an_unset_field_stays_as_the_api_set_it() {
    let keys = MasterKeys::parse(&MasterKeys::new_file()).unwrap();
    let first = &wanted("{tags: {team: data}, encryption: {keyId: alias/aws/kinesis}}").streams[0];
    let mut stream = new_stream(first);
    configure(&mut stream, first, &keys).unwrap();
    let before = stream.clone();
    configure(&mut stream, &wanted("{}").streams[0], &keys).unwrap();
    assert_eq!(stream, before);
    assert_eq!(stream.settings.encryption, Some(1));
}

#[test]
fn an_unknown_master_key_is_an_error() {
    let keys = MasterKeys::parse(&MasterKeys::new_file()).unwrap();
    let streams = wanted("encryption: {keyId: alias/none}").streams;
    let error = check_master_keys(&streams, &keys).unwrap_err().to_string();
    assert!(
        error.contains("stream/clicks: spec.encryption.keyId: the key file has no key alias/none"),
        "{error}"
    );
}

#[test]
fn a_resource_that_the_files_have_twice_is_warned_of() {
    let directory = tempfile::tempdir().unwrap();
    let resource = |kind: &str, metadata: &str, rest: &str| {
        let version = if rest.starts_with("spec") { "leat.dev/v1alpha1" } else { "v1" };
        format!("---\napiVersion: {version}\nkind: {kind}\nmetadata: {{{metadata}}}\n{rest}\n")
    };
    let warnings = |first: &str, second: &str| {
        let files = [("a.yaml", first), ("b.yaml", second)].map(|(name, yaml)| {
            std::fs::write(directory.path().join(name), yaml).unwrap();
            directory.path().join(name)
        });
        read(&files).unwrap().warnings.concat().replace(directory.path().to_str().unwrap(), "")
    };
    for (kind, rest) in [
        ("Stream", "spec: {}"),
        ("DeliveryStream", "spec: {destination: {s3: {bucket: lake}}}"),
        ("VideoStream", "spec: {}"),
        ("SignalingChannel", "spec: {}"),
        ("Secret", "data: {}"),
        ("ConfigMap", "data: {}"),
    ] {
        let (one, other) =
            (resource(kind, "name: a", rest), resource(kind, "name: a, namespace: b", rest));
        let want =
            format!("{}/a: an earlier resource in /a.yaml has the same name", kind.to_lowercase());
        assert!(warnings(&one, &other).starts_with(&format!("/b.yaml: line 4: {want}")), "{kind}");
        assert!(
            warnings(&one.repeat(2), "").starts_with(&format!("/a.yaml: line 9: {want}")),
            "{kind}"
        );
        assert_eq!(warnings(&one, &resource(kind, "name: b", rest)), "");
    }
    let stream = resource("Stream", "name: a", "spec: {}");
    assert_ne!(warnings(&stream, &resource("Stream", "name: b", "spec: {streamName: a}")), "");
    assert_eq!(warnings(&stream, &resource("VideoStream", "name: a", "spec: {}")), "");
}

#[test]
fn each_example_is_accepted_or_its_first_line_says_why_not() {
    let examples = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../crds/examples");
    for file in std::fs::read_dir(examples).unwrap() {
        let file = file.unwrap().path();
        let is_excused =
            std::fs::read_to_string(&file).unwrap().starts_with("# Only for Kubernetes: ");
        let error = read(std::slice::from_ref(&file)).err();
        assert_eq!(error.is_some(), is_excused, "{}: {error:?}", file.display());
    }
}

#[test]
fn all_errors_of_a_long_file_are_listed_and_the_first_have_lines() {
    let stream = |at| {
        format!(
            "apiVersion: leat.dev/v1alpha1\nkind: Stream\nmetadata: {{name: s{at}}}\nspec: {{shardCount: 0}}\n---\n"
        )
    };
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, String::from_iter((0..1_000).map(stream))).unwrap();
    let error = read(&[file.path().to_owned()]).err().unwrap().to_string();
    assert_eq!(error.matches("spec.shardCount").count(), 1_000);
    assert_eq!(error.matches(": line ").count(), LINES_MAX);
    assert!(error.contains(": line 99: stream/s19: "), "{error}");
}
