package dev.coracle.internal.catalogue;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** The names of groups, of sets of shards and of types. They are safe in file names, URLs and log lines. */
public final class GroupNames {
    private static final int MAX_CHARS = 100;
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]*");

    private static final Pattern GROUP = Pattern.compile(NAME.pattern() + "(/\\d{1,9})?");

    private GroupNames() {}

    /**
     * Returns a name that an application has chosen.
     *
     * @throws IllegalArgumentException if it is invalid
     */
    public static String require(String field, String name) {
        if (name.length() > MAX_CHARS || !NAME.matcher(name).matches()) {
            String shown = name.substring(0, Math.min(name.length(), MAX_CHARS)).replaceAll("\\p{Cc}", " ");
            throw new IllegalArgumentException(field + ": \"" + shown + "\" must have 1 to " + MAX_CHARS
                    + " ASCII letters, digits, dots, hyphens and underscores, and begin with a letter or digit");
        }
        return name;
    }

    /** The name of the group that is one shard of a set. No application can choose such a name. */
    public static String shard(String set, int number) {
        return set + "/" + number;
    }

    /** The groups of a set with so many shards; with 0, the single group of that name. */
    public static List<String> ofSet(String name, int shards) {
        return shards == 0
                ? List.of(name)
                : IntStream.range(0, shards)
                        .mapToObj(number -> shard(name, number))
                        .toList();
    }

    /** The error of a client whose group is gone. */
    public static String deleted(String group) {
        return "the group \"" + group + "\" was deleted. If one of its name is created again, ask for a new client";
    }

    /** The name of a shard's set, or that of any other group itself. */
    public static String setOf(String group) {
        int slash = group.indexOf('/');
        return slash < 0 ? group : group.substring(0, slash);
    }

    /** The number of a shard; 0 for any other group. */
    public static int numberOf(String group) {
        int slash = group.indexOf('/');
        return slash < 0 ? 0 : Integer.parseInt(group.substring(slash + 1));
    }

    /** Whether a text is a valid name of a group, which may be a shard. */
    public static boolean isGroup(String text) {
        return setOf(text).length() <= MAX_CHARS && GROUP.matcher(text).matches();
    }
}
