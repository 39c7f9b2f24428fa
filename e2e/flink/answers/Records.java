import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.flink.api.common.serialization.DeserializationSchema;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.configuration.ConfigOptions;
import org.apache.flink.streaming.api.functions.sink.SinkFunction;
import org.apache.flink.streaming.api.functions.source.SourceFunction;
import org.apache.flink.table.connector.ChangelogMode;
import org.apache.flink.table.connector.sink.DynamicTableSink;
import org.apache.flink.table.connector.sink.SinkFunctionProvider;
import org.apache.flink.table.connector.source.DynamicTableSource;
import org.apache.flink.table.connector.source.ScanTableSource;
import org.apache.flink.table.connector.source.SourceFunctionProvider;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.factories.DeserializationFormatFactory;
import org.apache.flink.table.factories.DynamicTableSinkFactory;
import org.apache.flink.table.factories.DynamicTableSourceFactory;
import org.apache.flink.table.factories.FactoryUtil;
import org.apache.flink.table.factories.SerializationFormatFactory;

/**
 * A connector for records in memory, with Flink's own formats. The operators of a query run in the thread of its source, so
 * the source can catch the exception for one record and go on with the next one.
 */
public final class Records implements DynamicTableSourceFactory, DynamicTableSinkFactory {
    private static final ConfigOption<Integer> QUERY = ConfigOptions.key("query").intType().noDefaultValue();

    /** The records of each query. */
    static final Map<Integer, List<String>> INPUTS = new ConcurrentHashMap<>();
    /** The results of each query: for each record, and then for the end of the input. Null stands for an exception. */
    static final Map<Integer, List<List<String>>> RESULTS = new ConcurrentHashMap<>();

    @Override
    public String factoryIdentifier() {
        return "records";
    }

    @Override
    public Set<ConfigOption<?>> requiredOptions() {
        return Set.of(QUERY, FactoryUtil.FORMAT);
    }

    @Override
    public Set<ConfigOption<?>> optionalOptions() {
        return Set.of();
    }

    @Override
    public DynamicTableSource createDynamicTableSource(Context table) {
        var helper = FactoryUtil.createTableFactoryHelper(this, table);
        var format = helper.discoverDecodingFormat(DeserializationFormatFactory.class, FactoryUtil.FORMAT);
        helper.validate();
        return new ScanTableSource() {
            @Override
            public ScanRuntimeProvider getScanRuntimeProvider(ScanContext context) {
                var decoder = format.createRuntimeDecoder(context, table.getPhysicalRowDataType());
                return SourceFunctionProvider.of(new Source(helper.getOptions().get(QUERY), decoder, isAvro(table)), true);
            }

            @Override
            public ChangelogMode getChangelogMode() {
                return ChangelogMode.insertOnly();
            }

            @Override
            public DynamicTableSource copy() {
                return this;
            }

            @Override
            public String asSummaryString() {
                return "records";
            }
        };
    }

    @Override
    public DynamicTableSink createDynamicTableSink(Context table) {
        var helper = FactoryUtil.createTableFactoryHelper(this, table);
        var format = helper.discoverEncodingFormat(SerializationFormatFactory.class, FactoryUtil.FORMAT);
        helper.validate();
        return new DynamicTableSink() {
            @Override
            public SinkRuntimeProvider getSinkRuntimeProvider(Context context) {
                var encoder = format.createRuntimeEncoder(context, table.getPhysicalRowDataType());
                return SinkFunctionProvider.of(new Sink(helper.getOptions().get(QUERY), encoder, isAvro(table)));
            }

            @Override
            public ChangelogMode getChangelogMode(ChangelogMode requested) {
                return format.getChangelogMode();
            }

            @Override
            public DynamicTableSink copy() {
                return this;
            }

            @Override
            public String asSummaryString() {
                return "records";
            }
        };
    }

    /** Records in Avro are given and returned as hexadecimal digits. */
    private static boolean isAvro(Context table) {
        return table.getCatalogTable().getOptions().get("format").equals("avro");
    }

    private record Source(int query, DeserializationSchema<RowData> decoder, boolean isHex)
            implements SourceFunction<RowData> {
        @Override
        public void run(SourceContext<RowData> context) throws Exception {
            decoder.open(null);
            List<List<String>> results = RESULTS.get(query);
            for (String record : INPUTS.get(query)) {
                results.add(new ArrayList<>());
                try {
                    RowData row = decoder.deserialize(
                            isHex ? HexFormat.of().parseHex(record) : record.getBytes(StandardCharsets.UTF_8));
                    if (row != null) {
                        context.collect(row);
                    }
                } catch (Exception | AssertionError | LinkageError failure) {
                    results.set(results.size() - 1, null);
                }
            }
            results.add(new ArrayList<>());
        }

        @Override
        public void cancel() {}
    }

    private record Sink(int query, SerializationSchema<RowData> encoder, boolean isHex) implements SinkFunction<RowData> {
        @Override
        public void invoke(RowData row, SinkFunction.Context context) throws Exception {
            encoder.open(null);
            List<List<String>> results = RESULTS.get(query);
            byte[] bytes = encoder.serialize(row);
            String text = isHex ? HexFormat.of().formatHex(bytes) : new String(bytes, StandardCharsets.UTF_8);
            results.get(results.size() - 1).add(text);
        }
    }
}
