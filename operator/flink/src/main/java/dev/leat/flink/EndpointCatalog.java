package dev.leat.flink;

import java.util.HashMap;
import java.util.Map;
import org.apache.flink.table.catalog.CatalogBaseTable;
import org.apache.flink.table.catalog.CatalogFunction;
import org.apache.flink.table.catalog.CatalogTable;
import org.apache.flink.table.catalog.GenericInMemoryCatalog;
import org.apache.flink.table.catalog.ObjectPath;
import org.apache.flink.table.catalog.TemporaryOperationListener;
import org.apache.flink.table.catalog.exceptions.DatabaseNotExistException;
import org.apache.flink.table.catalog.exceptions.TableAlreadyExistException;

/** Adds Leat's endpoint and region to tables of Kinesis and Firehose that name none. */
final class EndpointCatalog extends GenericInMemoryCatalog implements TemporaryOperationListener {
    /** The environment variable with the endpoint, by connector. */
    private static final Map<String, String> ENDPOINTS = Map.of(
            "kinesis", "AWS_ENDPOINT_URL_KINESIS",
            "kinesis-legacy", "AWS_ENDPOINT_URL_KINESIS",
            "firehose", "AWS_ENDPOINT_URL_FIREHOSE");

    EndpointCatalog(String name, String database) {
        super(name, database);
    }

    @Override
    public void createTable(ObjectPath path, CatalogBaseTable table, boolean ignoreIfExists)
            throws TableAlreadyExistException, DatabaseNotExistException {
        super.createTable(path, withEndpoint(table), ignoreIfExists);
    }

    @Override
    public CatalogBaseTable onCreateTemporaryTable(ObjectPath path, CatalogBaseTable table) {
        return withEndpoint(table);
    }

    @Override
    public void onDropTemporaryTable(ObjectPath path) {}

    @Override
    public CatalogFunction onCreateTemporaryFunction(ObjectPath path, CatalogFunction function) {
        return function;
    }

    @Override
    public void onDropTemporaryFunction(ObjectPath path) {}

    private static CatalogBaseTable withEndpoint(CatalogBaseTable table) {
        if (!(table instanceof CatalogTable)) {
            return table;
        }
        Map<String, String> options = new HashMap<>(table.getOptions());
        String endpoint = ENDPOINTS.get(options.getOrDefault("connector", ""));
        if (endpoint == null) {
            return table;
        }
        options.computeIfAbsent("aws.endpoint", key -> System.getenv(endpoint));
        options.computeIfAbsent("aws.region", key -> System.getenv("AWS_REGION"));
        return ((CatalogTable) table).copy(options);
    }
}
