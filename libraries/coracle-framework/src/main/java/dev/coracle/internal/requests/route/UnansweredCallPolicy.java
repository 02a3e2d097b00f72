package dev.coracle.internal.requests.route;

/**
 * Decides whether a call without a response should keep waiting, be retried, or fail. A call that is merely slow keeps
 * waiting, because a retry would add load. Queries are retried sparingly, because a query that hangs or crashes one
 * leader would do the same to the next.
 */
final class UnansweredCallPolicy {
    enum Request {
        /** A request that must not be applied twice. */
        ONCE,
        /** A request that is safe to send twice, such as a command in a session. */
        IDEMPOTENT,
        QUERY,
        /**
         * A query that the receiving member has reported as still running in its state machine, and is therefore known
         * to be slow.
         */
        SLOW_QUERY
    }

    /** The known state of the member to which the call was sent. */
    enum Contact {
        /** The member responds to pings and still reports itself as the leader, so it may yet run the query. */
        LEADS,
        /**
         * The member responds to pings but is no longer the leader, so it will start no more queries. This value is
         * also used for a member whose version is too old to report slow queries.
         */
        DEPOSED,
        /**
         * The member responds to pings, but it only forwards the call to the leader. Whether the leader is responsive
         * is unknown.
         */
        RELAYS,
        SILENT,
        /** The member has been unresponsive for the whole timeout of an attempt. */
        LONG_SILENT,
        /** The call failed because the connection to the member, or from the member to the leader, broke. */
        BROKEN
    }

    enum Verdict {
        WAIT,
        REPEAT,
        GIVE_UP
    }

    private UnansweredCallPolicy() {}

    /**
     * Decides what to do with a call that has had no response.
     *
     * @param replaced whether another member is now known to be the leader
     * @param mayBeLost whether to retry a query on another leader even if the query may have crashed the member that
     *     received it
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
            // Keep waiting as long as the member is responsive. If the query hangs, the member itself responds with a
            // refusal.
            case SLOW_QUERY -> broken || (replaced && silent) ? Verdict.GIVE_UP : Verdict.WAIT;
        };
    }
}
