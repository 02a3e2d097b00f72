package dev.coracle.internal.base;

import dev.coracle.node.text.Phrase;

/** Compares and describes the kinds of clusters, in the text form that {@code ClusterKind} has in files and messages. */
public final class Kinds {
    /** The kind of older versions and of operators' tools. It matches every kind. */
    public static final String NONE = "";

    public static final String STORE = "store";
    public static final String APPLICATION = "application";

    /** The kind of the root group of hosts. Their other groups have the kinds of their types. */
    public static final String HOST = "host";

    /** Precedes the name of an application. */
    public static final String NAMED = APPLICATION + ":";

    private static final int MAX_SHOWN_CHARS = 200;

    private Kinds() {}

    public static boolean match(String one, String other) {
        return one.equals(other) || includes(one, other) || includes(other, one);
    }

    /** Like {@link #match}, but an older member without a kind is never a host. */
    public static boolean mayShareCluster(String one, String other) {
        return match(one, other) && one.equals(HOST) == other.equals(HOST);
    }

    private static boolean includes(String general, String specific) {
        return general.isEmpty() || (general.equals(APPLICATION) && specific.startsWith(NAMED));
    }

    /** Of two kinds that match, the one that says more. */
    public static String moreSpecific(String one, String other) {
        return includes(one, other) ? other : one;
    }

    /** The kind as a part of a sentence. It may come from the network, or from a later version. */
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
