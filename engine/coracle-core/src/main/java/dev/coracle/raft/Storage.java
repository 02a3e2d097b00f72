package dev.coracle.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The Raft core's read access to the persisted log. It is called only on the thread that drives the core. Any exception
 * other than the two that {@link #entries} declares is fatal for the server.
 */
public interface Storage {
    /** The value that {@link #term} returns for an index before {@code firstIndex() - 1}. */
    long COMPACTED = -1;
    /** The value that {@link #term} returns for an index after {@code lastIndex()}. */
    long UNAVAILABLE = -2;

    /** The persisted hard state and cluster configuration with which a server starts. */
    record InitialState(HardState hardState, ConfState confState) {}

    /** Thrown if requested entries precede {@link #firstIndex}, because they have been compacted into a snapshot. */
    final class CompactedException extends Exception {
        private static final long serialVersionUID = 1L;
        /** The shared instance of this exception, which has no stack trace. */
        @SuppressWarnings("StaticAssignmentOfThrowable")
        public static final CompactedException INSTANCE = new CompactedException();

        private CompactedException() {
            super("requested index is unavailable due to compaction", null, false, false);
        }
    }

    /** Thrown if a requested entry is not available in the storage. */
    final class UnavailableException extends Exception {
        private static final long serialVersionUID = 1L;
        /** The shared instance of this exception, which has no stack trace. */
        @SuppressWarnings("StaticAssignmentOfThrowable")
        public static final UnavailableException INSTANCE = new UnavailableException();

        private UnavailableException() {
            super("requested entry at index is unavailable", null, false, false);
        }
    }

    /**
     * Returns the persisted hard state, and the configuration of the latest snapshot.
     *
     * <p>The log must contain at most one configuration change after the returned commit index, or two leaders could be
     * elected. If your storage does not write entries and hard state atomically, raise the commit index at startup to
     * at least the second-to-last configuration change in the log. That is safe, because a change is appended only
     * after the previous change has been committed.
     */
    InitialState initialState();

    /**
     * Returns as many entries from the range [low, high) as fit into {@code maxSize} bytes by
     * {@link Entry#encodedSize}, but at least one. The list must not change afterward.
     */
    List<Entry> entries(long low, long high, long maxSize) throws CompactedException, UnavailableException;

    /**
     * Returns entries like {@link #entries(long, long, long)}, but may load them asynchronously. An implementation that
     * does so returns {@code null}. When the entries are available, it must arrange a call of
     * {@link RawNode#entriesFetched} with {@code fetch}, which makes the Raft core request the entries again. The core
     * may also repeat its request before the entries are available.
     */
    default @Nullable List<Entry> entries(long low, long high, long maxSize, EntryFetch fetch)
            throws CompactedException, UnavailableException {
        return entries(low, high, maxSize);
    }

    /**
     * Returns the term of the entry at the given index. Returns {@link #COMPACTED} for an index below
     * {@code firstIndex() - 1}, and {@link #UNAVAILABLE} for an index above {@code lastIndex()}.
     */
    long term(long index);

    /** Returns the index of the last stored entry. */
    long lastIndex();

    /** Returns the index of the first entry that has not been compacted, or the next index if the log is empty. */
    long firstIndex();

    /** Returns the latest snapshot, or {@code null} if none is currently available. */
    @Nullable
    Snapshot snapshot();

    /**
     * Returns a snapshot to send to a member, or {@code null} if none is currently available. In that case, the core
     * asks again after the member's next response.
     *
     * @param atLeast the minimum index of the snapshot, which is 0 unless the member requested a snapshot
     * @param to the receiving member's ID
     */
    default @Nullable Snapshot snapshot(long atLeast, long to) {
        Snapshot newest = snapshot();
        return newest != null && newest.index() >= atLeast ? newest : null;
    }
}
