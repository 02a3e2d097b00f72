package dev.coracle.cli.manual;

import java.util.List;
import java.util.regex.Pattern;

/** The names in the column {@code removed or changed} of the changelog's section on the next release. */
record ListedBreaks(List<String> names) {
    static ListedBreaks of(Page changelog) {
        String column = "removed or changed";
        return new ListedBreaks(Table.code(Table.in("Next release", Table.rows(changelog, column)), column).stream()
                .map(name -> name.replaceFirst("\\(.*", ""))
                .toList());
    }

    /** Tells whether an option, a property, a command, a type or a {@code Type.member} is listed. */
    boolean lists(String name) {
        return names.contains(name);
    }

    /** Tells whether a compiler error names a listed Java name, or stands on a line that uses one. */
    boolean explains(String error, String sourceLine) {
        return names.stream().filter(name -> name.matches("[A-Z][\\w.]*")).anyMatch(name -> {
            String last = name.substring(name.lastIndexOf('.') + 1);
            // An added constant breaks exhaustive switches, for which the compiler names neither enum nor constant.
            return error.contains("does not cover all possible input values")
                    ? last.matches("[A-Z_]+")
                    : Pattern.compile("\\b" + last + "\\b")
                            .matcher(error + " " + sourceLine)
                            .find();
        });
    }
}
