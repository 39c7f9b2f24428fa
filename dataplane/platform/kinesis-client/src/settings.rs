//! Finds the endpoint, the region and the access key as the aws CLI does: in options, variables and profiles.

use std::path::{Path, PathBuf};

use anyhow::{Context, bail};

use crate::credentials::{AccessKey, KeySource};
use crate::profile::Profile;

/// Where `leat standalone` listens by default.
pub const LOCAL_ENDPOINT: &str = "http://127.0.0.1:4567";
pub(crate) const DEFAULT_REGION: &str = "us-east-1";

/// The options that every command with a client has.
#[derive(Clone, Debug, Default, clap::Args)]
#[command(next_help_heading = "Connection")]
pub struct ClientArgs {
    /// The endpoint to call. Default: AWS_ENDPOINT_URL_KINESIS, AWS_ENDPOINT_URL, that of the profile, or
    /// http://127.0.0.1:4567.
    #[arg(long, alias = "endpoint-url", value_name = "URL")]
    pub endpoint: Option<String>,
    /// The profile in ~/.aws/config and ~/.aws/credentials. Default: AWS_PROFILE, or "default".
    #[arg(long, value_name = "NAME")]
    pub profile: Option<String>,
    /// The AWS region to sign requests for. Default: that in the endpoint of AWS, AWS_REGION, that of the
    /// profile, or us-east-1.
    #[arg(long)]
    pub region: Option<String>,
    /// The access key id to sign requests with. Default: AWS_ACCESS_KEY_ID, or that of the profile.
    #[arg(long, value_name = "ID")]
    pub access_key_id: Option<String>,
    /// The secret of the access key. Default: AWS_SECRET_ACCESS_KEY, or that of the profile.
    #[arg(long, value_name = "SECRET")]
    pub secret_access_key: Option<String>,
}

/// A service of the Kinesis family.
#[derive(Clone, Copy, Debug)]
pub struct Service {
    /// The name in variables and profiles.
    id: &'static str,
    pub(crate) signing_name: &'static str,
    /// The prefix of `X-Amz-Target`. `None` if each operation has its own path.
    pub(crate) target: Option<&'static str>,
}

impl Service {
    pub const STREAMS: Service = Service::json("kinesis", "kinesis", "Kinesis_20131202");
    pub const DELIVERY: Service = Service::json("firehose", "firehose", "Firehose_20150804");
    pub const ANALYTICS: Service =
        Service::json("kinesis_analytics_v2", "kinesisanalytics", "KinesisAnalytics_20180523");
    pub const VIDEO: Service =
        Service { id: "kinesis_video", signing_name: "kinesisvideo", target: None };
    /// The operations that only Leat has.
    pub const LEAT: Service = Service::json("leat", "leat", "Leat_v1");
    pub const LEAT_RESOURCES: Service = Service::json("leat", "leat", "LeatResources_v1");
    pub const LEAT_STREAMS: Service = Service::json("kinesis", "kinesis", "LeatStreams_v1");

    const fn json(id: &'static str, signing_name: &'static str, target: &'static str) -> Service {
        Service { id, signing_name, target: Some(target) }
    }
}

pub(crate) struct Settings {
    pub(crate) endpoint: String,
    pub(crate) region: String,
    pub(crate) key_source: KeySource,
    /// The certificates to trust instead of those of the system.
    pub(crate) ca_bundle: Option<PathBuf>,
}

impl Settings {
    /// `environment` returns the value of a variable.
    pub(crate) fn find(
        args: &ClientArgs,
        service: Service,
        environment: &dyn Fn(&str) -> Option<String>,
    ) -> anyhow::Result<Settings> {
        let variable = |name: &str| environment(name).filter(|value| !value.is_empty());
        let profile = find_profile(args, &variable)?;
        let endpoint_of = |service: Service| {
            variable(&format!("AWS_ENDPOINT_URL_{}", service.id.to_uppercase()))
                .or_else(|| variable("AWS_ENDPOINT_URL"))
                .or_else(|| profile.endpoint_of(service.id))
                .or_else(|| profile.get("endpoint_url"))
        };
        // Leat has all services at one endpoint, and users often set only that of streams.
        let endpoint = args.endpoint.clone().or_else(|| endpoint_of(service));
        let endpoint = endpoint.or_else(|| endpoint_of(Service::STREAMS));
        let endpoint = endpoint.unwrap_or_else(|| LOCAL_ENDPOINT.to_owned());
        let region = args.region.clone().or_else(|| Some(aws_region(&endpoint)?.to_owned()));
        let region = region.or_else(|| variable("AWS_REGION"));
        let region = region.or_else(|| variable("AWS_DEFAULT_REGION"));
        Ok(Settings {
            key_source: find_key_source(args, &profile, &variable, is_aws(&endpoint)),
            endpoint: on_aws(endpoint, service),
            region: region
                .or_else(|| profile.get("region"))
                .unwrap_or_else(|| DEFAULT_REGION.into()),
            ca_bundle: variable("AWS_CA_BUNDLE")
                .or_else(|| profile.get("ca_bundle"))
                .map(Into::into),
        })
    }
}

