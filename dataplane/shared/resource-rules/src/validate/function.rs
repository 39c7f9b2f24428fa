//! The rules for delivery streams whose destination is a function.

use resources::delivery_stream::{
    Backup, BackupMode, DeliveryStreamSpec, FunctionDestination, ObjectCompression,
};

use super::Refusals;
use crate::delivery::BatchRules;

const PATH: &str = "spec.destination.function";

pub(super) fn check(
    function: &FunctionDestination,
    spec: &DeliveryStreamSpec,
    refusals: &mut Refusals,
) {
    check_address(function, refusals);
    let source = spec.source.as_ref().and_then(|it| it.stream.as_ref());
    refusals.refuse_if(
        source.is_none(),
        "spec.source.stream",
        "is required for a function; name the Stream that triggers it",
    );
    for (is_set, field, instead) in [
        (spec.processing.is_some(), "spec.processing", "filters and deaggregate"),
        (spec.buffering.is_some(), "spec.buffering", "batchSize and batchingWindowSeconds"),
        (
            spec.retry_duration_seconds.is_some(),
            "spec.retryDurationSeconds",
            "retryAttemptsMax and recordAgeSecondsMax",
        ),
    ] {
        refusals.refuse_if(
            is_set,
            field,
            &format!("is not for functions; use {instead} in destination.function"),
        );
    }
    let rules = BatchRules::from(function);
    refusals.refuse_if(
        rules.tumbling_window.is_some() && 1 < rules.parallelization_factor,
        &format!("{PATH}.parallelizationFactor"),
        "each call in a tumbling window needs the state of the call before it; set 1",
    );
    if let Some(name) = &function.failure_stream {
        let field = format!("{PATH}.failureStream");
        refusals.stream_name(&field, name);
        refusals.refuse_if(spec.backup.is_some(), &field, "set this or spec.backup, not both");
        refusals.refuse_if(
            source.is_some_and(|source| source.name == *name),
            &field,
            "is also the source, which would repeat failures forever; name another Stream",
        );
    }
    spec.backup.iter().for_each(|backup| check_backup(backup, refusals));
}

fn check_address(function: &FunctionDestination, refusals: &mut Refusals) {
    let (url, arn) =
        (("url", function.url.is_some()), ("functionArn", function.function_arn.is_some()));
    refusals.exactly_one(PATH, &[url, arn]);
    for (field, is_set, (needed, has_needed)) in [
        ("tokenRef", function.token_ref.is_some(), url),
        ("tls", function.tls.is_some(), url),
        ("endpoint", function.endpoint.is_some(), arn),
        ("credentials", function.credentials.is_some(), arn),
    ] {
        refusals.refuse_if(
            is_set && !has_needed,
            &format!("{PATH}.{field}"),
            &format!("goes with {needed}; remove it"),
        );
    }
}

fn check_backup(backup: &Backup, refusals: &mut Refusals) {
    let no_copies = "the backup of a function has no copies; use a second DeliveryStream for them";
    refusals.refuse_if(backup.mode == Some(BackupMode::AllRecords), "spec.backup.mode", no_copies);
    refusals.refuse_if(backup.buffering.is_some(), "spec.backup.buffering", no_copies);
    let Some((name, objects)) = backup.objects() else { return };
    for (field, is_wrong) in [
        ("prefix", objects.prefix.is_some_and(|prefix| prefix.contains("!{"))),
        ("errorOutputPrefix", objects.error_output_prefix.is_some()),
        (
            "compression",
            objects.compression.is_some_and(|it| it != ObjectCompression::Uncompressed),
        ),
        ("fileExtension", objects.file_extension.is_some()),
        ("customTimeZone", objects.custom_time_zone.is_some_and(|zone| zone != "UTC")),
    ] {
        let what =
            "failure records have Lambda's names and format; set only a prefix without expressions";
        refusals.refuse_if(is_wrong, &format!("spec.backup.{name}.{field}"), what);
    }
}
