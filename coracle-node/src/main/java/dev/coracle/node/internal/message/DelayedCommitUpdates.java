package dev.coracle.node.internal.message;

import dev.coracle.raft.Message;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Appends without entries: all that they say is how far the log is committed. They wait a moment, for the next message to the
 * same follower is hardly ever far, and under load no follower wakes up for such news alone.
 *
 * <p>Invariant: at most one a follower waits, its newest, and an append that leaves after it replaces it. To the core
 * that is as if the network had lost one, which it may at any time.
 */
final class DelayedCommitUpdates {
    /** How long news may wait: about as long as a slow disk takes for a write. */
    private static final long WAIT_NANOS = 1_000_000;

    /** In the order in which they leave. */
    private final List<Message.Append> waiting = new ArrayList<>();

    /** When the first of them leaves at the latest. */
    private long dueNanos;

    /** Keeps a message if it is such news, and tells whether it did. */
    boolean maybeDelay(Message message, long nowNanos) {
        if (!(message instanceof Message.Append append) || !append.entries().isEmpty()) {
            return false;
        }
        take(append.to());
        if (waiting.isEmpty()) {
            dueNanos = nowNanos + WAIT_NANOS;
        }
        waiting.add(append);
        return true;
    }

    /** The news for a follower, which wait no more; null if there are none. */
    Message.@Nullable Append take(long follower) {
        for (int i = 0; i < waiting.size(); i++) {
            if (waiting.get(i).to() == follower) {
                return waiting.remove(i);
            }
        }
        return null;
    }

    /** Any news; null if there are none. */
    Message.@Nullable Append takeAny() {
        return waiting.isEmpty() ? null : waiting.remove(0);
    }

    /** How long news may still wait; {@link Long#MAX_VALUE} if there are none. */
    long restNanos(long nowNanos) {
        return waiting.isEmpty() ? Long.MAX_VALUE : Math.max(0, dueNanos - nowNanos);
    }
}
