package dev.coracle.examples.sqlite;

import dev.coracle.CommandRefusedException;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Decides which SQL may enter the log. A kind of statement or a function of SQLite is refused unless it is listed here.
 * The patterns match {@link SqlTokens#tokens}.
 */
final class SqlRules {
    private record Rule(Pattern pattern, String reason) {}

    private static final Pattern STATEMENTS = Pattern.compile("^ ((with .*? \\) )?(insert|replace|update|delete)"
            + "|(create|drop) (table|view|trigger|(unique )?index)|alter table|reindex|pragma user_version) ");

    /** The functions that have the same result on every machine, apart from the time functions. */
    private static final Set<String> FUNCTIONS = Set.of("""
            abs avg ceil ceiling char coalesce concat concat_ws count cume_dist degrees dense_rank first_value floor
            format glob group_concat hex if ifnull iif instr lag last_value lead length like likelihood likely lower
            ltrim max median min mod nth_value ntile nullif octet_length percent_rank percentile_disc pi printf quote
            radians rank replace round row_number rtrim sign sqrt string_agg substr substring sum total trim trunc
            typeof unhex unicode unistr unistr_quote unlikely upper zeroblob
            json json_array json_array_insert json_array_length json_each json_error_position json_extract
            json_group_array json_group_object json_insert json_object json_patch json_pretty json_quote json_remove
            json_replace json_set json_tree json_type json_valid jsonb jsonb_array jsonb_array_insert jsonb_each
            jsonb_extract jsonb_group_array jsonb_group_object jsonb_insert jsonb_object jsonb_patch jsonb_remove
            jsonb_replace jsonb_set jsonb_tree""".split("\\s"));

    /** Precedes the name of a function, as opposed to that of a table or view with a list of columns. */
    private static final String CALL = "(?= \"?\\w++ \\((?! [^()]*+\\) as \\())"
            + "(?<! into| table| view| exists| references| with| recursive| \\.| (?:index|exists) \\S{1,65} on) \"?";

    /** Precedes the name of a table, which SQLite also accepts in single quotes. */
    private static final String TABLE =
            "(?: (?:from|join|into|update(?: or \\w+)?|in|on|references|\\.)|^(?>.*? from(?= )).*? [,(]) [\"']?";

    private static final String TIME = " (\"?(date|time|datetime|julianday|unixepoch|strftime|timediff) \\(|current_)";
    private static final String IN_TEMP = "(unique )?\\w+ (if not exists )?[\"']?temp \\.";
    private static final String ADD_CHECK = "^ alter table (?>.*? add (constraint|check) ).*";
    private static final String ALTER_COLUMN = "^ alter table .* (add|drop|to)( column)? [\"']?";

    private static final List<Rule> RULES = List.of(
            rule("^ create (temp|" + IN_TEMP + ")", "a restart loses TEMP objects. Create an ordinary one"),
            rule("^ create virtual ", "errors in a virtual table can stop all members. Use an ordinary table"),
            rule("^ pragma (?!user_version = \\d+ $)", "this PRAGMA is local. Leave it out, or set it in SqliteWriter"),
            rule("^(?! drop ).* [\"']?coracle_parts ", "coracle_parts holds an unfinished migration. Only drop it"),
            rule("^ begin ", "a command is one transaction. Leave BEGIN out, or end the script with COMMIT"),
            rule("^ (commit|end|rollback|savepoint|release) ", "a command is one transaction. Leave this out"),
            rule("^ (attach|detach) ", "other files are not replicated. Load their dumps with Sql.migration"),
            rule("^ (vacuum|analyze) ", "this statement maintains one member's file. Leave it out"),
            rule(" (or|conflict|raise \\() rollback ", "ROLLBACK is not allowed. Use ABORT, which undoes the command"),
            rule(CALL + "random(blob)? ", "random values differ between members. Pass one as a parameter"),
            rule(CALL + "last_insert_rowid ", "a restart resets last_insert_rowid(). Use a subquery with max(id)"),
            rule(CALL + "(total_)?changes ", "a restart resets the count of changes. Use Result.changed"),
            rule("^(?>.*?" + TIME + ").* , 'localtime [,)]", SqliteTimeFunctions.NO_TIME_ZONE),
            rule(ADD_CHECK + TIME, "SQLite would check the old rows with the member's clock. Rebuild the table"),
            rule(ALTER_COLUMN + "(true|false|_?rowid_?|oid) ", "this name could corrupt an index. Rebuild the table"));

    private static final Pattern CALLS = Pattern.compile(CALL + "(\\w+)");
    static final Pattern SEQUENCE_WRITE =
            Pattern.compile(" (delete from|into|update( or \\w+)?|references) (\\S+ \\. )?[\"']?sqlite_sequence ");
    private static final Pattern UNSAFE_CALL =
            Pattern.compile(CALL + "(padc|padl|padr|replicate|fts3_tokenizer|load_extension) ");
    private static final Pattern QUERY = Pattern.compile("^ (select|with|values) ");

    static final Pattern DROP_TABLE = Pattern.compile("^ drop table ");
    static final Pattern CREATE_AS = Pattern.compile("^ create table (if not exists )?(\\S+ \\. )?\\S+ as ");

    /** Matches double quotes in an index or a generated column. */
    static final Pattern QUOTES_IN_INDEX = Pattern.compile("^ (create (unique )?index [^(]*+"
            + "|(create|alter) table (?!(if not exists )?\\S+ as )(?>.*? as (?=\\()))\\(.* \"");

    private static final Pattern INDEX_OF_COLUMNS =
            Pattern.compile("^ create (unique )?index [^(]*+\\([\\w\"~, ]*+\\) $");
    static final Pattern ADD_COLUMN =
            Pattern.compile("^ alter table (?:\\S+ \\. )?[\"']?(\\S+) add (?:column )?[\"']?(\\S+) ");

    /** The lines of a script that a migration replaces, or that only hold the query planner's statistics. */
    private static final Pattern SKIPPED = Pattern.compile("^ (analyze|(insert into|delete from) \"?sqlite_stat\\d"
            + "|pragma (main \\. )?\"?(foreign_keys|defer_foreign_keys|foreign_key_check|writable_schema)"
            + "|create table (if not exists )?\"?sqlite_(sequence|stat\\d)) ");

    private static final Pattern BEGIN_OR_COMMIT =
            Pattern.compile("^ (begin( deferred| immediate| exclusive)?|commit|end)( transaction)? $");

    /** SQLite's text ends at a NUL, and the driver turns half a surrogate pair into a question mark. */
    private static final Pattern MALFORMED = Pattern.compile("[\\x00\\p{Cs}]");

    /** Matches the text of a statement that version 0 refused. */
    private static final Pattern NEW_TEXT = Pattern.compile("(?i);|--|/\\*"
            + "|^(?!\\s*(insert|update|delete|replace|create|drop|alter)\\b)|\\b(autoincrement|virtual\\W+table)\\b"
            + "|\\b(current_(date|time|timestamp)|temp|temporary|rollback|dbstat|(pragma|sqlite)_\\w+)\\b"
            + "|\\b(random|randomblob|date|time|datetime|julianday|unixepoch|strftime|timediff"
            + "|changes|total_changes|last_insert_rowid|fts3_tokenizer|fts5_source_id)[^\\w(),]*\\(");

    /** The names that this version of SQLite knows. They are loaded on first use, so a client needs no SQLite. */
    private static final class BuiltIn {
        static final Pattern FUNCTION = Pattern.compile(names("pragma_function_list"));
        static final Pattern TABLES = Pattern.compile(
                TABLE + "(?!sqlite_sequence |jsonb?_(each|tree) )(" + names("pragma_module_list") + ") ");

        private static String names(String table) {
            try (var connection = DriverManager.getConnection("jdbc:sqlite::memory:");
                    var query = connection.prepareStatement("SELECT group_concat(lower(name), '|') FROM " + table);
                    var found = query.executeQuery()) {
                found.next();
                return "sqlite_\\S+|pragma_\\S+|" + found.getString(1);
            } catch (SQLException e) {
                throw new IllegalStateException("SQLite cannot read " + table + ": " + e.getMessage(), e);
            }
        }
    }

    private SqlRules() {}

    private static Rule rule(String pattern, String reason) {
        return new Rule(Pattern.compile(pattern), reason);
    }

    /** Returns the statements that a migration runs. The BEGIN of a truncated script stays, so that it is refused. */
    static List<Sql.Statement> statementsOfScript(String script) {
        List<Sql.Statement> statements = new ArrayList<>();
        boolean uncommitted = false;
        for (SqlTokens sql : SqlTokens.split(script)) {
            if (sql.has(BEGIN_OR_COMMIT)) {
                uncommitted = sql.tokens().startsWith(" begin ");
            } else if (!sql.has(SKIPPED)) {
                statements.add(Sql.of(sql.text()));
            }
        }
        if (uncommitted) {
            statements.add(Sql.of("BEGIN"));
        }
        return statements;
    }

    static Sql.Statement checkQuery(Sql.Request request) {
        if (!(request instanceof Sql.Statement query)) {
            throw new CommandRefusedException("a transaction is not a query. Propose it instead");
        }
        SqlTokens sql = single(query);
        refuseIf(!sql.has(QUERY) || sql.has(STATEMENTS), sql, "a query must be a SELECT. Propose a transaction");
        refuseIf(sql.has(UNSAFE_CALL), sql, "a function in this query can crash a member. Use format() to pad text");
        return query;
    }

    static void checkCommand(Sql.Statement statement, Sql.Transaction command) {
        SqlTokens sql = single(statement);
        RULES.forEach(rule -> refuseIf(sql.has(rule.pattern()), sql, rule.reason()));
        boolean isListed = sql.has(STATEMENTS) || (command.migration() && sql.has(QUERY));
        refuseIf(!isListed, sql, "a command may only change rows and the schema. Send a SELECT as a query");
        for (Matcher call = CALLS.matcher(sql.tokens()); call.find(); ) {
            String name = call.group(1);
            boolean listed = FUNCTIONS.contains(name) || SqliteTimeFunctions.NAMES.contains(name);
            boolean refused = !listed && BuiltIn.FUNCTION.matcher(name).matches();
            refuseIf(refused, sql, name + "() may differ between members or stop them. Pass its result as a parameter");
        }
        refuseIf(sql.has(BuiltIn.TABLES), sql, "SQLite's own and virtual tables may differ. Read them in a query");
        boolean mayWrite = command.migration() && !sql.tokens().matches(" (create|alter) .*");
        refuseIf(!mayWrite && sql.has(SEQUENCE_WRITE), sql, "write sqlite_sequence in Sql.migration, outside triggers");
        refuseIf(
                !command.migration() && sql.has(DROP_TABLE), sql, "DROP TABLE could cascade. Upgrade to Sql.migration");
        boolean isUnchecked = !command.strict() && needsStrict(sql) && !sql.has(INDEX_OF_COLUMNS);
        refuseIf(isUnchecked, sql, "an old client cannot send this safely. Upgrade it");
    }

    private static SqlTokens single(Sql.Statement statement) {
        List<SqlTokens> all = SqlTokens.split(statement.text());
        if (all.size() != 1) {
            throw new CommandRefusedException("Sql.of takes exactly one statement. Pass a script to Sql.migration");
        }
        refuseIf(MALFORMED.matcher(statement.text()).find(), all.get(0), "pass NUL or invalid Unicode as a parameter");
        return all.get(0);
    }

    /** Returns whether a statement's safety depends on the schema, so that {@link SqliteWriter} must decide. */
    static boolean needsStrict(SqlTokens sql) {
        return sql.has(DROP_TABLE) || sql.has(CREATE_AS) || sql.has(QUOTES_IN_INDEX);
    }

    static boolean isNew(Sql.Statement statement) {
        return NEW_TEXT.matcher(statement.text()).find()
                || statement.values().stream().anyMatch(Sql.Value.Blob.class::isInstance);
    }

    private static void refuseIf(boolean condition, SqlTokens sql, String reason) {
        if (condition) {
            throw new CommandRefusedException(sql.explain(reason));
        }
    }
}
