//! Gets the user's access key, and renews a temporary one before it expires.

use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, anyhow, ensure};
use connectors::aws::OwnIdentity;
use connectors::text::shorten;
use model::{Clock, SystemClock, UnixMillis};
use serde::Deserialize;
use tokio::process::Command;
use tokio::sync::Mutex;

use crate::error::CallError;

/// Long enough for a program that asks for a second factor.
const PROCESS_MAX: Duration = Duration::from_secs(120);
/// A key is renewed this long before it expires, or after half of a shorter life.
const RENEWAL_MARGIN: Duration = Duration::from_secs(300);
const RETRY_PAUSE: Duration = Duration::from_secs(10);
const NEVER: UnixMillis = UnixMillis(u64::MAX);

pub(crate) struct AccessKey {
    pub(crate) id: String,
    pub(crate) secret: String,
    pub(crate) session_token: Option<String>,
}

pub(crate) enum KeySource {
    /// A local Leat accepts any key.
    None,
    Fixed(AccessKey),
    /// The setting `credential_process`. If the key is not required, a failure at the start is only a warning.
    Process {
        command: String,
        is_required: bool,
    },
    /// The aws CLI assumes roles and signs on.
    AwsCli {
        profile: String,
    },
    /// The role of the pod, the container or the instance.
    Machine,
}

pub(crate) enum Credentials {
    Fixed(Option<Arc<AccessKey>>),
    Process(Process),
    Machine { identity: OwnIdentity, region: String },
}

pub(crate) struct Process {
    /// The program and its arguments. Empty if the command is invalid.
    words: Vec<String>,
    is_required: bool,
    current: Mutex<Option<Current>>,
}

struct Current {
    key: Option<Arc<AccessKey>>,
    renewal: UnixMillis,
    expiry: UnixMillis,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct ProcessOutput {
    version: u32,
    access_key_id: String,
    secret_access_key: String,
    session_token: Option<String>,
    expiration: Option<String>,
}

impl Credentials {
    pub(crate) fn new(source: KeySource, region: &str) -> Credentials {
        let process = |words, is_required| {
            Credentials::Process(Process { words, is_required, current: Mutex::default() })
        };
        match source {
            KeySource::None => Credentials::Fixed(None),
            KeySource::Fixed(key) => Credentials::Fixed(Some(Arc::new(key))),
            KeySource::Process { command, is_required } => {
                process(shlex::split(&command).unwrap_or_default(), is_required)
            }
            KeySource::AwsCli { profile } => {
                let profile = format!("--profile={profile}");
                let words =
                    ["aws", "configure", "export-credentials", "--format=process", &profile];
                process(words.map(str::to_owned).into(), true)
            }
            KeySource::Machine => {
                Credentials::Machine { identity: OwnIdentity::default(), region: region.to_owned() }
            }
        }
    }

    pub(crate) fn is_none(&self) -> bool {
        matches!(self, Credentials::Fixed(None))
    }

    pub(crate) async fn access_key(&self) -> Result<Option<Arc<AccessKey>>, CallError> {
        match self {
            Credentials::Fixed(key) => Ok(key.clone()),
            Credentials::Process(process) => process.access_key(SystemClock.now()).await,
            Credentials::Machine { identity, region } => {
                let key = identity.key(region).await.map_err(|error| {
                    CallError::Credentials(format!(
                        "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or a profile. The role of this machine: {error}"
                    ))
                })?;
                let (id, secret) = (key.key_id.clone(), key.secret_key.clone());
                Ok(Some(Arc::new(AccessKey { id, secret, session_token: key.token.clone() })))
            }
        }
    }
}

impl Process {
    async fn access_key(&self, now: UnixMillis) -> Result<Option<Arc<AccessKey>>, CallError> {
        let mut current = self.current.lock().await;
        if current.as_ref().is_none_or(|it| it.renewal <= now) {
            match (self.run(now).await.map_err(|error| format!("{error:#}")), &mut *current) {
                (Ok(renewed), current) => *current = Some(renewed),
                (Err(why), Some(current)) if now < current.expiry => {
                    tracing::warn!("renewing the access key failed, retrying: {why}");
                    current.renewal = now.saturating_add(RETRY_PAUSE).min(current.expiry);
                }
                (Err(why), Some(_)) => return Err(CallError::Credentials(why)),
                (Err(why), None) if self.is_required => return Err(CallError::Invalid(why)),
                (Err(why), current) => {
                    tracing::warn!("continuing without an access key: {why}");
                    *current = Some(Current { key: None, renewal: NEVER, expiry: NEVER });
                }
            }
        }
        Ok(current.as_ref().and_then(|it| it.key.clone()))
    }

