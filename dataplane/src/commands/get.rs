//! `leat get`: prints tables of resources. It uses the AWS API, so it works with every role and with AWS.

use std::time::Duration;

use anyhow::{Context, bail, ensure};
use clap::ValueEnum;
use clap::builder::PossibleValue;
use consumer_lag::ConsumerType;
use futures_util::{StreamExt, stream};
use indicatif::HumanBytes;
use kinesis_client::{CallError, Client, ClientArgs, Service};
use model::{Clock, SystemClock};
use serde_json::{Value, json};

use super::consumers;
use super::output::{Row, counted, note, print, printable, table};

/// The resources that are described at a time.
const CALLS_MAX: usize = 4;
/// A camera without a fragment in this time counts as silent.
const MEDIA_AGE_MAX: Duration = Duration::from_secs(60);

#[derive(Debug, clap::Args)]
pub(crate) struct GetArgs {
    /// The kind of resources. Default: all kinds.
    #[arg(ignore_case = true)]
    kind: Option<ListedKind>,
    /// A consumer, to show its shards and workers: a KCL application, or STREAM/NAME for enhanced fan-out.
    consumer: Option<String>,
    #[command(flatten)]
    client: ClientArgs,
}

#[derive(Clone, Copy, Debug)]
enum ListedKind {
    Resources(ResourceKind),
    /// Only Leat knows their lag.
    Consumers,
}

impl ValueEnum for ListedKind {
    fn value_variants<'a>() -> &'a [ListedKind] {
        use ListedKind::{Consumers, Resources};
        use ResourceKind::{Applications, Cameras, Deliveries, Streams};
        &[
            Resources(Streams),
            Resources(Deliveries),
            Resources(Applications),
            Resources(Cameras),
            Consumers,
        ]
    }

    fn to_possible_value(&self) -> Option<PossibleValue> {
        match self {
            ListedKind::Resources(kind) => kind.to_possible_value(),
            ListedKind::Consumers => Some(PossibleValue::new("consumers").alias("consumer")),
        }
    }
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub(super) enum ResourceKind {
    #[value(alias = "stream")]
    Streams,
    #[value(aliases = ["delivery", "deliverystream", "deliverystreams"])]
    Deliveries,
    #[value(aliases = ["application", "apps", "analyticsapp", "analyticsapps"])]
    Applications,
    #[value(aliases = ["camera", "videostream", "videostreams"])]
    Cameras,
}

/// How the AWS API lists a kind.
struct Listing {
    noun: &'static str,
    service: Service,
    operation: &'static str,
    /// The member of a page with its items.
    items: &'static str,
    /// The member of the request that continues after a name. `None` for pages with `NextToken`.
    after: Option<&'static str>,
    columns: &'static [&'static str],
}

