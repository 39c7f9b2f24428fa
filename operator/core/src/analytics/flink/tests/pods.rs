//! The objects and files of a run.

use super::*;

fn configuration(world: &World) -> Value {
    serde_yaml::from_str(&world.file("config.yaml")).unwrap()
}

/// The container with Flink in the JobManager's pod.
fn container(world: &World) -> &Value {
    &world.children.job_manager.as_ref().unwrap()["spec"]["template"]["spec"]["containers"][0]
}

fn configure(world: &mut World, settings: Value) {
    world.app.spec.flink.as_mut().unwrap().configuration =
        serde_json::from_value(settings).unwrap();
    world.settle();
}

#[test]
fn default_resources_fit_those_in_the_spec() {
    let check = |own: Value, [cpu, request, limit]: [Option<&str>; 3]| {
        let mut world = world();
        world.app.spec.pods = serde_json::from_value(json!({ "resources": own })).unwrap();
        world.settle();
        let set = world.children.task_manager.unwrap();
        let found = &set["spec"]["template"]["spec"]["containers"][0]["resources"];
        let (requests, limits) = (&found["requests"], &found["limits"]);
        let found = [&requests["cpu"], &requests["memory"], &limits["memory"]].map(Value::as_str);
        assert_eq!(found, [cpu, request, limit], "{own}");
    };
    check(json!({}), ["1", "4Gi", "4Gi"].map(Some));
    check(json!({"limits": {"memory": "2Gi"}}), ["1", "2Gi", "2Gi"].map(Some));
    check(json!({"limits": {"memory": "8Gi"}}), ["1", "4Gi", "8Gi"].map(Some));
    check(json!({"limits": {"cpu": "500m"}}), ["500m", "4Gi", "4Gi"].map(Some));
    check(json!({"requests": {"memory": "8Gi"}}), [None, Some("8Gi"), Some("8Gi")]);
}

#[test]
fn programs_find_leat_and_have_no_right_to_create_pods() {
    let mut world = world();
    world.settle();
    let properties: Value =
        serde_json::from_str(&world.file("application_properties.json")).unwrap();
    let endpoint =
        json!({"aws.region": "us-east-1", "aws.endpoint": "http://leat.leat-system:4567"});
    let wanted = json!([
        {"PropertyGroupId": "In", "PropertyMap": endpoint},
        {"PropertyGroupId": "Other", "PropertyMap": {"a": "b"}},
    ]);
    assert_eq!(properties, wanted);
    let configuration = configuration(&world);
    assert_eq!(configuration["taskmanager.numberOfTaskSlots"], "2");
    assert_eq!(configuration["high-availability.type"], "kubernetes");
    let role = world.children.shared["Role"]["rules"].to_string();
    assert!(!role.contains("pods") && !role.contains("secrets"), "{role}");
    assert_eq!(world.children.task_manager.as_ref().unwrap()["spec"]["replicas"], 2);
}

#[test]
fn an_access_key_covers_only_the_streams_that_a_program_names() {
    let mut world = world();
    let stream = |name: &str, resource: &str, is_delivery_stream| NamedStream {
        is_delivery_stream,
        name: name.to_owned(),
        resource: resource.to_owned(),
    };
    world.observed.streams = vec![
        stream("clicks", "clicks", false),
        stream("Orders", "orders-1", false),
        stream("other", "other", false),
        stream("lake", "lake", true),
        stream("archive", "archive", true),
    ];
    let properties = [
        ("stream.arn", "arn:aws:kinesis:us-east-1:000000000000:stream/clicks"),
        ("firehose", "arn:aws:firehose:us-east-1:000000000000:deliverystream/lake"),
    ];
    let properties = properties.map(|(key, value)| (key.to_owned(), value.to_owned()));
    let rules = |world: &World, flink: FlinkApp| {
        let rules = access::rules(&flink, &world.observed.streams);
        let text = |rule: &Value| format!("{}: {}", rule["resources"][0], rule["resourceNames"]);
        rules.iter().map(text).collect::<Vec<String>>().join(", ").replace('"', "")
    };
    let mut flink = FlinkApp {
        property_groups: Some([("In".to_owned(), properties.into())].into()),
        sql: Some("CREATE TABLE a (b INT) WITH ('stream' = 'Orders')".to_owned()),
        ..FlinkApp::default()
    };
    assert!(rules(&world, flink.clone()).contains("streams: null, deliverystreams: null"));
    flink.streams = Some(Vec::new());
    let wanted = "streams: [clicks,orders-1], streams/records: [clicks,orders-1], \
                  streams/consumers: [clicks,orders-1], deliverystreams: [lake], deliverystreams/records: [lake]";
    assert_eq!(rules(&world, flink), wanted);
    let named = FlinkApp { streams: Some(vec!["archive".to_owned()]), ..FlinkApp::default() };
    assert_eq!(
        rules(&world, named),
        "deliverystreams: [archive], deliverystreams/records: [archive]"
    );
    let none = FlinkApp { streams: Some(Vec::new()), ..FlinkApp::default() };
    assert_eq!(rules(&world, none), "");
}

