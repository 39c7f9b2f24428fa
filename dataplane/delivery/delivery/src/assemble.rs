//! Builds a delivery from the settings of a delivery stream. No other module reads all of them.

use std::sync::Arc;
use std::time::Duration;

use connectors::aws::json::{AddressError, ApiAddress, JsonApi};
use connectors::text::one_line;
use connectors::{Environment, Function, Store, Transformer};
use consumer::{Backlog, ConsumerNames, ReaderError, ReaderOptions, Start};
use conversion_settings::FileFormat;
use delivery_core::objects::{Naming, Template};
use function_events::{Filters, Mapping};
use kinesis_client::{Client, STREAMS_API};
use model::{DeliveryRecord, Origin};
use processing::Processor;
use processing::lambda::{Envelope, Sender};
use resource_catalog::DeliveryStream;
use resource_rules::bindings::Bindings;
use resource_rules::delivery::{
    BatchSettings, DeliverySettings, DestinationSettings, FunctionSettings, MirrorSettings,
    ObjectLayout, ObjectStoreSettings, ProcessingSettings, SourceSettings, StartingPoint,
    TransformSettings, function_arn,
};
use resources::delivery_stream::{BackupMode, ObjectCompression};
use shard::ShardHandle;

use crate::columns::Columns;
use crate::context::Context;
use crate::destination::{Destination, StreamIdentity};
use crate::engine::compaction::{Compaction, MergeMethod};
use crate::engine::group::Group;
use crate::engine::objects::{ObjectOutput, WindowId};
use crate::engine::pipeline::{COPIES, Mirror, Output, Pipeline, ServerSettings};
use crate::engine::source::Source;
use crate::engine::trigger::{FailureDestination, Trigger};
use crate::engine::window::dry_run::{self, DryRun};
use crate::setup_error::SetupError;
use crate::sinks;

/// Checks that a delivery stream can run with its settings, without connecting to anything.
///
/// # Errors
/// See [`SetupError`].
pub fn validate(stream: &DeliveryStream, bindings: &Arc<Bindings>) -> Result<(), SetupError> {
    let settings = bindings.delivery(settings(stream)?)?;
    let mut assembly = Assembly::disconnected(stream, &settings);
    assembly.environment.bindings = Arc::clone(bindings);
    settings.mirror.as_ref().map(|it| mirror_client(it, &assembly.environment)).transpose()?;
    assembly.parts().map(drop)
}

/// Shows what a delivery stream makes of a record, without connecting to anything. It blocks the thread.
///
/// # Errors
/// A message for people: the settings are invalid, or the record would stop the delivery.
pub fn dry_run(stream: &DeliveryStream, record: DeliveryRecord) -> Result<DryRun, String> {
    let Origin { shard, offset: start, .. } = record.origin;
    let steps = settings(stream).and_then(|settings| {
        let assembly = Assembly::disconnected(stream, &settings);
        Ok(dry_run::Steps {
            processor: assembly.processor(false)?,
            from_stream: assembly.source_stream().is_some(),
            output: assembly.output()?,
            partitions_max: partitions_max(&settings.destination),
            window: WindowId {
                stream_uid: stream.uid.0,
                settings_hash: stream.settings_hashes().object_names,
                version: stream.destination_version,
                shard,
                start,
            },
        })
    });
    steps.map_err(|error| one_line(&error))?.run(record).map_err(|error| one_line(&error))
}

/// The records in a shard of the source that the destination or the backup still has to receive.
///
/// # Errors
/// The shard does not respond.
pub async fn backlog(stream: &DeliveryStream, shard: &ShardHandle) -> Result<Backlog, ReaderError> {
    let start = start_of(stream, &SourceSettings::of(&stream.spec));
    let names = consumer_names(stream);
    let undelivered = names.backlog(shard, start).await?;
    if stream.spec.backup.as_ref().and_then(|it| it.mode) != Some(BackupMode::AllRecords) {
        return Ok(undelivered);
    }
    let uncopied = names.fork(COPIES).backlog(shard, start).await?;
    Ok(std::cmp::max_by_key(undelivered, uncopied, |it| it.records))
}

/// Starts a delivery stream.
///
/// # Errors
/// See [`SetupError`]; nothing was started.
pub fn start(
    context: Arc<Context>,
    stream: &DeliveryStream,
    source: Source,
) -> Result<Group, SetupError> {
    let settings = context.bindings.delivery(settings(stream)?)?;
    let options = ReaderOptions {
        names: consumer_names(stream),
        holder: source.sharing.holder,
        start: start_of(stream, &settings.source),
        version: stream.destination_version,
    };
    let pipeline = Arc::new(assemble(context, stream, &settings)?);
    Ok(Group::start(pipeline, options, source, stream.is_direct_put()))
}