pub(crate) async fn run(args: &GetArgs) -> anyhow::Result<()> {
    let leat = Client::new(&args.client, Service::LEAT_RESOURCES)?;
    let (kinds, noun) = match &args.kind {
        None => (ResourceKind::value_variants(), "resources"),
        Some(ListedKind::Resources(kind)) => (std::slice::from_ref(kind), kind.listing().noun),
        Some(ListedKind::Consumers) => (&[][..], "consumers"),
    };
    let mut lists_consumers = kinds.is_empty();
    if let Some(name) = &args.consumer {
        ensure!(lists_consumers, "only consumers take a name; `leat get {noun}` lists all {noun}");
        print(
            &consumers::shards(&leat, name)
                .await
                .with_context(|| format!("get consumer {name}"))?,
        );
        return Ok(());
    }
    let (mut tables, mut errors) = (Vec::new(), Vec::new());
    for kind in kinds {
        let Listing { noun, service, columns, .. } = kind.listing();
        let client = Client::new(&args.client, service)?;
        match kind.rows(&client, &Client::new(&args.client, kind.own_service())?).await {
            Ok(rows) if rows.is_empty() => {}
            Ok(rows) => tables.push(table(columns, &rows)),
            // A user can lack the permission for one kind.
            Err(error @ CallError::Refused { .. }) => errors.push(format!("list {noun}: {error}")),
            Err(error) => return Err(error).context(format!("list {noun}")),
        }
        lists_consumers |= args.kind.is_none() && client.is_leat();
    }
    for consumer_type in ConsumerType::ALL.into_iter().filter(|_| lists_consumers) {
        let action = format!("list {} consumers", consumer_type.name());
        match consumers::list(&leat, consumer_type).await {
            Ok(table) => tables.extend(table),
            // Earlier versions of Leat lack the operation, and roles from their time lack its permission.
            Err(error) if args.kind.is_none() => note(&format!("warning: {action}: {error}")),
            Err(error @ CallError::Refused { .. }) => errors.push(format!("{action}: {error}")),
            Err(error) => return Err(error).context(action),
        }
    }
    if !tables.is_empty() {
        print(&tables.join("\n\n"));
    } else if errors.is_empty() {
        note(&format!("no {noun}"));
    }
    if !errors.is_empty() {
        bail!(errors.join("\n"));
    }
    Ok(())
}

pub(super) async fn stream_names(client: &Client) -> Result<Vec<String>, CallError> {
    ResourceKind::Streams.names(client).await
}

impl ResourceKind {
    pub(super) fn service(self) -> Service {
        self.listing().service
    }

    pub(super) fn noun(self) -> &'static str {
        self.listing().noun
    }

    /// The `kind` of a manifest.
    pub(super) fn resource_kind(self) -> &'static str {
        match self {
            ResourceKind::Streams => "Stream",
            ResourceKind::Deliveries => "DeliveryStream",
            ResourceKind::Applications => "AnalyticsApp",
            ResourceKind::Cameras => "VideoStream",
        }
    }

    pub(super) async fn names(self, client: &Client) -> Result<Vec<String>, CallError> {
        let name =
            |it: &Value| cell(it.get("ApplicationName").or(it.get("StreamName")).unwrap_or(it));
        Ok(self.listing().items(client).await?.iter().map(name).collect())
    }

    /// The service with the details that only Leat has.
    fn own_service(self) -> Service {
        match self {
            ResourceKind::Streams => Service::LEAT_STREAMS,
            _ => Service::LEAT_RESOURCES,
        }
    }

    fn listing(self) -> Listing {
        match self {
            ResourceKind::Streams => Listing {
                noun: "streams",
                service: Service::STREAMS,
                operation: "ListStreams",
                items: "StreamNames",
                after: Some("ExclusiveStartStreamName"),
                columns: &["STREAM", "STATE", "SHARDS", "MODE", "RETENTION", "DATA", "ON DISK"],
            },
            ResourceKind::Deliveries => Listing {
                noun: "deliveries",
                service: Service::DELIVERY,
                operation: "ListDeliveryStreams",
                items: "DeliveryStreamNames",
                after: Some("ExclusiveStartDeliveryStreamName"),
                columns: &["DELIVERY", "STATE", "SOURCE", "DESTINATION", "ERROR"],
            },
            ResourceKind::Applications => Listing {
                noun: "applications",
                service: Service::ANALYTICS,
                operation: "ListApplications",
                items: "ApplicationSummaries",
                after: None,
                columns: &["APPLICATION", "STATE", "RUNTIME", "ERROR"],
            },
            ResourceKind::Cameras => Listing {
                noun: "cameras",
                service: Service::VIDEO,
                operation: "ListStreams",
                items: "StreamInfoList",
                after: None,
                columns: &["CAMERA", "STATE", "RETENTION", "LAST MEDIA"],
            },
        }
    }

    async fn rows(self, client: &Client, leat: &Client) -> Result<Vec<Row>, CallError> {
        let items = self.listing().items(client).await?;
        let leat = client.is_leat().then_some(leat);
        let describe = async |item| match self {
            ResourceKind::Streams => describe_stream(client, leat, item).await,
            ResourceKind::Deliveries => describe_delivery(client, leat, item).await,
            ResourceKind::Applications => describe_application(client, leat, item).await,
            ResourceKind::Cameras => Ok(describe_camera(client, item).await),
        };
        let rows: Vec<_> = stream::iter(&items).map(describe).buffered(CALLS_MAX).collect().await;
        let is_deleted = |error: &CallError| error.is("ResourceNotFoundException");
        rows.into_iter().filter(|row| !row.as_ref().is_err_and(is_deleted)).collect()
    }
}

