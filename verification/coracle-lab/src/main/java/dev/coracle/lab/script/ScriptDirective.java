package dev.coracle.lab.script;

import java.util.List;

/**
 * One command of a script, with its arguments, input and expected output.
 *
 * @param text the command's line as written, without leading or trailing whitespace
 * @param command the first word of the line
 * @param arguments the other words of the line
 * @param input the following lines up to the separator, without leading or trailing whitespace
 * @param expected the expected output, with a line feed after each line; empty if no output is expected
 * @param line the 1-based line number of the command
 * @param expectedLine the line number at which {@code expected} begins
 */
record ScriptDirective(
        String text,
        String command,
        List<ScriptArgument> arguments,
        String input,
        String expected,
        int line,
        int expectedLine) {
    ScriptDirective {
        arguments = List.copyOf(arguments);
    }

    /** Returns the argument at the given 0-based position. */
    ScriptArgument argument(int position) {
        if (position >= arguments.size()) {
            throw new InvalidDirectiveException(
                    "%s needs at least %d arguments, has %d", command, position + 1, arguments.size());
        }
        return arguments.get(position);
    }

    /** Returns the single value of the argument {@code key}. */
    String value(String key) {
        for (ScriptArgument argument : arguments) {
            if (argument.key().equals(key) && argument.values().size() == 1) {
                return argument.values().get(0);
            }
        }
        throw new InvalidDirectiveException("%s needs %s=VALUE", command, key);
    }
}