/// The names under which the shards of the source store the delivery stream's position.
#[must_use]
pub fn consumer_names(stream: &DeliveryStream) -> ConsumerNames {
    ConsumerNames::of(&stream.consumer_name()).with_alias(stream.name.as_str())
}

fn settings(stream: &DeliveryStream) -> Result<DeliverySettings, SetupError> {
    stream.settings().map_err(SetupError::Settings)
}

/// Where to start in shards that were never read. `LATEST` means the time when the delivery stream was created,
/// so that a restart before the first record skips no records.
fn start_of(stream: &DeliveryStream, source: &SourceSettings) -> Start {
    match source {
        SourceSettings::DirectPut { .. } => Start::Oldest,
        SourceSettings::Stream { start, .. } => match start {
            StartingPoint::Latest => Start::At(stream.created),
            StartingPoint::Oldest => Start::Oldest,
            StartingPoint::At(time) => Start::At(*time),
        },
    }
}

#[cfg(test)]
pub(crate) fn pipeline(
    context: Arc<Context>,
    stream: &DeliveryStream,
) -> Result<Pipeline, SetupError> {
    assemble(context, stream, &settings(stream)?)
}

fn assemble(
    context: Arc<Context>,
    stream: &DeliveryStream,
    settings: &DeliverySettings,
) -> Result<Pipeline, SetupError> {
    let Context { region, account, .. } = &*context;
    let environment = context.environment();
    let assembly = Assembly { region, account, environment, stream, settings };
    let PipelineParts { processor, transformer, output, backup, compaction } = assembly.parts()?;
    let errors = match &output {
        Output::Objects(bucket, _) => Some(bucket.clone()),
        Output::Records(_) | Output::Tables(..) | Output::Function(_) | Output::Copies(_) => {
            backup.clone()
        }
    };
    let DeliverySettings { destination, batch, retry_duration, .. } = settings;
    let copies = backup.zip(settings.backup.as_ref().and_then(|backup| backup.copies));
    let copies =
        copies.map(|(to, batch)| copies_pipeline(&context, stream, destination, to, batch));
    Ok(Pipeline {
        name: stream.name.clone(),
        uid: stream.uid.0,
        settings_hash: stream.settings_hashes().object_names,
        processor,
        transformer,
        output,
        server: destination.clone().server().map(|it| ServerSettings {
            url: it.url.to_owned(),
            tls: it.tls.cloned().unwrap_or_default(),
            secrets: it.secrets.into_iter().map(|secret| secret.clone()).collect(),
        }),
        errors,
        copies: copies.transpose()?.map(Arc::new),
        buffer_bytes: (batch.size_mib as usize) << 20,
        interval: batch.interval,
        retry_for: *retry_duration,
        partitions_max: partitions_max(destination),
        metrics: context.metrics.of(&stream.name, destination),
        status: context.statuses.of(&stream.name),
        compaction,
        mirror: settings.mirror.as_ref().map(|it| mirror(&context, stream, it)).transpose()?,
        context,
    })
}

fn copies_pipeline(
    context: &Arc<Context>,
    stream: &DeliveryStream,
    destination: &DestinationSettings,
    to: ObjectOutput,
    batch: BatchSettings,
) -> Result<Pipeline, SetupError> {
    Ok(Pipeline {
        context: Arc::clone(context),
        name: stream.name.clone(),
        uid: stream.uid.0,
        settings_hash: stream.settings_hashes().copy_names,
        processor: Processor::new(&ProcessingSettings::default(), false)?,
        transformer: None,
        output: Output::Copies(to),
        server: None,
        errors: None,
        copies: None,
        buffer_bytes: (batch.size_mib as usize) << 20,
        interval: batch.interval,
        retry_for: Duration::MAX,
        partitions_max: None,
        metrics: context.metrics.of_copies(&stream.name, destination),
        status: context.statuses.of(&stream.name).of_copies(),
        compaction: None,
        mirror: None,
    })
}

fn mirror(
    context: &Context,
    stream: &DeliveryStream,
    settings: &MirrorSettings,
) -> Result<Mirror, SetupError> {
    Ok(Mirror {
        client: mirror_client(settings, &context.environment())?,
        stream: settings.stream.clone(),
        id: stream.uid.0,
        start: match settings.start {
            StartingPoint::Latest => kinesis_client::Start::Now,
            StartingPoint::Oldest => kinesis_client::Start::Oldest,
            StartingPoint::At(time) => kinesis_client::Start::At(time),
        },
        metrics: context.metrics.of_mirror(&stream.name),
    })
}

