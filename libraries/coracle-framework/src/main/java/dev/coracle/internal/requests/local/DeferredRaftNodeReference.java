package dev.coracle.internal.requests.local;

import dev.coracle.StopReason;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.node.text.Reason;
import dev.coracle.raft.RawNode;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Holds a member's {@link RaftNode}, which may start long after the member begins to serve calls. Thread-safe. */
public final class DeferredRaftNodeReference {
    private final long id;
    private final MemberLifecycle lifecycle;

    private volatile @Nullable RaftNode node;

    /** Supplies the reason why the node has not started yet, for error messages. */
    private volatile Supplier<String> delay = Reason.STARTING::words;

    /** The commit index at the time the log was opened. */
    private volatile long recoveredCommit;

    public DeferredRaftNodeReference(long id, MemberLifecycle lifecycle) {
        this.id = id;
        this.lifecycle = lifecycle;
    }

    public long id() {
        return id;
    }

    public void delayedBy(Supplier<String> reason) {
        delay = reason;
    }

    public void set(RaftNode started) {
        recoveredCommit = started.view().commit();
        node = started;
    }

    /** Returns the node, or null until it has started. */
    public @Nullable RaftNode get() {
        return node;
    }

    public boolean hasStopped() {
        return lifecycle.hasStopped();
    }

    /** Stops the member because of a failure. */
    public void fail(Throwable cause) {
        lifecycle.fail(cause);
    }

    /** Returns the failure for a request that arrives before the node starts or after it stops. */
    public Failure notRunning() {
        StopReason reason = lifecycle.stopReason();
        return reason != null
                ? ReplyCallbackFactory.failure(Failure.Kind.STOPPED, "the member has stopped: " + reason.text())
                : ReplyCallbackFactory.failure(Failure.Kind.NO_LEADER, delay.get());
    }

    /** Returns the error that stopped the member, or null if the member has not failed. */
    public @Nullable Throwable failure() {
        StopReason reason = lifecycle.stopReason();
        RaftNode running = node;
        return reason != null ? reason.cause() : running == null ? null : running.failure();
    }

    /** Returns the leader's ID, or {@link RawNode#NONE} if unknown. */
    public long leader() {
        RaftNode running = node;
        return running == null || hasStopped() ? RawNode.NONE : running.view().leader();
    }

    /** Returns the current term, or 0 before the node starts. */
    public long term() {
        RaftNode running = node;
        return running == null ? 0 : running.view().term();
    }

    public long recoveredCommit() {
        return recoveredCommit;
    }

    /** Returns whether the entry at the given index was known to be committed at startup, when the log was opened. */
    public boolean wasRecovered(long index) {
        return index <= recoveredCommit;
    }

    /** Returns whether the node has applied all entries that were known to be committed when the log was opened. */
    public boolean hasReplayed() {
        RaftNode running = node;
        return running != null && running.view().applied() >= recoveredCommit;
    }

    /** Starts a local read that runs once this member has applied the given index. */
    public void readAt(long index, long deadlineNanos, Reply<Long> reply) {
        RaftNode running = node;
        if (running == null) {
            reply.failed(notRunning());
        } else {
            running.readAt(index, deadlineNanos, reply);
        }
    }
}