fn host(endpoint: &str) -> Option<&str> {
    endpoint.strip_prefix("https://")?.split(['/', ':']).next()
}

fn is_aws(endpoint: &str) -> bool {
    let domains = [".amazonaws.com", ".amazonaws.com.cn", ".amazonaws.eu", ".api.aws"];
    host(endpoint).is_some_and(|host| domains.iter().any(|domain| host.ends_with(domain)))
}

/// The region in an endpoint such as `https://kinesis.eu-west-1.amazonaws.com`.
fn aws_region(endpoint: &str) -> Option<&str> {
    let (region, domain) = host(endpoint)?.strip_prefix("kinesis.")?.split_once('.')?;
    (domain == connectors::aws::domain(region)).then_some(region)
}

/// On AWS, each service has its own host, whose name begins with the signing name.
fn on_aws(endpoint: String, service: Service) -> String {
    match aws_region(&endpoint) {
        Some(_) if service.id != Service::LEAT.id => {
            endpoint.replacen("kinesis", service.signing_name, 1)
        }
        _ => endpoint,
    }
}

fn find_profile(
    args: &ClientArgs,
    variable: &dyn Fn(&str) -> Option<String>,
) -> anyhow::Result<Profile> {
    let folder = Path::new(&variable("HOME").unwrap_or_default()).join(".aws");
    let file = |name, default| variable(name).map_or_else(|| folder.join(default), PathBuf::from);
    let config = file("AWS_CONFIG_FILE", "config");
    let credentials = file("AWS_SHARED_CREDENTIALS_FILE", "credentials");
    let named = args.profile.clone().or_else(|| variable("AWS_PROFILE"));
    let found = Profile::read(named.as_deref().unwrap_or("default"), &config, &credentials);
    match (found.context("read the AWS profile")?, named) {
        (None, Some(name)) => {
            bail!(
                "neither {} nor {} has the profile {name}",
                config.display(),
                credentials.display()
            )
        }
        (found, _) => Ok(found.unwrap_or_default()),
    }
}

