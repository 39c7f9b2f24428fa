//! The Kubernetes objects of a run.

use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::{EnvVar, EnvVarSource, ObjectFieldSelector, SecretKeySelector};
use node_config::{FLINK_API_PORT, FLINK_CERTIFICATE_FILE, FLINK_KEY_FILE};
use resource_rules::names;
use resources::analytics_app::{FlinkApp, FlinkJar};
use resources::pods::SecretRef;
use serde_json::{Value, json};

use super::access;
use super::aws_names::aws_names;
use super::files::{PYTHON_DIR, START, config_maps, files, jars};
use super::run::{ANY, BUCKET_KEY_ENTRIES, job_id};
use super::{Cluster, JOB_MANAGER_MEMORY, ProgramKeys};
use crate::manifests::scheduling::placed_pod;
use crate::pod_owners::owner;
use crate::{difference, labels};

/// The user id in Flink's own image.
const USER: i64 = 9999;
/// On Secrets with access keys: the service account whose rights the key has.
const SERVICE_ACCOUNT: &str = "leat.dev/service-account";
const FILES_DIR: &str = "/etc/leat/flink";
const JOB_MANAGER: &str = "flink-jobmanager";
const TASK_MANAGER: &str = "flink-taskmanager";

/// The objects that both StatefulSets need.
pub(super) fn shared(cluster: &Cluster<'_>) -> Vec<(&'static str, Value)> {
    vec![
        ("ServiceAccount", object(cluster, "v1", "ServiceAccount", json!({}))),
        ("Role", role(cluster)),
        ("RoleBinding", role_binding(cluster)),
        ("Secret", secret(cluster)),
        ("Service", service(cluster)),
        ("NetworkPolicy", network_policy(cluster)),
    ]
}

pub(super) fn job_manager(cluster: &Cluster<'_>) -> Value {
    let flink = &cluster.run.flink;
    let mut args = vec!["jobmanager".to_owned()];
    let mut add = |words: &[&str]| args.extend(words.iter().map(|word| (*word).to_owned()));
    let mut main_class = flink.entry_class.as_deref();
    let python = cluster.run.python();
    if python.is_some() {
        main_class = Some("org.apache.flink.client.python.PythonDriver");
    } else if let Some(jar) = &flink.jar {
        // Flink sends this file to the TaskManagers.
        add(&["--jars", &format!("local://{}", program_path(jar, "app.jar"))]);
    } else {
        main_class = Some("dev.leat.flink.SqlProgram");
    }
    if let Some(class) = main_class {
        add(&["--job-classname", class]);
    }
    add(&["--job-id", &job_id(cluster.uid, cluster.number)]);
    // The script that starts Flink adds the others.
    if let Some(state) = cluster.state.filter(|state| !state.contains(ANY)) {
        add(&["--fromSavepoint", state]);
    }
    if cluster.allows_non_restored_state {
        add(&["--allowNonRestoredState"]);
    }
    if flink.sql.is_some() {
        add(&[&format!("{FILES_DIR}/program.sql")]);
    }
    if let Some(main_file) = python.and_then(|options| options.get("python")) {
        add(&["--python", &format!("{PYTHON_DIR}/{main_file}")]);
    }
    args.extend(flink.args.iter().flatten().cloned());

    let configuration = flink.configuration.clone().unwrap_or_default();
    let memory = configuration.get("jobmanager.memory.process.size");
    let memory = quantity(memory.map_or(JOB_MANAGER_MEMORY, String::as_str));
    let resources = fixed_resources(cluster, "100m", &memory, &memory);
    let ports = json!([port("rpc", 6123), port("blob", 6124), port("metrics", 9249)]);
    let is_up = |failures| json!({"tcpSocket": {"port": 6123}, "periodSeconds": 2, "failureThreshold": failures});
    let probes = json!({"startupProbe": is_up(150), "livenessProbe": is_up(30)});
    let name = names::job_manager_set(cluster.app);
    stateful_set(cluster, JOB_MANAGER, &name, 1, Container { args, resources, ports, probes })
}