fn mirror_client(
    settings: &MirrorSettings,
    environment: &Environment,
) -> Result<Client, SetupError> {
    let address = ApiAddress {
        region: &settings.region,
        endpoint: settings.endpoint.as_deref(),
        credentials: settings.credentials.as_ref(),
        tls: &settings.tls,
    };
    let Environment { secrets, clock, .. } = environment.clone();
    let api =
        JsonApi::new(&STREAMS_API, &address, secrets, clock).map_err(|error| match error {
            AddressError::Region => {
                SetupError::Wrong { field: "spec.source.mirror.region", what: "is not a region" }
            }
            AddressError::Endpoint => {
                SetupError::Wrong { field: "spec.source.mirror.endpoint", what: "is not a URL" }
            }
        })?;
    Ok(Client::in_server(api))
}

fn partitions_max(destination: &DestinationSettings) -> Option<usize> {
    match destination {
        DestinationSettings::ObjectStore(it) => it.partitions_max.map(|max| max as usize),
        _ => None,
    }
}

/// The parts of a pipeline that invalid settings prevent.
struct PipelineParts {
    processor: Processor,
    transformer: Option<Transformer>,
    output: Output,
    backup: Option<ObjectOutput>,
    compaction: Option<Compaction>,
}

struct Assembly<'a> {
    region: &'a str,
    account: &'a str,
    environment: Environment,
    stream: &'a DeliveryStream,
    settings: &'a DeliverySettings,
}