#[test]
fn a_program_in_python_is_a_zip_file_with_the_options_of_aws() {
    let mut world = world();
    let options = [("python", "main.py"), ("jarfile", "lib/k.jar"), ("pyFiles", "a.py, b")];
    let options = options.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
    let flink = world.app.spec.flink.as_mut().unwrap();
    let groups = flink.property_groups.as_mut().unwrap();
    groups.insert("kinesis.analytics.flink.run.options".to_owned(), options);
    world.settle();
    let set = world.children.job_manager.as_ref().unwrap().to_string();
    for part in [
        r#""--job-classname","org.apache.flink.client.python.PythonDriver""#,
        r#""--python","/work/app/code/main.py""#,
        r#"{"name":"PYTHON_JARFILE","value":"lib/k.jar"}"#,
        r#"{"name":"PYTHON_PROGRAM","value":"/work/app/app.zip"}"#,
    ] {
        assert!(set.contains(part), "{part}: {set}");
    }
    assert!(!set.contains("--jars"));
}

#[test]
fn flink_1_19_finds_its_names_of_the_settings_for_checkpoints() {
    let mut world = world();
    world.app.spec.flink.as_mut().unwrap().version = Some("1.19".to_owned());
    world.settle();
    let all = configuration(&world);
    assert!(
        all["state.checkpoints.dir"].as_str().unwrap_or_default().ends_with("/checkpoints"),
        "{all}"
    );
    assert_eq!(all["state.savepoints.dir"], all["execution.checkpointing.savepoint-dir"]);
    assert_eq!(
        (&all["state.backend.incremental"], &all["state.storage.fs.memory-threshold"]),
        (&json!("true"), &json!("1mb"))
    );
    // Either name has its effect in all versions.
    let names = ["state.backend.incremental", "execution.checkpointing.incremental"];
    for name in names {
        configure(&mut world, json!({name: "false"}));
        assert_eq!(names.map(|name| configuration(&world)[name].clone()), ["false"; 2]);
    }
}

#[test]
fn a_run_that_starts_from_state_takes_the_maximum_parallelism_from_it() {
    const KEY: &str = "pipeline.max-parallelism";
    let mut world = world();
    world.settle();
    assert_eq!(configuration(&world)[KEY], "720");
    world.set_restore(
        json!({"type": "RESTORE_FROM_CUSTOM_SNAPSHOT", "snapshotName": "s3://from/aws"}),
    );
    world.settle();
    assert_eq!(configuration(&world)[KEY], Value::Null);
    configure(&mut world, json!({KEY: "256"}));
    assert_eq!(configuration(&world)[KEY], "256");
}

#[test]
fn the_name_of_a_setting_cannot_add_another() {
    let mut world = world();
    configure(&mut world, json!({"a: b\nrest.bind-port": "1"}));
    let all = configuration(&world);
    assert_eq!((&all["rest.bind-port"], &all["a: b\nrest.bind-port"]), (&Value::Null, &json!("1")));
}

#[test]
fn kubernetes_expands_nothing_in_arguments_and_options() {
    let mut world = world();
    world.set_argument("$(POD_IP) costs $$");
    configure(&mut world, json!({"env.java.opts.all": "-Da=$(POD_IP)"}));
    let container = container(&world);
    assert_eq!(container["args"].as_array().unwrap().last().unwrap(), "$$(POD_IP) costs $$$$");
    assert!(container["env"].to_string().contains("-Da=$$(POD_IP)"), "{container}");
}

#[test]
fn pods_get_a_session_token_or_may_ask_the_instance_for_a_key() {
    const NO_INSTANCE: &str = "AWS_EC2_METADATA_DISABLED";
    let mut world = world();
    world.settle();
    assert!(!container(&world).to_string().contains(NO_INSTANCE));
    let entry = |key: &str| json!({"name": "s3", "key": key});
    let key = json!({"accessKeyIdRef": entry("id"), "secretAccessKeyRef": entry("secret"), "sessionTokenRef": entry("token")});
    let s3 = world.app.spec.checkpointing.as_mut().unwrap().s3.as_mut().unwrap();
    s3.credentials = serde_json::from_value(key).unwrap();
    world.settle();
    let set = world.children.job_manager.as_ref().unwrap().to_string();
    assert_eq!((set.matches("S3_SESSION_TOKEN").count(), set.matches(NO_INSTANCE).count()), (2, 1));
}
