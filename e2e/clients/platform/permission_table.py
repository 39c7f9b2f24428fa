"""The permissions that each operation and route needs, on the resources that permissions.py creates."""

from dataclasses import dataclass, field
from typing import Any

from e2e.clients.tables.connection import definition

STREAMS, FIREHOSE, SQL_V1, ANALYTICS = "kinesis", "firehose", "kinesisanalytics", "kinesisanalyticsv2"
VIDEO, MEDIA, ARCHIVE = "kinesisvideo", "kinesis-video-media", "kinesis-video-archived-media"
SIGNALING, STORAGE = "kinesis-video-signaling", "kinesis-video-webrtc-storage"
TABLES, METRICS, FACES = "dynamodb", "cloudwatch", "rekognition"
# Requests for which botocore has no operation.
ROUTES = "routes"

READ_CLICKS, WRITE_SINK = "get streams/records clicks", "create streams/records sink"
READ_ALL = "get streams/records"
ANY_STREAM = [READ_ALL, "create streams/records", "create deliverystreams/records"]
READ_GATE = "get videostreams/media gate"


@dataclass(frozen=True)
class Case:
    service: str
    operation: str
    # Each is "VERB RESOURCE NAME". Without a name, it is for all resources.
    rights: tuple[str, ...]
    # The members besides the required ones. "<name>" stands for the ARN of a resource.
    members: dict[str, Any] = field(default_factory=dict)


def cases(service: str, operations: str, *rights: str, **members: object) -> list[Case]:
    return [Case(service, operation, rights, members) for operation in operations.split()]


def of_streams() -> list[Case]:
    def on(operations: str, right: str, **members: object) -> list[Case]:
        return cases(STREAMS, operations, f"{right} clicks", **members)

    changes = """IncreaseStreamRetentionPeriod DecreaseStreamRetentionPeriod EnableEnhancedMonitoring
        DisableEnhancedMonitoring MergeShards SplitShard StartStreamEncryption StopStreamEncryption
        UpdateMaxRecordSize UpdateShardCount UpdateStreamMode UpdateStreamRecordDistributionStrategy
        UpdateStreamWarmThroughput"""
    return [
        *on("PutRecord PutRecords", "create streams/records"),
        *on("GetRecords GetShardIterator SubscribeToShard", "get streams/records"),
        *on("RegisterStreamConsumer", "create streams/consumers"),
        *on("DescribeStreamConsumer", "get streams/consumers", ConsumerName="reader"),
        *on("ListStreamConsumers", "list streams/consumers"),
        *on("DeregisterStreamConsumer", "delete streams/consumers", ConsumerName="reader"),
        *on("GetResourcePolicy", "get streams/policy"),
        *on("PutResourcePolicy DeleteResourcePolicy", "update streams/policy"),
        *on("ListTagsForStream ListTagsForResource", "get streams/tags"),
        *on("AddTagsToStream RemoveTagsFromStream TagResource UntagResource", "update streams/tags"),
        *on("DescribeStream DescribeStreamSummary ListShards", "get streams"),
        *on(changes, "update streams"),
        *cases(STREAMS, "CreateStream", "create streams"),
        *on("DeleteStream", "delete streams"),
        *cases(STREAMS, "ListStreams DescribeLimits DescribeAccountSettings", "list streams"),
        *cases(STREAMS, "UpdateAccountSettings", "update streams"),
    ]


def of_delivery_streams() -> list[Case]:
    def on(operations: str, right: str) -> list[Case]:
        return cases(FIREHOSE, operations, f"{right} direct")

    fed, source = {"DeliveryStreamName": "fed"}, {"KinesisStreamSourceConfiguration": {"KinesisStreamARN": "<clicks>"}}
    return [
        *on("PutRecord PutRecordBatch", "create deliverystreams/records"),
        *on("DescribeDeliveryStream", "get deliverystreams"),
        *on("ListTagsForDeliveryStream", "get deliverystreams/tags"),
        *on("TagDeliveryStream UntagDeliveryStream", "update deliverystreams/tags"),
        *on("StartDeliveryStreamEncryption StopDeliveryStreamEncryption", "update deliverystreams"),
        *on("CreateDeliveryStream", "create deliverystreams"),
        *on("DeleteDeliveryStream", "delete deliverystreams"),
        *cases(FIREHOSE, "ListDeliveryStreams", "list deliverystreams"),
        *cases(FIREHOSE, "CreateDeliveryStream", "create deliverystreams fed", READ_CLICKS, **fed, **source),
        *cases(FIREHOSE, "UpdateDestination", "update deliverystreams fed", READ_CLICKS, **fed),
        *cases(FIREHOSE, "UpdateDestination", "update deliverystreams direct", "get deliverystreams/records direct"),
    ]


