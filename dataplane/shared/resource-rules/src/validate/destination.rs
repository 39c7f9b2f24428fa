//! The rules for destinations of delivery streams that concern several fields.

use resources::delivery_stream::{
    Buffering, DataLoadingOption, Destination, DocumentIdFormat, IcebergCatalog,
    IcebergDestination, IndexRotation, KafkaDestination, ObjectCompression, Objects,
    RedshiftDestination, SaslMechanism, SearchDestination, SnowflakeDestination,
};

use super::Refusals;
use super::prefix::{self, Keys};

/// Adds an error for each problem in the destination.
pub(super) fn check(destination: &Destination, keys: Keys, refusals: &mut Refusals) {
    const PATH: &str = "spec.destination";
    match destination.names().as_slice() {
        [_] => {}
        [] => refusals.refuse(PATH, "nothing is set; set one, as in s3"),
        names => {
            let what = format!("{} are set; keep one of them", names.join(", "));
            refusals.refuse(PATH, what);
        }
    }
    if let Some((name, objects)) = destination.objects() {
        prefix::check(&format!("{PATH}.{name}"), objects, keys, refusals);
    }
    if let Some(azure) = &destination.azure_blob {
        refusals.refuse_if(
            azure.account_key_ref.is_some() && azure.sas_token_ref.is_some(),
            "spec.destination.azureBlob.sasTokenRef",
            "set this or accountKeyRef, not both",
        );
    }
    for (name, search) in
        [("elasticsearch", &destination.elasticsearch), ("opensearch", &destination.opensearch)]
    {
        if let Some(search) = search {
            check_search(name, search, refusals);
        }
    }
    destination.redshift.iter().for_each(|it| check_redshift(it, refusals));
    destination.snowflake.iter().for_each(|it| check_snowflake(it, refusals));
    destination.iceberg.iter().for_each(|it| check_iceberg(it, keys.has_function, refusals));
    destination.kafka.iter().for_each(|it| check_kafka(it, refusals));
    if let Some(stream) = &destination.stream {
        refusals.stream_name("spec.destination.stream.name", &stream.name);
    }
}

/// Refuses batch limits that the destination does not support.
pub(super) fn check_buffering(
    buffering: &Buffering,
    destination: &Destination,
    refusals: &mut Refusals,
) {
    for name in destination.names() {
        let (mib_max, seconds_max) = match name {
            "elasticsearch" | "opensearch" => (100, 900),
            "httpEndpoint" => (64, 900),
            "splunk" => (5, 60),
            _ => continue,
        };
        if let Some(mib) = buffering.size_mib.filter(|mib| mib_max < *mib) {
            let what = format!("{mib} MiB; {name} takes at most {mib_max}");
            refusals.refuse("spec.buffering.sizeMiB", what);
        }
        if let Some(seconds) = buffering.interval_seconds.filter(|it| seconds_max < *it) {
            let what = format!("{seconds} seconds; {name} allows at most {seconds_max}");
            refusals.refuse("spec.buffering.intervalSeconds", what);
        }
    }
}

/// Checks a bucket for backups, whose records are not partitioned.
pub(super) fn check_bucket(path: &str, objects: Objects<'_>, refusals: &mut Refusals) {
    let keys = Keys { is_partitioned: false, has_query: false, has_function: false };
    prefix::check(path, objects, keys, refusals);
}

/// Refuses a catalog unless exactly one kind is set.
pub(super) fn check_catalog(path: &str, catalog: &IcebergCatalog, refusals: &mut Refusals) {
    let parts = [("rest", catalog.rest.is_some()), ("glue", catalog.glue.is_some())];
    refusals.exactly_one(path, &parts);
    let Some(rest) = &catalog.rest else { return };
    refusals.refuse_if(
        rest.credential_ref.is_some() && rest.signing.is_some(),
        &format!("{path}.rest.credentialRef"),
        "set this or signing, not both",
    );
}

fn check_search(name: &str, search: &SearchDestination, refusals: &mut Refusals) {
    let has_changes = search.changelog.is_some();
    let has_keys = search.unique_keys.as_ref().is_some_and(|keys| !keys.is_empty());
    for (is_wrong, field, what) in [
        (
            has_changes && !has_keys,
            "uniqueKeys",
            "is not set; changelog needs the members that identify a row",
        ),
        (
            !has_changes && search.unique_keys.is_some(),
            "uniqueKeys",
            "has no effect without changelog; remove it, or set changelog",
        ),
        (
            has_changes && search.index_rotation != Some(IndexRotation::NoRotation),
            "indexRotation",
            "must be NoRotation with changelog, because a change must find its document",
        ),
        (
            has_changes && search.document_id == Some(DocumentIdFormat::NoDocumentId),
            "documentId",
            "is NO_DOCUMENT_ID, and changelog needs ids; remove it",
        ),
    ] {
        refusals.refuse_if(is_wrong, &format!("spec.destination.{name}.{field}"), what);
    }
    let Some(credentials) = &search.credentials else { return };
    let path = format!("spec.destination.{name}.credentials");
    let parts = [
        ("basic", credentials.basic.is_some()),
        ("apiKeyRef", credentials.api_key_ref.is_some()),
        ("aws", credentials.aws.is_some()),
    ];
    refusals.exactly_one(&path, &parts);
    refusals.refuse_if(
        name == "opensearch" && credentials.api_key_ref.is_some(),
        &format!("{path}.apiKeyRef"),
        "OpenSearch has no API keys; use basic or aws",
    );
    refusals.refuse_if(
        name == "elasticsearch" && credentials.aws.is_some(),
        &format!("{path}.aws"),
        "Elasticsearch takes no signed requests; use basic or apiKeyRef, or destination opensearch",
    );
}