/// Follows the order of the aws CLI. Only AWS can verify the keys of roles, so other endpoints do not get them.
fn find_key_source(
    args: &ClientArgs,
    profile: &Profile,
    variable: &dyn Fn(&str) -> Option<String>,
    is_aws: bool,
) -> KeySource {
    // The option --profile overrides the variables, unlike AWS_PROFILE.
    let variable = |name| variable(name).filter(|_| args.profile.is_none());
    let fixed = |id, secret, session_token| {
        let secret = args.secret_access_key.clone().or(secret).unwrap_or_else(|| "any".to_owned());
        KeySource::Fixed(AccessKey { id, secret, session_token })
    };
    let role_settings = ["role_arn", "sso_session", "sso_start_url", "login_session"];
    if let Some(id) = args.access_key_id.clone() {
        fixed(id, variable("AWS_SECRET_ACCESS_KEY"), None)
    } else if let Some(id) = variable("AWS_ACCESS_KEY_ID") {
        fixed(id, variable("AWS_SECRET_ACCESS_KEY"), variable("AWS_SESSION_TOKEN"))
    } else if is_aws && role_settings.iter().any(|name| profile.get(name).is_some()) {
        KeySource::AwsCli { profile: profile.name.clone() }
    } else if let Some(id) = profile.get("aws_access_key_id") {
        let token = profile.get("aws_security_token").or_else(|| profile.get("aws_session_token"));
        fixed(id, profile.get("aws_secret_access_key"), token)
    } else if let Some(command) = profile.get("credential_process") {
        KeySource::Process { command, is_required: is_aws }
    } else if is_aws {
        KeySource::Machine
    } else {
        KeySource::None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CONFIG: &str = "[default]\r\nregion = eu-west-1\r\ns3 =\r\n  endpoint_url = http://s3\r\n\
        [profile test]\nservices = local\nendpoint_url = http://all\n\
        [profile sso]\nsso_session = company\n\
        [profile vault]\ncredential_process = vault 'a b'\n\
        [services local]\nfirehose =\n  endpoint_url = http://firehose\n";
    const CREDENTIALS: &str = "[default]\naws_access_key_id = D\naws_secret_access_key = d\n\
        [test]\naws_access_key_id = T\naws_secret_access_key = t\naws_session_token = token\n";

    /// Endpoint, region and access key in one line.
    fn find(profile: Option<&str>, service: Service, variables: &[(&str, &str)]) -> String {
        let home = tempfile::tempdir().unwrap();
        std::fs::create_dir(home.path().join(".aws")).unwrap();
        std::fs::write(home.path().join(".aws/config"), CONFIG).unwrap();
        std::fs::write(home.path().join(".aws/credentials"), CREDENTIALS).unwrap();
        let variables = [variables, &[("HOME", home.path().to_str().unwrap())]].concat();
        let environment =
            |name: &str| variables.iter().find(|it| it.0 == name).map(|it| it.1.to_owned());
        let args = ClientArgs { profile: profile.map(Into::into), ..ClientArgs::default() };
        match Settings::find(&args, service, &environment) {
            Ok(Settings { endpoint, region, key_source: KeySource::Fixed(key), .. }) => {
                let token = key.session_token.unwrap_or_default();
                format!("{endpoint} {region} {}:{}:{token}", key.id, key.secret)
            }
            Ok(Settings { endpoint, region, key_source, .. }) => match key_source {
                KeySource::Process { command, .. } => format!("{endpoint} {region} {command}"),
                KeySource::AwsCli { profile } => format!("{endpoint} {region} aws {profile}"),
                KeySource::Machine => format!("{endpoint} {region} machine"),
                _ => format!("{endpoint} {region}"),
            },
            Err(error) => format!("{error:#}"),
        }
    }

    #[test]
    fn the_default_is_the_local_leat() {
        let streams = Service::STREAMS;
        assert_eq!(find(None, streams, &[("HOME", "/none")]), "http://127.0.0.1:4567 us-east-1");
        assert_eq!(find(None, streams, &[]), "http://127.0.0.1:4567 eu-west-1 D:d:");
        assert_eq!(find(Some("sso"), streams, &[]), "http://127.0.0.1:4567 us-east-1");
    }

    #[test]
    fn the_endpoint_of_streams_on_aws_leads_to_those_of_the_other_services() {
        for (streams, service, want) in [
            (
                "kinesis.eu-west-1.amazonaws.com",
                Service::DELIVERY,
                "firehose.eu-west-1.amazonaws.com",
            ),
            (
                "kinesis.cn-north-1.amazonaws.com.cn/",
                Service::VIDEO,
                "kinesisvideo.cn-north-1.amazonaws.com.cn/",
            ),
            (
                "kinesis.eu-west-1.amazonaws.com",
                Service::ANALYTICS,
                "kinesisanalytics.eu-west-1.amazonaws.com",
            ),
            ("kinesis.example.com", Service::DELIVERY, "kinesis.example.com"),
        ] {
            assert_eq!(on_aws(format!("https://{streams}"), service), format!("https://{want}"));
        }
    }

    #[test]
    fn only_aws_gets_the_keys_of_roles() {
        let aws = "https://kinesis.eu-north-1.amazonaws.com";
        let at = |endpoint, profile, home: &[_]| {
            let variables = [home, &[("AWS_ENDPOINT_URL", endpoint), ("AWS_REGION", "r")]].concat();
            find(profile, Service::STREAMS, &variables).replace(endpoint, "")
        };
        assert_eq!(at(aws, Some("sso"), &[]), " eu-north-1 aws sso");
        assert_eq!(at(aws, Some("vault"), &[]), " eu-north-1 vault 'a b'");
        assert_eq!(at(aws, None, &[("HOME", "/none")]), " eu-north-1 machine");
        for other in ["https://leat.example", "https://a.amazonaws.com.example/.amazonaws.com"] {
            assert_eq!(at(other, Some("sso"), &[]), " r");
            assert_eq!(at(other, Some("vault"), &[]), " r vault 'a b'");
            assert_eq!(at(other, None, &[("HOME", "/none")]), " r");
        }
    }

    #[test]
    fn a_profile_has_endpoints_for_all_services_and_for_single_ones() {
        let test = [("AWS_PROFILE", "test"), ("AWS_ENDPOINT_URL", "")];
        assert_eq!(find(None, Service::STREAMS, &test), "http://all us-east-1 T:t:token");
        assert_eq!(find(None, Service::DELIVERY, &test), "http://firehose us-east-1 T:t:token");
        assert!(find(Some("other"), Service::STREAMS, &[]).ends_with("has the profile other"));
    }

    #[test]
    fn variables_override_the_profile_but_not_the_key_of_the_option() {
        let variables = [
            ("AWS_ENDPOINT_URL_KINESIS", "http://streams"),
            ("AWS_DEFAULT_REGION", "ap-east-1"),
            ("AWS_ACCESS_KEY_ID", "V"),
            ("AWS_SECRET_ACCESS_KEY", "v"),
        ];
        assert_eq!(find(None, Service::VIDEO, &variables), "http://streams ap-east-1 V:v:");
        let with_option = find(Some("test"), Service::STREAMS, &variables);
        assert_eq!(with_option, "http://streams ap-east-1 T:t:token");
    }
}