impl Listing {
    async fn items(&self, client: &Client) -> Result<Vec<Value>, CallError> {
        let (mut items, mut request) = (Vec::new(), json!({}));
        loop {
            let page: Value = client.call(self.operation, &request).await?;
            items.extend(page[self.items].as_array().into_iter().flatten().cloned());
            let has_more = page["HasMoreStreams"] == true || page["HasMoreDeliveryStreams"] == true;
            request = match (self.after, page["NextToken"].as_str()) {
                (Some(after), _) if has_more => json!({after: items.last()}),
                (None, Some(token)) => json!({"NextToken": token}),
                _ => return Ok(items),
            };
        }
    }
}

async fn describe_stream(
    client: &Client,
    leat: Option<&Client>,
    name: &Value,
) -> Result<Row, CallError> {
    let reply: Value = client.call("DescribeStreamSummary", &json!({"StreamName": name})).await?;
    let stream = &reply["StreamDescriptionSummary"];
    let [data, on_disk] =
        size_cells(leat, name).await.unwrap_or_else(|| ["-"; 2].map(str::to_owned));
    Ok(vec![
        cell(name),
        cell(&stream["StreamStatus"]),
        cell(&stream["OpenShardCount"]),
        cell(&stream["StreamModeDetails"]["StreamMode"]),
        cell(&stream["RetentionPeriodHours"]) + "h",
        data,
        on_disk,
    ])
}

/// Returns `None` for AWS, for versions of Leat without sizes, and while a shard is unavailable.
async fn size_cells(leat: Option<&Client>, name: &Value) -> Option<[String; 2]> {
    let sizes: Value = leat?.call("GetStreamSizes", &json!({"StreamName": name})).await.ok()?;
    let bytes = |member: &str| sizes[member].as_u64().map(HumanBytes);
    let on_disk = match (bytes("DiskBytes")?, bytes("ReclaimableBytes")?) {
        (disk, HumanBytes(0)) => disk.to_string(),
        (disk, reclaimable) => format!("{disk} (format level 2 would free {reclaimable})"),
    };
    if let Some(problem) = sizes["BucketProblem"].as_str() {
        eprintln!("warning: stream {}: {problem}", cell(name));
    }
    let data = bytes("RecordBytes")?;
    (sizes["UnavailableShards"] == 0).then_some(match bytes("BucketBytes") {
        None | Some(HumanBytes(0)) => [data.to_string(), on_disk],
        Some(bucket) => [format!("{data} local"), format!("{on_disk} ({bucket} in the bucket)")],
    })
}