/// The resources of a container that is no TaskManager. A ResourceQuota refuses a pod in which one container lacks a
/// request or a limit, so the container has a limit on CPU if the TaskManagers have one.
fn fixed_resources(cluster: &Cluster<'_>, cpu: &str, memory: &str, memory_max: &str) -> Value {
    let mut resources =
        json!({"requests": {"cpu": cpu, "memory": memory}, "limits": {"memory": memory_max}});
    if let Some(limit) = cluster.resources().limits.and_then(|mut limits| limits.remove("cpu")) {
        let is_enough = difference::quantity(cpu) <= difference::quantity(&limit.0);
        resources["limits"]["cpu"] = if is_enough { limit.0.into() } else { cpu.into() };
    }
    resources
}

/// The path of the program's file in the pods. `name` is that of a downloaded one.
fn program_path(jar: &FlinkJar, name: &str) -> String {
    match &jar.persistent_volume_claim {
        Some(claim) => format!("/jar/{}", claim.path),
        None => format!("/work/app/{name}"),
    }
}

pub(super) fn task_manager(cluster: &Cluster<'_>) -> Value {
    let ports = json!([port("rpc", 6122), port("data", 6121), port("metrics", 9249)]);
    let probes = json!({
        "readinessProbe": {"tcpSocket": {"port": 6122}, "periodSeconds": 2},
    });
    let container = Container {
        args: vec!["taskmanager".to_owned()],
        resources: json!(cluster.resources()),
        ports,
        probes,
    };
    let name = names::task_manager_set(cluster.app);
    // The JobManager stays after the end of the job, for its log and its dashboard.
    let replicas = if cluster.has_ended { 0 } else { cluster.run.task_managers() };
    stateful_set(cluster, TASK_MANAGER, &name, replicas, container)
}

/// The parts in which the two kinds of pods differ.
struct Container {
    args: Vec<String>,
    resources: Value,
    ports: Value,
    probes: Value,
}

