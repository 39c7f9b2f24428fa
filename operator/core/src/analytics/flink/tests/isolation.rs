//! What keeps an application apart from AWS, from other pods and from other namespaces.

use super::*;

/// An application with the chart's bucket, in a namespace that has its key.
fn with_bucket_of_chart() -> World {
    let mut world = world();
    let location =
        S3Location { bucket: "all".into(), prefix: Some("flink/".into()), ..S3Location::default() };
    world.settings.flink_storage = Some(FlinkStorage { location, secret_name: Some("s3".into()) });
    world.keys.bucket = Some(("ID".into(), "KEY".into()));
    world.app.spec.checkpointing = None;
    world
}

fn has_bucket_key(world: &World) -> bool {
    world.children.shared["Secret"]["data"].get("s3_secret_access_key").is_some()
}

fn aliases(world: &World) -> String {
    world.children.task_manager.as_ref().unwrap()["spec"]["template"]["spec"]["hostAliases"]
        .to_string()
}

#[test]
fn a_program_gets_only_the_key_and_the_folder_of_its_namespace() {
    let mut world = with_bucket_of_chart();
    world.settle();
    assert_eq!(world.file("s3_secret_access_key"), "KEY");
    assert!(world.file("config.yaml").contains("s3a://all/flink/namespaces/shop/fraud-flink-"));

    let mut world = with_bucket_of_chart();
    world.keys.bucket = None;
    (0..2).for_each(|_| world.step());
    let degraded = world
        .app
        .status
        .as_ref()
        .unwrap()
        .conditions
        .iter()
        .find(|it| it.type_ == types::DEGRADED)
        .unwrap();
    assert!(degraded.message.contains("create the Secret s3 in it"), "{degraded:?}");
    assert!(!has_bucket_key(&world));
}

#[test]
fn a_program_with_its_own_bucket_gets_no_other_key() {
    let mut world = with_bucket_of_chart();
    world.app.spec.checkpointing = super::world().app.spec.checkpointing;
    world.settle();
    assert!(world.file("config.yaml").contains("s3a://state/fraud-flink-"));
    assert!(!has_bucket_key(&world));
}

#[test]
fn the_hosts_of_aws_lead_to_leat_unless_the_user_wants_aws() {
    let mut world = world();
    world.set_argument("--in=arn:aws:kinesis:eu-west-1:123456789012:stream/clicks");
    world.settle();
    for host in ["kinesis.us-east-1", "firehose.ap-south-2", "123456789012.data-kinesis.eu-west-1"]
    {
        let name = format!("\"{host}.amazonaws.com\"");
        assert!(
            aliases(&world).contains(&name) && world.file("files.json").contains(&name),
            "{name}"
        );
    }
    world.app.spec.flink.as_mut().unwrap().aws_names = Some(false);
    world.settle();
    assert_eq!(aliases(&world), "null");
}

#[test]
fn a_run_keeps_the_folder_and_the_hosts_with_which_it_began() {
    let mut world = with_bucket_of_chart();
    world.settle();
    let run = world.app.status.as_mut().unwrap().flink.as_mut().unwrap().run.as_mut().unwrap();
    run.settings.as_object_mut().unwrap().retain(|key, _| key != "folder" && key != "awsNames");
    world.settle();
    assert_eq!((super::run(&world.app).unwrap().number, &*aliases(&world)), (1, "null"));
    assert!(world.file("config.yaml").contains("s3a://all/flink/fraud-flink-"));
    world.app.spec.flink.as_mut().unwrap().parallelism = Some(4);
    world.settle();
    assert_eq!((super::run(&world.app).unwrap().number, &*aliases(&world)), (2, "null"));
    world.set_argument("next");
    world.settle();
    assert!(world.file("config.yaml").contains("/namespaces/shop/") && aliases(&world) != "null");
}

#[test]
fn another_certificate_or_key_restarts_all_pods_and_a_deleted_key_does_not() {
    type Change = fn(&mut ProgramKeys);
    let changes: [(Change, bool); 3] = [
        (|keys| keys.tls.0 = "other".to_owned(), true),
        (|keys| keys.bucket = Some(("ID".into(), "OTHER".into())), true),
        (|keys| keys.bucket = None, false),
    ];
    for (change, restarts) in changes {
        let mut world = with_bucket_of_chart();
        world.settle();
        let before = world.children.clone();
        change(&mut world.keys);
        world.settle();
        assert_eq!(before.job_manager != world.children.job_manager, restarts);
        assert_eq!(before.task_manager != world.children.task_manager, restarts);
    }
}

#[test]
fn a_missing_key_neither_ends_a_job_nor_holds_one_that_needs_no_bucket() {
    let mut world = with_bucket_of_chart();
    world.keys.bucket = None;
    world.app.spec.checkpointing = serde_json::from_value(json!({"enabled": false})).unwrap();
    world.settle();
    assert!(!json!(world.children.job_manager).to_string().contains("S3_ACCESS_KEY_ID"));

    let mut world = with_bucket_of_chart();
    let storage = world.settings.flink_storage.clone();
    world.settings.flink_storage.as_mut().unwrap().secret_name = None;
    world.settle();
    (world.settings.flink_storage, world.keys.bucket) = (storage, None);
    world.settle();
    let status = world.app.status.as_ref().unwrap();
    assert!(status.conditions[0].message.contains("create the Secret s3"), "{status:?}");
    assert_eq!(super::run(&world.app).unwrap().number, 1);
}