impl<'a> Assembly<'a> {
    fn disconnected(stream: &'a DeliveryStream, settings: &'a DeliverySettings) -> Assembly<'a> {
        let environment = Environment::disconnected();
        Assembly { region: "us-east-1", account: "000000000000", environment, stream, settings }
    }

    fn parts(&self) -> Result<PipelineParts, SetupError> {
        let processor = self.processor(self.source_stream().is_some())?;
        let transformer = self.transformer()?;
        let backup = self.settings.backup.as_ref().map(|backup| {
            let store = self.environment.stores.open(&backup.bucket);
            self.object_output(&backup.layout, store, None)
        });
        let backup = backup.transpose()?;
        let output = self.output()?;
        let compaction = self.compaction(&output)?;
        Ok(PipelineParts { processor, transformer, output, backup, compaction })
    }

    fn processor(&self, from_stream: bool) -> Result<Processor, SetupError> {
        let processor = Processor::new(&self.settings.processing, from_stream)?;
        let key = match &self.settings.destination {
            DestinationSettings::Stream(it) => it.partition_key_query.as_ref(),
            _ => None,
        };
        Ok(match key {
            Some(key) => processor.with_key("destination.stream.partitionKeyQuery", key)?,
            None => processor,
        })
    }

    fn transformer(&self) -> Result<Option<Transformer>, SetupError> {
        let Some(TransformSettings::Calls(calls)) = &self.settings.processing.transform else {
            return Ok(None);
        };
        let envelope = Envelope {
            sender: Sender::DeliveryStream,
            arn: self.arn(),
            source_arn: self.source_arn(),
            region: self.region.to_owned(),
        };
        Ok(Some(Transformer::new(&self.environment, envelope, calls)?))
    }

    fn output(&self) -> Result<Output, SetupError> {
        let settings = &self.settings.destination;
        if let DestinationSettings::Function(it) = settings {
            return Ok(Output::Function(Arc::new(self.trigger(it)?)));
        }
        let destination = sinks::open(settings, &self.identity(), &self.environment)?;
        match (destination, settings) {
            (Destination::Records(sink), _) => Ok(Output::Records(sink)),
            (Destination::Objects(store), DestinationSettings::ObjectStore(it)) => {
                let ObjectStoreSettings { layout, conversion, .. } = &**it;
                let columns = conversion
                    .as_ref()
                    .map(|of| Columns::new(of, &self.stream.name, &self.environment));
                let format = conversion.as_ref().map(|it| &it.conversion.output);
                let output = self.object_output(layout, store, format)?;
                Ok(Output::Objects(output, columns.transpose()?))
            }
            (Destination::Tables(store, loader), DestinationSettings::Redshift(it)) => {
                let prefix = Template::parse(&it.layout.prefix);
                if prefix.is_ok_and(|prefix| prefix.has_expressions()) {
                    return Err(SetupError::Expression);
                }
                Ok(Output::Tables(self.object_output(&it.layout, store, None)?, loader))
            }
            (Destination::Objects(_) | Destination::Tables(..), other) => {
                unreachable!("{} writes no objects", other.name())
            }
        }
    }

    fn trigger(&self, settings: &FunctionSettings) -> Result<Trigger, SetupError> {
        let Assembly { region, account, environment, stream, .. } = self;
        let FunctionSettings {
            function,
            timeout,
            concurrent_calls_max,
            filters,
            failure_stream,
            ..
        } = settings;
        let bucket = self.settings.backup.as_ref().map(|backup| FailureDestination::Bucket {
            store: environment.stores.open(&backup.bucket),
            prefix: backup.layout.prefix.clone(),
        });
        Ok(Trigger {
            settings: settings.clone(),
            function: Function::new(
                environment,
                function,
                *timeout,
                *concurrent_calls_max,
                region,
            )?,
            mapping: Mapping {
                uuid: stream.mapping_uuid(),
                region: (*region).to_owned(),
                stream_arn: self.source_arn().unwrap_or_default(),
                function_arn: function_arn(stream.function_name(), region, account),
                role_arn: format!("arn:aws:iam::{account}:role/leat"),
            },
            filters: Filters::parse(filters).map_err(|(at, what)| SetupError::Filter(at, what))?,
            on_failure: failure_stream.clone().map(FailureDestination::Stream).or(bucket),
        })
    }

    fn source_arn(&self) -> Option<String> {
        Some(format!(
            "arn:aws:kinesis:{}:{}:stream/{}",
            self.region,
            self.account,
            self.source_stream()?
        ))
    }

    /// The name of the Stream that the delivery stream reads; `None` when producers write directly.
    fn source_stream(&self) -> Option<&str> {
        match &self.settings.source {
            SourceSettings::Stream { name, .. } => Some(name),
            SourceSettings::DirectPut { .. } => None,
        }
    }

    fn arn(&self) -> String {
        let (region, account, name) = (self.region, self.account, &self.stream.name);
        format!("arn:aws:firehose:{region}:{account}:deliverystream/{name}")
    }

    fn identity(&self) -> StreamIdentity {
        let hashes = self.stream.settings_hashes();
        StreamIdentity {
            arn: self.arn(),
            name: self.stream.name.to_string(),
            uid: self.stream.uid.0,
            source: self.source_stream().map(str::to_owned),
            iceberg_snapshots: hashes.iceberg_snapshots,
            snowflake_channels: hashes.snowflake_channels,
            is_repeatable: self.settings.processing.is_repeatable(),
        }
    }

    fn object_output(
        &self,
        layout: &ObjectLayout,
        store: Arc<dyn Store>,
        format: Option<&FileFormat>,
    ) -> Result<ObjectOutput, SetupError> {
        let DeliveryStream { name, destination_version, .. } = self.stream;
        let naming = Naming::new(name.as_str(), *destination_version, layout, format)?;
        Ok(ObjectOutput { store, naming: Arc::new(naming), compression: layout.compression })
    }

    fn compaction(&self, output: &Output) -> Result<Option<Compaction>, SetupError> {
        let Some(settings) = &self.settings.compaction else { return Ok(None) };
        let unsupported = |instead| SetupError::Unsupported { field: "spec.compaction", instead };
        let (Output::Objects(to, _), DestinationSettings::ObjectStore(destination)) =
            (output, &self.settings.destination)
        else {
            return Err(unsupported("remove it for this destination"));
        };
        let format = destination.conversion.as_ref().map(|it| &it.conversion.output);
        let method = match (format, to.compression) {
            (Some(FileFormat::Orc(_)), _) => return Err(unsupported("convert to parquet")),
            (Some(FileFormat::Parquet(_)), _) => MergeMethod::RowGroups,
            (None, ObjectCompression::Zip) => {
                return Err(unsupported("compress with GZIP or ZSTD"));
            }
            (None, _) => MergeMethod::Concatenate,
        };
        if to.naming.folder().is_empty() {
            return Err(unsupported("begin prefix with a folder, as in clicks/"));
        }
        Ok(Some(Compaction {
            store: Arc::clone(&to.store),
            naming: Arc::clone(&to.naming),
            method,
            uid: self.stream.uid.0,
            name: self.stream.name.to_string(),
            bytes_max: u64::from(settings.target_size_mib) << 20,
            interval: settings.interval,
            age_min: settings.age_min,
        }))
    }
}