fn stateful_set(
    cluster: &Cluster<'_>,
    component: &str,
    name: &str,
    replicas: u32,
    container: Container,
) -> Value {
    let Container { args, resources, ports, probes } = container;
    let pods = &cluster.run.pods;
    let selector = labels::component_selector(component, &cluster.name);
    let mut pod_labels = pods.labels.clone().unwrap_or_default();
    pod_labels.extend(labels::component_labels(component, &cluster.name));
    let version = cluster.run.flink.version.as_deref().unwrap_or("1.20");
    let image = cluster.settings.flink_image.replace("VERSION", version);
    let image = pods.image.clone().unwrap_or(image);
    let pull_policy = &cluster.settings.image_pull_policy;
    let security = json!({
        "allowPrivilegeEscalation": false,
        "readOnlyRootFilesystem": true,
        "capabilities": {"drop": ["ALL"]},
    });
    let mut mounts = vec![
        json!({"name": "files", "mountPath": FILES_DIR, "readOnly": true}),
        json!({"name": "properties", "mountPath": "/etc/flink", "readOnly": true}),
        json!({"name": "work", "mountPath": "/work"}),
        json!({"name": "tmp", "mountPath": "/tmp"}),
    ];
    let mut volumes = vec![
        json!({"name": "files", "secret": {"secretName": cluster.name, "defaultMode": 0o440}}),
        json!({"name": "properties", "secret": {"secretName": cluster.name, "defaultMode": 0o440,
            "items": [{"key": "application_properties.json", "path": "application_properties.json"}]}}),
        json!({"name": "work", "emptyDir": {}}),
        json!({"name": "tmp", "emptyDir": {}}),
    ];
    let jar = cluster.run.flink.jar.as_ref();
    if let Some(claim) = jar.and_then(|jar| jar.persistent_volume_claim.as_ref()) {
        mounts.push(json!({"name": "jar", "mountPath": "/jar", "readOnly": true}));
        volumes.push(json!({"name": "jar", "persistentVolumeClaim": {"claimName": claim.claim_name, "readOnly": true}}));
    }
    let mut flink = json!({
        "name": "flink",
        "image": image,
        "imagePullPolicy": pull_policy,
        "command": ["bash", format!("{FILES_DIR}/{START}")],
        "args": args.iter().map(|arg| literal(arg)).collect::<Vec<String>>(),
        "env": environment(cluster, component),
        "ports": ports,
        "terminationMessagePolicy": "FallbackToLogsOnError",
        "resources": resources,
        "volumeMounts": mounts,
        "securityContext": security,
    });
    if let (Some(flink), Value::Object(probes)) = (flink.as_object_mut(), probes) {
        flink.extend(probes);
    }
    let leat = |name: &str, args: Value, resources: Value| {
        json!({
            "name": name,
            "image": cluster.settings.image,
            "imagePullPolicy": pull_policy,
            "args": args,
            "resources": resources,
            "terminationMessagePolicy": "FallbackToLogsOnError",
            "volumeMounts": [
                {"name": "files", "mountPath": FILES_DIR, "readOnly": true},
                {"name": "work", "mountPath": "/work"},
            ],
            "securityContext": security,
        })
    };
    let config = format!("--config={FILES_DIR}/files.json");
    let mut containers = vec![flink];
    let aws_names = aws_names(cluster);
    let proxies = [
        (!aws_names.is_empty()).then_some("--aws-names=/work/names"),
        (component == JOB_MANAGER).then_some("--job-manager"),
    ];
    if proxies.iter().any(Option::is_some) {
        let files = format!("--files={FILES_DIR}");
        let endpoint = format!("--endpoint={}", cluster.settings.endpoint);
        let args =
            ["flink-proxy", &files, &endpoint].into_iter().chain(proxies.into_iter().flatten());
        containers.push(leat(
            "proxy",
            args.collect(),
            fixed_resources(cluster, "10m", "16Mi", "256Mi"),
        ));
    }
    let mut pod = json!(placed_pod(pods, cluster.settings, selector.clone(), USER));
    pod["serviceAccountName"] = json!(cluster.name);
    pod["terminationGracePeriodSeconds"] = 30.into();
    pod["securityContext"]["seccompProfile"] = json!({"type": "RuntimeDefault"});
    // It ends before the others begin, so its resources add nothing to those of the pod.
    let mut files = leat("files", json!(["flink-files", config, "--target=/work"]), resources);
    files["env"] = json!(download_environment(cluster));
    pod["initContainers"] = json!([files]);
    (pod["containers"], pod["volumes"]) = (containers.into(), volumes.into());
    if !aws_names.is_empty() {
        pod["hostAliases"] = json!([{"ip": "127.0.0.1", "hostnames": aws_names}]);
        // So that the container can listen on port 443.
        let sysctl = json!([{"name": "net.ipv4.ip_unprivileged_port_start", "value": "0"}]);
        pod["securityContext"]["sysctls"] = sysctl;
    }
    let mut set = object(
        cluster,
        "apps/v1",
        "StatefulSet",
        json!({"spec": {
            "replicas": replicas,
            "serviceName": cluster.name,
            "podManagementPolicy": "Parallel",
            "selector": {"matchLabels": selector},
            "template": {
                "metadata": {"labels": pod_labels, "annotations": pods.annotations.clone().unwrap_or_default()},
                "spec": pod,
            },
        }}),
    );
    set["metadata"]["name"] = name.into();
    set["metadata"]["labels"] = json!(labels::component_labels(component, &cluster.name));
    set
}

fn port(name: &str, port: u16) -> Value {
    json!({"name": name, "containerPort": port, "protocol": "TCP"})
}

/// A size in Flink's notation, as in `1600m`, in that of Kubernetes.
fn quantity(size: &str) -> String {
    let digits = size.find(|c: char| !c.is_ascii_digit()).unwrap_or(size.len());
    let (number, unit) = size.split_at(digits);
    let unit = match unit.trim().to_lowercase().chars().next() {
        Some('k') => "Ki",
        Some('m') => "Mi",
        Some('g') => "Gi",
        Some('t') => "Ti",
        _ => "",
    };
    format!("{number}{unit}")
}

