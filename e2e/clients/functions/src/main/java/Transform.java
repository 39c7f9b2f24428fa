import static java.nio.charset.StandardCharsets.UTF_8;

import com.amazonaws.services.lambda.runtime.events.KinesisAnalyticsInputPreprocessingResponse;
import com.amazonaws.services.lambda.runtime.events.KinesisAnalyticsInputPreprocessingResponse.Record;
import com.amazonaws.services.lambda.runtime.events.KinesisAnalyticsInputPreprocessingResponse.Result;
import com.amazonaws.services.lambda.runtime.events.KinesisFirehoseEvent;
import com.amazonaws.services.lambda.runtime.serialization.events.LambdaEventSerializers;
import com.amazonaws.services.lambda.runtime.serialization.factories.JacksonFactory;
import java.nio.ByteBuffer;

/** The transformation of server.py, from standard input to standard output, with the serializers of Lambda's runtime. */
public class Transform {
    static Record transform(KinesisFirehoseEvent.Record record) {
        var text = UTF_8.decode(record.getData()).toString();
        var result = switch (text) {
            case "drop" -> Result.Dropped;
            case "fail" -> Result.ProcessingFailed;
            default -> Result.Ok;
        };
        return new Record(record.getRecordId(), result, ByteBuffer.wrap(text.replace("tea", "jam").getBytes(UTF_8)));
    }

    public static void main(String[] args) {
        var reader = LambdaEventSerializers.serializerFor(KinesisFirehoseEvent.class, Transform.class.getClassLoader());
        var records = reader.fromJson(System.in).getRecords().stream().map(Transform::transform).toList();
        // The library has no response for Firehose, and this one has the same members.
        var writer = JacksonFactory.getInstance().getSerializer(KinesisAnalyticsInputPreprocessingResponse.class);
        writer.toJson(new KinesisAnalyticsInputPreprocessingResponse(records), System.out);
        System.out.flush();
    }
}