def of_sql_applications(service: str) -> list[Case]:
    """The application `sql` reads the stream `clicks` and writes `sink`."""

    def on(operations: str, right: str, *more: str, **members: object) -> list[Case]:
        return cases(service, operations, f"{right} sql", *more, **members)

    def program(operations: str, *more: str, **members: object) -> list[Case]:
        return on(operations, "update analyticsapps", READ_CLICKS, WRITE_SINK, *more, **members)

    harmless = """AddApplicationCloudWatchLoggingOption DeleteApplicationCloudWatchLoggingOption
        DeleteApplicationInputProcessingConfiguration DeleteApplicationOutput DeleteApplicationReferenceDataSource
        StartApplication StopApplication"""
    direct = {"ResourceARN": "<direct>"}
    return [
        *program("AddApplicationInputProcessingConfiguration AddApplicationReferenceDataSource"),
        *program("AddApplicationInput", "get deliverystreams/records direct", Input={"KinesisFirehoseInput": direct}),
        *program("AddApplicationOutput", Output={"LambdaOutput": {"ResourceARN": "<function>"}}),
        *program(
            "AddApplicationOutput", "create deliverystreams/records direct", Output={"KinesisFirehoseOutput": direct}
        ),
        *program("UpdateApplication", **(NEW_CODE if service == ANALYTICS else {})),
        *on(harmless, "update analyticsapps"),
        *on("DescribeApplication", "get analyticsapps"),
        *on("ListTagsForResource", "get analyticsapps/tags"),
        *on("TagResource UntagResource", "update analyticsapps/tags"),
        *on("CreateApplication", "create analyticsapps"),
        *on("CreateApplication", "create analyticsapps", READ_CLICKS, WRITE_SINK, **SQL_APPLICATION[service]),
        *on("DeleteApplication", "delete analyticsapps"),
        *cases(service, "ListApplications", "list analyticsapps"),
        *cases(service, "DiscoverInputSchema", "create analyticsapps", READ_CLICKS, ResourceARN="<clicks>"),
    ]


def of_flink_applications() -> list[Case]:
    """The application `flink` runs on Apache Flink, and `dialect` is SQL of Flink in Leat's own engine."""

    def on(operations: str, right: str, *more: str, **members: object) -> list[Case]:
        return cases(ANALYTICS, operations, f"{right} flink", *more, ApplicationName="flink", **members)

    def program(operations: str, **members: object) -> list[Case]:
        return on(operations, "update analyticsapps", *ANY_STREAM, **members)

    def on_snapshot(operations: str, verb: str, *more: str, **members: object) -> list[Case]:
        return cases(ANALYTICS, operations, f"{verb} analyticssnapshots saved", *more, **members)

    reads = """DescribeApplicationOperation DescribeApplicationSnapshot DescribeApplicationVersion
        ListApplicationOperations ListApplicationSnapshots ListApplicationVersions"""
    harmless = """AddApplicationVpcConfiguration DeleteApplicationVpcConfiguration CreateApplicationSnapshot
        DeleteApplicationSnapshot UpdateApplicationMaintenanceConfiguration StartApplication StopApplication"""
    restore = {"ApplicationRestoreType": "RESTORE_FROM_CUSTOM_SNAPSHOT", "SnapshotArn": "<saved>"}
    foreign_state = {"ApplicationRestoreConfiguration": restore}
    parallelism = {"FlinkApplicationConfigurationUpdate": {"ParallelismConfigurationUpdate": {"ParallelismUpdate": 2}}}
    dialect = "update analyticsapps dialect"
    return [
        *on("CreateApplication", "create analyticsapps", *ANY_STREAM, RuntimeEnvironment="FLINK-1_20"),
        *program("UpdateApplication", **NEW_CODE),
        *program("UpdateApplication", ApplicationConfigurationUpdate={"EnvironmentPropertyUpdates": {}}),
        *program("UpdateApplication", RunConfigurationUpdate=foreign_state),
        *program("StartApplication", RunConfiguration=foreign_state),
        *program("RollbackApplication"),
        *cases(ANALYTICS, "UpdateApplication", dialect, *ANY_STREAM, ApplicationName="dialect", **NEW_CODE),
        *on("UpdateApplication", "update analyticsapps", ApplicationConfigurationUpdate=parallelism),
        *on(harmless, "update analyticsapps"),
        *on(reads, "get analyticsapps"),
        *on("CreateApplicationPresignedUrl", "get analyticsapps", READ_ALL),
        *on_snapshot("CreateSnapshot", "create", "update analyticsapps flink", ApplicationName="flink"),
        *on_snapshot("ImportSnapshot", "create"),
        *on_snapshot("ExportSnapshot", "update", READ_ALL),
        *on_snapshot("DescribeSnapshot DescribeSnapshotOperation ListSnapshotOperations", "get"),
        *on_snapshot("DeleteSnapshot", "delete"),
        *cases(ANALYTICS, "ListSnapshots", "list analyticssnapshots"),
        *cases(ANALYTICS, "ListTagsForResource", "get analyticssnapshots/tags saved", ResourceARN="<saved>"),
        *cases(ANALYTICS, "TagResource UntagResource", "update analyticssnapshots/tags saved", ResourceARN="<saved>"),
    ]