fn environment(cluster: &Cluster<'_>, component: &str) -> Vec<EnvVar> {
    let of_pod = |name: &str, path: &str| EnvVar {
        name: name.to_owned(),
        value_from: Some(EnvVarSource {
            field_ref: Some(ObjectFieldSelector {
                field_path: path.to_owned(),
                ..ObjectFieldSelector::default()
            }),
            ..EnvVarSource::default()
        }),
        ..EnvVar::default()
    };
    let own = |key: &str| SecretRef::new(cluster.name.clone(), key);
    let endpoint = &cluster.settings.endpoint;
    let mut all = vec![
        of_pod("POD_IP", "status.podIP"),
        of_pod("POD_NAME", "metadata.name"),
        secret_variable("AWS_ACCESS_KEY_ID", &own("aws_access_key_id")),
        secret_variable("AWS_SECRET_ACCESS_KEY", &own("aws_secret_access_key")),
        variable("AWS_REGION", &cluster.settings.region),
        variable("AWS_ENDPOINT_URL_KINESIS", endpoint),
        variable("AWS_ENDPOINT_URL_FIREHOSE", endpoint),
    ];
    // Pods read these at their start, so others have to restart them. With the private key in it, the hash reveals no password.
    let loaded = json!([cluster.settings.endpoint_ca, cluster.keys.tls, cluster.bucket_key()]);
    all.push(variable("LEAT_KEYS_HASH", &names::hash(&loaded.to_string())));
    let s3_key = s3_environment(cluster);
    // Without a key, the role of the instance can be the one for buckets.
    all.extend((!s3_key.is_empty()).then(|| variable("AWS_EC2_METADATA_DISABLED", "true")));
    all.extend(s3_key);
    if let Some((options, program)) = cluster.run.python().zip(cluster.run.flink.jar.as_ref()) {
        all.push(variable("PYTHON_PROGRAM", &program_path(program, "app.zip")));
        all.extend(options.get("jarfile").map(|path| variable("PYTHON_JARFILE", path)));
    }
    let configuration = cluster.run.flink.configuration.clone().unwrap_or_default();
    let role = component.trim_start_matches("flink-");
    let options = ["env.java.opts.all", &format!("env.java.opts.{role}")]
        .into_iter()
        .filter_map(|key| configuration.get(key).cloned())
        .collect::<Vec<String>>()
        .join(" ");
    if !options.is_empty() {
        all.push(variable("FLINK_JAVA_OPTIONS", &options));
    }
    all
}

fn download_environment(cluster: &Cluster<'_>) -> Vec<EnvVar> {
    let mut all = s3_environment(cluster);
    all.extend(cluster.settings.egress.iter().map(|(name, value)| variable(name, value)));
    for (at, (_, jar)) in jars(cluster).enumerate() {
        all.extend(jar.token_ref.iter().map(|of| secret_variable(&format!("TOKEN_{at}"), of)));
        let ca = jar.tls.iter().filter_map(|tls| tls.ca_ref.as_ref());
        all.extend(ca.map(|of| secret_variable(&format!("CA_{at}"), of)));
    }
    all
}

/// The key for the bucket of the state. Not as `AWS_ACCESS_KEY_ID`, which is the program's key for Leat.
fn s3_environment(cluster: &Cluster<'_>) -> Vec<EnvVar> {
    let s3 = cluster.run.checkpointing.s3.as_ref();
    let Some(credentials) = s3.and_then(|s3| s3.credentials.as_ref()) else { return Vec::new() };
    let is_missing =
        cluster.run.has_key_of_namespace(cluster.app) && cluster.bucket_key().is_none();
    if is_missing && !cluster.needs_key_of_namespace() {
        return Vec::new();
    }
    let mut all = vec![
        secret_variable("S3_ACCESS_KEY_ID", &credentials.access_key_id_ref),
        secret_variable("S3_SECRET_ACCESS_KEY", &credentials.secret_access_key_ref),
    ];
    all.extend(
        credentials.session_token_ref.iter().map(|of| secret_variable("S3_SESSION_TOKEN", of)),
    );
    all
}

fn variable(name: &str, value: &str) -> EnvVar {
    EnvVar { name: name.to_owned(), value: Some(literal(value)), ..EnvVar::default() }
}

/// Kubernetes would replace `$(NAME)` and `$$` in an argument or a variable.
fn literal(text: &str) -> String {
    text.replace('$', "$$")
}

fn secret_variable(name: &str, of: &SecretRef) -> EnvVar {
    let selector = SecretKeySelector { name: of.name.clone(), key: of.key.clone(), optional: None };
    let from = EnvVarSource { secret_key_ref: Some(selector), ..EnvVarSource::default() };
    EnvVar { name: name.to_owned(), value_from: Some(from), ..EnvVar::default() }
}