async fn describe_delivery(
    client: &Client,
    leat: Option<&Client>,
    name: &Value,
) -> Result<Row, CallError> {
    let request = json!({"DeliveryStreamName": name});
    let reply: Value = client.call("DescribeDeliveryStream", &request).await?;
    let delivery = &reply["DeliveryStreamDescription"];
    let source = delivery["Source"]["KinesisStreamSourceDescription"]["KinesisStreamARN"].as_str();
    let source = source.and_then(|arn| arn.rsplit(':').next());
    let destination = &delivery["Destinations"][0];
    let members = destination.as_object().into_iter().flat_map(|members| members.keys());
    let of_aws = members.filter_map(|name| name.strip_suffix("DestinationDescription")).next_back();
    let status = own_status(leat, "GetDeliveryStatus", &json!({"Name": name})).await;
    let refusals = status["Refusals"].as_array().into_iter().flatten();
    let refused = refusals.filter_map(|it| it["Records"].as_u64()).sum();
    Ok(vec![
        cell(name),
        cell(status.get("Status").unwrap_or(&delivery["DeliveryStreamStatus"])),
        source.map_or_else(|| cell(&delivery["DeliveryStreamType"]), str::to_owned),
        of_aws.map_or_else(|| cell(&destination["DestinationType"]), str::to_owned),
        error_cell(
            &delivery["FailureDescription"]["Details"],
            refused,
            &status["Refusals"][0]["Code"],
        ),
    ])
}

async fn describe_application(
    client: &Client,
    leat: Option<&Client>,
    summary: &Value,
) -> Result<Row, CallError> {
    let request = json!({"ApplicationName": summary["ApplicationName"]});
    let reply: Value = client.call("DescribeApplication", &request).await?;
    let application = &reply["ApplicationDetail"];
    let request = json!({"Name": summary["ApplicationName"], "WithoutPlan": true});
    let status = own_status(leat, "GetApplicationStatus", &request).await;
    let refused = status["Progress"]["Refused"].as_u64().unwrap_or(0);
    Ok(vec![
        cell(&application["ApplicationName"]),
        cell(&application["ApplicationStatus"]),
        cell(&application["RuntimeEnvironment"]),
        error_cell(&application["FailureDescription"], refused, &status["Progress"]["LastRefusal"]),
    ])
}

async fn describe_camera(client: &Client, camera: &Value) -> Row {
    let now = SystemClock.now().0 as f64 / 1_000.0;
    let seconds = MEDIA_AGE_MAX.as_secs_f64();
    let range = json!({"StartTimestamp": now - seconds, "EndTimestamp": now + seconds});
    let selector = json!({"FragmentSelectorType": "SERVER_TIMESTAMP", "TimestampRange": range});
    let request = json!({"StreamName": camera["StreamName"], "FragmentSelector": selector});
    // AWS lists fragments at another endpoint, and a stream without retention lists none.
    let listed = client.send("ListFragments", &[], request.to_string().into()).await.ok();
    let listed = listed.and_then(|body| serde_json::from_slice::<Value>(&body).ok());
    let last_media = listed.filter(|_| camera["DataRetentionInHours"] != 0).map(|listed| {
        let fragments = listed["Fragments"].as_array().into_iter().flatten();
        match fragments.filter_map(|it| it["ServerTimestamp"].as_f64()).reduce(f64::max) {
            Some(last) => format!("{:.0}s ago", (now - last).max(0.0)),
            None => format!("none for {seconds}s"),
        }
    });
    vec![
        cell(&camera["StreamName"]),
        cell(&camera["Status"]),
        cell(&camera["DataRetentionInHours"]) + "h",
        cell(&last_media.into()),
    ]
}

/// The status that only Leat has. It is null for AWS, and for versions of Leat without it.
async fn own_status(leat: Option<&Client>, operation: &str, request: &Value) -> Value {
    let Some(leat) = leat else { return Value::Null };
    leat.call(operation, request).await.unwrap_or_else(|error| {
        let name = cell(&request["Name"]);
        note(&format!("warning: the refused records of {name} are unknown: {error}"));
        Value::Null
    })
}

fn error_cell(failure: &Value, refused: u64, last_reason: &Value) -> String {
    match failure.is_null() && 0 < refused {
        true => format!("refused {}: {}", counted(refused, "record"), cell(last_reason)),
        false => cell(failure),
    }
}

fn cell(value: &Value) -> String {
    match value {
        Value::Null => "-".to_owned(),
        Value::String(text) => printable(text.as_bytes()),
        other => other.to_string(),
    }
}
