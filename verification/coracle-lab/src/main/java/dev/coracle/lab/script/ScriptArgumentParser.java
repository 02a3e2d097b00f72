package dev.coracle.lab.script;

import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.Describe;
import java.util.ArrayList;
import java.util.List;

/**
 * Parses script arguments with the same rules and error messages as Go, because the expected output of some scripts
 * contains those messages.
 */
final class ScriptArgumentParser {
    private ScriptArgumentParser() {}

    /** Parses an unsigned 64-bit number, such as an ID. Invalid input aborts the script. */
    static long unsigned(String text) {
        try {
            return parseUnsigned(text);
        } catch (CommandException e) {
            throw new InvalidDirectiveException("%s", e.text());
        }
    }

    /** Parses a non-negative {@code int}. Invalid input aborts the script. */
    static int integer(String text) {
        long value = unsigned(text);
        if (value < 0 || value > Integer.MAX_VALUE) {
            throw new InvalidDirectiveException("%s is greater than %d", text, Integer.MAX_VALUE);
        }
        return (int) value;
    }

    /** Parses a log index, which must fit in 63 bits. Invalid input aborts the script. */
    static long index(String text) {
        return requireIndex(unsigned(text));
    }

    /** Parses a log index, which must fit in 63 bits. Malformed input fails only the command. */
    static long parseIndex(String text) throws CommandException {
        return requireIndex(parseUnsigned(text));
    }

    private static long requireIndex(long value) {
        if (value < 0) {
            throw new InvalidDirectiveException(
                    "index %s is greater than %d", Long.toUnsignedString(value), Long.MAX_VALUE);
        }
        return value;
    }

    /** Parses a boolean. Invalid input aborts the script. */
    static boolean truth(String text) {
        try {
            return parseTruth(text);
        } catch (CommandException e) {
            throw new InvalidDirectiveException("%s", e.text());
        }
    }

    /** Parses an unsigned 64-bit number. Invalid input fails only the command. */
    static long parseUnsigned(String text) throws CommandException {
        if (text.isEmpty() || !text.chars().allMatch(c -> c >= '0' && c <= '9')) {
            throw new CommandException("strconv.ParseUint: parsing " + Describe.quote(text) + ": invalid syntax");
        }
        try {
            return Long.parseUnsignedLong(text);
        } catch (NumberFormatException e) {
            throw new CommandException("strconv.ParseUint: parsing " + Describe.quote(text) + ": value out of range");
        }
    }

    /** Parses a boolean. Invalid input fails one script command, not the whole script. */
    static boolean parseTruth(String text) throws CommandException {
        return switch (text) {
            case "1", "t", "T", "true", "TRUE", "True" -> true;
            case "0", "f", "F", "false", "FALSE", "False" -> false;
            default ->
                throw new CommandException("strconv.ParseBool: parsing " + Describe.quote(text) + ": invalid syntax");
        };
    }

    /**
     * Parses a list of membership changes, such as {@code v1 l2 r3 u4}. Each is a letter and a node ID, and single
     * spaces separate them.
     */
    static List<ConfChangeSingle> parseChanges(String text) throws CommandException {
        List<ConfChangeSingle> changes = new ArrayList<>();
        if (text.isEmpty()) {
            return changes;
        }
        for (String word : text.split(" ", -1)) {
            if (word.length() < 2) {
                throw new CommandException("unknown token " + word);
            }
            ConfChangeType type = changeType(word);
            changes.add(new ConfChangeSingle(type, parseUnsigned(word.substring(1))));
        }
        return changes;
    }

    private static ConfChangeType changeType(String word) throws CommandException {
        for (ConfChangeType type : ConfChangeType.values()) {
            if (type.letter() == word.charAt(0)) {
                return type;
            }
        }
        throw new CommandException("unknown input: " + word);
    }
}
