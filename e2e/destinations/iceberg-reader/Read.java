import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.iceberg.Table;
import org.apache.iceberg.catalog.TableIdentifier;
import org.apache.iceberg.data.IcebergGenerics;
import org.apache.iceberg.data.Record;
import org.apache.iceberg.rest.RESTCatalog;
import org.apache.iceberg.types.Types.NestedField;

/**
 * Reads the names of tables from standard input. For each, it prints the current rows with Apache Iceberg's own reader, as
 * lines of JSON without null columns, and then an empty line.
 */
class Read {
    public static void main(String[] args) throws Exception {
        String catalogAt = args[0], s3At = args[1];
        Map<String, String> properties = Map.of(
            "uri", catalogAt,
            "io-impl", "org.apache.iceberg.aws.s3.S3FileIO",
            "s3.endpoint", s3At,
            "s3.path-style-access", "true",
            "s3.access-key-id", "leatkey",
            "s3.secret-access-key", "leatsecret",
            "client.region", "us-east-1");
        ObjectMapper json = new ObjectMapper();
        OutputStreamWriter utf8 = new OutputStreamWriter(System.out, StandardCharsets.UTF_8);
        // Log4j prints a warning to standard output.
        System.setOut(System.err);
        try (RESTCatalog catalog = new RESTCatalog(); PrintWriter out = new PrintWriter(new BufferedWriter(utf8))) {
            catalog.initialize("rest", properties);
            BufferedReader names = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String name = names.readLine(); name != null; name = names.readLine()) {
                Table table = catalog.loadTable(TableIdentifier.parse(name));
                try (var rows = IcebergGenerics.read(table).build()) {
                    for (Record row : rows) {
                        out.println(json.writeValueAsString(plain(row)));
                    }
                }
                out.println();
                out.flush();
            }
        }
    }

    /** The value as JSON types. Values of other types become text. */
    private static Object plain(Object value) {
        if (value instanceof Record row) {
            Map<String, Object> members = new LinkedHashMap<>();
            for (NestedField field : row.struct().fields()) {
                Object member = row.getField(field.name());
                if (member != null) {
                    members.put(field.name(), plain(member));
                }
            }
            return members;
        }
        if (value instanceof List<?> values) {
            return values.stream().map(Read::plain).collect(Collectors.toList());
        }
        return value == null || value instanceof Number || value instanceof Boolean ? value : value.toString();
    }
}
