package dev.coracle.lab.script;

import java.nio.file.Path;

/** The outcome of running a script. Only {@link Passed} means success. */
public sealed interface ScriptResult {
    /** Returns the script's file. */
    Path file();

    /** A script in which every command's output matched the expected output byte for byte. */
    record Passed(Path file) implements ScriptResult {}

    /**
     * A script in which a command's output differed from the expected output. Later commands were not run.
     *
     * @param line the 1-based line of the file at which the outputs first differ; if one output ends early, the line
     *     after its end
     * @param command the text of the command's line
     * @param commandLine the line number of the command
     * @param expected the expected line, or empty if the output should have ended
     * @param actual the actual line, or empty if the output ended
     * @param expectedEnds whether the expected output ends before this line
     * @param actualEnds whether the actual output ends before this line
     */
    record Differs(
            Path file,
            int line,
            String command,
            int commandLine,
            String expected,
            String actual,
            boolean expectedEnds,
            boolean actualEnds)
            implements ScriptResult {
        /** Checks whether both lines exist and differ only in trailing whitespace. */
        public boolean isTrailingSpaceOnly() {
            return !expectedEnds && !actualEnds && expected.stripTrailing().equals(actual.stripTrailing());
        }
    }

    /**
     * A script that could not be run to its end, because it is malformed, a command is invalid, or the code under test
     * threw.
     *
     * @param line the 1-based line number of the problem
     * @param reason a description of the problem
     */
    record Broken(Path file, int line, String reason) implements ScriptResult {}
}
