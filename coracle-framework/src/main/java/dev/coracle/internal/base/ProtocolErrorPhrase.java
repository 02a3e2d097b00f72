package dev.coracle.internal.base;

import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Fixed phrases in error messages, which the receiving process searches for in order to recognize why a request was
 * refused. Released versions match these exact phrases, so the phrases are part of the wire format and must never
 * change. The rest of an error message may change.
 */
public enum ProtocolErrorPhrase {
    /**
     * The receiver cannot decode a call. If the call is well-formed, this means that the receiver's version does not
     * support the RPC type.
     */
    UNREADABLE_CALL("request of kind %s: "),

    /**
     * The caller's TLS certificate does not authorize it to act as a cluster member. An older release also sends this
     * phrase for an unknown RPC type, because it assumes that only members may use such types.
     */
    NOT_A_MEMBERS_CERTIFICATE("the certificate is not that of a member"),

    /**
     * The sender is not a member of the cluster. This phrase must be at the end of the error message, because earlier
     * releases look for it there. Its subject is {@link MemberIds#wireNameOf}.
     */
    NO_MEMBER("%s is no member"),

    /** A learner cannot be promoted until other members, which are lagging, have responded. */
    WAITS_FOR_OTHERS("no voter is added meanwhile"),

    /**
     * A joining host wants to replace the previous host at the same address, but some groups would lose their majority
     * without that previous host.
     */
    FORMER_HOST_NEEDED("without it these groups would lose their majority"),

    /**
     * The leader has refused a member because their state machines seem to differ: one is on disk and the other is on
     * the heap. Sent by the older release built from commit 86047c16. That release can be mistaken, because it assumes
     * an on-disk state machine for every member whose format level is above 3.
     */
    MACHINE_ON_HEAP("has its state machine on the heap"),

    MACHINE_ON_DISK("(a DiskStateMachine)"),

    /** The receiver's cluster runs a different kind of application than the caller expects. */
    OTHER_KIND("the cluster at this address runs %s"),

    /**
     * A query has thrown an exception, or has hung or crashed its member. The store's clients expect this phrase at the
     * start of the message.
     */
    HARMFUL_QUERY("the query ");

    private static final Pattern CLUSTER_ID = Pattern.compile("cluster: it is (\\d+) here");
    private static final Pattern CLUSTER_NAME =
            Pattern.compile("is not that of this cluster, \"(.+)\"$", Pattern.DOTALL);

    private final String template;

    ProtocolErrorPhrase(String template) {
        this.template = template;
    }

    public String words() {
        return template;
    }

    /** Returns the text of this error phrase, with its {@code %s} placeholder replaced by {@code subject}. */
    public String words(Object subject) {
        return template.replace("%s", subject.toString());
    }

    public boolean isIn(String text) {
        return text.contains(template);
    }

    public boolean isIn(String text, Object subject) {
        return text.contains(words(subject));
    }

    public boolean ends(String text, Object subject) {
        return text.endsWith(words(subject));
    }

    /**
     * Extracts the cluster ID from the error message with which a member refused a call meant for another cluster. This
     * is the only way to learn the cluster ID of a member of an older release.
     */
    public static OptionalLong clusterIdIn(String text) {
        Matcher id = CLUSTER_ID.matcher(text);
        return id.find() ? OptionalLong.of(Long.parseUnsignedLong(id.group(1))) : OptionalLong.empty();
    }

    /**
     * Extracts the cluster name from the message with which a join request was refused. Returns an empty string if the
     * message has no name.
     */
    public static String clusterNameIn(String text) {
        Matcher name = CLUSTER_NAME.matcher(text);
        return name.find() ? name.group(1) : "";
    }
}
