//! The rules for delivery streams that concern several fields.

use resources::DeliveryStream;
use resources::delivery_stream::{
    Backup, BackupMode, Deaggregation, DeliveryStreamSpec, FormatConversion, ObjectCompression,
    Processing, Source, StartingPosition, SubRecordType, Transform,
};

use super::prefix::Keys;
use super::{Refusals, SpecError, bounds, destination, function};
use crate::delivery::DeliverySettings;

#[cfg(test)]
mod tests;

/// The maximum length of a name, as in AWS.
const NAME_CHARS_MAX: usize = 64;

/// Validates a delivery stream and applies the defaults.
///
/// # Errors
/// All errors in the spec.
pub fn validate_delivery_stream(
    stream: &DeliveryStream,
) -> Result<DeliverySettings, Vec<SpecError>> {
    let mut refusals = Refusals::default();
    check_name(stream, &mut refusals);
    check_spec(&stream.spec, &mut refusals);
    if refusals.is_empty() { delivery_settings(&stream.spec) } else { Err(refusals.into_errors()) }
}

/// The settings of an existing delivery stream. A spec that an earlier version accepted has
/// settings even if validation would refuse it today.
///
/// # Errors
/// The spec lacks a required choice, or makes two exclusive ones.
pub fn delivery_settings(spec: &DeliveryStreamSpec) -> Result<DeliverySettings, Vec<SpecError>> {
    DeliverySettings::of(spec).ok_or_else(|| {
        let mut refusals = Refusals::default();
        check_spec(spec, &mut refusals);
        if refusals.is_empty() {
            refusals.refuse("spec", "lacks a required choice; compare it with the examples");
        }
        refusals.into_errors()
    })
}

fn check_spec(spec: &DeliveryStreamSpec, refusals: &mut Refusals) {
    bounds::check::<DeliveryStream>(spec, refusals);
    check_source(spec, refusals);
    let is_partitioned =
        spec.dynamic_partitioning.as_ref().is_some_and(|it| it.enabled == Some(true));
    let processing = spec.processing.as_ref();
    if let Some(processing) = processing {
        check_processing(processing, is_partitioned, refusals);
    }
    destination::check(&spec.destination, Keys::of(is_partitioned, processing), refusals);
    if let Some(buffering) = &spec.buffering {
        destination::check_buffering(buffering, &spec.destination, refusals);
        refusals.refuse_if(
            is_partitioned && buffering.interval_seconds == Some(0),
            "spec.buffering.intervalSeconds",
            "0 would write an object for each record of a partition; set at least 1",
        );
    }
    check_objects_only(spec, is_partitioned, refusals);
    check_compaction(spec, refusals);
    if let Some(conversion) = &spec.format_conversion {
        check_conversion(conversion, spec, refusals);
    }
    check_backup(spec, refusals);
    spec.destination.function.iter().for_each(|it| function::check(it, spec, refusals));
}

/// Returns an error message if the change affects immutable fields. The CEL rules in the resource's
/// schema do the same, but only in an API server.
#[must_use]
pub fn fixed_in_delivery_stream(
    current: &DeliveryStreamSpec,
    changed: &DeliveryStreamSpec,
) -> Option<&'static str> {
    let source = |spec: &DeliveryStreamSpec| {
        let stream = spec.source.as_ref().and_then(|source| source.stream.as_ref());
        stream.map(|stream| stream.name.clone())
    };
    if source(current) != source(changed) {
        return Some("the source cannot be changed: create another DeliveryStream");
    }
    let class = |spec: &DeliveryStreamSpec| spec.storage.clone()?.class_name;
    (current.pool != changed.pool || class(current) != class(changed))
        .then_some("pool and storage.className cannot be changed: create another DeliveryStream")
}

fn check_name(stream: &DeliveryStream, refusals: &mut Refusals) {
    let (name, is_own) =
        (stream.delivery_stream_name(), stream.spec.delivery_stream_name.is_some());
    let field = if is_own { "spec.deliveryStreamName" } else { "metadata.name" };
    refusals.stream_name(field, name);
    if NAME_CHARS_MAX < name.len() {
        let what = format!("{} characters; use at most {NAME_CHARS_MAX}", name.len());
        refusals.refuse(field, what);
    }
}

