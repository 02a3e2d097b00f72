package dev.coracle.internal.catalogue;

import java.util.regex.Pattern;

/** The names of groups, of sets of shards and of types. They are safe in file names, URLs and log lines. */
public final class GroupNames {
    private static final int MAX_CHARS = 100;
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]*");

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
}
