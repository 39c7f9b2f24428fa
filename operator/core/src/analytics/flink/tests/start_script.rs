//! What `start.sh` hands to Java.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use super::*;

const PROVIDERS: &str = "s3.aws.credentials.provider";
/// Answers the question for the sizes of memory, and prints the libraries that a process would load.
const JAVA: &str =
    "#!/bin/sh\necho BASH_JAVA_UTILS_EXEC_RESULT:-Xmx1g\necho \"preload=$LD_PRELOAD\"\n";

/// Runs the script with its paths below a temporary directory. Returns Flink's configuration, and the output of Java.
fn start(own: Value, variables: &[(&str, &str)]) -> (Value, String) {
    let mut world = world();
    world.app.spec.flink.as_mut().unwrap().configuration = serde_json::from_value(own).unwrap();
    world.settle();
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path().to_str().unwrap();
    let write = |path: &str, text: &str| {
        let path = directory.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, text).unwrap();
        fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
    };
    for name in ["config.yaml", "log4j.properties"] {
        write(&format!("etc/leat/flink/{name}"), &world.file(name));
    }
    write("bin/java", JAVA);
    write(&format!("usr/lib/{}-linux-gnu/libjemalloc.so.2", std::env::consts::ARCH), "");
    let script = world.file("start.sh").replace("=/", &format!("={root}/"));
    let output = Command::new("bash")
        .args(["-c", &script, "start.sh", "jobmanager"])
        .env_clear()
        .envs([
            ("PATH", "/usr/bin:/bin"),
            ("JAVA_HOME", root),
            ("FLINK_HOME", root),
            ("POD_IP", "::1"),
        ])
        .envs(variables.iter().copied())
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    let configuration = fs::read_to_string(format!("{root}/work/conf/config.yaml")).unwrap();
    (serde_yaml::from_str(&configuration).unwrap(), String::from_utf8(output.stdout).unwrap())
}

#[test]
fn a_key_with_any_characters_reaches_flink() {
    const SECRET: &str = r#"a"b\c'd: #e&$f"#;
    let key =
        [("S3_ACCESS_KEY_ID", "id\n"), ("S3_SECRET_ACCESS_KEY", SECRET), ("S3_SESSION_TOKEN", "t")];
    let (all, _) = start(json!({}), &key);
    let found = ["s3.access-key", "s3.secret-key", "s3.session.token"].map(|name| &all[name]);
    assert_eq!(
        (found, &all[PROVIDERS]),
        ([&json!("id"), &json!(SECRET), &json!("t")], &Value::Null)
    );
}

#[test]
fn without_a_key_flink_uses_the_identity_of_the_pod_or_of_the_instance() {
    let providers = |own, variables: &[_]| {
        let all = start(own, variables).0;
        let classes = all[PROVIDERS].as_str().unwrap_or_default().split(',');
        let names = classes.filter_map(|class| class.rsplit('.').next());
        names.collect::<Vec<_>>().join(" ").replace("CredentialsProvider", "")
    };
    assert_eq!(providers(json!({}), &[]), "TemporaryAWS SimpleAWS IAMInstance");
    let token = [("AWS_WEB_IDENTITY_TOKEN_FILE", "/token")];
    assert_eq!(providers(json!({}), &token), "TemporaryAWS SimpleAWS WebIdentityToken");
    assert_eq!(providers(json!({PROVIDERS: "Mine"}), &token), "Mine");
    assert_eq!(providers(json!({"fs.s3a.aws.credentials.provider": "Mine"}), &token), "");
}

#[test]
fn java_loads_jemalloc_unless_the_image_disables_it() {
    assert!(start(json!({}), &[]).1.contains("libjemalloc.so.2"));
    assert!(start(json!({}), &[("DISABLE_JEMALLOC", "true")]).1.ends_with("preload=\n"));
}
