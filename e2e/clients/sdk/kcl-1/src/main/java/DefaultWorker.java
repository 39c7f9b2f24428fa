import com.amazonaws.auth.EnvironmentVariableCredentialsProvider;
import com.amazonaws.client.builder.AwsClientBuilder.EndpointConfiguration;
import com.amazonaws.services.cloudwatch.AmazonCloudWatchClientBuilder;
import com.amazonaws.services.kinesis.clientlibrary.interfaces.IRecordProcessorCheckpointer;
import com.amazonaws.services.kinesis.clientlibrary.interfaces.v2.*;
import com.amazonaws.services.kinesis.clientlibrary.lib.worker.*;
import com.amazonaws.services.kinesis.clientlibrary.types.*;
import java.nio.charset.StandardCharsets;

/** A worker of KCL 1 with default settings, which prints its records: DefaultWorker STREAM APPLICATION. */
public class DefaultWorker implements IRecordProcessor {
    public static void main(String[] args) {
        String endpoint = System.getenv("AWS_ENDPOINT_URL_KINESIS");
        var config = new KinesisClientLibConfiguration(args[1], args[0], new EnvironmentVariableCredentialsProvider(), "worker")
                .withKinesisEndpoint(endpoint)
                .withDynamoDBEndpoint(endpoint)
                .withInitialPositionInStream(InitialPositionInStream.TRIM_HORIZON);
        // The configuration has no endpoint for CloudWatch.
        var cloudWatch = AmazonCloudWatchClientBuilder.standard()
                .withEndpointConfiguration(new EndpointConfiguration(endpoint, System.getenv("AWS_REGION")))
                .build();
        IRecordProcessorFactory factory = DefaultWorker::new;
        new Worker.Builder().config(config).cloudWatchClient(cloudWatch).recordProcessorFactory(factory).build().run();
    }

    public void processRecords(ProcessRecordsInput input) {
        for (var record : input.getRecords()) {
            System.out.println("record " + StandardCharsets.UTF_8.decode(record.getData()));
        }
        checkpoint(input.getCheckpointer());
    }

    public void shutdown(ShutdownInput input) {
        if (input.getShutdownReason() == ShutdownReason.TERMINATE) {
            checkpoint(input.getCheckpointer());
        }
    }

    private static void checkpoint(IRecordProcessorCheckpointer checkpointer) {
        try {
            checkpointer.checkpoint();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    public void initialize(InitializationInput input) {}
}
