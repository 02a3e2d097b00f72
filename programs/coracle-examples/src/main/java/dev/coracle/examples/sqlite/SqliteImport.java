package dev.coracle.examples.sqlite;

import dev.coracle.EntryInfo;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Copies an existing database, and refuses it unless commands could have created it. */
final class SqliteImport {
    // Each of these queries returns the reason for a refusal, or no row.
    private static final List<String> CHECKS = List.of(
            "SELECT 'it is damaged: ' || integrity_check FROM pragma_integrity_check WHERE integrity_check <> 'ok'",
            "SELECT 'its encoding is not UTF-8. Load its dump instead' FROM pragma_encoding WHERE encoding <> 'UTF-8'",
            "SELECT format('a row of %s refers to a missing row of %s', \"table\", parent) FROM pragma_foreign_key_check");

    /** Returns one such query for each table that has row IDs. */
    private static final String ROW_ID_CHECKS = """
            SELECT format('SELECT %Q FROM "%w" WHERE 9223372036854775807 IN (rowid, _rowid_, oid)',
            name || ' has the largest row ID, which makes later ones random', name)
            FROM pragma_table_list WHERE schema = 'main' AND type = 'table' AND NOT wr""";

    private SqliteImport() {}

    static void copyAndCheck(Path source, Path copy) throws IOException, SQLException {
        if (!Files.isRegularFile(source)) {
            throw new IOException("it is not a file. Pass the database file");
        }
        // The write-ahead log has the latest transactions, and the journal undoes an unfinished one.
        for (String suffix : List.of("", "-wal", "-journal")) {
            if (Files.exists(Path.of(source + suffix))) {
                try (InputStream in = Files.newInputStream(Path.of(source + suffix))) {
                    Files.copy(in, Path.of(copy + suffix));
                }
            }
        }
        try (Connection database = DriverManager.getConnection("jdbc:sqlite:" + copy)) {
            checkSchema(database, copy.resolveSibling("schema.sqlite"));
            dropStatistics(database);
            List<String> checks = new ArrayList<>(CHECKS);
            checks.addAll(column(database, ROW_ID_CHECKS));
            if (!column(database, "SELECT 1 FROM sqlite_schema WHERE name = 'sqlite_sequence'")
                    .isEmpty()) {
                checks.add(SqliteWriter.BAD_SEQUENCE);
            }
            for (String check : checks) {
                List<String> reasons = column(database, check + " LIMIT 1");
                if (!reasons.isEmpty()) {
                    throw new IOException(reasons.get(0));
                }
            }
        }
    }

    /** Creates the schema in an empty database, because some rules are checked only while a command runs. */
    private static void checkSchema(Connection database, Path scratch) throws IOException, SQLException {
        try (SqliteWriter writer = new SqliteWriter(scratch)) {
            String query = "SELECT sql FROM sqlite_schema WHERE sql NOT NULL ORDER BY type = 'trigger', type = 'index'";
            Sql.Transaction schema = Sql.migration(String.join("\n;", column(database, query)));
            Sql.checkCommand(schema);
            writer.apply(schema, EntryInfo.of(0, null));
        }
        Files.delete(scratch);
    }

    /**
     * Drops the results of ANALYZE. After a schema change, SQLite reads them again only on a member that restarts. That
     * member would then choose other query plans, and so insert rows in another order.
     */
    private static void dropStatistics(Connection database) throws SQLException {
        try (var statement = database.createStatement()) {
            for (int version = 1; version <= 4; version++) {
                statement.execute("DROP TABLE IF EXISTS sqlite_stat" + version);
            }
        }
    }

    private static List<String> column(Connection database, String query) throws SQLException {
        List<String> values = new ArrayList<>();
        try (var statement = database.createStatement();
                var rows = statement.executeQuery(query)) {
            while (rows.next()) {
                values.add(rows.getString(1));
            }
        }
        return values;
    }
}
