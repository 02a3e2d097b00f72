package dev.coracle.internal.foundation.base;

import dev.coracle.node.text.LogText;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Validates and parses the names of groups, shard sets and group types. Valid names are safe to use in file names, URLs
 * and log messages.
 */
public final class GroupNames {
    private static final int MAX_CHARS = 100;
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]*");

    private static final Pattern GROUP = Pattern.compile(NAME.pattern() + "(/\\d{1,9})?");

    private GroupNames() {}

    /**
     * Validates a name that an application has chosen, and returns it.
     *
     * @throws IllegalArgumentException if the name is invalid
     */
    public static String require(String field, String name) {
        if (name.length() > MAX_CHARS || !NAME.matcher(name).matches()) {
            String shown = LogText.oneLine(name.substring(0, Math.min(name.length(), MAX_CHARS)));
            throw new IllegalArgumentException(field + ": \"" + shown + "\" must have 1 to " + MAX_CHARS
                    + " ASCII letters, digits, dots, hyphens and underscores, and begin with a letter or digit");
        }
        return name;
    }

    /**
     * Returns the group name of one shard, such as {@code carts/7}. Applications cannot choose such names themselves.
     */
    public static String shard(String set, int number) {
        return set + "/" + number;
    }

    /** Returns the group names of a shard set. If {@code shards} is 0, returns just the given name. */
    public static List<String> ofSet(String name, int shards) {
        return shards == 0
                ? List.of(name)
                : IntStream.range(0, shards)
                        .mapToObj(number -> shard(name, number))
                        .toList();
    }

    /** Returns the error message for a client whose group has been deleted. */
    public static String deleted(String group) {
        return "the group \"" + group + "\" was deleted. If it is recreated, obtain a new client";
    }

    /** Returns the name of a shard's set, or the group's own name if it is not a shard. */
    public static String setOf(String group) {
        int slash = group.indexOf('/');
        return slash < 0 ? group : group.substring(0, slash);
    }

    /** Returns a shard's number, or 0 if the group is not a shard. */
    public static int numberOf(String group) {
        int slash = group.indexOf('/');
        return slash < 0 ? 0 : Integer.parseInt(group.substring(slash + 1));
    }

    /** Returns whether a string is a valid name for a group or a shard. */
    public static boolean isGroup(String text) {
        return setOf(text).length() <= MAX_CHARS && GROUP.matcher(text).matches();
    }
}
