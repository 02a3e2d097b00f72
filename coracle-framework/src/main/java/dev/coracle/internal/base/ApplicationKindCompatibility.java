package dev.coracle.internal.base;

import dev.coracle.node.text.Phrase;

/**
 * Compares and describes cluster kinds, which say whether a cluster runs a store, an application or hosts. Works on the
 * string form that {@code ClusterKind} has in files and messages.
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
     * The cluster kind of a cluster of multi-group hosts. Only the root group uses it; every other group takes its kind
     * from its group type.
     */
    public static final String HOST = "host";

    /** The prefix of the cluster kind of a named application. The application's name follows the prefix. */
    public static final String NAMED = APPLICATION + ":";

    private static final int MAX_SHOWN_CHARS = 200;

    private ApplicationKindCompatibility() {}

    public static boolean match(String one, String other) {
        return one.equals(other) || includes(one, other) || includes(other, one);
    }

    /**
     * Returns whether members with these two cluster kinds may join the same cluster. The kinds must {@link #match},
     * and either both or neither must be {@code HOST}. The empty kind that older members report is therefore not
     * compatible with {@code HOST}.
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
            return Phrase.HOST_KIND.words() + " with many groups";
        }
        if (kind.equals(APPLICATION)) {
            return "an application";
        }
        return kind.startsWith(NAMED)
                ? "the application " + quoted(kind.substring(NAMED.length()))
                : "the unknown kind " + quoted(kind);
    }

    private static String quoted(String text) {
        return '"' + text.substring(0, Math.min(text.length(), MAX_SHOWN_CHARS)).replaceAll("\\p{Cc}", " ") + '"';
    }
}
