package dev.coracle.internal.foundation.base;

import dev.coracle.node.text.LogText;

/**
 * Compares and describes cluster kinds. A cluster's kind says what the cluster runs: the key-value store, an
 * application's state machine, or multi-group hosts. Kinds are passed as strings, as they appear in files and messages.
 */
public final class ApplicationKindCompatibility {
    /**
     * The value for an unspecified cluster kind (the kind of application that a cluster runs). It matches every other
     * kind. Older versions and operator tools send this value.
     */
    public static final String NONE = "";

    public static final String STORE = "store";
    public static final String APPLICATION = "application";

    /**
     * The kind of a cluster that consists of multi-group hosts. Only the hosts' metadata group (the root group) has
     * this kind. Every other group has the kind of its group type.
     */
    public static final String HOST = "host";

    /**
     * The prefix that precedes the application's name in a cluster kind, the string that identifies what a cluster
     * runs.
     */
    public static final String NAMED = APPLICATION + ":";

    private static final int MAX_SHOWN_CHARS = 200;

    private ApplicationKindCompatibility() {}

    public static boolean match(String one, String other) {
        return one.equals(other) || includes(one, other) || includes(other, one);
    }

    /**
     * Returns whether two members may join the same cluster, given the kind of application that each runs. The kinds
     * must {@link #match}, and if one is {@code HOST}, the other must be too. Older members report an empty kind, so
     * they cannot share a cluster with hosts.
     */
    public static boolean mayShareCluster(String one, String other) {
        return match(one, other) && one.equals(HOST) == other.equals(HOST);
    }

    private static boolean includes(String general, String specific) {
        return general.isEmpty() || (general.equals(APPLICATION) && specific.startsWith(NAMED));
    }

    /** Returns the more specific of two matching kinds of application. */
    public static String moreSpecific(String one, String other) {
        return includes(one, other) ? other : one;
    }

    /**
     * Describes a cluster kind for an error message, for example as "a store". The argument may be untrusted input, or
     * a kind that only a later version knows.
     */
    public static String describe(String kind) {
        if (kind.equals(STORE)) {
            return "a store";
        }
        if (kind.isEmpty()) {
            return "a single group";
        }
        if (kind.equals(HOST)) {
            return "a RaftHost with many groups";
        }
        if (kind.equals(APPLICATION)) {
            return "an application";
        }
        return kind.startsWith(NAMED)
                ? "the application " + quoted(kind.substring(NAMED.length()))
                : "the unknown kind " + quoted(kind);
    }

    private static String quoted(String text) {
        return '"' + LogText.oneLine(text.substring(0, Math.min(text.length(), MAX_SHOWN_CHARS))) + '"';
    }
}
