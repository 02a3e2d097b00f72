package dev.coracle.raft.tracker;

import dev.coracle.raft.Check;
import dev.coracle.raft.quorum.AckedIndexes;
import dev.coracle.raft.quorum.IdSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Holds a leader's replication {@link Progress} for each member, sorted by member ID. Lookups do not allocate. */
public final class ProgressTracker implements AckedIndexes {
    private final int maxInflightMessages;
    private final long maxInflightBytes;

    private IdSet ids = IdSet.EMPTY;

    /** The progress of each member, in the same order as {@link #ids}. */
    private Progress[] progress = {};

    /** Creates a tracker without members, with the given limits for each member's {@link Inflights}. */
    public ProgressTracker(int maxInflightMessages, long maxInflightBytes) {
        this.maxInflightMessages = maxInflightMessages;
        this.maxInflightBytes = maxInflightBytes;
    }

    /** Returns the replication progress of the given node, or {@code null} if it is not a member. */
    public @Nullable Progress get(long id) {
        int position = ids.positionOf(id);
        return position < 0 ? null : progress[position];
    }

    /** Returns the member's match index, from which the commit index is computed. */
    @Override
    public long ackedIndex(long id) {
        Progress known = get(id);
        return known == null ? 0 : known.match();
    }

    /** Returns the number of members. */
    public int size() {
        return progress.length;
    }

    /** Returns the member ID at the given zero-based position in ascending order. */
    public long idAt(int position) {
        return ids.at(position);
    }

    /** Returns the progress of the member at the given zero-based position in ascending order of ID. */
    public Progress at(int position) {
        return progress[position];
    }

    /** Returns the total size in bytes of the buffers that track all members' in-flight appends. */
    public long inflightBufferBytes() {
        long bytes = 0;
        for (Progress each : progress) {
            bytes += each.inflights().bufferBytes();
        }
        return bytes;
    }

    /** Frees the buffers that track unacknowledged appends, for each member that has no such appends. */
    public void freeInflightBuffers() {
        for (Progress each : progress) {
            each.inflights().freeBuffer();
        }
    }

    /**
     * Starts tracking a new member, whose log will be probed starting at index {@code next}. The member must not
     * already be tracked.
     */
    public void add(long id, long next, boolean recentlyActive) {
        Check.that(!ids.contains(id), "member %x is there already", id);
        Progress added = new Progress(next, new Inflights(maxInflightMessages, maxInflightBytes));
        added.setRecentlyActive(recentlyActive);

        ids = ids.with(id);
        int position = ids.positionOf(id);
        Progress[] longer = new Progress[progress.length + 1];
        System.arraycopy(progress, 0, longer, 0, position);
        longer[position] = added;
        System.arraycopy(progress, position, longer, position + 1, progress.length - position);
        progress = longer;
    }

    /** Stops tracking a member, which must currently be tracked. */
    public void remove(long id) {
        int position = ids.positionOf(id);
        Check.that(position >= 0, "member %x is not there", id);
        ids = ids.without(id);
        Progress[] shorter = new Progress[progress.length - 1];
        System.arraycopy(progress, 0, shorter, 0, position);
        System.arraycopy(progress, position + 1, shorter, position, shorter.length - position);
        progress = shorter;
    }

    /**
     * Adds and removes members after a configuration change. A new member starts as recently active, because it has had
     * no chance to respond yet, and only active members are sent snapshots.
     *
     * @param lastIndex the last index of the leader's log, from which new members are probed
     */
    public void apply(List<MemberChange> changes, long lastIndex) {
        for (MemberChange change : changes) {
            if (change.added()) {
                add(change.id(), Math.max(lastIndex, 1), true);
            } else {
                remove(change.id());
            }
        }
    }

    /**
     * Formats the progress of each member on its own line, in etcd's format. {@code configuration} is used to label the
     * learners.
     */
    public String describe(Configuration configuration) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < progress.length; i++) {
            long id = ids.at(i);
            text.append(Long.toUnsignedString(id)).append(": ");
            text.append(progress[i].describe(configuration.isLearner(id))).append('\n');
        }
        return text.toString();
    }
}