fn check_redshift(redshift: &RedshiftDestination, refusals: &mut Refusals) {
    const S3: &str = "spec.destination.redshift.s3";
    let objects = redshift.s3.objects();
    refusals.refuse_if(
        objects.prefix.is_some_and(|prefix| prefix.contains("!{")),
        &format!("{S3}.prefix"),
        "has expressions, which COPY does not support; remove them",
    );
    let is_copied = matches!(
        objects.compression,
        None | Some(
            ObjectCompression::Uncompressed | ObjectCompression::Gzip | ObjectCompression::Zstd
        )
    );
    refusals.refuse_if(
        !is_copied,
        &format!("{S3}.compression"),
        "COPY does not support this compression; set UNCOMPRESSED, GZIP or ZSTD",
    );
    check_database(redshift, refusals);
}

/// Refuses a database unless it has exactly one kind of access and at most one user.
fn check_database(redshift: &RedshiftDestination, refusals: &mut Refusals) {
    const PATH: &str = "spec.destination.redshift";
    let RedshiftDestination { cluster_jdbc_url, credentials, data_api, .. } = redshift;
    let ways = [("clusterJdbcUrl", cluster_jdbc_url.is_some()), ("dataApi", data_api.is_some())];
    refusals.exactly_one(PATH, &ways);
    refusals.refuse_if(
        cluster_jdbc_url.is_some() != credentials.is_some(),
        &format!("{PATH}.credentials"),
        "are for clusterJdbcUrl; set both or neither",
    );
    let Some(data_api) = data_api else { return };
    let places = [
        ("clusterIdentifier", data_api.cluster_identifier.is_some()),
        ("workgroupName", data_api.workgroup_name.is_some()),
    ];
    refusals.exactly_one(&format!("{PATH}.dataApi"), &places);
    refusals.refuse_if(
        data_api.db_user.is_some() && data_api.secret_arn.is_some(),
        &format!("{PATH}.dataApi.dbUser"),
        "set this or secretArn, not both",
    );
    refusals.refuse_if(
        data_api.db_user.is_some() && data_api.workgroup_name.is_some(),
        &format!("{PATH}.dataApi.dbUser"),
        "is for clusterIdentifier; a workgroup uses secretArn or the identity of the caller",
    );
}

fn check_snowflake(snowflake: &SnowflakeDestination, refusals: &mut Refusals) {
    let users = [("user", !snowflake.user.is_empty()), ("userRef", snowflake.user_ref.is_some())];
    refusals.exactly_one("spec.destination.snowflake", &users);
    let option = snowflake.data_loading_option.unwrap_or(DataLoadingOption::JsonMapping);
    refusals.refuse_if(
        option != DataLoadingOption::JsonMapping && snowflake.content_column_name.is_none(),
        "spec.destination.snowflake.contentColumnName",
        "dataLoadingOption puts records into a column; set its name",
    );
    refusals.refuse_if(
        option == DataLoadingOption::VariantContentAndMetadataMapping
            && snowflake.metadata_column_name.is_none(),
        "spec.destination.snowflake.metadataColumnName",
        "dataLoadingOption puts metadata into a column; set its name",
    );
}

fn check_iceberg(iceberg: &IcebergDestination, has_function: bool, refusals: &mut Refusals) {
    const PATH: &str = "spec.destination.iceberg";
    check_catalog(&format!("{PATH}.catalog"), &iceberg.catalog, refusals);
    let tables = iceberg.tables.as_deref().unwrap_or_default();
    let routing = iceberg.routing.as_ref();
    let has_operation = routing.is_some_and(|routing| routing.operation.is_some());
    for (is_set, field) in
        [(has_operation, "routing.operation"), (iceberg.append_only == Some(true), "appendOnly")]
    {
        refusals.refuse_if(
            is_set && iceberg.changelog.is_some(),
            &format!("{PATH}.{field}"),
            "does not fit changelog, whose events say whether to update or delete; remove it",
        );
    }
    // A function can return the table of each record.
    let routes_tables = has_function || routing.is_some_and(|routing| routing.table.is_some());
    if tables.len() != 1 && !routes_tables {
        let (field, what) = match (routing, tables) {
            (Some(_), _) => ("routing.table", "is required unless there is a single table; set it"),
            (None, []) => {
                ("tables", "is required without routing; set the table that takes all records")
            }
            (None, _) => ("routing", "is required with more than one table; set routing.table"),
        };
        refusals.refuse(format!("{PATH}.{field}"), what);
    }
    let names: Vec<String> =
        tables.iter().map(|table| format!("{}.{}", table.database, table.table)).collect();
    let field = |at| format!("{PATH}.tables[{at}]");
    refusals.unique(field, names.iter().map(String::as_str));
}

fn check_kafka(kafka: &KafkaDestination, refusals: &mut Refusals) {
    let mechanism = kafka.sasl.as_ref().and_then(|sasl| sasl.mechanism);
    refusals.refuse_if(
        mechanism == Some(SaslMechanism::Plain) && kafka.tls.is_none(),
        "spec.destination.kafka.sasl.mechanism",
        "PLAIN sends the password unencrypted; set tls, or use SCRAM-SHA-512",
    );
}
