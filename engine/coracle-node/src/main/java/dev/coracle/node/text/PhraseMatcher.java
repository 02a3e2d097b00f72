package dev.coracle.node.text;

import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Derives a {@link Reason} from the phrase in a message that has no code. That is so if release 10 sent the message, if
 * it was stored, or if it travels in a plain text field. No other class may search a message for a phrase.
 */
public final class PhraseMatcher {
    private PhraseMatcher() {}

    /** Returns whether a member's reason for not being ready, or for sending no report, is that it has just started. */
    public static boolean isStarting(String reason) {
        return reason.contains(Reason.STARTING.words());
    }

    /** Returns the reason for a failure that release 10 sent, other than the refusal of a command or query. */
    public static Reason ofFailure(String text) {
        if (text.endsWith(Reason.NO_MEMBER.words())) {
            return Reason.NO_MEMBER;
        }
        Reason inside = anywhere(
                text, Reason.AWAITS_TASKS, Reason.STILL_DRAINING, Reason.WAITS_FOR_OTHERS, Reason.FORMER_HOST_NEEDED);
        return inside != Reason.NONE
                ? inside
                : atStart(text, Reason.JOINER_ADDRESS, Reason.NO_CALLS, Reason.HUNG_CALL, Reason.REUSED_KEY);
    }

    /** Returns the reason why release 10 refused a command or query. The text may be the application's. */
    public static Reason ofRefusal(String text) {
        return text.startsWith("the query ")
                        && text.contains(Reason.QUERY_NOT_RETRIED.words())
                        && !text.startsWith(Reason.QUERY_THREW.words())
                ? Reason.QUERY_NOT_RETRIED
                : atStart(text, Reason.QUERY_THREW, Reason.NO_QUERIES, Reason.STORE_STARTING, Reason.STORE_FULL);
    }

    /** Returns the reason for a refusal that a session or an idempotency key has stored. */
    public static Reason ofStoredRefusal(boolean byApplication, String text) {
        return byApplication
                ? atStart(text, Reason.STORE_STARTING, Reason.STORE_FULL)
                : atStart(text, Reason.REUSED_KEY);
    }

    /** Returns the reason in the error of a call that was turned away, to which callers add addresses. */
    public static Reason ofRefusedCall(@Nullable String text) {
        return anywhere(
                String.valueOf(text),
                Reason.IS_HOST,
                Reason.NOT_A_MEMBER_YET,
                Reason.CLUSTER_OF_HOSTS,
                Reason.CALLER_EXPECTS_HOSTS);
    }

    /** Returns the reason why a member is not ready, or why a host gets no replicas. */
    public static Reason ofUnreadiness(String text) {
        return atStart(text, Reason.NO_LEADER, Reason.AWAITS_REPLICA, Reason.HOST_SILENT);
    }

    static Reason ofWarning(String text) {
        if (text.startsWith(Reason.AWAITS_REPLICA.words()) && text.contains(Reason.REPLICA_WARNS.words())) {
            return anywhere(text, Reason.REPLICA_STALLS, Reason.DISK_FULL) != Reason.NONE
                    ? Reason.REPLICA_STALLS
                    : anywhere(text, Reason.REPLICA_AWAITS_VOTE, Reason.REPLICA_WARNS);
        }
        Reason first = atStart(text, Reason.DISK_HANGS, Reason.DISK_FULL, Reason.GROUPS_SERVE_ALONE);
        return first != Reason.NONE
                ? first
                : anywhere(text, Reason.HANGS, Reason.AWAITS_VOTE, Reason.AUTOMATIC_REMOVAL, Reason.MORE_REPLICAS_WARN);
    }

    private static Reason atStart(String text, Reason... reasons) {
        return Stream.of(reasons)
                .filter(reason -> text.startsWith(reason.words()))
                .findFirst()
                .orElse(Reason.NONE);
    }

    private static Reason anywhere(String text, Reason... reasons) {
        return Stream.of(reasons)
                .filter(reason -> text.contains(reason.words()))
                .findFirst()
                .orElse(Reason.NONE);
    }
}
