import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import software.amazon.kinesis.producer.KinesisProducer;
import software.amazon.kinesis.producer.KinesisProducerConfiguration;
import software.amazon.kinesis.producer.UserRecordResult;

/**
 * Puts many small records with the Kinesis Producer Library, which aggregates them: Produce STREAM NAME COUNT. Then it
 * stays, because the library sends its metrics only once a minute.
 */
public class Produce {
    public static void main(String[] args) throws Exception {
        String stream = args[0], name = args[1];
        int count = Integer.parseInt(args[2]);
        URI endpoint = URI.create(System.getenv("AWS_ENDPOINT_URL_KINESIS"));
        KinesisProducer producer = new KinesisProducer(new KinesisProducerConfiguration()
                .setKinesisEndpoint(endpoint.getHost())
                .setKinesisPort(endpoint.getPort())
                .setStsEndpoint(endpoint.getHost())
                .setStsPort(endpoint.getPort())
                .setCloudwatchEndpoint(endpoint.getHost())
                .setCloudwatchPort(endpoint.getPort())
                // The library's daemon requires TLS, and the test has a self-signed certificate.
                .setVerifyCertificate(false)
                .setRegion(System.getenv("AWS_REGION"))
                .setMetricsNamespace(name));
        List<Future<UserRecordResult>> puts = new ArrayList<>();
        for (int number = 0; number < count; number++) {
            ByteBuffer data = ByteBuffer.wrap((name + "-" + number).getBytes(StandardCharsets.UTF_8));
            puts.add(producer.addUserRecord(stream, "key-" + number % 50, data));
        }
        producer.flush();
        for (Future<UserRecordResult> put : puts) {
            UserRecordResult result = put.get(60, TimeUnit.SECONDS);
            if (!result.isSuccessful()) {
                throw new IllegalStateException("put failed: " + result.getAttempts());
            }
        }
        Thread.currentThread().join();
    }
}
