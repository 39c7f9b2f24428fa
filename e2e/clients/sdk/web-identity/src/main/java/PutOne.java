import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.services.kinesis.KinesisAsyncClient;

public class PutOne {
    public static void main(String[] arguments) {
        try (var kinesis = KinesisAsyncClient.create()) {
            var data = SdkBytes.fromUtf8String("java");
            kinesis.putRecord(put -> put.streamName("clicks").partitionKey("k").data(data)).join();
        }
    }
}