fn check_source(spec: &DeliveryStreamSpec, refusals: &mut Refusals) {
    let Some(Source { direct_put, stream, mirror }) = &spec.source else { return };
    refusals
        .replicas("spec.source.directPut.replicas", direct_put.as_ref().and_then(|it| it.replicas));
    refusals.refuse_if(
        direct_put.is_some() && stream.is_some(),
        "spec.source",
        "directPut, stream are set; keep one of them",
    );
    if let Some(mirror) = mirror {
        refusals.refuse_if(
            stream.is_some(),
            "spec.source",
            "mirror, stream are set; keep one of them",
        );
        refusals.stream_name("spec.source.mirror.streamName", &mirror.stream_name);
        let has_timestamp = mirror.starting_timestamp.is_some();
        check_start("mirror", mirror.starting_position, has_timestamp, refusals);
    }
    let Some(stream) = stream else { return };
    refusals.stream_name("spec.source.stream.name", &stream.name);
    let destination = spec.destination.stream.as_ref();
    refusals.refuse_if(
        destination.is_some_and(|destination| destination.name == stream.name),
        "spec.destination.stream.name",
        "is also the source, which would repeat records forever; name another Stream",
    );
    check_start("stream", stream.starting_position, stream.starting_timestamp.is_some(), refusals);
    refusals.refuse_if(
        spec.encryption.is_some(),
        "spec.encryption",
        "is for directPut; set it on the source Stream instead",
    );
}

fn check_start(
    source: &str,
    position: Option<StartingPosition>,
    has_timestamp: bool,
    refusals: &mut Refusals,
) {
    refusals.refuse_if(
        (position == Some(StartingPosition::AtTimestamp)) != has_timestamp,
        &format!("spec.source.{source}.startingTimestamp"),
        "goes with startingPosition AT_TIMESTAMP; set both or neither",
    );
}

fn check_processing(processing: &Processing, is_partitioned: bool, refusals: &mut Refusals) {
    if let Some(deaggregation) = &processing.deaggregation {
        check_deaggregation(deaggregation, refusals);
    }
    if let Some(transform) = &processing.transform {
        check_transform("spec.processing.transform", transform, refusals);
    }
    refusals.refuse_if(
        processing.metadata_extraction.is_some() && !is_partitioned,
        "spec.processing.metadataExtraction",
        "its keys are not used; set spec.dynamicPartitioning.enabled, or remove metadataExtraction",
    );
}

/// Refuses a transform unless exactly one kind is set.
pub(super) fn check_transform(path: &str, transform: &Transform, refusals: &mut Refusals) {
    let parts = [
        ("lambda", transform.lambda.is_some()),
        ("webhook", transform.webhook.is_some()),
        ("vrl", transform.vrl.is_some()),
        ("jq", transform.jq.is_some()),
    ];
    refusals.exactly_one(path, &parts);
}

fn check_deaggregation(deaggregation: &Deaggregation, refusals: &mut Refusals) {
    const DELIMITER: &str = "spec.processing.deaggregation.delimiter";
    let is_delimited = deaggregation.sub_record_type == Some(SubRecordType::Delimited);
    refusals.refuse_if(
        is_delimited != deaggregation.delimiter.is_some(),
        DELIMITER,
        "goes with subRecordType DELIMITED; set both or neither",
    );
    let is_wrong = deaggregation.delimiter.as_deref().is_some_and(|text| !is_base64(text));
    refusals.refuse_if(is_wrong, DELIMITER, "is not base64; write a line feed as Cg==");
}

fn is_base64(text: &str) -> bool {
    let digits = text.strip_suffix("==").or(text.strip_suffix('=')).unwrap_or(text);
    let is_digit = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'+' | b'/');
    text.len().is_multiple_of(4) && digits.bytes().all(is_digit)
}

/// Refuses settings that need a destination with objects.
fn check_objects_only(spec: &DeliveryStreamSpec, is_partitioned: bool, refusals: &mut Refusals) {
    let writes_objects = spec.destination.objects().is_some();
    let needs = "needs destination s3, gcs, azureBlob or directory; remove it";
    refusals.refuse_if(is_partitioned && !writes_objects, "spec.dynamicPartitioning", needs);
    refusals.refuse_if(
        spec.format_conversion.is_some() && !writes_objects,
        "spec.formatConversion",
        needs,
    );
    refusals.refuse_if(
        spec.compaction.is_some() && !writes_objects && spec.destination.iceberg.is_none(),
        "spec.compaction",
        "needs destination s3, gcs, azureBlob or directory; remove it",
    );
}

