package dev.coracle.internal.base;

import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The refusals on which a process acts. Released versions tell them apart by their words, in both directions, so those words are
 * their form on the wire. They are written and recognised only here, and never change. The rest of a text may.
 */
public enum Refusal {
    /** The receiver cannot read a call. If that is well-formed, its version does not know the kind. */
    UNREADABLE_CALL("request of kind %s: "),

    /** With certificate roles, a released member takes a kind of call that it does not know for one between members. */
    NOT_A_MEMBERS_CERTIFICATE("the certificate is not that of a member"),

    /** The cluster does not know the sender. Released members expect these words at the end. */
    NO_MEMBER("%s is no member"),

    /** A learner is not promoted before other members have answered. */
    WAITS_FOR_OTHERS("no voter is added meanwhile"),

    /** A joiner does not take the address of a host that groups cannot do without. */
    FORMER_HOST_NEEDED("without it these groups would lose their majority"),

    /** A leader of release 86047c16 takes every level above 3 for a machine on disk, and blames each member for its own. */
    MACHINE_ON_HEAP("has its state machine on the heap"),

    MACHINE_ON_DISK("(a DiskStateMachine)"),

    /** The receiver's cluster is of another kind than the caller expects. */
    OTHER_KIND("the cluster at this address runs %s"),

    /** A query has thrown, hung or ended its member. The store's clients expect these words at the beginning. */
    HARMFUL_QUERY("the query ");

    private static final Pattern CLUSTER_ID = Pattern.compile("cluster: it is (\\d+) here");
    private static final Pattern CLUSTER_NAME =
            Pattern.compile("is not that of this cluster, \"(.+)\"$", Pattern.DOTALL);

    private final String template;

    Refusal(String template) {
        this.template = template;
    }

    public String words() {
        return template;
    }

    /** The words for a refusal that names its subject. */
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

    /** The id of its cluster, which an older member reveals only when it refuses a call for another one. */
    public static OptionalLong clusterIdIn(String text) {
        Matcher id = CLUSTER_ID.matcher(text);
        return id.find() ? OptionalLong.of(Long.parseUnsignedLong(id.group(1))) : OptionalLong.empty();
    }

    /** The same for the name, in the refusal of a joiner; empty if the text has none. */
    public static String clusterNameIn(String text) {
        Matcher name = CLUSTER_NAME.matcher(text);
        return name.find() ? name.group(1) : "";
    }
}
