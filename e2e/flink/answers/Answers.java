import java.io.File;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.JsonNode;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.ObjectMapper;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.connectors.kinesis.config.ConsumerConfigConstants;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.flink.table.factories.Factory;

/** Reads queries with their records from a JSON file, runs them as one job, and writes the results to another file. */
public final class Answers {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Map<String, String> SETTINGS = Map.of(
            "parallelism.default", "1",
            "rest.bind-address", "127.0.0.1",
            "jobmanager.bind-host", "127.0.0.1");

    private Answers() {}

    public static void main(String[] files) throws Exception {
        var job = StreamExecutionEnvironment.createLocalEnvironment(1, Configuration.fromMap(SETTINGS));
        var tables = StreamTableEnvironment.create(job);
        List<Map<String, Object>> answers = new ArrayList<>();
        for (JsonNode query : JSON.readTree(new File(files[0]))) {
            try {
                answers.add(add(tables, answers.size(), query));
            } catch (RuntimeException | AssertionError refusal) {
                answers.add(Map.of("refusal", String.valueOf(refusal.getMessage())));
            }
        }
        job.execute();
        JSON.writeValue(new File(files[1]), Map.of("answers", answers, "options", options()));
    }

    /** Plans a query. The job fills in the results later. */
    private static Map<String, Object> add(StreamTableEnvironment tables, int number, JsonNode query) {
        List<String> records = new ArrayList<>();
        query.get("records").forEach(record -> records.add(record.asText()));
        Records.INPUTS.put(number, records);
        Records.RESULTS.put(number, new CopyOnWriteArrayList<>());
        String table = "CREATE TEMPORARY TABLE %s (%s) WITH ('connector' = 'records', 'query' = '" + number + "', %s)";
        tables.getConfig().set("table.local-time-zone", query.get("zone").asText());
        tables.dropTemporaryTable("given");
        tables.dropTemporaryTable("found");
        tables.executeSql(table.formatted("given", query.get("columns").asText(), query.get("read").asText()));
        String select = query.get("select").asText();
        String columns = query.get("result").asText();
        if (columns.isEmpty()) {
            columns = tables.sqlQuery(select).getResolvedSchema().getColumns().stream()
                    .map(it -> "`" + it.getName() + "` " + it.getDataType().nullable())
                    .map(it -> it.replace(" *ROWTIME*", ""))
                    .collect(Collectors.joining(", "));
        }
        tables.executeSql(table.formatted("found", columns, query.get("write").asText()));
        tables.createStatementSet().addInsertSql("INSERT INTO found " + select).attachAsDataStream();
        return Map.of("result", columns, "results", Records.RESULTS.get(number));
    }

    /** The options of the connectors and formats that Leat has too. */
    private static Map<String, Set<String>> options() throws IllegalAccessException {
        Map<String, Set<String>> options = new TreeMap<>();
        for (Factory factory : ServiceLoader.load(Factory.class)) {
            if (Set.of("kinesis", "firehose", "json", "csv").contains(factory.factoryIdentifier())) {
                Set<String> keys = options.computeIfAbsent(factory.factoryIdentifier(), name -> new TreeSet<>());
                factory.requiredOptions().forEach(option -> keys.add(option.key()));
                factory.optionalOptions().forEach(option -> keys.add(option.key()));
            }
        }
        // The source passes these on to its consumer, without declaring them.
        for (Field field : ConsumerConfigConstants.class.getFields()) {
            if (field.get(null) instanceof String key && key.matches("(flink|aws)\\..*")) {
                options.get("kinesis").add(key.replaceFirst("^flink", "scan"));
            }
        }
        return options;
    }
}
