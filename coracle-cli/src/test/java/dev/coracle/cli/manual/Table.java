package dev.coracle.cli.manual;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads the tables of a page. */
final class Table {
    private static final Pattern CODE = Pattern.compile("`([^`]+)`");

    /**
     * A row below a table's head.
     *
     * @param section the heading of the second level above it
     * @param cells by the names of their columns
     */
    record Row(String section, Map<String, String> cells) {
        String text(String column) {
            return cells.getOrDefault(column, "");
        }

        /** What a cell has in backticks. */
        List<String> code(String column) {
            return Page.matches(CODE, text(column));
        }
    }

    private Table() {}

    /** The rows of all tables that have a certain column. */
    static List<Row> rows(Page page, String column) {
        List<Row> rows = new ArrayList<>();
        String section = "";
        List<String> head = List.of();
        for (String line : page.prose().lines().toList()) {
            if (!line.startsWith("|")) {
                section = line.startsWith("## ") ? line.substring(3) : section;
                head = List.of();
                continue;
            }
            List<String> cells =
                    Stream.of(line.substring(1).split("\\|")).map(String::strip).toList();
            if (head.isEmpty()) {
                head = cells;
            } else if (head.contains(column) && !line.startsWith("| ---")) {
                if (cells.size() != head.size()) {
                    throw new AssertionError(page.name() + ": this row must have the columns " + head + ": " + line);
                }
                Map<String, String> named = new HashMap<>();
                for (int i = 0; i < cells.size(); i++) {
                    named.put(head.get(i), cells.get(i));
                }
                rows.add(new Row(section, named));
            }
        }
        return rows;
    }

    /** What a column of some rows has in backticks. */
    static List<String> code(List<Row> rows, String column) {
        return rows.stream().flatMap(row -> row.code(column).stream()).toList();
    }

    static List<Row> in(String section, List<Row> rows) {
        return rows.stream().filter(row -> row.section().equals(section)).toList();
    }
}
