// Writes with the SDK's own retries, and prints each record with its sequence number.
import java.util.ArrayList;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.services.kinesis.KinesisClient;
import software.amazon.awssdk.services.kinesis.model.PutRecordsRequestEntry;

public class Retries {
    public static void main(String[] arguments) {
        try (KinesisClient kinesis = KinesisClient.create()) {
            for (int call = 0; call < Integer.parseInt(System.getenv("CALLS")); call++) {
                var records = new ArrayList<PutRecordsRequestEntry>();
                for (int at = 0; at < 5; at++) {
                    String text = call / 4 + "." + at;
                    records.add(PutRecordsRequestEntry.builder()
                            .partitionKey(text).data(SdkBytes.fromUtf8String(text)).build());
                }
                if (call % 2 == 0) {
                    var one = records.get(0);
                    var result = kinesis.putRecord(
                            it -> it.streamName("retries").partitionKey(one.partitionKey()).data(one.data()));
                    System.out.println(result.sequenceNumber() + " " + one.partitionKey());
                    continue;
                }
                var results = kinesis.putRecords(it -> it.streamName("retries").records(records)).records();
                for (int at = 0; at < results.size(); at++) {
                    System.out.println(results.get(at).sequenceNumber() + " " + records.get(at).partitionKey());
                }
            }
        }
    }
}
