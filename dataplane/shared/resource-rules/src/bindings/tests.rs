use serde_json::{Value, json};

use super::*;
use crate::delivery::{DeliverySettings, S3Bucket, TlsSettings, TransformFunction};
use crate::references::secret_entries;

const ALL: &str = r"
- namespaces: [shop, shop-*]
  buckets:
  - names: [shop-*]
    endpoint: http://minio
    credentials: &key {accessKeyIdRef: &ref {name: admin, key: a}, secretAccessKeyRef: *ref, sessionTokenRef: *ref}
    tls: &tls {caRef: *ref}
  functions:
  - {names: ['clean:live'], endpoint: http://lambda, credentials: *key}
  - {url: 'http://functions/{name}', tokenRef: *ref, tls: *tls}
  catalogs:
  - {names: ['111111111111'], endpoint: http://glue, credentials: *key}
  - {names: [s3tablescatalog/*], rest: {uri: http://tables, signing: {service: s, region: r, credentials: *key}}}
  - {rest: {uri: http://iceberg, credentialRef: *ref, tls: *tls}}
  domains:
  - {names: [logs], endpoint: http://logs, credentials: {basic: {usernameRef: *ref, passwordRef: *ref}}, tls: *tls}
  - {names: ['https://*.aoss.amazonaws.com'], endpoint: http://collection, credentials: {apiKeyRef: *ref}}
  - {endpoint: http://search, credentials: {aws: {region: r, credentials: *key}}}
  secrets: [{names: [prod/Splunk], secretName: hec, urls: ['https://splunk/']}]
  podLabels: {team: shop}
- {namespaces: ['*'], buckets: [{names: [shared, shop-eu]}], podLabels: {team: any}}
";

fn of(namespace: &str) -> Bindings {
    let json = serde_yaml::from_str::<Value>(ALL).unwrap().to_string();
    json.parse::<ClusterBindings>().unwrap().of_namespace(namespace)
}

/// Checks that the bound settings, or the error, contain these texts.
#[track_caller]
fn check(namespace: &str, spec: &Value, parts: &[&str]) {
    let settings = DeliverySettings::of(&serde_json::from_value(spec.clone()).unwrap()).unwrap();
    let found = of(namespace)
        .delivery(settings)
        .map_or_else(|error| error.to_string(), |it| format!("{it:?}"));
    assert!(parts.iter().all(|part| found.contains(part)), "{found}");
}

#[test]
fn a_namespace_gets_only_its_own_bindings() {
    let endpoint =
        |namespace, name| of(namespace).bucket(&S3Bucket::new(name)).map(|it| it.endpoint);
    assert_eq!(endpoint("shop-test", "shop-eu"), Ok(Some("http://minio".into())));
    assert_eq!(endpoint("other", "shared"), Ok(None));
    assert!(endpoint("other", "shop-lake").is_err() && endpoint("shop", "other").is_err());
    let on_aws = S3Bucket { region: Some("eu-west-1".into()), ..S3Bucket::new("shared") };
    assert!(
        !of("shop").provides_access(&on_aws)
            && of("shop").provides_access(&S3Bucket::new("shop-eu"))
    );
    assert_eq!(of("shop").bucket(&on_aws), Ok(on_aws));
    assert_eq!(of("other").secret_entries(), []);
    assert_eq!([&of("shop").pod_labels["team"], &of("other").pod_labels["team"]], ["shop", "any"]);
    assert_eq!(Bindings::default().bucket(&S3Bucket::new("any")), Ok(S3Bucket::new("any")));
}

#[test]
fn all_references_are_bound_also_in_a_pod_and_no_resource_has_such_a_reference() {
    let mut in_pod = parse_json(&json!([of("shop")]).to_string()).unwrap();
    assert_eq!(in_pod, of("shop"));
    let count = secret_entries(&in_pod).len();
    assert_eq!(in_pod.references().iter().filter(|it| it.is_bound).count(), count);
    let forged = json!({"name": "admin", "key": "a", "isBound": true});
    serde_json::from_value::<resources::pods::SecretRef>(forged).unwrap_err();
}

#[test]
fn a_resource_cannot_redirect_the_key_of_a_bucket() {
    let (shop, lake) = (of("shop"), || S3Bucket::new("shop-lake"));
    let elsewhere = S3Bucket { endpoint: Some("http://minio.other".into()), ..lake() };
    assert_eq!(shop.bucket(&elsewhere), Ok(elsewhere));
    let changed = S3Bucket {
        endpoint: Some("http://minio/".into()),
        region: Some("other/#".into()),
        force_path_style: Some(false),
        tls: TlsSettings { authorities: None, insecure_skip_verify: true },
        ..lake()
    };
    assert_eq!(shop.bucket(&changed), shop.bucket(&lake()));
    shop.bucket(&S3Bucket::new("shop-lake/../other")).unwrap_err();
}

#[test]
fn the_name_of_a_function_selects_its_address() {
    let address = |name: &str| {
        let arn = format!("arn:aws:lambda:r:0:function:{name}");
        match of("shop")
            .function(&TransformFunction::Lambda { arn, endpoint: None, credentials: None })
            .ok()?
        {
            TransformFunction::Lambda { endpoint, .. } => endpoint,
            TransformFunction::Webhook { url, .. } => Some(url),
        }
    };
    assert_eq!(address("clean:live").unwrap(), "http://lambda");
    assert_eq!(address("clean:$LATEST").unwrap(), "http://functions/clean");
    assert_eq!(["../admin", "..", "a@b", ""].map(address), [None, None, None, None]);
}

#[test]
fn a_secret_goes_only_to_its_urls() {
    let spec = |url: &str, name: &str| {
        let token = json!({"name": name, "key": "hec_token"});
        json!({"destination": {"splunk": {"hecEndpoint": url, "hecTokenRef": token, "tls": {"insecureSkipVerify": true}}}})
    };
    for name in ["prod-splunk", "prod-splunk-abc123"] {
        check(
            "shop",
            &spec("https://splunk", name),
            &[r#""hec""#, "is_bound: true", "skip_verify: false"],
        );
    }
    check("shop", &spec("https://splunk.other", "prod-splunk"), &["bound to other addresses"]);
    check("shop", &spec("https://splunk", "prod-splunk-orders"), &["is_bound: false"]);
    check("shop", &spec("https://splunk", "hec"), &["is_bound: false"]);
    check("other", &spec("https://splunk", "prod-splunk"), &["is_bound: false"]);
}

#[test]
fn domains_and_catalogs_get_their_servers() {
    let search = |endpoint: &str| json!({"destination": {"opensearch": {"endpoint": endpoint, "indexName": "a"}}});
    check("shop", &search("arn:aws:es:r:0:domain/logs"), &["http://logs", "Basic"]);
    check("shop", &search("https://abc.r.aoss.amazonaws.com/"), &["http://collection", "ApiKey"]);
    check("shop", &search("https://own"), &["https://own", "authentication: None"]);
    check("other", &search("arn:aws:es:r:0:domain/logs"), &["domain logs has no binding"]);
    for (id, server) in [
        ("111111111111", "http://glue"),
        ("1:s3tablescatalog/a", "http://tables"),
        ("2", "http://iceberg"),
    ] {
        let tables = json!({"destination": {"iceberg": {"catalog": {"glue": {"region": "r", "catalogId": id}}}}});
        let schema =
            json!({"glue": {"database": "d", "table": "t", "region": "r", "catalogId": id}});
        let parquet = json!({"destination": {"s3": {"bucket": "shared"}}, "formatConversion": {"schema": schema}});
        for spec in [tables, parquet] {
            check("shop", &spec, &[server, "is_bound: true"]);
            check("other", &spec, &["bindings[].catalogs"]);
        }
    }
}

#[test]
fn errors_name_the_field() {
    for (item, want) in [
        ("buckets: [{endpiont: a}]", "bindings[0].buckets[0]: unknown field `endpiont`"),
        (
            "buckets: [{endpoint: 'minio:9000'}]",
            "bindings[0].buckets[0].endpoint: \"minio:9000\" is not a URL",
        ),
        (
            "functions: [{url: http://a, endpoint: http://b}]",
            "bindings[0].functions[0]: set either url",
        ),
        (
            "functions: [{url: 'http://{name}/', tokenRef: {name: a, key: b}}]",
            "callers would choose the host",
        ),
        ("secrets: [{names: [a], secretName: a}]", "missing field `urls`"),
    ] {
        let error = parse_file(format!("region: any\nbindings:\n- {item}").as_bytes()).unwrap_err();
        assert!(error.contains(want), "{error}");
    }
}
