//! Reads and makes the keys of applications on Apache Flink.

use base64_simd::STANDARD as BASE64;
use flink_client::AppCertificate;
use k8s_openapi::api::core::v1::Secret;
use kube::{Api, Client};
use operator_core::ProgramKeys;
use operator_core::manifests::FlinkStorage;
use serde_json::{Value, json};

/// The keys in the Secret of an application, or new ones.
pub(crate) fn program_keys(
    secret: Option<&Value>,
    bucket: Option<(String, String)>,
) -> ProgramKeys {
    let access = pair(secret, ["aws_access_key_id", "aws_secret_access_key"]);
    let tls = certificate(secret).unwrap_or_else(AppCertificate::generate);
    ProgramKeys {
        access: access.unwrap_or_else(new_access_key),
        tls: (tls.certificate, tls.key),
        bucket,
    }
}

/// The certificate in the Secret of an application.
pub(crate) fn certificate(secret: Option<&Value>) -> Option<AppCertificate> {
    AppCertificate::read(|name| entry(secret?, name))
}

/// The id and the secret of a namespace's key for the chart's bucket.
pub(crate) async fn bucket_key(
    client: &Client,
    storage: &FlinkStorage,
    namespace: &str,
) -> kube::Result<Option<(String, String)>> {
    let Some(name) = &storage.secret_name else { return Ok(None) };
    let secret = Api::<Secret>::namespaced(client.clone(), namespace).get_opt(name).await?;
    Ok(pair(Some(&json!(secret)), FlinkStorage::KEY_ENTRIES))
}

fn pair(secret: Option<&Value>, [first, second]: [&str; 2]) -> Option<(String, String)> {
    let text = |name| Some(String::from_utf8(entry(secret?, name)?).ok()?.trim().to_owned());
    text(first).zip(text(second))
}

fn entry(secret: &Value, name: &str) -> Option<Vec<u8>> {
    BASE64.decode_to_vec(secret["data"][name].as_str()?).ok()
}

fn new_access_key() -> (String, String) {
    let mut random = [0; 28];
    let filled = tls_provider::get().secure_random.fill(&mut random);
    filled.expect("the system has random numbers");
    let hex = |bytes: &[u8]| bytes.iter().map(|byte| format!("{byte:02X}")).collect::<String>();
    (format!("LEAT{}", hex(&random[..8])), hex(&random[8..]))
}
