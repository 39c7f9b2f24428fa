//! Failures of pods and operators under load.

use std::io::{BufRead, BufReader};
use std::process::Stdio;
use std::time::Duration;

use aws_sdk_kinesis::Client;
use aws_sdk_kinesis::config::retry::RetryConfig;
use aws_sdk_kinesis::primitives::Blob;
use e2e::cluster::{leat, wait};
use tokio::task::JoinSet;

use crate::load::{Load, read_all};
use crate::{Fixture, READY_MAX, config, installed};

#[tokio::test(flavor = "multi_thread")]
async fn operator_killed_mid_reshard_resumes() {
    let fixture = Fixture::with_clicks("operator", 2, "{shardCount: 2, shardsPerPod: 2}").await;
    let load = Load::start(&fixture.client, "clicks", 4);
    let path = "jsonpath={.status.shards[*].state}";
    let is_resharding = || {
        let states = fixture.kubectl(&["get", "stream", "clicks", "-o", path]);
        states.contains("Pending") && states.contains("Closing")
    };
    let label = "app.kubernetes.io/component=operator";
    let get = ["get", "pods", "-n", leat::NAMESPACE, "-l", label];
    // Each reshard needs one pod more. A quota delays this pod until the operators have been
    // killed.
    let pods_max = |pods: u32| {
        let hard = format!("{{hard: {{pods: '{pods}'}}}}");
        let quota = "apiVersion: v1\nkind: ResourceQuota\nmetadata: {name: pods}\nspec: ";
        fixture.namespace.apply(&format!("{quota}{hard}\n")).unwrap();
        wait("the quota", READY_MAX, || {
            let path = "jsonpath={.status.hard.pods}";
            let hard = fixture.kubectl(&["get", "resourcequota", "pods", "-o", path]);
            Ok((hard == pods.to_string()).then_some(()))
        })
        .unwrap();
    };
    for (pods, count) in [(1, "4"), (2, "6")] {
        pods_max(pods);
        fixture.kubectl(&["scale", "stream/clicks", &format!("--replicas={count}")]);
        wait("a reshard", READY_MAX, || Ok(is_resharding().then_some(()))).unwrap();
        // The first time, the operators were killed too: they start again after a pause.
        let ready = ["--for=condition=Ready", "--timeout=300s"];
        let label = ["wait", "pods", "-n", leat::NAMESPACE, "-l", label];
        installed().cluster.kubectl(&[&label[..], &ready].concat()).unwrap();
        let names = "jsonpath={.items[*].metadata.name}";
        let operators = installed().cluster.kubectl(&[&get[..], &["-o", names]].concat()).unwrap();
        let operators: Vec<&str> = operators.split_whitespace().collect();
        assert_eq!(operators.len(), 2, "{operators:?}");
        for operator in operators {
            installed().cluster.kill_pod(leat::NAMESPACE, operator).unwrap();
        }
        assert!(is_resharding(), "the reshard ended before the operators were killed");
        pods_max(pods + 1);
        fixture.wait_for_shards("clicks", count.parse().unwrap());
    }
    let report = load.finish().await;
    println!("{} put, {} refused", report.total(), report.refused);
    report.check(&fixture.client, "clicks").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn delete_with_retain_keeps_data() {
    let fixture = Fixture::new("retain");
    fixture.apply("kept", "{storage: {deletionPolicy: Retain}}");
    fixture.apply("dropped", "{}");
    for stream in ["kept", "dropped"] {
        fixture.wait_for_put(stream).await;
        let put = fixture.client.put_record().stream_name(stream).partition_key("k");
        put.data(Blob::new(format!("record in {stream}"))).send().await.unwrap();
    }
    let path = r#"jsonpath={.items[?(@.metadata.name=="data-kept-stream-0")].spec.volumeName}"#;
    let volume = fixture.kubectl(&["get", "persistentvolumeclaims", "-o", path]);
    let path = "jsonpath={.spec.local.path}";
    let folder = fixture.kubectl(&["get", "persistentvolume", &volume, "-o", path]);
    fixture.kubectl(&["delete", "stream", "kept", "dropped"]);
    wait("the deletion of the other volume", READY_MAX, || {
        let claims = fixture.kubectl(&["get", "persistentvolumeclaims", "-o", "name"]);
        Ok((claims.trim() == "persistentvolumeclaim/data-kept-stream-0").then_some(()))
    })
    .unwrap();
    wait("the pods to go", READY_MAX, || {
        Ok(fixture.kubectl(&["get", "pods", "-o", "name"]).is_empty().then_some(()))
    })
    .unwrap();
    let found =
        std::process::Command::new("grep").args(["-rq", "record in kept", &folder]).status();
    assert!(found.unwrap().success(), "the record is not in {folder}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_that_is_recreated_at_once_gets_a_new_volume() {
    let fixture = Fixture::new("again");
    fixture.apply("clicks", "{}");
    fixture.wait_for_put("clicks").await;
    let claim = ["get", "persistentvolumeclaim", "data-clicks-stream-0", "-o"];
    let uid = || fixture.kubectl(&[&claim[..], &["jsonpath={.metadata.uid}"]].concat());
    let before = uid();
    fixture.kubectl(&["delete", "stream", "clicks", "--timeout=300s"]);
    fixture.apply("clicks", "{}");
    fixture.wait_for_put("clicks").await;
    assert_ne!(uid(), before, "the stream uses the volume of the deleted stream");
    let path = [&claim[..], &["jsonpath={.metadata.deletionTimestamp}"]].concat();
    assert_eq!(fixture.kubectl(&path), "");
    fixture.kubectl(&["delete", "pod", "clicks-stream-0"]);
    fixture.wait_for_put("clicks").await;
    let records = read_all(&fixture.client, "clicks").await;
    assert!(2 <= records.len(), "earlier records are missing: {records:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stateful_set_deleted_by_mistake_is_recreated_with_its_records() {
    let fixture = Fixture::new("mistake");
    fixture.apply("clicks", "{}");
    fixture.wait_for_put("clicks").await;
    fixture.kubectl(&["delete", "statefulset", "clicks-stream", "--wait=true"]);
    wait("the StatefulSet and its pod", READY_MAX, || {
        let path = "jsonpath={.status.readyReplicas}";
        let set = fixture.namespace.kubectl(&["get", "statefulset", "clicks-stream", "-o", path]);
        Ok((set? == "1").then_some(()))
    })
    .unwrap();
    fixture.wait_for_put("clicks").await;
    let records = read_all(&fixture.client, "clicks").await;
    assert!(2 <= records.len(), "earlier records are missing: {records:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn upgrade_rolls_pods_one_by_one() {
    let fixture = Fixture::with_clicks("upgrade", 3, "{shardCount: 3, shardsPerPod: 1}").await;
    let load = Load::start(&fixture.client, "clicks", 6);
    // Every change of the pod template restarts the pods, for example of an image, a resource
    // request or a profile.
    let spec = "{shardCount: 3, shardsPerPod: 1, pods: {resources: {requests: {cpu: 60m}}}}";
    fixture.apply("clicks", spec);
    let path = r"jsonpath={.status.updatedReplicas} {.status.readyReplicas}{'\n'}";
    let mut watch = installed().cluster.kubectl_command();
    watch.args(["-n", fixture.namespace.name(), "get", "statefulset", "clicks-stream", "--watch"]);
    let mut watch =
        watch.args(["--request-timeout=600s", "-o", path]).stdout(Stdio::piped()).spawn().unwrap();
    let (mut fewest, mut is_complete) = (3, false);
    for line in BufReader::new(watch.stdout.take().unwrap()).lines() {
        let line = line.unwrap();
        let (updated, ready) = line.split_once(' ').unwrap();
        let ready: u32 = ready.parse().unwrap_or_default();
        fewest = fewest.min(ready);
        is_complete = updated == "3" && ready == 3 && fewest < 3;
        if is_complete {
            break;
        }
    }
    watch.kill().unwrap();
    watch.wait().unwrap();
    assert!(is_complete, "the rollout has not finished");
    assert_eq!(fewest, 2, "the rollout must restart one pod at a time");
    let report = load.finish().await;
    println!("{} put, {} refused", report.total(), report.refused);
    report.check(&fixture.client, "clicks").await;
}

/// Refuses io_uring, as some container runtimes do by default.
const NO_IO_URING: &str = r#"{"defaultAction": "SCMP_ACT_ALLOW", "syscalls": [{
    "names": ["io_uring_setup", "io_uring_enter", "io_uring_register"],
    "action": "SCMP_ACT_ERRNO", "errnoRet": 1
}]}"#;

#[tokio::test(flavor = "multi_thread")]
async fn io_uring_refused_falls_back() {
    let fixture = Fixture::new("uring");
    installed().cluster.install_seccomp("no-io-uring.json", NO_IO_URING).unwrap();
    fixture.apply("clicks", "{pods: {seccompProfile: Localhost/no-io-uring.json}}");
    fixture.wait_for_put("clicks").await;
    let log = fixture.kubectl(&["logs", "clicks-stream-0"]);
    assert!(log.contains("using blocking calls instead"), "{log}");
    assert_eq!(read_all(&fixture.client, "clicks").await, ["probe:0"]);
    fixture.wait_for_condition("stream/clicks", "Degraded", &["False IoUringRefused"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_write_to_a_frozen_pod_fails_in_time_with_an_unknown_outcome() {
    /// The deadline of calls between pods, and time for a busy machine.
    const REPLY_MAX: Duration = Duration::from_secs(20);
    let fixture = Fixture::with_clicks("frozen", 1, "{shardCount: 1}").await;
    let config = config(&fixture.key, &installed().endpoint).retry_config(RetryConfig::disabled());
    let client = Client::from_conf(config.build());
    let put =
        || client.put_record().stream_name("clicks").partition_key("k").data(Blob::new("x")).send();
    let set_frozen = |is_frozen| {
        let namespace = fixture.namespace.name();
        installed().cluster.set_frozen(namespace, "clicks-stream-0", is_frozen).unwrap();
    };
    // A gateway without a connection to the pod would not send the write. These requests reach all gateways.
    for reply in (0..16).map(|_| put()).collect::<JoinSet<_>>().join_all().await {
        reply.unwrap();
    }
    set_frozen(true);
    let reply = tokio::time::timeout(REPLY_MAX, put()).await;
    set_frozen(false);
    let error = reply.expect("a reply in time").unwrap_err().into_service_error();
    let message = error.meta().message().unwrap_or_default();
    assert!(message.contains("The write may have been stored"), "{error:?}");
    fixture.wait_for_put("clicks").await;
}

mod smoke {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn pod_killed_under_load_loses_nothing_acknowledged() {
        let fixture = Fixture::with_clicks("killed", 4, "{shardCount: 4, shardsPerPod: 2}").await;
        let load = Load::start(&fixture.client, "clicks", 8);
        for pod in ["clicks-stream-0", "clicks-stream-1"] {
            tokio::time::sleep(Duration::from_secs(2)).await;
            installed().cluster.kill_pod(fixture.namespace.name(), pod).unwrap();
            wait("the restart of the pod's process", READY_MAX, || {
                let path = "jsonpath={.status.containerStatuses[0]['restartCount', 'ready']}";
                let is = fixture.namespace.kubectl(&["get", "pod", pod, "-o", path])?;
                Ok((is == "1 true").then_some(()))
            })
            .unwrap();
        }
        for pod in ["clicks-stream-0", "clicks-stream-1", "clicks-stream-0"] {
            tokio::time::sleep(Duration::from_secs(2)).await;
            fixture.kubectl(&["delete", "pod", pod, "--grace-period=0", "--force"]);
            wait("the new pod", READY_MAX, || {
                let path = r#"jsonpath={.status.conditions[?(@.type=="Ready")].status}"#;
                let ready = fixture.namespace.kubectl(&["get", "pod", pod, "-o", path]);
                Ok(ready.is_ok_and(|ready| ready == "True").then_some(()))
            })
            .unwrap();
        }
        let report = load.finish().await;
        println!("{} put, {} refused", report.total(), report.refused);
        assert!(100 < report.total(), "{report:?}");
        report.check(&fixture.client, "clicks").await;
    }
}
