package dev.coracle.race;

import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;

/** A Markdown table with aligned columns: text columns on the left, and numeric columns on the right. */
public final class MarkdownTable {
    private final List<List<String>> rows = new ArrayList<>();
    private final int wordColumns;

    /**
     * Creates a table with a header row.
     *
     * @param words the headers of the text columns
     * @param figures the headers of the numeric columns
     */
    public MarkdownTable(List<String> words, List<String> figures) {
        wordColumns = words.size();
        add(words, figures);
    }

    /** Adds a row. Missing trailing numbers are left empty. */
    public void add(List<String> words, List<String> figures) {
        List<String> row = new ArrayList<>(words);
        row.addAll(figures);
        rows.add(row);
    }

    /** Prints the header and all rows. */
    public void print(PrintWriter out) {
        int[] widths = new int[rows.get(0).size()];
        for (List<String> row : rows) {
            for (int column = 0; column < row.size(); column++) {
                widths[column] = Math.max(widths[column], row.get(column).length());
            }
        }
        List<String> rule = new ArrayList<>();
        for (int column = 0; column < widths.length; column++) {
            rule.add("-".repeat(widths[column] - 1) + (column < wordColumns ? "-" : ":"));
        }
        print(rows.get(0), widths, out);
        print(rule, widths, out);
        rows.subList(1, rows.size()).forEach(row -> print(row, widths, out));
    }

    private void print(List<String> row, int[] widths, PrintWriter out) {
        for (int column = 0; column < widths.length; column++) {
            String alignment = column < wordColumns ? "-" : "";
            out.printf("| %" + alignment + widths[column] + "s ", column < row.size() ? row.get(column) : "");
        }
        out.println("|");
    }
}