/// Refuses compaction of objects that cannot be merged.
fn check_compaction(spec: &DeliveryStreamSpec, refusals: &mut Refusals) {
    let is_wanted = spec.compaction.as_ref().is_some_and(|it| it.enabled != Some(false));
    let Some((name, objects)) = spec.destination.objects().filter(|_| is_wanted) else {
        return;
    };
    let output = spec.format_conversion.as_ref().and_then(|it| it.output.as_ref());
    refusals.refuse_if(
        output.is_some_and(|output| output.orc.is_some()),
        "spec.compaction",
        "does not merge ORC files; set formatConversion.output.parquet, or remove it",
    );
    refusals.refuse_if(
        objects.compression == Some(ObjectCompression::Zip),
        "spec.compaction",
        &format!(
            "does not merge archives; set destination.{name}.compression to GZIP, or remove it"
        ),
    );
    let prefix = objects.prefix.unwrap_or_default();
    let fixed = prefix.split_once("!{").map_or(prefix, |(fixed, _)| fixed);
    refusals.refuse_if(
        !fixed.trim_start_matches('/').contains('/'),
        &format!("spec.destination.{name}.prefix"),
        "compaction lists a folder, not the whole bucket; start the prefix with a folder, as in \
         clicks/",
    );
}

fn check_conversion(
    conversion: &FormatConversion,
    spec: &DeliveryStreamSpec,
    refusals: &mut Refusals,
) {
    const PATH: &str = "spec.formatConversion";
    let input = conversion.input.as_ref();
    refusals.refuse_if(
        input.is_some_and(|input| input.open_x.is_some() && input.hive.is_some()),
        &format!("{PATH}.input"),
        "openX, hive are set; keep one of them",
    );
    let output = conversion.output.as_ref();
    refusals.refuse_if(
        output.is_some_and(|output| output.parquet.is_some() && output.orc.is_some()),
        &format!("{PATH}.output"),
        "parquet, orc are set; keep one of them",
    );
    let schema = &conversion.schema;
    let parts = [
        ("columns", schema.columns.is_some()),
        ("glue", schema.glue.is_some()),
        ("iceberg", schema.iceberg.is_some()),
    ];
    refusals.exactly_one(&format!("{PATH}.schema"), &parts);
    if let Some(iceberg) = &schema.iceberg {
        let path = format!("{PATH}.schema.iceberg.catalog");
        destination::check_catalog(&path, &iceberg.catalog, refusals);
    }
    let columns = schema.columns.as_deref().unwrap_or_default();
    let field = |at| format!("{PATH}.schema.columns[{at}].name");
    refusals.unique(field, columns.iter().map(|column| column.name.as_str()));
    if let Some((name, objects)) = spec.destination.objects() {
        let is_plain = matches!(objects.compression, None | Some(ObjectCompression::Uncompressed));
        refusals.refuse_if(
            !is_plain,
            &format!("spec.destination.{name}.compression"),
            "Parquet and ORC have their own compression; move this setting to formatConversion.output",
        );
    }
}

fn check_backup(spec: &DeliveryStreamSpec, refusals: &mut Refusals) {
    const S3: &str = "spec.backup.s3";
    let names = spec.destination.names();
    // These destinations accept every record, or store the records that they refuse themselves. A function loses
    // records only if its owner has limited the retries or the age.
    let needs_no_backup = |name: &&str| {
        matches!(*name, "s3" | "gcs" | "azureBlob" | "directory" | "stream" | "function" | "kafka")
    };
    if let Some(backup) = &spec.backup
        && let Some((name, objects)) = backup.objects()
    {
        let parts = [("s3", backup.s3.is_some()), ("directory", backup.directory.is_some())];
        refusals.exactly_one("spec.backup", &parts);
        destination::check_bucket(&format!("spec.backup.{name}"), objects, refusals);
    } else if let Some(name) = names.iter().find(|name| !needs_no_backup(name)) {
        let what = format!("{name} can reject records permanently; set a bucket for them");
        refusals.refuse(S3, what);
    } else if let Some(Backup { mode, .. }) = &spec.backup
        && *mode != Some(BackupMode::Disabled)
    {
        refusals.refuse(S3, "is required unless mode is Disabled; set it");
    }
}
