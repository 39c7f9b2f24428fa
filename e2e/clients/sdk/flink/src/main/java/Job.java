import java.util.Map;
import java.util.Properties;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.connectors.kinesis.FlinkKinesisConsumer;

/**
 * A Flink job that reads a stream twice, by polling and by enhanced fan-out: Job STREAM. It runs in this process, and
 * prints a line for each record: "polling> DATA" or "fanout> DATA".
 */
public class Job {
    public static void main(String[] args) throws Exception {
        var job = StreamExecutionEnvironment.getExecutionEnvironment(Configuration.fromMap(Map.of(
                "parallelism.default", "1",
                "execution.checkpointing.interval", "500 ms",
                "restart-strategy.type", "fixed-delay",
                "restart-strategy.fixed-delay.attempts", "1000",
                "restart-strategy.fixed-delay.delay", "200 ms")));
        Properties polling = new Properties();
        polling.putAll(Map.of(
                "aws.endpoint", System.getenv("AWS_ENDPOINT_URL_KINESIS"),
                "aws.region", System.getenv("AWS_REGION"),
                "flink.stream.initpos", "TRIM_HORIZON"));
        Properties fanOut = new Properties();
        fanOut.putAll(polling);
        fanOut.putAll(Map.of(
                "flink.stream.recordpublisher", "EFO",
                "flink.stream.efo.consumername", "flink",
                // By default, the source would deregister the consumer whenever Flink restarts it.
                "flink.stream.efo.registration", "EAGER"));
        for (var source : Map.of("polling", polling, "fanout", fanOut).entrySet()) {
            job.addSource(new FlinkKinesisConsumer<>(args[0], new SimpleStringSchema(), source.getValue()))
                    .print(source.getKey());
        }
        job.execute();
    }
}
