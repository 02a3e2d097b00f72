package dev.coracle.internal.base;

import java.util.regex.Pattern;

/** The rules for the names of groups, shards and group types. */
public final class GroupNames {
    /** Has no slash, so that no declared name can equal a shard's. */
    private static final Pattern DECLARED = Pattern.compile("[A-Za-z0-9._-]{1,100}");

    private GroupNames() {}

    /** Returns the name of a group, a set of shards or a type, if it is valid. */
    public static String require(String field, String name) {
        if (!DECLARED.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    field + ": \"" + name + "\" must be 1 to 100 ASCII letters, digits, dots, hyphens and underscores");
        }
        return name;
    }

    /** The name of the group that is one of a set of shards. */
    public static String ofShard(String shards, int index) {
        return shards + "/" + index;
    }
}
