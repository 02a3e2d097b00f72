package dev.coracle.internal.route;

/**
 * Decides what becomes of a try that has no reply. A try that is merely slow waits, since repeating it would add to the load. A
 * query may be the reason why its member hangs or dies, so it must not reach one leader after the other.
 */
final class RetryRule {
    enum Request {
        /** It must not be applied twice. */
        ONCE,
        /** It does no harm twice, like a command in a session. */
        IDEMPOTENT,
        QUERY,
        /** A query that its member has named as the one that keeps it busy. */
        SLOW_QUERY
    }

    /** What is known of the member that has the try. */
    enum Contact {
        /** It answers pings, and may still begin a query. */
        LEADS,
        /** It answers pings, and begins no more queries, or is too old to tell. */
        DEPOSED,
        /** It answers pings, which says nothing about the leader that it has passed the try on to. */
        RELAYS,
        SILENT,
        /** It has been silent for the whole time of a try. */
        LONG_SILENT,
        /** The connection to it, or from it to the leader, has ended the try. */
        BROKEN
    }

    enum Verdict {
        WAIT,
        REPEAT,
        GIVE_UP
    }

    private RetryRule() {}

    /**
     * @param replaced whether another leader is known
     * @param mayBeLost whether a query goes on if this leader has failed while it had it
     */
    static Verdict decide(Request request, Contact contact, boolean replaced, boolean mayBeLost) {
        boolean broken = contact == Contact.BROKEN;
        boolean silent = contact == Contact.SILENT || contact == Contact.LONG_SILENT;
        boolean due = broken || replaced || contact == Contact.LONG_SILENT;
        return switch (request) {
            case ONCE -> broken ? Verdict.GIVE_UP : Verdict.WAIT;
            case IDEMPOTENT -> due ? Verdict.REPEAT : Verdict.WAIT;
            case QUERY -> {
                if (!due || contact == Contact.LEADS) {
                    yield Verdict.WAIT;
                }
                yield contact == Contact.DEPOSED || mayBeLost ? Verdict.REPEAT : Verdict.GIVE_UP;
            }
            // A member that still answers refuses the query itself if it hangs.
            case SLOW_QUERY -> broken || (replaced && silent) ? Verdict.GIVE_UP : Verdict.WAIT;
        };
    }
}
