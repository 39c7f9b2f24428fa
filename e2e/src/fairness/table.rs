//! The operations with a large or streaming request or response, and what their clients do.

use super::Habit::{self, *};

/// Ten bytes in a tick hardly move, and 12,500 are 1 Mbit/s.
const UPLOADS: &[Habit] =
    &[StallsBeforeTheEnd, StallsInChunks, SendsSlowly(10), SendsSlowly(12_500)];
const DOWNLOADS: &[Habit] = &[NeverReads, ReadsSlowly(10), ReadsSlowly(12_500)];

/// The operations, the habits of their clients, and the number of clients with each habit. One more client floods each
/// operation, and one more reads none of its responses over HTTP/2.
pub(super) const TABLE: &[(&str, &[Habit], usize)] = &[
    ("PutRecords", UPLOADS, 15),
    ("PutRecord", UPLOADS, 4),
    ("firehose:PutRecord", UPLOADS, 1),
    ("firehose:PutRecordBatch", UPLOADS, 2),
    ("kinesisvideo:PutMedia", UPLOADS, 4),
    ("kinesisanalytics:CreateApplication", UPLOADS, 1),
    ("kinesisanalytics:UpdateApplication", UPLOADS, 1),
    ("dynamodb:PutItem", UPLOADS, 1),
    ("dynamodb:UpdateItem", UPLOADS, 1),
    ("monitoring:PutMetricData", UPLOADS, 1),
    ("rekognition:IndexFaces", UPLOADS, 2),
    ("rekognition:SearchFacesByImage", UPLOADS, 1),
    ("manifests:ApplyManifests", UPLOADS, 1),
    ("resources:CheckManifest", UPLOADS, 1),
    ("resources:TestDelivery", UPLOADS, 1),
    ("GetRecords", DOWNLOADS, 25),
    ("SubscribeToShard", DOWNLOADS, 5),
    ("streams:SearchRecords", DOWNLOADS, 2),
    ("ListShards", DOWNLOADS, 1),
    ("dynamodb:Scan", DOWNLOADS, 4),
    ("dynamodb:Query", DOWNLOADS, 1),
    ("resources:RunQuery", DOWNLOADS, 1),
    ("kinesisvideo:GetMedia", DOWNLOADS, 4),
    ("kinesisvideo:GetMediaForFragmentList", DOWNLOADS, 4),
    ("kinesisvideo:GetClip", DOWNLOADS, 4),
    ("kinesisvideo:GetImages", DOWNLOADS, 1),
    ("kinesisvideo:ListFragments", DOWNLOADS, 1),
    ("player:segment", DOWNLOADS, 8),
];

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::process::Command;

    use super::*;

    /// Each service, the file that declares its operations, and those of them that are not in the table. They take and return at
    /// most a page of settings or names, as whole bodies.
    const OTHERS: &[(&str, &str, &str)] = &[
        ("kinesis", "streams/streams-api/src/ops.rs", "AddTagsToStream CreateStream DecreaseStreamRetentionPeriod DeleteResourcePolicy DeleteStream
            DeregisterStreamConsumer DescribeAccountSettings DescribeLimits DescribeStream DescribeStreamConsumer
            DescribeStreamSummary DisableEnhancedMonitoring EnableEnhancedMonitoring GetResourcePolicy GetShardIterator
            IncreaseStreamRetentionPeriod ListStreamConsumers ListStreams ListTagsForResource ListTagsForStream MergeShards
            PutResourcePolicy RegisterStreamConsumer RemoveTagsFromStream SplitShard StartStreamEncryption StopStreamEncryption
            TagResource UntagResource UpdateAccountSettings UpdateMaxRecordSize UpdateShardCount UpdateStreamMode
            UpdateStreamRecordDistributionStrategy UpdateStreamWarmThroughput"),
        ("streams", "streams/streams-api/src/inspection.rs", "GetRecentShardIterator GetRecordCounts GetStreamSizes"),
        ("firehose", "delivery/firehose-api/src/ops.rs", "CreateDeliveryStream DeleteDeliveryStream DescribeDeliveryStream ListDeliveryStreams ListTagsForDeliveryStream
            StartDeliveryStreamEncryption StopDeliveryStreamEncryption TagDeliveryStream UntagDeliveryStream UpdateDestination"),
        ("lambda", "delivery/lambda-api/src/ops.rs", "CreateEventSourceMapping DeleteEventSourceMapping GetEventSourceMapping ListEventSourceMappings ListTags TagResource
            UntagResource UpdateEventSourceMapping"),
        ("kinesisanalytics", "analytics/analytics-api/src/ops.rs", "AddApplicationCloudWatchLoggingOption AddApplicationInput AddApplicationInputProcessingConfiguration
            AddApplicationOutput AddApplicationReferenceDataSource AddApplicationVpcConfiguration CreateApplicationPresignedUrl
            CreateApplicationSnapshot CreateSnapshot DeleteApplication DeleteApplicationCloudWatchLoggingOption
            DeleteApplicationInputProcessingConfiguration DeleteApplicationOutput DeleteApplicationReferenceDataSource
            DeleteApplicationSnapshot DeleteApplicationVpcConfiguration DeleteSnapshot DescribeApplication
            DescribeApplicationOperation DescribeApplicationSnapshot DescribeApplicationVersion DescribeSnapshot
            DescribeSnapshotOperation DiscoverInputSchema ExportSnapshot ImportSnapshot ListApplicationOperations
            ListApplicationSnapshots ListApplicationVersions ListApplications ListSnapshotOperations ListSnapshots
            ListTagsForResource RollbackApplication StartApplication StopApplication TagResource UntagResource
            UpdateApplicationMaintenanceConfiguration"),
        ("kinesisvideo", "video/video-api/src/ops.rs", "CreateSignalingChannel CreateStream DeleteEdgeConfiguration DeleteSignalingChannel DeleteStream
            DescribeEdgeConfiguration DescribeImageGenerationConfiguration DescribeMappedResourceConfiguration
            DescribeMediaStorageConfiguration DescribeNotificationConfiguration DescribeSignalingChannel DescribeStream
            DescribeStreamStorageConfiguration GetDASHStreamingSessionURL GetDataEndpoint GetHLSStreamingSessionURL
            GetIceServerConfig GetSignalingChannelEndpoint JoinStorageSession JoinStorageSessionAsViewer
            ListEdgeAgentConfigurations ListSignalingChannels ListStreams ListTagsForResource ListTagsForStream
            SendAlexaOfferToMaster StartEdgeConfigurationUpdate TagResource TagStream UntagResource UntagStream
            UpdateDataRetention UpdateImageGenerationConfiguration UpdateMediaStorageConfiguration
            UpdateNotificationConfiguration UpdateSignalingChannel UpdateStream UpdateStreamStorageConfiguration"),
        ("rekognition", "video/rekognition-api/src/ops.rs", "CreateCollection CreateStreamProcessor DeleteCollection DeleteFaces DeleteStreamProcessor DescribeCollection
            DescribeStreamProcessor ListCollections ListFaces ListStreamProcessors ListTagsForResource SearchFaces
            StartStreamProcessor StopStreamProcessor TagResource UntagResource"),
        ("dynamodb", "streams/table-api/src/ops.rs", "CreateTable DeleteItem DeleteTable DescribeContinuousBackups DescribeTable DescribeTimeToLive GetItem ListTables
            ListTagsOfResource TagResource UntagResource UpdateContinuousBackups UpdateTable UpdateTimeToLive"),
        ("monitoring", "streams/companion-api/src/cloudwatch.rs", ""),
        ("resources", "src/services/inspection.rs", "GetApplicationStatus GetConsumerLag GetDeliveryStatus GetFragmentCounts GetManifest GetStreamColumns GetVideoStatus
            ListConsumers SeekConsumer"),
        ("manifests", "src/services/manifests.rs", ""),
    ];

    #[test]
    fn each_operation_is_in_the_table_or_known_to_be_small() {
        let sources = concat!(env!("CARGO_MANIFEST_DIR"), "/../dataplane");
        let search = ["grep", "--untracked", "-l", "^operations! {", "--", ".", ":!*/tests/*"];
        let found = Command::new("git").args(search).current_dir(sources).output().unwrap();
        let files = BTreeSet::from_iter(str::from_utf8(&found.stdout).unwrap().lines());
        assert_eq!(files, OTHERS.iter().map(|(_, file, _)| *file).collect());
        for (service, file, others) in OTHERS {
            let text = std::fs::read_to_string(format!("{sources}/{file}")).unwrap();
            let (_, declared) = text.split_once("\noperations! {").unwrap();
            let lines =
                declared.lines().take_while(|line| *line != "}").filter(|it| it.contains("=>"));
            let rows = TABLE.iter().map(|(it, ..)| it.split_once(':').unwrap_or(("kinesis", it)));
            let rows = rows.filter(|(of, _)| of == service).map(|(_, name)| name);
            let known = BTreeSet::from_iter(rows.chain(others.split_whitespace()));
            let mut declared =
                BTreeSet::from_iter(lines.filter_map(|it| it.split_whitespace().next()));
            // The server answers it without the framework of operations.
            declared.extend((*service == "kinesisvideo").then_some("PutMedia"));
            let differing = Vec::from_iter(declared.symmetric_difference(&known));
            assert!(differing.is_empty(), "{service}: add {differing:?} to TABLE or OTHERS");
        }
    }
}