/// Flink elects its leader by two ConfigMaps. The program may use the records of streams in its namespace.
fn role(cluster: &Cluster<'_>) -> Value {
    let maps = config_maps(cluster.uid, cluster.number);
    let mut rules = vec![
        json!({"apiGroups": [""], "resources": ["configmaps"], "resourceNames": maps,
               "verbs": ["get", "list", "watch", "patch", "update", "delete"]}),
        // Rules for `create` cannot name objects.
        json!({"apiGroups": [""], "resources": ["configmaps"], "verbs": ["create"]}),
    ];
    // The run that still works keeps its streams while a change waits for its snapshot.
    let streams = cluster.app.spec.flink.as_ref().and_then(|flink| flink.streams.clone());
    let flink = FlinkApp { streams, ..cluster.run.flink.clone() };
    rules.extend(access::rules(&flink, cluster.streams));
    object(cluster, "rbac.authorization.k8s.io/v1", "Role", json!({"rules": rules}))
}

fn role_binding(cluster: &Cluster<'_>) -> Value {
    let (name, namespace) = (&cluster.name, cluster.namespace);
    let content = json!({
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": name},
        "subjects": [{"kind": "ServiceAccount", "name": name, "namespace": namespace}],
    });
    object(cluster, "rbac.authorization.k8s.io/v1", "RoleBinding", content)
}

/// All files of the pods, because users write passwords into properties and settings, and the application's keys.
fn secret(cluster: &Cluster<'_>) -> Value {
    let mut data = files(cluster);
    let ProgramKeys { access, tls, .. } = cluster.keys;
    for (entries, pair) in [
        (["aws_access_key_id", "aws_secret_access_key"], Some(access)),
        ([FLINK_CERTIFICATE_FILE, FLINK_KEY_FILE], Some(tls)),
        (BUCKET_KEY_ENTRIES, cluster.bucket_key()),
    ] {
        let values = pair.into_iter().flat_map(|(first, second)| [first, second]);
        let values = values.map(|text| ByteString(text.as_bytes().to_vec()));
        data.extend(entries.map(str::to_owned).into_iter().zip(values));
    }
    let mut secret = object(cluster, "v1", "Secret", json!({ "data": data }));
    secret["metadata"]["labels"]["leat.dev/access-key"] = "true".into();
    secret["metadata"]["annotations"] = json!({ SERVICE_ACCOUNT: cluster.name });
    secret
}

/// For the JobManager, whose only pod it names.
fn service(cluster: &Cluster<'_>) -> Value {
    let port = |name: &str, port: u16| json!({"name": name, "port": port, "protocol": "TCP"});
    let spec = json!({
        "clusterIP": "None",
        "publishNotReadyAddresses": true,
        "selector": labels::component_selector(JOB_MANAGER, &cluster.name),
        "ports": [port("rpc", 6123), port("blob", 6124), port("rest", FLINK_API_PORT)],
    });
    object(cluster, "v1", "Service", json!({ "spec": spec }))
}

/// Only the application's own pods can reach Flink's ports, and Leat the REST API.
fn network_policy(cluster: &Cluster<'_>) -> Value {
    let own = json!({"app.kubernetes.io/name": "leat", "app.kubernetes.io/instance": cluster.name});
    let leat = json!({
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": cluster.settings.namespace}},
        "podSelector": {"matchLabels": {"app.kubernetes.io/name": "leat"}},
    });
    let port = |port: u16| json!([{"port": port, "protocol": "TCP"}]);
    let spec = json!({
        "podSelector": {"matchLabels": own},
        "policyTypes": ["Ingress"],
        "ingress": [
            {"from": [{"podSelector": {"matchLabels": own}}]},
            {"from": [leat], "ports": port(FLINK_API_PORT)},
            {"ports": port(9249)},
        ],
    });
    object(cluster, "networking.k8s.io/v1", "NetworkPolicy", json!({ "spec": spec }))
}

/// An object with the name of the application's set, which Kubernetes deletes with the application.
fn object(cluster: &Cluster<'_>, api_version: &str, kind: &str, content: Value) -> Value {
    let mut object = json!({
        "apiVersion": api_version,
        "kind": kind,
        "metadata": {
            "name": cluster.name,
            "namespace": cluster.namespace,
            "labels": labels::component_labels("flink", &cluster.name),
            "ownerReferences": [owner("AnalyticsApp", &cluster.app.metadata, true)],
        },
    });
    if kind == "ServiceAccount" {
        let annotations = cluster.run.pods.service_account_annotations.clone();
        object["metadata"]["annotations"] = json!(annotations.unwrap_or_default());
    }
    if let (Some(object), Value::Object(content)) = (object.as_object_mut(), content) {
        object.extend(content);
    }
    object
}
