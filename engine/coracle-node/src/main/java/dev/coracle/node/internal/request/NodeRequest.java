package dev.coracle.node.internal.request;

import dev.coracle.node.Failure;
import dev.coracle.node.NodeStatus;
import dev.coracle.node.Reply;
import dev.coracle.node.internal.base.NodeLogging;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.text.LogText;
import dev.coracle.node.transport.ForwardedRead;
import dev.coracle.node.transport.SequencedReply;
import dev.coracle.raft.ConfChange;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.SnapshotMetadata;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A caller's request to the node. The thread that applies entries may complete it just as the node's event loop times
 * it out. An atomic flag ensures that only one of them ends it.
 */
public abstract class NodeRequest<T extends @Nullable Object> {
    private static final Logger LOGGER = LoggerFactory.getLogger(NodeLogging.NAME);
    private static final VarHandle OPEN;

    static {
        try {
            OPEN = MethodHandles.lookup().findVarHandle(NodeRequest.class, "open", boolean.class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    public final long deadlineNanos;
    public final int sizeBytes;
    private volatile boolean open = true;

    /** Null only after {@link #failAndRelease}. */
    @Nullable
    Reply<? super T> reply;

    /**
     * The request's neighbours in a list of the {@link DeadlineWheel}. Both are null while the request is not in the
     * wheel.
     */
    @Nullable
    NodeRequest<?> previous;

    @Nullable
    NodeRequest<?> next;

    public NodeRequest(long deadlineNanos, int dataBytes, Reply<? super T> reply) {
        this.deadlineNanos = deadlineNanos;
        this.sizeBytes = NodeSettings.REQUEST_OVERHEAD_BYTES + dataBytes;
        this.reply = reply;
    }

    /** Tells whether the request has neither succeeded nor failed yet. */
    public final boolean isOpen() {
        return open;
    }

    /** Completes the request with a result, unless it has already ended. */
    public final void done(T result) {
        if (OPEN.compareAndSet(this, true, false)) {
            try {
                deliver(Objects.requireNonNull(reply), result);
            } catch (RuntimeException e) {
                LOGGER.error("a reply callback threw; the request itself succeeded", LogText.loggable(e));
            } catch (OutOfMemoryError e) {
                throw reopened(e);
            }
        }
    }

    /** Fails the request, unless it has already ended. */
    public final void fail(Failure failure) {
        fail(failure, false);
    }

    /**
     * Fails a request that has timed out, and releases its reply. A hanging state machine keeps such requests
     * reachable, and no budget counts what their replies refer to. Call this only at the end of an iteration of the
     * event loop, since the loop needs the reply of an ordered proposal until it has appended the entry.
     */
    final void failAndRelease(Failure failure) {
        fail(failure, true);
    }

    private void fail(Failure failure, boolean releasesReply) {
        if (OPEN.compareAndSet(this, true, false)) {
            try {
                Objects.requireNonNull(reply).failed(failure);
            } catch (RuntimeException e) {
                LOGGER.error("a reply callback threw; the request had already failed", LogText.loggable(e));
            } catch (OutOfMemoryError e) {
                throw reopened(e);
            }
            if (releasesReply) {
                reply = null;
            }
        }
    }

    /** Passes the result to the caller's reply. A subclass may override this to pass the log index as well. */
    public void deliver(Reply<? super T> target, T result) {
        target.done(result);
    }

    /**
     * Marks the request as unfinished again after its reply callback threw {@link OutOfMemoryError}, because the caller
     * may not have been notified. The error stops the node, which then fails all unfinished requests, including this
     * one.
     */
    private OutOfMemoryError reopened(OutOfMemoryError error) {
        open = true;
        return error;
    }

    /** Tells whether the request must wait until a leader is known. */
    public boolean needsLeader() {
        return false;
    }

    /** A request that is replicated as a log entry: a command or a configuration change. */
    public abstract static class Replicated<T extends @Nullable Object> extends NodeRequest<T> {
        private long term;
        private long index;
        private long arrivedNanos;

        public Replicated(long deadlineNanos, int dataBytes, Reply<? super T> reply) {
            super(deadlineNanos, dataBytes, reply);
        }

        /** Records the time at which the event loop took this request from the queue. */
        public final void setArrivedNanos(long nowNanos) {
            arrivedNanos = nowNanos;
        }

        /** Returns the time at which the event loop took this request from the queue. */
        public final long arrivedNanos() {
            return arrivedNanos;
        }

        /** Records the term and index that this request's entry has in the log. */
        public final void setPosition(long newTerm, long newIndex) {
            term = newTerm;
            index = newIndex;
        }

        public final long term() {
            return term;
        }

        /** Returns the index of this request's entry, or 0 if it is not in the log yet. */
        public final long index() {
            return index;
        }

        @Override
        public final boolean needsLeader() {
            return true;
        }

        /** Ends the request with its result. Called after the request's entry has been applied. */
        public abstract void finish();
    }

    /** A request to apply a command to the state machine. */
    public static final class Proposal extends Replicated<@Nullable Object> {
        public final Entry entry;

        @Nullable
        public Object result;

        public Proposal(
                byte[] data, byte @Nullable [] context, long deadlineNanos, Reply<? super @Nullable Object> reply) {
            super(deadlineNanos, data.length, reply);
            entry = new Entry(0, 0, EntryType.NORMAL, data, context);
        }

        /** Returns this proposal's term and position in an ordered sequence, or null if it belongs to none. */
        public @Nullable SequencedReply<?> sequenced() {
            return reply instanceof SequencedReply<?> sequenced ? sequenced : null;
        }

        @Override
        // Suppresses a false warning: the null checker cannot follow the nullable type argument.
        @SuppressWarnings("NullAway")
        public void deliver(Reply<? super @Nullable Object> reply, @Nullable Object answer) {
            reply.done(answer, index());
        }

        @Override
        // Suppresses a false warning: the null checker cannot follow the nullable type argument.
        @SuppressWarnings("NullAway")
        public void finish() {
            if (result instanceof Failure refusal) {
                fail(refusal);
            } else {
                done(result);
            }
            // Drop the result, so that it can be garbage collected now. This request itself stays reachable until the
            // state machine has applied the whole batch of entries that it belongs to.
            result = null;
        }
    }

    /** A request to change the configuration. Exactly one of {@code confChange} and {@code confChangeV2} is set. */
    public static final class Configuration extends Replicated<ConfState> {
        public final @Nullable ConfChange confChange;
        public final @Nullable ConfChangeV2 confChangeV2;

        /** Extra data to store in the log entry along with the change, or null for none. */
        public final byte @Nullable [] context;

        /** The configuration that must be in effect when the change is proposed, or null for any. */
        public final @Nullable ConfState expected;

        private ConfState result = ConfState.EMPTY;

        public Configuration(
                @Nullable ConfChange confChange,
                @Nullable ConfChangeV2 confChangeV2,
                byte @Nullable [] context,
                @Nullable ConfState expected,
                long deadlineNanos,
                Reply<? super ConfState> reply) {
            super(deadlineNanos, 0, reply);
            this.expected = expected;
            this.confChange = confChange;
            this.confChangeV2 = confChangeV2;
            this.context = context;
        }

        /**
         * Records the configuration that resulted from the change. The caller receives it once the entry has been
         * applied.
         */
        public void setResult(ConfState configuration) {
            result = configuration;
        }

        @Override
        public void finish() {
            done(result);
        }
    }

    /** A request to read the state machine. */
    public static class Read extends NodeRequest<Long> {
        final boolean linearizable;

        /** Whether the leader may confirm the read from its lease, without a round of heartbeats. */
        public final boolean leased;

        public Read(boolean linearizable, boolean leased, long deadlineNanos, Reply<? super Long> reply) {
            super(deadlineNanos, 0, reply);
            this.linearizable = linearizable;
            this.leased = leased;
        }

        @Override
        public boolean needsLeader() {
            return linearizable;
        }

        /** Returns the ID and term of the follower that has forwarded this read, or null if there is none. */
        public @Nullable ForwardedRead forwarded() {
            return reply instanceof ForwardedRead forwarded ? forwarded : null;
        }
    }

    /** A request to read this node's state machine once it has applied a given index. */
    public static final class ReadAt extends Read {
        public final long index;

        public ReadAt(long index, long deadlineNanos, Reply<? super Long> reply) {
            super(false, false, deadlineNanos, reply);
            this.index = index;
        }
    }

    /** A request to transfer leadership to another node. */
    public static final class Transfer extends NodeRequest<Long> {
        public final long target;

        public Transfer(long target, long deadlineNanos, Reply<? super Long> reply) {
            super(deadlineNanos, 0, reply);
            this.target = target;
        }

        @Override
        public boolean needsLeader() {
            return true;
        }
    }

    /** A request that tells this node to step down if it is the leader in a given term. */
    public static final class StepDown extends NodeRequest<Long> {
        public final long term;

        public StepDown(long term, long deadlineNanos, Reply<? super Long> reply) {
            super(deadlineNanos, 0, reply);
            this.term = term;
        }
    }

    /** A request that tells this follower to forget its leader, so that it can vote for another node. */
    public static final class ForgetLeader extends NodeRequest<Boolean> {
        public ForgetLeader(long deadlineNanos, Reply<? super Boolean> reply) {
            super(deadlineNanos, 0, reply);
        }
    }

    /** A request to start an election. */
    public static final class Campaign extends NodeRequest<Boolean> {
        public Campaign(long deadlineNanos, Reply<? super Boolean> reply) {
            super(deadlineNanos, 0, reply);
        }
    }

    /** A request to take a snapshot. */
    public static final class TakeSnapshot extends NodeRequest<SnapshotMetadata> {
        /**
         * The log index that the snapshot must cover. This is the commit index at the time when the event loop dequeued
         * this request.
         */
        public long minIndex;

        public TakeSnapshot(long deadlineNanos, Reply<? super SnapshotMetadata> reply) {
            super(deadlineNanos, 0, reply);
        }
    }

    /** A request for the node's status. */
    public static final class AskStatus extends NodeRequest<NodeStatus> {
        public AskStatus(long deadlineNanos, Reply<? super NodeStatus> reply) {
            super(deadlineNanos, 0, reply);
        }
    }
}
