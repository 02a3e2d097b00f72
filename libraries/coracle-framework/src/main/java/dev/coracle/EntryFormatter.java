package dev.coracle;

/**
 * Formats commands in human-readable form for debug logging and tools. Without a formatter, only the size of a command
 * is printed.
 *
 * @param <C> the type of the commands
 */
@FunctionalInterface
public interface EntryFormatter<C> {
    /** Returns a one-line description of the command. May be called from any thread. */
    String format(C command);
}
