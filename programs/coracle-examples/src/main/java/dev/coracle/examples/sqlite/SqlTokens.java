package dev.coracle.examples.sqlite;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One SQL statement, split into tokens as SQLite splits it.
 *
 * @param text the statement, without surrounding comments and the final semicolon
 * @param tokens the tokens in lower case, between spaces. Of a quoted token, only its opening quote and first letters
 *     remain, so {@code DROP TABLE [a b]} becomes {@code drop table "a~b}, and {@code 'it'} becomes {@code 'it}
 */
record SqlTokens(String text, String tokens) {
    private static final Pattern TOKEN = Pattern.compile("(?s)([\\s\\uFEFF]++|--[^\\n]*+|/\\*.*?(?:\\*/|\\z))"
            + "|((?:'[^']*+')++|(?:\"[^\"]*+\")++|(?:`[^`]*+`)++|\\[[^]]*+])|['\"`\\[].*+" // Quoted.
            + "|\\?\\d*+|[$@:#](?:[\\w$\\P{ASCII}]|::)++(?:\\([^\\s)]*+\\)?)?|[\\w$\\P{ASCII}]++|.");
    private static final Pattern UNFINISHED_TRIGGER = Pattern.compile(" create (temp\\w* )?trigger .*+(?<! ; end )");
    private static final Pattern NO_LETTER = Pattern.compile("\\W");

    /** Splits a script into statements, of which none is empty. */
    static List<SqlTokens> split(String script) {
        List<SqlTokens> statements = new ArrayList<>();
        StringBuilder tokens = new StringBuilder(" ");
        int start = -1;
        int end = 0;
        for (Matcher found = TOKEN.matcher(script); ; ) {
            String token = found.find() ? found.group() : null;
            if (token == null
                    || (token.equals(";") && !UNFINISHED_TRIGGER.matcher(tokens).matches())) {
                if (start >= 0) {
                    statements.add(new SqlTokens(script.substring(start, end), tokens.toString()));
                }
                if (token == null) {
                    return statements;
                }
                tokens.setLength(1);
                start = -1;
            } else if (found.start(1) < 0) {
                tokens.append(normalize(token, found.start(2) >= 0)).append(' ');
                start = start < 0 ? found.start() : start;
                end = found.end();
            }
        }
    }

    private static String normalize(String token, boolean quoted) {
        if (token.length() == 1 && token.charAt(0) < 128) {
            return token.toLowerCase(Locale.ROOT);
        }
        String letters = quoted ? token.substring(1, Math.min(token.length() - 1, 64)) : token;
        String quote = !quoted ? "" : token.startsWith("'") ? "'" : "\"";
        return quote + NO_LETTER.matcher(letters).replaceAll("~").toLowerCase(Locale.ROOT);
    }

    boolean has(Pattern pattern) {
        return pattern.matcher(tokens).find();
    }

    /** Returns the text with backticks instead of double quotes, so that what they enclose can only be a name. */
    String withBackticks() {
        return TOKEN.matcher(text).replaceAll(token -> {
            if (!token.group().startsWith("\"")) {
                return "$0";
            }
            String name = token.group().replaceAll("\\A\"|\"\\z", "").replace("\"\"", "\"");
            return Matcher.quoteReplacement('`' + name.replace("`", "``") + '`');
        });
    }

    /** Adds the beginning of the statement to an error message. */
    String explain(String message) {
        return message + ". The statement begins: " + text.replaceFirst("(?s)(.{80}).*", "$1");
    }
}