def of_video_streams() -> list[Case]:
    def on(operations: str, right: str, *more: str, **members: object) -> list[Case]:
        return cases(VIDEO, operations, f"{right} gate", *more, **members)

    def notify(uri: str, *more: str) -> list[Case]:
        wanted = {"DestinationConfig": {"Uri": uri}}
        operation = "UpdateNotificationConfiguration"
        return on(operation, "update videostreams", READ_GATE, *more, NotificationConfiguration=wanted)

    reads = """DescribeStream GetDataEndpoint DescribeImageGenerationConfiguration DescribeNotificationConfiguration
        DescribeMappedResourceConfiguration DescribeStreamStorageConfiguration DescribeEdgeConfiguration
        DeleteEdgeConfiguration StartEdgeConfigurationUpdate"""
    changes = """UpdateStream UpdateDataRetention UpdateStreamStorageConfiguration UpdateNotificationConfiguration
        UpdateImageGenerationConfiguration"""
    media = "GetClip GetDASHStreamingSessionURL GetHLSStreamingSessionURL GetImages GetMediaForFragmentList"
    return [
        *cases(ROUTES, "PutMedia", "create videostreams/media gate"),
        *cases(MEDIA, "GetMedia", READ_GATE),
        *cases(ARCHIVE, media, READ_GATE),
        *cases(ARCHIVE, "ListFragments", "list videostreams/media gate"),
        *on("UpdateImageGenerationConfiguration", "update videostreams", READ_GATE, ImageGenerationConfiguration={}),
        *notify("http://127.0.0.1:9/"),
        *notify("<sink>", WRITE_SINK),
        *on(reads, "get videostreams"),
        *on(changes, "update videostreams"),
        *on("ListTagsForStream ListTagsForResource", "get videostreams/tags"),
        *on("TagStream UntagStream TagResource UntagResource", "update videostreams/tags"),
        *on("CreateStream", "create videostreams"),
        *on("DeleteStream", "delete videostreams"),
        *cases(VIDEO, "ListStreams ListEdgeAgentConfigurations", "list videostreams"),
    ]


def of_lease_tables() -> list[Case]:
    def on(operations: str, right: str, **members: object) -> list[Case]:
        return cases(TABLES, operations, f"{right} leases", **members)

    key = {"id": {"S": "a"}}
    return [
        *on("GetItem", "get leasetables/items", Key=key),
        *on("Scan", "get leasetables/items"),
        *on("Query", "get leasetables/items", KeyConditionExpression="attribute_exists(id)"),
        *on("PutItem", "update leasetables/items", Item=key),
        *on("UpdateItem", "update leasetables/items", Key=key),
        *on("DeleteItem", "delete leasetables/items", Key=key),
        *on("ListTagsOfResource", "get leasetables/tags", ResourceArn="leases"),
        *on("TagResource UntagResource", "update leasetables/tags", ResourceArn="leases"),
        *on("DescribeTable DescribeTimeToLive DescribeContinuousBackups", "get leasetables"),
        *on("UpdateTable UpdateTimeToLive UpdateContinuousBackups", "update leasetables"),
        *on("CreateTable", "create leasetables", **definition("leases", id="S")),
        *on("DeleteTable", "delete leasetables"),
        *cases(TABLES, "ListTables", "list leasetables"),
    ]


