package dev.coracle.lab.script;

import dev.coracle.raft.RaftLogger;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Collects a command's output, which interleaves what the command prints with the nodes' log lines. The level filters
 * the log lines. At {@code NONE}, even the command's own output is suppressed.
 */
final class ScriptOutputCollector implements RaftLogger {
    private StringBuilder text = new StringBuilder();

    /**
     * The lowest level of log lines to include in the output, or null if the script has set the level to {@code NONE}.
     */
    private @Nullable Level level = Level.DEBUG;

    /** A piece of a command's code that prints output. */
    @FunctionalInterface
    interface Part {
        void run() throws CommandException;
    }

    @Override
    public boolean enabled(Level lineLevel) {
        return level != null && lineLevel.compareTo(level) >= 0;
    }

    @Override
    public void log(Level lineLevel, String line) {
        if (enabled(lineLevel)) {
            text.append(lineLevel + " " + line + "\n");
        }
    }

    /** Appends text to the command's output. */
    void print(String part) {
        if (level != null) {
            text.append(part);
        }
    }

    /** Appends a line to the command's output. */
    void printLine(String line) {
        print(line + "\n");
    }

    /** Indents each line that {@code part} prints by two spaces, also if it fails. */
    void indented(Part part) throws CommandException {
        StringBuilder outer = text;
        text = new StringBuilder();
        try {
            part.run();
        } finally {
            String inner = text.toString();
            text = outer;
            inner.lines().forEach(line -> text.append("  ").append(line).append('\n'));
        }
    }

    /** Returns whether all output is suppressed, which is the case at log level {@code NONE}. */
    boolean isSilent() {
        return level == null;
    }

    /** Sets the log level by its case-insensitive name. */
    void setLevel(String name) throws CommandException {
        String upperCase = name.toUpperCase(Locale.ROOT);
        if (upperCase.equals("NONE")) {
            level = null;
            return;
        }
        for (Level candidate : Level.values()) {
            if (upperCase.equals(candidate.name())) {
                level = candidate;
                return;
            }
        }
        throw new CommandException("log levels must be either of [DEBUG INFO WARN ERROR FATAL NONE]");
    }

    /** Runs {@code part}, and then restores the log level that was set before. */
    void keepingLevel(Part part) throws CommandException {
        Level before = level;
        try {
            part.run();
        } finally {
            level = before;
        }
    }

    /** Returns the collected output, and clears it. */
    String take() {
        String taken = text.toString();
        text = new StringBuilder();
        return taken;
    }
}
