package dev.leat.flink;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.StatementSet;
import org.apache.flink.table.api.TableEnvironment;

/** Runs a file with Flink SQL statements. All INSERT statements together are one job. */
public final class SqlProgram {
    private static final String CATALOG = "default_catalog";
    private static final Pattern SET = Pattern.compile("(?is)SET\\s+'([^']+)'\\s*=\\s*'([^']*)'");

    private SqlProgram() {}

    public static void main(String[] args) throws Exception {
        TableEnvironment tables = TableEnvironment.create(
                EnvironmentSettings.newInstance().inStreamingMode().withBuiltInCatalogName("built_in").build());
        // Our catalog has the name of Flink's default one, which statements can contain.
        tables.registerCatalog(CATALOG, new EndpointCatalog(CATALOG, tables.getCurrentDatabase()));
        tables.useCatalog(CATALOG);
        StatementSet inserts = tables.createStatementSet();
        int count = 0;
        for (String statement : split(Files.readString(Path.of(args[0])))) {
            Matcher set = SET.matcher(statement);
            if (set.matches()) {
                tables.getConfig().set(set.group(1), set.group(2));
            } else if (statement.regionMatches(true, 0, "INSERT", 0, 6)) {
                inserts.addInsertSql(statement);
                count++;
            } else {
                tables.executeSql(statement);
            }
        }
        if (count == 0) {
            throw new IllegalArgumentException("spec.flink.sql has no INSERT INTO statement, so there is nothing to run");
        }
        inserts.execute();
    }

    /** Splits at semicolons outside of comments, texts and quoted names. Comments are left out. */
    static List<String> split(String text) {
        List<String> statements = new ArrayList<>();
        StringBuilder statement = new StringBuilder();
        int at = 0;
        while (at < text.length()) {
            char c = text.charAt(at);
            int end = at + 1;
            if (text.startsWith("--", at)) {
                end = text.indexOf('\n', at);
                c = '\n';
            } else if (text.startsWith("/*", at) && !text.startsWith("/*+", at)) {
                end = text.indexOf("*/", at + 2) + 2;
                end = end == 1 ? -1 : end;
                c = ' ';
            } else if (c == '\'' || c == '"' || c == '`') {
                end = text.indexOf(c, at + 1) + 1;
                end = end == 0 ? text.length() : end;
                statement.append(text, at, end);
                at = end;
                continue;
            }
            if (c == ';') {
                add(statements, statement);
            } else {
                statement.append(c);
            }
            at = end < 0 ? text.length() : end;
        }
        add(statements, statement);
        return statements;
    }

    private static void add(List<String> statements, StringBuilder statement) {
        String text = statement.toString().strip();
        if (!text.isEmpty()) {
            statements.add(text);
        }
        statement.setLength(0);
    }
}
