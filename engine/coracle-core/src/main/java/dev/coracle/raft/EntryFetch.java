package dev.coracle.raft;

/**
 * Identifies why log entries are being read: to send them to a member, or to apply them. A storage that loads entries
 * asynchronously passes this object to {@link RawNode#entriesFetched} when they are available.
 *
 * @param to the member to send the entries to, or {@link RawNode#APPLY_THREAD}
 * @param term the leader's term at the time of the request, so that an outdated fetch is ignored; 0 for entries to
 *     apply
 * @param all whether to send all entries that the member is missing, rather than a single append
 */
public record EntryFetch(long to, long term, boolean all) {
    /** Identifies a read of committed entries that are to be applied, rather than sent to a member. */
    public static final EntryFetch TO_APPLY = new EntryFetch(RawNode.APPLY_THREAD, 0, true);
}
