use connectors::testing::{Received, Server, StoppedClock, TestSecrets, json_reply};
use resources::pods::AwsCredentials;

use super::*;

/// Creates a table in a catalog with these settings. Returns the requests.
async fn create(change: impl FnOnce(&mut RestCatalogSettings, &TestSecrets)) -> Vec<Received> {
    let server = Server::start(|request| {
        json_reply(
            200,
            &match request.target.as_str() {
                "/iceberg/v1/config?warehouse=1" => json!({"overrides": {"prefix": "catalogs/1"}}),
                _ => json!({"access_token": "issued"}),
            },
        )
    })
    .await;
    let secrets = TestSecrets::default();
    let mut settings = RestCatalogSettings {
        uri: format!("{}/iceberg", server.url),
        warehouse: Some("1".to_owned()),
        credential: None,
        oauth2_server_uri: None,
        scope: "catalog".to_owned(),
        signing: None,
        tls: TlsSettings::default(),
    };
    change(&mut settings, &secrets);
    let settings = IcebergCatalogSettings::Rest(settings);
    let catalog =
        IcebergCatalog::new(&settings, false, Arc::new(secrets), Arc::new(StoppedClock)).unwrap();
    let table = TableName { database: "air.port".to_owned(), table: "flights".to_owned() };
    catalog.create(&table, &json!({}), None).await.unwrap();
    server.received()
}

fn targets(received: &[Received]) -> Vec<&str> {
    received.iter().map(|request| request.target.as_str()).collect()
}

const CREATION: [&str; 3] = [
    "/iceberg/v1/config?warehouse=1",
    "/iceberg/v1/catalogs/1/namespaces",
    "/iceberg/v1/catalogs/1/namespaces/air%1Fport/tables",
];

#[tokio::test]
async fn tokens_are_issued_by_the_configured_server_for_the_configured_scope() {
    for (scope, form) in [
        ("PRINCIPAL_ROLE:ALL", "&scope=PRINCIPAL_ROLE%3AALL"),
        ("catalog", "&scope=catalog"),
        ("", ""),
    ] {
        let received = create(|settings, secrets| {
            settings.credential = Some(secrets.set("client", "loader:changeme"));
            settings.oauth2_server_uri = Some(settings.uri.replace("/iceberg", "/token"));
            settings.scope = scope.to_owned();
        })
        .await;
        assert_eq!(targets(&received), [&["/token"], &CREATION[..]].concat());
        let client = "grant_type=client_credentials&client_id=loader&client_secret=changeme";
        assert_eq!(received[0].text(), format!("{client}{form}"));
        for request in &received[1..] {
            assert_eq!(request.header("authorization"), Some("Bearer issued"));
        }
    }
}

#[tokio::test]
async fn requests_to_catalogs_of_aws_are_signed() {
    let received = create(|settings, secrets| {
        settings.signing = Some(CatalogSigning {
            service: "s3tables".to_owned(),
            region: "eu-west-1".to_owned(),
            credentials: Some(AwsCredentials {
                access_key_id_ref: secrets.set("id", "AKIDEXAMPLE"),
                secret_access_key_ref: secrets.set("secret", "wJalrXUtnFEMI"),
                session_token_ref: None,
            }),
        });
    })
    .await;
    assert_eq!(targets(&received), CREATION);
    for request in received {
        let authorization = request.header("authorization").unwrap();
        let of = "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20260101/eu-west-1/s3tables/aws4_request";
        assert!(authorization.starts_with(of), "{authorization}");
    }
}

#[test]
fn glue_has_the_protocol_below_its_endpoint() {
    let glue = |region: &str| GlueCatalog {
        region: region.to_owned(),
        catalog_id: Some("123456789012".to_owned()),
        ..GlueCatalog::default()
    };
    let settings = rest_settings(&glue("cn-north-1"), None).unwrap();
    assert_eq!(settings.uri, "https://glue.cn-north-1.amazonaws.com.cn/iceberg");
    assert_eq!(settings.warehouse.as_deref(), Some("123456789012"));
    assert_eq!(settings.signing.unwrap().service, "glue");
    assert!(rest_settings(&glue("evil.example/"), None).is_err());
}
