package leat.e2e;

import com.amazonaws.services.kinesisanalytics.runtime.KinesisAnalyticsRuntime;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.kinesis.sink.KinesisStreamsSink;
import org.apache.flink.connector.kinesis.source.KinesisStreamsSource;
import org.apache.flink.formats.json.JsonDeserializationSchema;
import org.apache.flink.formats.json.JsonSerializationSchema;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;

/** Counts the views of each page in windows of ten seconds, by the time in the records. */
public final class PageViews {
    /** A view, and the number of views in a window. */
    public static class Views {
        public String page;
        public long at;
        public long count = 1;

        static Views add(Views one, Views other) {
            Views sum = new Views();
            sum.page = one.page;
            sum.at = one.at - one.at % 10_000;
            sum.count = one.count + other.count;
            return sum;
        }
    }

    private PageViews() {}

    public static void main(String[] args) throws Exception {
        Map<String, Properties> groups = KinesisAnalyticsRuntime.getApplicationProperties();
        Properties input = groups.get("InputStream0");
        if (input.containsKey("fail")) {
            throw new IllegalStateException("the property fail is set");
        }
        // As most applications do it, the connectors are told only the region, and so connect to AWS's host names.
        Map<String, String> source = Map.of(
                "aws.region", input.getProperty("aws.region"),
                "flink.stream.initpos", input.getProperty("flink.stream.initpos"));
        Properties output = new Properties();
        output.put("aws.region", groups.get("OutputStream0").getProperty("aws.region"));

        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment();
        env.fromSource(
                        KinesisStreamsSource.<Views>builder()
                                .setStreamArn(input.getProperty("stream.arn"))
                                .setSourceConfig(Configuration.fromMap(source))
                                .setDeserializationSchema(new JsonDeserializationSchema<>(Views.class))
                                .build(),
                        WatermarkStrategy.<Views>forBoundedOutOfOrderness(Duration.ofSeconds(1))
                                .withTimestampAssigner((view, arrival) -> view.at),
                        "views",
                        TypeInformation.of(Views.class))
                .uid("views")
                .keyBy(view -> view.page)
                .window(TumblingEventTimeWindows.of(Duration.ofSeconds(10)))
                .reduce(Views::add)
                .uid("count")
                .sinkTo(
                        KinesisStreamsSink.<Views>builder()
                                .setStreamArn(groups.get("OutputStream0").getProperty("stream.arn"))
                                .setKinesisClientProperties(output)
                                .setSerializationSchema(new JsonSerializationSchema<>())
                                .setPartitionKeyGenerator(views -> views.page)
                                .build())
                .uid("counts");
        env.execute("page views");
    }
}
