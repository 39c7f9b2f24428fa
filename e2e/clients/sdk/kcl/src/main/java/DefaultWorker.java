import java.nio.charset.StandardCharsets;
import software.amazon.awssdk.services.cloudwatch.CloudWatchAsyncClient;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.kinesis.KinesisAsyncClient;
import software.amazon.kinesis.common.*;
import software.amazon.kinesis.coordinator.Scheduler;
import software.amazon.kinesis.lifecycle.events.*;
import software.amazon.kinesis.processor.RecordProcessorCheckpointer;
import software.amazon.kinesis.processor.ShardRecordProcessor;
import software.amazon.kinesis.processor.SingleStreamTracker;

/** A worker of KCL 2 or 3 with default settings, which prints its records: DefaultWorker STREAM APPLICATION. */
public class DefaultWorker implements ShardRecordProcessor {
    public static void main(String[] args) {
        var oldest = InitialPositionInStreamExtended.newInitialPosition(InitialPositionInStream.TRIM_HORIZON);
        var configs = new ConfigsBuilder(
                new SingleStreamTracker(args[0], oldest), args[1],
                KinesisClientUtil.createKinesisAsyncClient(KinesisAsyncClient.builder()),
                DynamoDbAsyncClient.create(), CloudWatchAsyncClient.create(), "worker", DefaultWorker::new);
        new Scheduler(
                configs.checkpointConfig(), configs.coordinatorConfig(), configs.leaseManagementConfig(),
                configs.lifecycleConfig(), configs.metricsConfig(), configs.processorConfig(),
                configs.retrievalConfig()).run();
    }

    public void processRecords(ProcessRecordsInput input) {
        input.records().forEach(record -> System.out.println("record " + StandardCharsets.UTF_8.decode(record.data())));
        checkpoint(input.checkpointer());
    }

    public void shardEnded(ShardEndedInput input) {
        checkpoint(input.checkpointer());
    }

    private static void checkpoint(RecordProcessorCheckpointer checkpointer) {
        try {
            checkpointer.checkpoint();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    public void initialize(InitializationInput input) {}

    public void leaseLost(LeaseLostInput input) {}

    public void shutdownRequested(ShutdownRequestedInput input) {}
}
