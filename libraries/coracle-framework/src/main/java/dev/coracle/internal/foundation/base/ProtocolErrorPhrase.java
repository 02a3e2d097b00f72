package dev.coracle.internal.foundation.base;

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

    /** The receiver has no data, and is waiting to bootstrap or join a cluster. */
    NOT_A_MEMBER_YET("not a member yet"),

    /** A learner cannot be promoted until other members, which are lagging, have responded. */
    WAITS_FOR_OTHERS("no voter is added meanwhile"),

    /**
     * A joining host wants to replace the previous host at the same address, but some groups would lose their majority
     * without that previous host.
     */
    FORMER_HOST_NEEDED("without it these groups would lose their majority"),

    /** The receiver's cluster runs a different kind of application than the caller expects. */
    OTHER_KIND("the cluster at this address runs %s"),

    /**
     * A query has thrown an exception, or has hung or crashed its member. The store's clients expect this phrase at the
     * start of the message.
     */
    HARMFUL_QUERY("the query ");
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
}