def of_channels() -> list[Case]:
    def on(operations: str, right: str, **members: object) -> list[Case]:
        return cases(VIDEO, operations, f"{right} door", **members)

    viewer = "get signalingchannels/connections door"
    reads = "DescribeSignalingChannel GetSignalingChannelEndpoint DescribeMediaStorageConfiguration"
    return [
        *cases(ROUTES, "ConnectAsMaster", "create signalingchannels/connections door"),
        *cases(ROUTES, "ConnectAsViewer", viewer),
        *cases(SIGNALING, "GetIceServerConfig SendAlexaOfferToMaster", viewer),
        *cases(STORAGE, "JoinStorageSession JoinStorageSessionAsViewer", viewer),
        *on(reads, "get signalingchannels"),
        *on("UpdateSignalingChannel UpdateMediaStorageConfiguration", "update signalingchannels"),
        *on("ListTagsForResource", "get signalingchannels/tags", ResourceARN="<door>"),
        *on("TagResource UntagResource", "update signalingchannels/tags", ResourceARN="<door>"),
        *on("CreateSignalingChannel", "create signalingchannels"),
        *on("DeleteSignalingChannel", "delete signalingchannels"),
        *cases(VIDEO, "ListSignalingChannels", "list signalingchannels"),
    ]


PROCESSOR = {
    "Name": "watch",
    "Input": {"KinesisVideoStream": {"Arn": "<gate>"}},
    "Output": {"KinesisDataStream": {"Arn": "<sink>"}},
    "Settings": {"FaceSearch": {"CollectionId": "staff"}},
}


def of_faces() -> list[Case]:
    def on(operations: str, right: str, **members: object) -> list[Case]:
        return cases(FACES, operations, f"{right} staff", **members)

    image, change = {"Bytes": b"?"}, "update videostreams gate"
    data = [READ_GATE, WRITE_SINK, "get facecollections/faces staff"]
    return [
        *on("IndexFaces", "create facecollections/faces", Image=image),
        *on("SearchFacesByImage", "get facecollections/faces", Image=image),
        *on("SearchFaces", "get facecollections/faces"),
        *on("ListFaces", "list facecollections/faces"),
        *on("DeleteFaces", "delete facecollections/faces"),
        *on("ListTagsForResource", "get facecollections/tags", ResourceArn="<staff>"),
        *on("TagResource", "update facecollections/tags", ResourceArn="<staff>", Tags={}),
        *on("UntagResource", "update facecollections/tags", ResourceArn="<staff>"),
        *on("DescribeCollection", "get facecollections"),
        *on("CreateCollection", "create facecollections"),
        *on("DeleteCollection", "delete facecollections"),
        *cases(FACES, "ListCollections", "list facecollections"),
        *cases(FACES, "CreateStreamProcessor", change, *data, **PROCESSOR),
        *cases(FACES, "StartStreamProcessor", change, *data, Name="watch"),
        *cases(FACES, "StopStreamProcessor DeleteStreamProcessor", change, Name="watch"),
        *cases(FACES, "DescribeStreamProcessor", "get videostreams gate", Name="watch"),
        *cases(FACES, "ListStreamProcessors", "list videostreams"),
    ]


NEW_CODE = {
    "ApplicationConfigurationUpdate": {
        "ApplicationCodeConfigurationUpdate": {"CodeContentUpdate": {"TextContentUpdate": "-- other code"}}
    }
}
INPUT_AND_OUTPUT = {
    "Inputs": [{"KinesisStreamsInput": {"ResourceARN": "<clicks>"}}],
    "Outputs": [{"KinesisStreamsOutput": {"ResourceARN": "<sink>"}}],
}
SQL_APPLICATION: dict[str, dict[str, Any]] = {
    SQL_V1: INPUT_AND_OUTPUT,
    ANALYTICS: {"ApplicationConfiguration": {"SqlApplicationConfiguration": INPUT_AND_OUTPUT}},
}
TABLE = [
    *of_streams(),
    *of_delivery_streams(),
    *of_sql_applications(SQL_V1),
    *of_sql_applications(ANALYTICS),
    *of_flink_applications(),
    *of_faces(),
    *of_video_streams(),
    *of_channels(),
    *of_lease_tables(),
    *cases(METRICS, "PutMetricData", "create metrics", MetricData=[{"Value": 1}]),
]
