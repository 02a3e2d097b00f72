package dev.coracle.node.internal.message;

import dev.coracle.raft.Message;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Briefly delays commit updates, which are appends without entries that only tell a follower the commit index. Under
 * load another append follows soon and makes the update unnecessary, which saves the follower a wake-up. Used only by
 * the node's event loop.
 *
 * <p>Invariant: at most one update waits for each follower, and any later append to that follower replaces it. To the
 * Raft core this looks like a lost message, which it tolerates.
 */
final class DelayedCommitUpdates {
    /**
     * How long a message that only announces a new commit index may be delayed. This is about the duration of one write
     * to a slow disk.
     */
    private static final long WAIT_NANOS = 1_000_000;

    /**
     * The maximum delay before a follower is told a new commit index, while another append that would carry the index
     * is expected. The value exceeds the time that a commit takes in a process with many busy Raft groups.
     */
    private static final long LONG_WAIT_NANOS = 20_000_000;

    /** The delayed empty appends that announce a new commit index, in the order in which they will be sent. */
    private final List<Message.Append> waiting = new ArrayList<>();

    /** The time at which the oldest delayed append was queued. */
    private long sinceNanos;

    private long waitNanos = WAIT_NANOS;

    /**
     * Sets whether another append or commit is expected soon. If so, messages that only announce a new commit index are
     * delayed for longer. This also applies to messages that are already being delayed.
     */
    void expectMore(boolean expected) {
        waitNanos = expected ? LONG_WAIT_NANOS : WAIT_NANOS;
    }

    /** Delays the message if it is an append without entries, and returns whether it did. */
    boolean maybeDelay(Message message, long nowNanos) {
        if (!(message instanceof Message.Append append) || !append.entries().isEmpty()) {
            return false;
        }
        take(append.to());
        if (waiting.isEmpty()) {
            sinceNanos = nowNanos;
        }
        waiting.add(append);
        return true;
    }

    /**
     * Removes and returns the delayed empty append that announces the commit index to a follower, or null if there is
     * none.
     */
    Message.@Nullable Append take(long follower) {
        for (int i = 0; i < waiting.size(); i++) {
            if (waiting.get(i).to() == follower) {
                return waiting.remove(i);
            }
        }
        return null;
    }

    /**
     * Removes and returns the oldest of the delayed empty appends that announce the commit index, or null if there is
     * none.
     */
    Message.@Nullable Append takeAny() {
        return waiting.isEmpty() ? null : waiting.remove(0);
    }

    /**
     * Returns the time until the delayed announcements of the commit index must be sent, or {@link Long#MAX_VALUE} if
     * there are none.
     */
    long restNanos(long nowNanos) {
        return waiting.isEmpty() ? Long.MAX_VALUE : Math.max(0, sinceNanos + waitNanos - nowNanos);
    }
}
