package dev.coracle.lab.script;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.coracle.raft.Check;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Runs a script, which is a text file of commands with their expected outputs. Runs are independent and deterministic.
 *
 * <p>There are three sets of commands: for quorums, for configuration changes, and for whole clusters. The first
 * command that belongs to one of the first two sets selects that set for the script. If there is no such command, the
 * script uses the cluster commands.
 */
public final class ScriptRunner {
    private static final long MAX_FILE_SIZE = 16 << 20;

    private ScriptRunner() {}

    /**
     * Runs a script file. Stops at the first command whose output differs from the expected output.
     *
     * @throws IOException if the file cannot be read
     */
    public static ScriptResult run(Path file) throws IOException {
        if (Files.size(file) > MAX_FILE_SIZE) {
            return new ScriptResult.Broken(file, 1, "the file has more than " + MAX_FILE_SIZE + " bytes");
        }
        try {
            return run(file, Files.readString(file, UTF_8));
        } catch (CharacterCodingException e) {
            return new ScriptResult.Broken(file, 1, "the file is not UTF-8");
        }
    }

    /**
     * Runs a script that is given as a string. Stops at the first command whose output differs from the expected
     * output.
     *
     * @param file the file name that identifies the script in the result; the file is not read
     */
    public static ScriptResult run(Path file, String text) {
        List<ScriptDirective> directives;
        try {
            directives = DataDrivenScriptParser.parse(file.toString(), text);
        } catch (ScriptSyntaxException e) {
            return new ScriptResult.Broken(file, e.line(), e.reason());
        }
        ScriptInterpreter language = languageOf(directives);
        for (ScriptDirective directive : directives) {
            String actual;
            try {
                actual = language.run(directive);
            } catch (RuntimeException e) {
                return new ScriptResult.Broken(file, directive.line(), directive.text() + ": " + reason(e));
            }
            if (!actual.isEmpty() && !actual.endsWith("\n")) {
                actual += "\n";
            }
            if (!actual.equals(directive.expected())) {
                return difference(file, directive, actual);
            }
        }
        return new ScriptResult.Passed(file);
    }

    private static ScriptInterpreter languageOf(List<ScriptDirective> directives) {
        for (ScriptDirective directive : directives) {
            if (QuorumScript.COMMANDS.contains(directive.command())) {
                return new QuorumScript();
            }
            if (ConfChangeScript.COMMANDS.contains(directive.command())) {
                return new ConfChangeScript();
            }
        }
        return new InteractionScript();
    }

    private static String reason(RuntimeException e) {
        if (e instanceof InvalidDirectiveException || e instanceof IllegalArgumentException) {
            return String.valueOf(e.getMessage());
        }
        StackTraceElement[] trace = e.getStackTrace();
        String place = trace.length == 0 ? "" : " (thrown at " + trace[0] + ")";
        return e instanceof Check.BrokenInvariantException ? "broken invariant: " + e.getMessage() : e + place;
    }

    private static ScriptResult difference(Path file, ScriptDirective directive, String actual) {
        // Each output is empty or ends in a line feed, so the last element after splitting is always empty and marks
        // the end.
        String[] expectedLines = directive.expected().split("\n", -1);
        String[] actualLines = actual.split("\n", -1);
        int expectedEnd = expectedLines.length - 1;
        int actualEnd = actualLines.length - 1;
        int at = 0;
        while (at < expectedEnd && at < actualEnd && expectedLines[at].equals(actualLines[at])) {
            at++;
        }
        return new ScriptResult.Differs(
                file,
                directive.expectedLine() + at,
                directive.text(),
                directive.line(),
                at < expectedEnd ? expectedLines[at] : "",
                at < actualEnd ? actualLines[at] : "",
                at == expectedEnd,
                at == actualEnd);
    }
}