    /// No error quotes the arguments or the output, which can have secrets.
    async fn run(&self, now: UnixMillis) -> anyhow::Result<Current> {
        let (program, arguments) =
            self.words.split_first().context("credential_process has unbalanced quotes")?;
        let mut command = Command::new(program);
        let output = command.args(arguments).stdin(Stdio::null()).kill_on_drop(true).output();
        let parsed = async {
            let output = tokio::time::timeout(PROCESS_MAX, output).await??;
            let errors = shorten(String::from_utf8_lossy(&output.stderr).trim());
            ensure!(output.status.success(), "{}: {errors}", output.status);
            parse(&output.stdout, now)
        };
        parsed.await.with_context(|| format!("get an access key from the program {program}"))
    }
}

fn parse(output: &[u8], now: UnixMillis) -> anyhow::Result<Current> {
    let output = serde_json::from_slice::<ProcessOutput>(output).ok().filter(|it| it.version == 1);
    let output = output.context("want JSON with Version 1, AccessKeyId and SecretAccessKey")?;
    let expiry = match output.expiration.map(|text| text.parse::<jiff::Timestamp>()) {
        Some(Ok(time)) => UnixMillis(time.as_millisecond().max(0).unsigned_abs()),
        Some(Err(_)) => return Err(anyhow!("want an Expiration such as 2026-03-01T09:00:00Z")),
        None => NEVER,
    };
    ensure!(now < expiry, "the key has expired");
    let key = AccessKey {
        id: output.access_key_id,
        secret: output.secret_access_key,
        session_token: output.session_token,
    };
    let renewal = expiry.saturating_sub(RENEWAL_MARGIN.min(expiry.since(now) / 2));
    Ok(Current { key: Some(Arc::new(key)), renewal, expiry })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn process(command: String, is_required: bool) -> Process {
        match Credentials::new(KeySource::Process { command, is_required }, "r") {
            Credentials::Process(process) => process,
            _ => unreachable!(),
        }
    }

    async fn id_at(process: &Process, minute: u64) -> String {
        match process.access_key(UnixMillis(minute * 60_000)).await {
            Ok(key) => key.map_or("none".into(), |key| key.id.clone()),
            Err(error) => format!("{}, {error}", error.is_temporary()),
        }
    }

    #[tokio::test]
    async fn a_key_is_renewed_before_it_expires_and_is_used_while_the_renewal_fails() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("a key");
        let write = |id: &str, hour: u32| {
            let expiration = format!("1970-01-01T0{hour}:00:00+00:00");
            let key = serde_json::json!(
                {"Version": 1, "AccessKeyId": id, "SecretAccessKey": "s", "Expiration": expiration}
            );
            std::fs::write(&file, key.to_string()).unwrap();
        };
        let process = process(format!("cat '{}'", file.display()), true);
        write("first", 1);
        assert_eq!(id_at(&process, 0).await, "first");
        write("second", 2);
        assert_eq!(id_at(&process, 54).await, "first");
        assert_eq!(id_at(&process, 56).await, "second");
        std::fs::remove_file(&file).unwrap();
        assert_eq!(id_at(&process, 119).await, "second");
        let error = id_at(&process, 120).await;
        assert!(error.starts_with("true") && error.contains("No such file"), "{error}");
        write("third", 3);
        assert_eq!(id_at(&process, 121).await, "third");
    }

    #[tokio::test]
    async fn a_failure_at_the_start_is_permanent_and_shows_no_secret() {
        let command = r#"echo '{"Version": "s3cret"}'"#;
        assert_eq!(
            id_at(&process(command.into(), true), 0).await,
            "false, get an access key from the program echo: want JSON with Version 1, AccessKeyId and SecretAccessKey"
        );
        assert_eq!(id_at(&process(command.into(), false), 0).await, "none");
    }
}
